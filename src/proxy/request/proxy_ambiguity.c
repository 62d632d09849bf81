#include "proxy/request/proxy_ambiguity.h"

#include "config/model/policies/guard_settings.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/fallback_route.h"
#include "config/routing/path_ambiguity.h"
#include "core/codec/url.h"
#include "proxy/catalog/catalog.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_listener.h"

static bool covers(struct path_ambiguity *a, void *other)
{
    return path_ambiguity_covers(a, catalog_route_settings(a->target),
                                 catalog_route_settings(other));
}

static struct path_ambiguity ambiguity_of(const struct proxy_request *r, struct guard_cover *cover,
                                          const struct router_request *request)
{
    return (struct path_ambiguity){.router = cover->router,
                                   .request = request,
                                   .target = r->route,
                                   .options = r->proxy->options.ambiguity_options,
                                   .covers = covers,
                                   .cover = cover};
}

bool proxy_ambiguity_may_meet_guards(const struct proxy_request *r, const struct router *router)
{
    return router_marks_version(router) != 0 ||
           (r->route->guard_checks & CATALOG_ROUTE_LEAVES_NAMESPACE) != 0 ||
           (r->down->listener_port != 0 && catalog_lookup_has_guarded_namespace(r->proxy->catalog));
}

enum proxy_action proxy_ambiguity_check(struct proxy_request *r,
                                        const struct router_request *request,
                                        const struct router_match *m)
{
    struct guard_cover cover = catalog_route_cover(r->route, r->ns->router);
    struct path_ambiguity a = ambiguity_of(r, &cover, request);
    struct str detail = {0};
    const enum router_result result = path_ambiguity_check(&a, m, catalog_route_settings(r->route));
    if (result == ROUTER_NO_PATH)
        return PROXY_NEXT;
    if (result == ROUTER_TOO_COMPLEX) {
        return proxy_error_reject(r, PROXY_CODE_PATH_MATCH_LIMIT,
                                  "path matching exceeded its work limit", detail);
    }
    const struct model_route *other = ((const struct catalog_route *)a.bypassed)->model;
    const bool is_own = strcmp(other->ns, r->route->model->ns) == 0;
    if (!arena_printf(&r->down->arena, &detail,
                      "the upstream could read the path as one of %s%s, which has other guards",
                      is_own ? "route " : "a route in another namespace",
                      is_own ? other->name : ""))
        return proxy_error_out_of_memory(r);
    return proxy_error_reject(
        r, PROXY_CODE_AMBIGUOUS_PATH,
        "ambiguous path: the upstream could read it as a path with other guards", detail);
}

bool proxy_ambiguity_is_harmless(const struct proxy_request *r,
                                 const struct router_request *request, const struct router_match *m)
{
    struct guard_cover cover = catalog_route_cover(r->route, r->ns->router);
    struct path_ambiguity a = ambiguity_of(r, &cover, request);
    return path_ambiguity_check(&a, m, catalog_route_settings(r->route)) == ROUTER_NO_PATH;
}

bool proxy_ambiguity_is_guarded(const struct proxy_request *r, struct str path)
{
    const struct http_head *head = r->down->request;
    const struct catalog_namespace *ns = proxy_listener_namespace(r);
    const struct router_request request = {.head = head,
                                           .method = head->method,
                                           .path = r->path,
                                           .client = client_ip_address(r),
                                           .claims = r->claims};
    if (ns == NULL)
        return true;
    if (!proxy_ambiguity_may_meet_guards(r, ns->router))
        return false;
    struct guard_cover cover = catalog_route_cover(r->route, ns->router);
    struct path_ambiguity a = ambiguity_of(r, &cover, &request);
    return path_ambiguity_check_at(&a, path) != ROUTER_NO_PATH;
}

/* The secret headers and backends of a fallback route apply to the request too. */
static bool includes_with_fallback(struct catalog *catalog, struct guard_settings own,
                                   struct guard_settings wanted, const char *except)
{
    const struct catalog_route *fallback = catalog_find_fallback(catalog, own.route);
    if (fallback == NULL)
        return false;
    const struct model_route view = fallback_route_view(own.route, fallback->model);
    const bool is_included =
        guard_settings_include((struct guard_settings){&view, own.ns}, wanted, except);
    json_decref(view.policies);
    return is_included;
}

/* A redirect or a successful fixed response keeps nobody from the upstream's path. */
static bool includes(struct path_ambiguity *a, void *other)
{
    const struct guard_settings wanted = catalog_route_settings(other);
    const struct guard_settings own = catalog_route_settings(a->target);
    /* A request keeps the version of its route that admitted it. */
    if (strcmp(own.route->ns, wanted.route->ns) == 0 &&
        strcmp(own.route->name, wanted.route->name) == 0)
        return true;
    const char *except = restrictions_responder(wanted, POLICIES_RESPONDS_EARLY);
    return guard_settings_include(own, wanted, except) ||
           includes_with_fallback(a->user, own, wanted, except);
}

enum router_result proxy_ambiguity_find_bypass(const struct proxy_request *r,
                                               const struct http_head *head, struct str path,
                                               const struct catalog_route **ret)
{
    const struct catalog_namespace *ns = proxy_listener_namespace(r);
    const struct router_request request = {.head = head,
                                           .method = head->method,
                                           .path = path,
                                           .client = client_ip_address(r),
                                           .claims = r->claims};
    struct router_match m __attribute__((uninitialized));
    const bool is_new = !str_eq(path, r->path);
    if (ns == NULL || (is_new && url_path_has_hidden_dot_segment(path)))
        return ROUTER_TOO_COMPLEX;
    if (!proxy_ambiguity_may_meet_guards(r, ns->router))
        return ROUTER_NO_PATH;
    struct guard_cover cover = catalog_route_cover(r->route, ns->router);
    struct path_ambiguity a = ambiguity_of(r, &cover, &request);
    a.covers = includes;
    a.user = r->proxy->catalog;
    enum router_result result = router_select(ns->router, &request, &m);
    if (result == ROUTER_TOO_COMPLEX)
        return result;
    if (result != ROUTER_FOUND) {
        m.pattern = NULL;
        m.param_count = 0;
    } else if (m.target != r->route && !includes(&a, m.target)) {
        *ret = m.target;
        return ROUTER_FOUND;
    }
    result = path_ambiguity_check(&a, &m, catalog_route_settings(r->route));
    *ret = a.bypassed;
    return result;
}
