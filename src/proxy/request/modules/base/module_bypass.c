#include "proxy/request/modules/base/module_bypass.h"

#include "core/credentials/credential.h"
#include "proxy/catalog/catalog_lookup.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/proxy_ambiguity.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_guards.h"
#include "proxy/request/proxy_listener.h"

/* Routes match the client's headers, not those that the gateway adds or removes. So this applies
 * only the modules' changes to them. */
static bool apply_changes(const struct proxy_request *r, const struct http_headers *prepared,
                          struct http_headers *list)
{
    const struct http_headers sent = *list;
    const uint32_t cap = sent.n + r->headers.n + 1;
    *list = (struct http_headers){.v = arena_alloc_uninit(&r->down->arena, cap * sizeof(*list->v)),
                                  .cap = cap};
    if (list->v == NULL)
        return false;
    for (uint32_t i = 0; i < sent.n; i++) {
        if (http_head_find_equal(&r->headers, &sent.v[i]) != NULL ||
            http_head_find_equal(prepared, &sent.v[i]) == NULL)
            list->v[list->n++] = sent.v[i];
    }
    for (uint32_t i = 0; i < r->headers.n; i++) {
        if (http_head_find_equal(prepared, &r->headers.v[i]) == NULL)
            list->v[list->n++] = r->headers.v[i];
    }
    return true;
}

static struct str describe(const struct proxy_request *r, struct str path,
                           const struct catalog_route *other)
{
    struct arena *a = &r->down->arena;
    const bool is_own = strcmp(other->model->ns, r->route->model->ns) == 0;
    struct str text = {0};
    if (!arena_printf(a, &text, "a module passes %.*s on as %.*s, where %s%s has further guards",
                      STR_ARG(r->path), STR_ARG(path),
                      is_own ? "route " : "a route in another namespace",
                      is_own ? other->model->name : ""))
        return (struct str){0};
    return credential_mask(text, a);
}

typedef bool (*bypass_fn)(const struct proxy_request *r, const struct http_head *head,
                          struct str path, struct str *detail);

/* Middleware must not skip the limits and modules of another route either. */
static bool skips_settings(const struct proxy_request *r, const struct http_head *head,
                           struct str path, struct str *detail)
{
    const struct catalog_route *other = NULL;
    if (proxy_guards_are_bypassed(r, head, path, detail))
        return true;
    const enum router_result result = proxy_ambiguity_find_bypass(r, head, path, &other);
    if (result == ROUTER_FOUND)
        *detail = describe(r, path, other);
    return result != ROUTER_NO_PATH;
}

struct change {
    const struct http_head *head;
    struct str path;
    struct str prefix; /* that stripPath removes */
    bypass_fn is_bypass;
};

/* With stripPath, a path outside the prefix reaches the upstream like that path below the prefix. */
static bool find(const struct proxy_request *r, struct change c, struct str *detail)
{
    if (c.is_bypass(r, c.head, c.path, detail))
        return true;
    if (c.prefix.len == 0 || !str_eq(c.path, r->upstream_path))
        return false;
    return !arena_printf(&r->down->arena, &c.path, "%.*s%.*s", (int)c.prefix.len, c.prefix.p,
                         (int)c.path.len, c.path.p) ||
           c.is_bypass(r, c.head, c.path, detail);
}

static bool has_same_headers(const struct http_headers *a, const struct http_headers *b)
{
    for (uint32_t i = 0; a->n == b->n && i < a->n; i++) {
        if (!str_eq(a->v[i].value, b->v[i].value) || !str_eq(a->v[i].name, b->v[i].name))
            return false;
    }
    return a->n == b->n;
}

static bool may_have_conditions(const struct proxy_request *r)
{
    const struct catalog_namespace *ns = proxy_listener_namespace(r);
    return ns == NULL || router_may_have_conditions(ns->router);
}

bool module_bypass_is_found(const struct proxy_request *r, const struct script_segment *by,
                            struct str path, struct str *detail)
{
    const struct proxy_request *origin = proxy_request_origin(r);
    if (origin == NULL)
        return true;
    const struct module_next *before = origin->modules->next;
    struct http_head head = *origin->down->request;
    const bool keeps_headers = has_same_headers(&r->headers, &before->prepared);
    const bool keeps_query = str_eq(r->query, before->query);
    if (str_eq(path, r->path) && str_eq(r->method, head.method) &&
        ((keeps_headers && keeps_query) || !may_have_conditions(r)))
        return false;
    head.method = r->method;
    if ((!keeps_headers && !apply_changes(r, &before->prepared, &head.headers)) ||
        (!keeps_query &&
         !arena_printf(&r->down->arena, &head.target, "/?%.*s", (int)r->query.len, r->query.p)))
        return true;
    return find(r,
                (struct change){&head, path, before->stripped_prefix,
                                by->has_program ? proxy_guards_are_bypassed : skips_settings},
                detail);
}

enum proxy_action module_bypass_check(struct proxy_request *r, struct str path,
                                      struct str first_method)
{
    if (str_eq(path, r->path) && str_eq(r->method, first_method))
        return PROXY_NEXT;
    struct http_head head = *r->down->request;
    struct str detail = {0};
    head.method = r->method;
    if (!find(r, (struct change){&head, path, r->stripped_prefix, proxy_guards_are_bypassed},
              &detail))
        return PROXY_NEXT;
    return proxy_error_reject(r, PROXY_CODE_PATH_GUARDED,
                              "a module changed the request to one with further guards", detail);
}
