/* The narrower pattern is written as a template, such as "/api/{id}", and a final wildcard. Matching
 * the wider pattern against that text gives a template for each of its parameters. */
#include "config/file/sites/site_rebase.h"

#include <stdio.h>

#include "config/model/policies/policies_variables.h"
#include "config/routing/path_pattern.h"
#include "core/base/buf.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url_path.h"

enum { TEXT_MAX = 4 * PATH_PATTERN_TEXT_MAX };

#define WHOLE_PATH "{request.path}"

static bool is_all(const struct path_pattern *p)
{
    return p == NULL || path_pattern_text_is_all(path_pattern_text(p));
}

static bool has_parameter(const struct path_pattern *p, struct str name)
{
    size_t n = 0;
    const struct path_pattern_part *parts = p != NULL ? path_pattern_parts(p, &n) : NULL;
    for (size_t i = 0; name.len > 0 && i < n; i++) {
        if (parts[i].kind != PATH_PATTERN_LITERAL && str_eq(parts[i].name, name))
            return true;
    }
    return p == NULL && str_eq(name, STR("*"));
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the file's value */
static bool uses_parameter(const json_t *value, const struct path_pattern *p)
{
    struct str rest = json_text_str(value);
    struct str literal;
    struct str name;
    bool uses = false;
    while (!uses && policies_variables_next(&rest, &literal, &name)) {
        const bool is_whole = is_all(p) && str_ends(literal, STR("/"));
        uses = !is_whole && has_parameter(p, name);
    }
    json_each_member (key, member, value)
        uses = uses || uses_parameter(member, p);
    return uses;
}

bool site_rebase_is_needed(const json_t *section, const struct path_pattern *from)
{
    return (json_is_string(json_object_get(section, "prefix")) && !is_all(from)) ||
           uses_parameter(section, from);
}

/* --- the values of the wider pattern's parameters --- */

struct values {
    const struct site_rebase *r;
    json_t *by_name;  /* templates. One that the narrower pattern cannot express is null. */
    json_t *stripped; /* the template of what stripPath leaves; or NULL */
    json_t *start;    /* if the narrower pattern is a subtree: that without the subtree; or NULL */
};

/* The end of the narrower pattern. */
struct tail {
    enum path_pattern_kind kind; /* LITERAL: it has no wildcard */
    char whole[16];              /* the variable for its wildcard; "": there is none */
    char bare[16];               /* the same without the slash of a subtree */
    char start[16];              /* the one for the start of a segment that it continues, or "" */
};

static bool write_shape(const struct site_pattern *to, struct buf *text, struct tail *tail)
{
    size_t n = 0;
    size_t group = to->first_group;
    const struct path_pattern_part *parts = path_pattern_parts(to->shape, &n);
    const bool is_regex = path_pattern_is_regex(to->pattern);
    bool fits = true;
    for (const struct path_pattern_part *p = parts; fits && p < parts + n; p++) {
        if (p->kind == PATH_PATTERN_LITERAL) {
            fits = buf_add(text, p->text);
        } else if (p->kind <= PATH_PATTERN_PARAM) {
            fits = is_regex ? buf_addf(text, "{%zu}", group++)
                            : buf_addf(text, "{%.*s}", STR_ARG(p->name));
        } else if (is_regex) {
            tail->kind = p->kind;
            (void)snprintf(tail->start, sizeof(tail->start), "{%u}", (unsigned)group);
            (void)snprintf(tail->bare, sizeof(tail->bare), "{%u}", (unsigned)group + 1);
            memcpy(tail->whole, p->kind == PATH_PATTERN_REST ? tail->bare : tail->start,
                   sizeof(tail->whole));
        } else {
            *tail = p->kind == PATH_PATTERN_REST ? (struct tail){p->kind, "{*}", .bare = "{*}"}
                                                 : (struct tail){p->kind, .bare = "{*}"};
        }
    }
    return fits;
}

/* Returns the length of a parameter's value, which ends where the next literal begins. */
static size_t value_length(struct str text, struct str next)
{
    size_t end = 0;
    while (end < text.len && text.p[end] != '/' &&
           (end == 0 || next.len == 0 || !str_starts(str_skip(text, end), next)))
        end = text.p[end] == '{' ? str_index(text, '}', end) + 1 : end + 1;
    return end;
}

static json_t *concat(struct str a, struct str b, const char *c)
{
    return json_sprintf("%.*s%.*s%s", STR_ARG(a), STR_ARG(b), c);
}

/* rest is what follows the wider pattern's last literal or parameter in text. */
static void read_wildcard(struct values *v, enum path_pattern_kind kind, struct str text,
                          struct str rest, const struct tail *tail)
{
    const struct str head = str_slice(text, 0, text.len - rest.len);
    const bool is_exact = tail->kind != PATH_PATTERN_SUBTREE || tail->whole[0] != '\0';
    const bool is_subtree = kind == PATH_PATTERN_SUBTREE;
    const struct str bare = is_subtree && rest.len > 0 ? str_skip(rest, 1) : rest;
    json_put(v->by_name, "*",
             is_subtree && rest.len == 0 ? json_string(tail->bare)
             : is_exact                  ? concat(bare, STR(""), tail->whole)
                                         : json_null());
    /* Only whole segments are stripped. */
    const bool is_at_segment = !str_ends(head, STR("/")) && (rest.len == 0 || rest.p[0] == '/');
    const struct str kept =
        is_subtree || is_at_segment ? STR("") : str_skip(head, str_after_last(head, '/') - 1);
    if (!is_subtree && is_at_segment && rest.len == 0 && tail->kind == PATH_PATTERN_REST) {
        v->stripped =
            concat(str_of(tail->start), STR(""), tail->start[0] != '\0' ? tail->whole : "");
    } else if (is_exact) {
        v->stripped = concat(kept, rest, tail->whole);
    } else {
        v->start = concat(kept, rest, "");
    }
}

static bool match_shape(struct values *v, struct str text, const struct tail *tail)
{
    static const struct path_pattern_part all[] = {{PATH_PATTERN_LITERAL, .text = {"/", 1}},
                                                   {.kind = PATH_PATTERN_REST}};
    size_t n = 2;
    const struct path_pattern_part *parts =
        v->r->from != NULL ? path_pattern_parts(v->r->from, &n) : all;
    struct str rest = text;
    for (size_t i = 0; i < n; i++) {
        if (parts[i].kind > PATH_PATTERN_PARAM) {
            read_wildcard(v, parts[i].kind, text, rest, tail);
            return true;
        }
        const bool is_literal = parts[i].kind == PATH_PATTERN_LITERAL;
        const size_t len = is_literal ? parts[i].text.len
                                      : value_length(rest, i + 1 < n ? parts[i + 1].text : STR(""));
        if (is_literal ? !str_starts(rest, parts[i].text) : len == 0)
            return false;
        if (!is_literal) {
            (void)json_object_setn_new(v->by_name, parts[i].name.p != NULL ? parts[i].name.p : "",
                                       parts[i].name.len,
                                       json_text_string(str_slice(rest, 0, len)));
        }
        rest = str_skip(rest, len);
    }
    v->stripped = json_string("");
    return rest.len == 0 && tail->kind == PATH_PATTERN_LITERAL;
}

/* The groups of an expression keep their names in the joined one, but not their numbers. */
static bool read_groups(struct values *v)
{
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(v->r->from, &n);
    const size_t before = site_pattern_groups_before(v->r->terms, v->r->from);
    for (size_t i = 0; i < n; i++) {
        if (parts[i].kind == PATH_PATTERN_GROUP) {
            (void)json_object_setn_new(v->by_name, parts[i].name.p, parts[i].name.len,
                                       json_sprintf("{%zu}", before + parts[i].group));
        }
    }
    v->stripped = json_string("");
    return path_pattern_is_regex(v->r->to->pattern);
}

static bool read_values(struct values *v)
{
    struct buf text;
    struct tail tail = {0};
    if (v->r->from != NULL && path_pattern_is_regex(v->r->from))
        return read_groups(v);
    buf_init(&text, TEXT_MAX);
    const bool is_read =
        write_shape(v->r->to, &text, &tail) && match_shape(v, buf_str(&text), &tail);
    buf_finish(&text);
    return is_read;
}

/* --- sections --- */

/* Returns a new template, or NULL. */
static json_t *substitute(const struct values *v, struct str rest)
{
    struct buf b;
    struct str literal;
    struct str name;
    bool fits = true;
    buf_init(&b, TEXT_MAX);
    for (struct str before = rest; fits && policies_variables_next(&rest, &literal, &name);
         before = rest) {
        const json_t *value = name.len > 0 ? json_object_getn(v->by_name, name.p, name.len) : NULL;
        if (is_all(v->r->from) && str_eq(name, STR("*")) && str_ends(literal, STR("/")))
            fits = buf_addf(&b, "%.*s" WHOLE_PATH, (int)literal.len - 1, literal.p);
        else if (value == NULL)
            fits = buf_add(&b, str_slice(before, 0, before.len - rest.len));
        else
            fits = json_is_string(value) && !str_contains(json_text_str(value), STR("{}")) &&
                   buf_add(&b, literal) && buf_add(&b, json_text_str(value));
    }
    json_t *text = fits && buf_add(&b, rest) ? json_text_string(buf_str(&b)) : NULL;
    buf_finish(&b);
    return text;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the file's value */
static bool substitute_all(const struct values *v, json_t *section)
{
    for (void *it = json_object_iter(section); it != NULL;
         it = json_object_iter_next(section, it)) {
        json_t *value = json_object_iter_value(it);
        if (!json_is_string(value)) {
            if (!substitute_all(v, value))
                return false;
        } else if (json_object_iter_set_new(section, it, substitute(v, json_text_str(value))) !=
                   0) {
            return false;
        }
    }
    return true;
}

static bool replace_prefix(const struct values *v, json_t *section, struct str prefix)
{
    const struct str base = url_path_trim_slash(prefix);
    const struct str rest = json_text_str(v->start != NULL ? v->start : v->stripped);
    if (is_all(v->r->from)) {
        json_put(section, "path", concat(base, STR(""), WHOLE_PATH));
    } else if (rest.len == 0) {
        json_put_str(section, "prefix", prefix);
    } else {
        json_put(section, v->start != NULL ? "prefix" : "path", concat(base, rest, ""));
        return !str_contains(rest, v->start != NULL ? STR("{") : STR("{}"));
    }
    return true;
}

json_t *site_rebase_section(const struct site_rebase *r, const json_t *section)
{
    struct values v = {.r = r, .by_name = json_object()};
    const json_t *prefix = json_object_get(section, "prefix");
    const struct str path = json_text_member(section, "path");
    json_t *result = json_deep_copy(section);
    bool is_exact = !site_rebase_is_needed(section, r->from) || read_values(&v);
    /* A template cannot say "this path, or one below it", but a prefix can. */
    const bool acts_as_prefix = json_is_null(json_object_get(v.by_name, "*")) &&
                                str_ends(path, STR("/{*}")) &&
                                str_index(path, '{', 0) + strlen("{*}") == path.len &&
                                (path_pattern_text_is_subtree(path_pattern_text(r->from)) ||
                                 str_ends(path_pattern_text(r->from), STR("/*")));
    if (json_is_string(prefix) || acts_as_prefix)
        (void)json_object_del(result, acts_as_prefix ? "path" : "prefix");
    is_exact = is_exact && substitute_all(&v, result);
    if (is_exact && (json_is_string(prefix) || acts_as_prefix)) {
        is_exact = replace_prefix(&v, result,
                                  acts_as_prefix ? str_slice(path, 0, path.len - strlen("/{*}"))
                                                 : json_text_str(prefix));
    }
    json_decref(v.by_name);
    json_decref(v.stripped);
    json_decref(v.start);
    if (!is_exact)
        json_decref(result);
    return is_exact ? result : NULL;
}
