#include "proxy/request/downstream/proxy_match.h"

#include <string.h>

#include "config/model/model_listener.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_readings.h"
#include "config/routing/router.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/url.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/catalog/catalog_lookup.h"
#include "proxy/catalog/catalog_preflight.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/policy_api/policy.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/downstream/proxy_access.h"
#include "proxy/request/downstream/proxy_raw_path.h"
#include "proxy/request/forward/proxy_hops.h"
#include "proxy/request/observe/proxy_series.h"
#include "proxy/request/observe/proxy_trace.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_guards.h"
#include "proxy/request/proxy_listener.h"
#include "proxy/request/proxy_policy.h"

enum { ALLOW_SIZE = 512, SAMPLE_INTERVAL = 16 /* one in this many lookups is timed */ };

static const struct str no_detail;

enum proxy_action proxy_match_path(struct proxy_request *r)
{
    struct str raw;
    const unsigned flags = r->proxy->options.path_flags;
    url_split_target(r->down->request->target, &raw, &r->query, &r->has_query);
    r->is_plain_path = path_readings_is_plain(raw);
    if (r->is_plain_path) {
        r->path = raw;
        return PROXY_NEXT;
    }
    switch (url_path_normalize(raw, flags, &r->down->arena, &r->path)) {
    case URL_PATH_OK:
        if (url_path_has_hidden_dot_segment(r->path)) {
            return proxy_error_reject(
                r, PROXY_CODE_INVALID_PATH,
                "invalid path: a . or .. segment ends at an encoded slash or a semicolon",
                no_detail);
        }
        return PROXY_NEXT;
    case URL_PATH_TOO_LARGE:
        return proxy_error_reject(r, PROXY_CODE_PATH_TOO_LONG, "path is too long", no_detail);
    case URL_PATH_BAD:
        if (!proxy_hops_is_asterisk_form(r))
            break;
        r->path = r->down->request->target;
        return PROXY_NEXT;
    }
    return proxy_error_reject(r, PROXY_CODE_INVALID_PATH, "invalid path", no_detail);
}

/* Reading the clock costs more than the lookup, so only a sample of the requests is timed. */
static struct catalog_namespace *find_timed(struct proxy_request *r)
{
    const uint64_t began = now_mono_ns();
    struct catalog_namespace *ns = catalog_lookup_host(r->proxy->catalog, r->down->request->host);
    proxy_stats_observe(&r->proxy->stats, PROXY_HISTOGRAM_NAMESPACE,
                        (now_mono_ns() - began) / NS_PER_US);
    return ns;
}

/* Returns true if a new connection could reach the listener, but this one was set up for another.
 * l is the listener of the request's host, or NULL. */
static bool is_misdirected(const struct proxy_request *r, const struct catalog_listener *l)
{
    const struct catalog_listeners *all = catalog_lookup_listeners(r->proxy->catalog);
    const struct exchange *x = r->down;
    if (l == NULL)
        return !catalog_listeners_has_port(all, x->listener_port);
    if (catalog_listeners_model(l)->protocol !=
        (x->secure ? MODEL_LISTENER_HTTPS : MODEL_LISTENER_HTTP))
        return true;
    return x->secure && !catalog_listeners_model(l)->any_sni &&
           catalog_listeners_find(all, x->listener_port, str_of(x->server_name)) != l;
}

/* The steps before MATCH need the namespace, which only the route tells if several share a host. */
static void use_namespace_of_route(struct proxy_request *r)
{
    struct router_match m __attribute__((uninitialized));
    struct router *router = r->ns->router;
    const struct http_head *head = r->down->request;
    struct router_request request = {.head = head,
                                     .method = head->method,
                                     .path = r->path,
                                     .client = client_ip_address(r),
                                     .claims = r->claims};
    if (str_eq(head->method, STR("OPTIONS")))
        catalog_preflight_resolve(r->proxy->policies, router, &request);
    if (router_select(router, &request, &m) != ROUTER_FOUND)
        return;
    const struct catalog_route *route = m.target;
    *r->ns = *catalog_lookup_namespace(r->proxy->catalog, str_of(route->model->ns));
    r->ns->router = router;
    r->ns->has_guarded_neighbors = catalog_lookup_has_guarded_namespace(r->proxy->catalog);
}

/* Rejects a misdirected request, or sets r->ns to the namespace of the route that will match. r->ns
 * stays NULL if no namespace serves the host there. */
static enum proxy_action match_listener(struct proxy_request *r)
{
    const struct catalog_listener *l = proxy_listener_of(r);
    if (is_misdirected(r, l)) {
        return proxy_error_reject(r, PROXY_CODE_MISDIRECTED_REQUEST,
                                  "misdirected request: open a new connection for this host",
                                  (struct str){0});
    }
    if (l != NULL && catalog_listeners_has_ca_conflict(l, r->down->request->host)) {
        return proxy_error_reject(r, PROXY_CODE_CLIENT_CA_CONFLICT,
                                  "the listener and the domain have different client CAs",
                                  (struct str){0});
    }
    r->ns = proxy_listener_namespace(r);
    const struct model_listener *model = r->ns != NULL ? catalog_listeners_model(l) : NULL;
    if (model != NULL && (model->namespaces.n > 1 || model->all_namespaces))
        use_namespace_of_route(r);
    return PROXY_NEXT;
}

enum proxy_action proxy_match_namespace(struct proxy_request *r)
{
    const bool is_timed = r->proxy->stats.counts[PROXY_COUNTER_REQUESTS] % SAMPLE_INTERVAL == 1;
    if (r->down->listener_port == 0) {
        r->down->listener_port = catalog_listeners_on_proxy_port(
            catalog_lookup_listeners(r->proxy->catalog), r->down->secure, r->down->request->host);
    }
    if (r->down->listener_port != 0) {
        const enum proxy_action action = match_listener(r);
        if (action != PROXY_NEXT)
            return action;
    } else {
        r->ns = is_timed ? find_timed(r)
                         : catalog_lookup_host(r->proxy->catalog, r->down->request->host);
    }
    if (r->ns == NULL && catalog_lookup_hit_match_limit(r->proxy->catalog, r->down->request->host))
        return proxy_error_reject(r, PROXY_CODE_HOST_MATCH_LIMIT,
                                  "host matching exceeded its work limit", no_detail);
    if (r->ns == NULL && r->proxy->options.strict)
        return proxy_request_abort(r, EXCHANGE_CANCELED);
    if (r->ns == NULL)
        return proxy_error_reject(r, PROXY_CODE_NO_NAMESPACE, "no namespace serves this host",
                                  no_detail);
    r->series.namespace_key = r->ns->series.key;
    if ((uintptr_t)r->ns->original != r->proxy->last_namespace) {
        r->proxy->last_namespace = (uintptr_t)r->ns->original;
        script_vm_note_contention(catalog_lookup_vm(r->proxy->catalog));
    }
    return PROXY_NEXT;
}

static enum proxy_action reject_method(struct proxy_request *r,
                                       const struct router_request *request)
{
    char allow[ALLOW_SIZE];
    router_allow_request(r->ns->router, request, allow, sizeof(allow));
    struct str text = {0};
    bool copied = arena_copy(&r->down->arena, str_of(allow), &text);
    enum proxy_action action = proxy_error_reject(r, PROXY_CODE_METHOD_NOT_ALLOWED,
                                                  "method is not allowed for this path", no_detail);
    if (copied)
        r->failure.allow = text;
    return action;
}

static bool copy_params(struct proxy_request *r, const struct router_match *m)
{
    if (m->param_count == 0 || (r->route->module_count == 0 && r->policy == NULL))
        return true;
    size_t size = m->param_count * sizeof(*r->params);
    r->params = arena_alloc(&r->down->arena, size);
    if (r->params == NULL)
        return false;
    memcpy(r->params, m->params, size);
    r->param_count = m->param_count;
    return true;
}

static struct str wildcard_of(const struct router_match *m)
{
    if (m->param_count > 0 && str_eq(m->params[m->param_count - 1].name, STR("*")))
        return m->params[m->param_count - 1].value;
    return (struct str){0};
}

static enum proxy_action bind_route(struct proxy_request *r, const struct router_request *request,
                                    const struct router_match *m)
{
    r->route = catalog_route_ref(m->target);
    if (r->trace != NULL)
        proxy_trace_set_pattern(r, path_pattern_text(m->pattern));
    if (r->route->has_policy)
        r->policy = policy_ref(catalog_route_policy(r->route));
    struct catalog_service *service = catalog_route_service(r->route);
    if (service != NULL) {
        r->service = catalog_service_ref(service);
        r->service_model = service->model;
    } else if (r->route->service.slot != NULL || r->route->backends != NULL) {
        const enum proxy_action action = proxy_backend_bind(r);
        if (action != PROXY_NEXT)
            return action;
    }
    const int64_t total_ns = proxy_backend_total_timeout_ns(r);
    if (total_ns > 0)
        proxy_request_deadline_set(r, total_ns);
    r->upstream_path = r->route->model->strip_path
                           ? path_pattern_strip(m->pattern, r->path, wildcard_of(m))
                           : r->path;
    r->stripped_prefix = str_slice(r->path, 0, r->path.len - r->upstream_path.len);
    if (!copy_params(r, m))
        return proxy_error_out_of_memory(r);
    return r->route->model->raw_path ? proxy_raw_path_apply(r, request, m) : PROXY_NEXT;
}

enum proxy_action proxy_match_route(struct proxy_request *r)
{
    struct router_match m __attribute__((uninitialized));
    const struct http_head *head = r->down->request;
    struct router_request request = {.head = head,
                                     .method = head->method,
                                     .path = r->path,
                                     .client = client_ip_address(r),
                                     .claims = r->claims};
    if (head->method.len == sizeof("OPTIONS") - 1)
        catalog_preflight_resolve(r->proxy->policies, r->ns->router, &request);
    enum router_result result = router_select(r->ns->router, &request, &m);
    enum proxy_action action = PROXY_NEXT;
    if (result != ROUTER_FOUND)
        r->policy = policy_ref(r->ns->policy);
    switch (result) {
    case ROUTER_FOUND:
        action = bind_route(r, &request, &m);
        if (r->claims != NULL && action == PROXY_NEXT)
            action = proxy_access_check_claims(r, &request);
        if (action == PROXY_NEXT)
            action = proxy_guards_check(r, &request, &m);
        break;
    case ROUTER_NO_PATH:
        action =
            proxy_error_reject(r, PROXY_CODE_NO_ROUTE, "no route matches this path", no_detail);
        break;
    case ROUTER_NO_METHOD:
        action = reject_method(r, &request);
        break;
    case ROUTER_TOO_COMPLEX:
        action = proxy_error_reject(r, PROXY_CODE_PATH_MATCH_LIMIT,
                                    "path matching exceeded its work limit", no_detail);
        break;
    }
    proxy_series_enter(r);
    r->ns = NULL;
    return action;
}
