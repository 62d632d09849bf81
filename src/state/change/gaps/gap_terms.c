#include "state/change/gaps/gap_terms.h"

#include "config/model/policies/identity_headers.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/backends.h"
#include "config/routing/regexp.h"
#include "core/base/container.h"
#include "core/base/hash.h"

enum { TEXT_MAX = GAP_TERMS_TEXT_MAX, SEGMENTS_MAX = 4, PLACES_MAX = 64 };

/* A route's path starts AT a folder, or BELOW it. */
enum term_kind { AT, BELOW, HOST_WIDE, IDENTITY, TERM_KINDS };

/* One path of a route on one host. */
struct place {
    struct gap_terms_route route;
    struct str host;   /* empty: none */
    struct str folder; /* whole literal segments, without a final slash */
    gap_terms_fn fn;
    void *user;
};

struct gap_terms_route gap_terms_classify(const struct model_route *route)
{
    const struct guard_settings s = {.route = route};
    struct gap_terms_route r = {route, route->strip_path, .is_guard = restrictions_has_own(route)};
    for (size_t i = 0; i < backends_count(route); i++)
        r.is_host_wide |= json_object_get(backends_at(route, i).policies, "rewrite") != NULL;
    if (json_object_size(route->policies) == 0)
        return r;
    json_t *headers = identity_headers_of(s, true);
    identity_headers_add_constant(s, headers);
    r.has_identity = json_array_size(headers) > 0;
    r.is_host_wide |= r.has_identity || guard_settings_section(s, "rewrite") != NULL ||
                      guard_settings_section(s, "static") != NULL;
    r.is_guard |= r.has_identity || restrictions_any(s) ||
                  restrictions_responder(s, POLICIES_REJECTS) != NULL;
    json_decref(headers);
    return r;
}

static void emit(const struct place *p, enum term_kind kind, struct str folder)
{
    static const struct hash_key key = {0}; /* lookups are bounded, so collisions cost little */
    const struct str parts[] = {str_of(p->route.model->ns), p->host, folder};
    const uint8_t set = p->route.is_guard ? TERM_KINDS : 0;
    p->fn(p->user,
          (uint32_t)hash_keyed_parts(&key, (uint8_t)(set + kind), parts, ARRAY_LEN(parts)));
}

static void emit_parents(const struct place *p, enum term_kind kind)
{
    for (size_t len = p->folder.len; len-- > 0;) {
        if (p->folder.p[len] == '/')
            emit(p, kind, str_slice(p->folder, 0, len));
    }
}

static bool is_plain(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '/' || c == '-' || c == '_' ||
           c == '.';
}

/* Stops before anything that normalization could change. */
struct str gap_terms_folder(const char *pattern, char space[TEXT_MAX])
{
    const bool is_regex = pattern[0] == '~';
    const struct str text =
        is_regex ? (struct str){space, regexp_literal_prefix(str_of(pattern + 1), space, TEXT_MAX)}
                 : str_of(pattern);
    size_t len = 0;
    size_t at = 0;
    for (size_t slashes = 0; at < text.len && is_plain(str_lower(text.p[at])); at++) {
        len = text.p[at] == '/' ? at : len;
        if (text.p[at] == '/' && slashes++ == SEGMENTS_MAX)
            break;
    }
    return str_slice(text, 0, at == text.len && !is_regex && at > len + 1 ? at : len);
}

static bool is_in_folder(struct str path, struct str folder)
{
    return str_starts_nocase(path, folder) && (path.len == folder.len || path.p[folder.len] == '/');
}

bool gap_terms_may_overlap(const struct model_route *a, const struct model_route *b)
{
    char space[2][TEXT_MAX] __attribute__((uninitialized));
    const size_t pairs = a->paths.n * b->paths.n;
    for (size_t i = 0; i < pairs && i < PLACES_MAX; i++) {
        const struct str of_a = gap_terms_folder(a->paths.v[i % a->paths.n], space[0]);
        const struct str of_b = gap_terms_folder(b->paths.v[i / a->paths.n], space[1]);
        if (is_in_folder(of_a, of_b) || is_in_folder(of_b, of_a))
            return true;
    }
    return pairs > PLACES_MAX;
}

/* A wildcard host is its suffix: ".example.com". */
static struct str host_of(const char *host, char space[TEXT_MAX])
{
    size_t len = 0;
    for (host += host[0] == '*' ? 1 : 0; host[len] != '\0' && len < TEXT_MAX; len++)
        space[len] = str_lower(host[len]);
    return (struct str){space, len};
}

static void each_place(struct place p, void (*visit)(struct place p))
{
    const struct model_strings *paths = &p.route.model->paths;
    const struct model_strings *hosts = &p.route.model->match.hosts;
    char folder[TEXT_MAX];
    char host[TEXT_MAX];
    for (size_t i = 0; i < paths->n * (hosts->n > 0 ? hosts->n : 1) && i < PLACES_MAX; i++) {
        p.folder = gap_terms_folder(paths->v[i % paths->n], folder);
        p.host = host_of(hosts->n > 0 ? hosts->v[i / paths->n] : "", host);
        visit(p);
    }
}

static void emit_own(struct place p)
{
    emit(&p, AT, p.folder);
    emit_parents(&p, BELOW);
    if (p.route.is_host_wide)
        emit(&p, HOST_WIDE, STR(""));
}

/* Tries the host, each wildcard above it, and no host. */
static void emit_near(struct place p)
{
    for (;; p.host = str_skip(p.host, str_index(p.host, '.', 1))) {
        emit_parents(&p, AT);
        emit(&p, AT, p.folder);
        emit(&p, BELOW, p.folder);
        emit(&p, p.route.is_host_wide ? BELOW : HOST_WIDE, STR(""));
        if (p.host.len == 0)
            return;
    }
}

static void emit_wider(struct place p)
{
    for (;; p.host = str_skip(p.host, str_index(p.host, '.', 1))) {
        emit_parents(&p, AT);
        emit(&p, AT, p.folder);
        if (p.host.len == 0)
            return;
    }
}

void gap_terms_each_wider(const struct model_route *route, gap_terms_fn fn, void *user)
{
    each_place((struct place){.route.model = route, .fn = fn, .user = user}, emit_wider);
}

void gap_terms_each_own(struct gap_terms_route r, gap_terms_fn fn, void *user)
{
    const struct place p = {.route = r, .fn = fn, .user = user};
    each_place(p, emit_own);
    if (r.is_guard && r.has_identity)
        emit(&p, IDENTITY, STR(""));
}

void gap_terms_each_near(struct gap_terms_route r, gap_terms_fn fn, void *user)
{
    const struct place p = {.route = r, .fn = fn, .user = user};
    each_place(p, emit_near);
    if (r.is_guard && r.model->paths.n > 0)
        emit(&p, IDENTITY, STR(""));
}
