/* Routes guard URLs, not files. So each name of the file is mapped back to a URL, in the way in which
 * the request's URL was mapped to a name. */
#include "proxy/policies/static/static_guard.h"

#include "core/codec/url.h"
#include "core/codec/url_path.h"
#include "proxy/policies/static/static_config.h"
#include "proxy/policies/static/static_path.h"
#include "proxy/request/modules/next/module_continuation.h"
#include "proxy/request/proxy_ambiguity.h"

enum { ESCAPE_LEN = 3 };

struct check {
    struct proxy_request *r;
    const struct static_guard_query *q;
    struct str url; /* the last one that was tested */
    bool is_out_of_memory;
};

/* Removes the segments with which both paths end. */
static void drop_common_tail(struct str *a, struct str *b)
{
    size_t tail = 0;
    for (size_t n = 1; n <= a->len && n <= b->len && a->p[a->len - n] == b->p[b->len - n]; n++)
        tail = a->p[a->len - n] == '/' ? n : tail;
    a->len -= tail;
    b->len -= tail;
}

/* Writes "/" and the name as a normalized path in its plain form. */
static bool encode(struct arena *a, struct str name, struct str *ret)
{
    char *out = arena_alloc_uninit(a, 1 + ESCAPE_LEN * name.len);
    if (out == NULL)
        return false;
    out[0] = '/';
    *ret = (struct str){out, (size_t)(url_encode_to(out + 1, name, &url_class_path) - out)};
    return true;
}

/* Undoes stripPath, or a rewrite that has replaced a directory that contains the file. */
static bool find_url(struct check *c, struct str name)
{
    struct arena *a = &c->r->down->arena;
    struct str prefix = url_path_trim_slash(c->r->stripped_prefix);
    struct str rest;
    if (!encode(a, name, &rest))
        return false;
    if (c->q->rewritten.len > 0) {
        struct str from = url_path_trim_slash(module_continuation_path(c->r));
        struct str to = url_path_trim_slash(c->q->rewritten);
        if (!static_path_plain_form(from, a, &from) || !static_path_plain_form(to, a, &to))
            return false;
        drop_common_tail(&from, &to);
        if (str_starts(rest, to) && str_starts(str_skip(rest, to.len), STR("/"))) {
            prefix = from;
            rest = str_skip(rest, to.len);
        }
    }
    c->url = rest;
    return prefix.len == 0 ||
           (static_path_plain_form(prefix, a, &prefix) &&
            arena_printf(a, &c->url, "%.*s%.*s", (int)prefix.len, prefix.p, (int)rest.len, rest.p));
}

/* Returns the name with the index file or the extension, and a suffix. */
static struct str full_name(struct check *c, const char *suffix)
{
    const char *index = c->q->file->index;
    struct str name = c->q->name;
    if (c->q->file->extension != NULL &&
        !arena_printf(&c->r->down->arena, &name, "%.*s.%s", (int)name.len, name.p,
                      c->q->file->extension))
        c->is_out_of_memory = true;
    const bool needs_slash = index != NULL && name.len > 0 && !str_ends(name, STR("/"));
    if ((index != NULL || suffix[0] != '\0') &&
        !arena_printf(&c->r->down->arena, &name, "%.*s%s%s%s", (int)name.len, name.p,
                      needs_slash ? "/" : "", index != NULL ? index : "", suffix))
        c->is_out_of_memory = true;
    return name;
}

static bool is_guarded(struct check *c, struct str name)
{
    c->is_out_of_memory = c->is_out_of_memory || !find_url(c, name);
    return c->is_out_of_memory || proxy_ambiguity_is_guarded(c->r, c->url);
}

/* FILE.gz has the content of FILE, whichever route lists it as precompressed. */
static bool is_variant_of_guarded(struct check *c, struct str name)
{
    const size_t n = static_file_suffix_length(name);
    return n > 0 && is_guarded(c, str_slice(name, 0, name.len - n));
}

static bool is_link_to_guarded(struct check *c, const char *target)
{
    return target != NULL &&
           (is_guarded(c, str_of(target)) || is_variant_of_guarded(c, str_of(target)));
}

/* A route for /report also guards report.html, if that is its file. */
static bool is_guarded_without_extension(struct check *c)
{
    const struct str name = c->q->name;
    return c->q->extension_len > 0 && !c->q->is_fallback &&
           is_guarded(c, str_slice(name, 0, name.len - c->q->extension_len));
}

static enum static_guard_result classify(struct check *c)
{
    const struct static_file *f = c->q->file;
    const struct str name = full_name(c, "");
    if ((f->index != NULL || f->extension != NULL || c->q->is_fallback) && is_guarded(c, name))
        return STATIC_GUARD_SUBSTITUTE;
    if (is_variant_of_guarded(c, name) || is_link_to_guarded(c, f->link_target) ||
        is_guarded_without_extension(c) ||
        (!str_eq(module_continuation_path(c->r), c->r->path) && is_guarded(c, name)))
        return STATIC_GUARD_ALIAS;
    if (f->encoding != NULL && (is_guarded(c, full_name(c, f->encoding->suffix)) ||
                                is_link_to_guarded(c, f->variant_link_target)))
        return STATIC_GUARD_VARIANT;
    return STATIC_GUARD_OPEN;
}

enum static_guard_result static_guard_check(struct proxy_request *r,
                                            const struct static_guard_query *q, struct str *url)
{
    struct check c = {.r = r, .q = q};
    const enum static_guard_result result = classify(&c);
    *url = c.url;
    return c.is_out_of_memory ? STATIC_GUARD_NO_MEMORY : result;
}
