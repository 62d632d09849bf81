#include "proxy/request/own_origin.h"

#include "core/base/mem.h"
#include "core/codec/url.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_listener.h"

enum { HTTP_PORT = 80, HTTPS_PORT = 443 };

static bool lists(const struct model_strings *list, struct str host)
{
    for (size_t i = 0; list != NULL && i < list->n; i++) {
        if (str_eq_nocase(str_of(list->v[i]), host))
            return true;
    }
    return false;
}

static bool is_named(const struct proxy_request *r, struct str host)
{
    const struct catalog_listener *l = proxy_listener_of(r);
    if (str_index(host, '*', 0) < host.len)
        return false;
    return lists(&r->route->model->match.hosts, host) ||
           (l != NULL && lists(&catalog_listeners_model(l)->hosts, host)) ||
           catalog_lookup_names_host(r->proxy->catalog, host);
}

static bool is_bound_port(const struct proxy_request *r, uint16_t port)
{
    const struct proxy_options *o = &r->proxy->options;
    return port == o->port || port == o->tls_port || port == proxy_listener_own_port(r);
}

/* Of the addresses that a wildcard stands for, only loopback is known. */
static bool is_own_address(const struct proxy_request *r, struct str host)
{
    const struct model_strings *bound = r->proxy->options.addresses;
    const bool has_v4 = lists(bound, STR("0.0.0.0")) || lists(bound, STR("127.0.0.1"));
    const bool has_v6 = lists(bound, STR("::")) || lists(bound, STR("::1"));
    if (str_eq_nocase(host, STR("localhost")) || str_eq(host, STR("127.0.0.1")))
        return has_v4 || lists(bound, STR("::")) || lists(bound, host);
    return str_eq(host, STR("::1")) ? has_v6 : lists(bound, host);
}

enum { TRUSTED = -1 };

/* Returns TRUSTED, or a mask of enum own_origin_part. That is 0 for a known name and a known port
 * that do not belong together. */
static int unknown_parts(const struct proxy_request *r, struct str authority)
{
    struct str host = {0};
    uint16_t port = 0;
    if (!url_split_authority(authority, &host, &port))
        return OWN_ORIGIN_NAME | OWN_ORIGIN_PORT;
    const uint16_t usual = client_ip_secure(r) ? HTTPS_PORT : HTTP_PORT;
    if (port == 0)
        port = usual;
    if (is_bound_port(r, port))
        return is_own_address(r, host) || is_named(r, host) ? TRUSTED : OWN_ORIGIN_NAME;
    const bool is_public = port == usual || port == proxy_listener_public_port(r) ||
                           port == r->proxy->options.https_port;
    if (is_named(r, host))
        return is_public ? TRUSTED : OWN_ORIGIN_PORT;
    return (is_own_address(r, host) ? 0 : OWN_ORIGIN_NAME) | (is_public ? 0 : OWN_ORIGIN_PORT);
}

static bool is_route_host(const struct proxy_request *r, struct str authority)
{
    struct str host = {0};
    uint16_t port = 0;
    return url_split_authority(authority, &host, &port) &&
           (str_eq_nocase(host, r->down->request->host) ||
            lists(&r->route->model->match.hosts, host));
}

static int unknown_forwarded_parts(const struct proxy_request *r)
{
    if (r->forwarded_host.len == 0)
        return TRUSTED;
    const int parts = unknown_parts(r, r->forwarded_host);
    if (is_route_host(r, r->forwarded_host))
        return parts;
    return parts == TRUSTED ? OWN_ORIGIN_NAME : parts | OWN_ORIGIN_NAME;
}

char *own_origin_untrusted(const void *request)
{
    const struct proxy_request *r = request;
    const char *scheme = client_ip_secure(r) ? "https" : "http";
    const struct str sent = r->down->request->authority;
    const struct str host = sent.len > 0 ? sent : STR("localhost");
    const struct str forwarded = r->forwarded_host;
    const int of_host = unknown_parts(r, host);
    const int of_forwarded = unknown_forwarded_parts(r);
    if (of_forwarded == TRUSTED)
        return of_host == TRUSTED ? NULL
                                  : mem_printf("%d%s://%.*s", of_host, scheme, STR_ARG(host));
    return of_host == TRUSTED ? mem_printf("%d%s://%.*s", of_forwarded, scheme, STR_ARG(forwarded))
                              : mem_printf("%d%s://%.*s %d%s://%.*s", of_forwarded, scheme,
                                           STR_ARG(forwarded), of_host, scheme, STR_ARG(host));
}
