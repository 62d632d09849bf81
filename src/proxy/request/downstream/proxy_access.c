#include "proxy/request/downstream/proxy_access.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/model.h"
#include "config/model/policies/restrictions.h"
#include "config/routing/host_pattern.h"
#include "core/base/log.h"
#include "core/codec/ip_address.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_hops.h"
#include "proxy/request/proxy_error.h"

enum { HTTPS_PORT = 443 };

static const struct str no_detail;

static bool has_any(const struct model_strings *list)
{
    return list != NULL && list->n > 0;
}

/* Returns the only host that an element of a list matches, or "". */
static struct str exact_host(const void *element)
{
    struct str host;
    return host_pattern_exact(*(struct host_pattern *const *)element, &host) ? host : STR("");
}

static int compare_host(const void *key, const void *element)
{
    const struct str *a = key;
    const struct str b = exact_host(element);
    if (a->len != b.len)
        return a->len < b.len ? -1 : 1;
    return strncasecmp(a->p, b.p, b.len);
}

static int compare_patterns(const void *a, const void *b)
{
    const struct str host = exact_host(a);
    return compare_host(&host, b);
}

/* Each site can add a host. So exact hosts are sorted, and follow the other patterns. */
static void add_patterns(struct proxy_access_hosts *hosts, const char *key,
                         const struct model_strings *list)
{
    hosts->configured = has_any(list);
    for (size_t i = 0; hosts->configured && i < list->n; i++) {
        struct host_pattern *pattern = NULL;
        struct err e;
        if (host_pattern_create(str_of(list->v[i]), &pattern, &e) == ERR_OK)
            vec_push(hosts, pattern);
        else
            log_error("proxy", "proxy.%s: \"%s\": %s", key, list->v[i], e.msg);
    }
    if (hosts->n > 1)
        qsort(hosts->v, hosts->n, sizeof(hosts->v[0]), compare_patterns);
}

static void finish_patterns(struct proxy_access_hosts *hosts)
{
    for (size_t i = 0; i < hosts->n; i++)
        host_pattern_destroy(hosts->v[i]);
    vec_finish(hosts);
}

void proxy_access_set_https_hosts(struct proxy_access *a, const struct model_strings *hosts)
{
    finish_patterns(&a->https_hosts);
    add_patterns(&a->https_hosts, "redirect_https", hosts);
    a->has_host_rules = a->allowed_hosts.configured || a->https_hosts.configured;
}

void proxy_access_init(struct proxy_access *a, const struct proxy_options *options)
{
    const struct model_strings *list = options->allow_list;
    a->has_allow_list = has_any(list);
    for (size_t i = 0; a->has_allow_list && i < list->n; i++) {
        if (!ip_address_list_add(&a->allow_list, str_of(list->v[i])))
            log_error("proxy", "proxy.allow_list: \"%s\" is not an IP address or CIDR range",
                      list->v[i]);
    }
    add_patterns(&a->allowed_hosts, "allowed_domains", options->allowed_domains);
    proxy_access_set_https_hosts(a, options->redirect_https);
    a->https_port = options->https_port;
}

void proxy_access_finish(struct proxy_access *a)
{
    ip_address_list_finish(&a->allow_list);
    finish_patterns(&a->allowed_hosts);
    finish_patterns(&a->https_hosts);
}

enum proxy_action proxy_access_client(struct proxy_request *r)
{
    if (client_ip_is_listed(r, &r->proxy->access.allow_list))
        return PROXY_NEXT;
    return client_ip_reject(r, PROXY_CODE_ADDRESS_NOT_ALLOWED, "client is not on the allow list");
}

enum proxy_action proxy_access_check_claims(struct proxy_request *r,
                                            const struct router_request *request)
{
    struct router_request unclaimed = *request;
    struct router_match m __attribute__((uninitialized));
    unclaimed.claims = NULL;
    if (router_select(r->ns->router, &unclaimed, &m) == ROUTER_FOUND) {
        const struct catalog_route *other = m.target;
        const struct guard_settings own = {r->route->model, r->route->ns};
        const struct guard_settings wanted = {other->model, other->ns};
        if (other == r->route ||
            guard_settings_include(own, wanted,
                                   restrictions_responder(wanted, POLICIES_RESPONDS_EARLY)))
            return PROXY_NEXT;
    }
    return client_ip_reject(r, PROXY_CODE_ADDRESS_NOT_ALLOWED, "this client is not allowed");
}

static bool match(const struct proxy_access_hosts *hosts, struct str host)
{
    for (size_t i = 0; i < hosts->n && exact_host(&hosts->v[i]).len == 0; i++) {
        if (host_pattern_match(hosts->v[i], host))
            return true;
    }
    if (str_ends(host, STR(".")))
        host.len--;
    return hosts->n > 0 && host.len > 0 &&
           bsearch(&host, hosts->v, hosts->n, sizeof(hosts->v[0]), compare_host) != NULL;
}

/* Returns the authority without its port. An IPv6 address keeps its brackets. */
static struct str authority_host(struct str authority)
{
    const size_t from = authority.p[0] == '[' ? str_index(authority, ']', 0) : 0;
    return str_slice(authority, 0, str_index(authority, ':', from));
}

/* A request on a listener goes to an HTTPS port that serves its route, or else its host. route is
 * NULL before routing. */
static uint16_t https_port(const struct proxy_request *r, const char *ns,
                           const struct model_route *route)
{
    const uint16_t configured = r->proxy->access.https_port;
    if (r->down->listener_port == 0)
        return configured;
    const struct catalog_listeners *ls = catalog_lookup_listeners(r->proxy->catalog);
    const struct str host = r->down->request->host;
    uint16_t port = route != NULL ? catalog_listeners_https_port(ls, str_of(ns), host, route) : 0;
    if (port == 0 && route != NULL && route->default_ports)
        port = configured;
    if (port == 0)
        port = catalog_listeners_https_port(ls, str_of(ns), host, NULL);
    return port != 0 ? port : configured;
}

/* A host's redirect precedes routing, but has the status of the route that the request would get. */
static uint16_t host_status(const struct proxy_request *r)
{
    const struct http_head *head = r->down->request;
    const struct router_request request = {.head = head,
                                           .method = head->method,
                                           .path = r->path,
                                           .client = client_ip_address(r),
                                           .claims = r->claims};
    struct router_match m __attribute__((uninitialized));
    if (!str_starts(r->path, STR("/")) ||
        router_select(r->ns->router, &request, &m) != ROUTER_FOUND)
        return 307;
    const struct catalog_route *route = m.target;
    return (uint16_t)route->model->redirect_https_status;
}

static enum proxy_action redirect(struct proxy_request *r, const char *ns,
                                  const struct model_route *route)
{
    const struct http_head *head = r->down->request;
    const struct str host = authority_host(client_ip_host(r));
    const struct str target = proxy_hops_is_asterisk_form(r) ? STR("") : head->target;
    const uint16_t number = https_port(r, ns, route);
    const uint16_t status = route != NULL ? (uint16_t)route->redirect_https_status : host_status(r);
    char port[sizeof(":65535")] = "";
    if (number != 0 && number != HTTPS_PORT)
        (void)snprintf(port, sizeof(port), ":%u", number);
    struct http_headers headers;
    struct str location;
    if (!arena_printf(&r->down->arena, &location, "https://%.*s%s", STR_ARG(host), port))
        return proxy_error_out_of_memory(r);
    /* The target may exceed the limit of arena_printf(). */
    char *text = arena_alloc(&r->down->arena, location.len + target.len + 1);
    if (text == NULL || !proxy_headers_local_response(r, status, NULL, &headers))
        return proxy_error_out_of_memory(r);
    memcpy(text, location.p, location.len);
    memcpy(text + location.len, target.p, target.len);
    location = (struct str){text, location.len + target.len};
    if (!http_head_add(&headers, &r->down->arena, STR("Location"), location))
        return proxy_error_out_of_memory(r);
    r->response.status = status;
    exchange_respond(r->down, status, &headers, (struct str){0}, (struct str){0});
    return proxy_request_jump(r, PROXY_CLOSED);
}

enum proxy_action proxy_access_host(struct proxy_request *r)
{
    const struct proxy_access *a = &r->proxy->access;
    const struct str host = r->down->request->host;
    if (a->allowed_hosts.configured && !match(&a->allowed_hosts, host))
        return proxy_error_reject(r, PROXY_CODE_HOST_NOT_ALLOWED, "host is not allowed", no_detail);
    const bool plain = a->https_hosts.configured && !client_ip_secure(r);
    if (plain && host.len > 0 && match(&a->https_hosts, host))
        return redirect(r, catalog_lookup_namespace_name(r->ns), NULL);
    return PROXY_NEXT;
}

enum proxy_action proxy_access_route(struct proxy_request *r)
{
    if (client_ip_secure(r))
        return PROXY_NEXT;
    if (r->down->request->host.len == 0) {
        return proxy_error_reject(r, PROXY_CODE_HOST_REQUIRED, "the redirect needs a Host header",
                                  no_detail);
    }
    return redirect(r, r->route->model->ns, r->route->model);
}
