/* The gateway routes the normalized path. The upstream may normalize the raw path too, or take it
 * literally. Both readings must select the same route with the same parameters. */
#include "proxy/downstream/proxy_raw_path.h"

#include "catalog/catalog.h"
#include "catalog/catalog_route.h"
#include "codec/url.h"
#include "proxy/proxy_error.h"

/* Returns true if servers differ in where the segments of a literal path begin and end. */
static bool has_disputed_separator(struct str literal)
{
    return str_contains(literal, STR("//")) || str_contains(literal, STR("%2F")) ||
           str_contains(literal, STR("%5C")) || str_contains(literal, STR(";")) ||
           str_contains(literal, STR("%3B"));
}

/* Returns true if a ".." leaves the root, and so the path of the service's URL. */
static bool leaves_root(struct str literal)
{
    size_t depth = 0;
    for (size_t at = 0; at < literal.len;) {
        const size_t end = str_index(literal, '/', at + 1);
        const struct str segment = str_slice(literal, at + 1, end);
        if (!str_eq(segment, STR("..")))
            depth += !str_eq(segment, STR("."));
        else if (depth-- == 0)
            return true;
        at = end;
    }
    return false;
}

/* Returns true if every server that resolves the dot segments gets r->path, and nothing on the
 * route decides by a path that the upstream may not use. */
static bool allows_dot_segments(const struct proxy_request *r, struct str raw, struct str literal)
{
    return r->route->module_count == 0 && !policy_has(r->policy, POLICY_AUTHENTICATE) &&
           !str_contains(raw, STR("%2e")) && !str_contains(raw, STR("%2E")) &&
           !has_disputed_separator(literal) && !leaves_root(literal);
}

static bool matches_alike(const struct proxy_request *r, const struct router_request *request,
                          struct str literal, const struct router_match *m)
{
    struct router_match other __attribute__((uninitialized));
    struct router_request as_literal = *request;
    as_literal.path = literal;
    if (router_select(r->ns->router, &as_literal, &other) != ROUTER_FOUND ||
        other.target != m->target || other.pattern != m->pattern)
        return false;
    for (uint32_t i = 0; i < m->param_count; i++) {
        if (!str_eq(m->params[i].name, STR("*")) &&
            !str_eq(m->params[i].value, other.params[i].value))
            return false;
    }
    return true;
}

static bool stays_in_route(const struct proxy_request *r, const struct router_request *request,
                           struct str raw, const struct router_match *m)
{
    const unsigned flags = URL_PATH_KEEP_DOTS | URL_PATH_BACKSLASH;
    struct str literal;
    if (str_contains(raw, STR("#")) || /* some servers end the path there */
        url_path_normalize(raw, flags, &r->down->arena, &literal) != URL_PATH_OK)
        return false;
    if (str_eq(literal, r->path))
        return true;
    if (url_path_has_hidden_dot_segment(literal) && !allows_dot_segments(r, raw, literal))
        return false;
    return matches_alike(r, request, literal, m);
}

enum proxy_action proxy_raw_path_apply(struct proxy_request *r,
                                       const struct router_request *request,
                                       const struct router_match *m)
{
    struct str raw;
    struct str query;
    bool has_query = false;
    url_split_target(r->down->request->target, &raw, &query, &has_query);
    if (!stays_in_route(r, request, raw, m)) {
        return proxy_error_reject(
            r, PROXY_CODE_INVALID_PATH,
            "invalid path: the upstream could read it as a path outside the route (rawPath)",
            (struct str){0});
    }
    r->upstream_path = raw;
    return PROXY_NEXT;
}
