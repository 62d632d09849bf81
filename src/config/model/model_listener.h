/* Listener model: the rules that validation, the workers and the control process share. */
#ifndef CONFIG_MODEL_MODEL_LISTENER_H
#define CONFIG_MODEL_MODEL_LISTENER_H

#include "config/model/model.h"

enum { MODEL_LISTENER_MAX = 32768, MODEL_LISTENER_PORTS_MAX = 256 }; /* per server */

/* The suffix for the host of a listener that only holds certificates (RFC 6761 section 6.4). */
#define MODEL_LISTENER_NO_HOST ".invalid"

enum { MODEL_LISTENER_ALPN_MAX = 255 }; /* bytes of a protocol name (RFC 7301 section 3.1) */

/* Validates an element of alpn. */
enum err_code model_listener_check_alpn(struct str text, struct err *e);

/* Validates an element of hosts. */
enum err_code model_listener_check_host(struct str text, struct err *e);

/* Validates an element of proxy.listener_ports: "8443" or "9000-9099". */
enum err_code model_listener_check_range(struct str text, struct err *e);

/* Returns true if one of the ranges, which may be NULL, has the port. */
bool model_listener_in_ranges(const struct model_strings *ranges, int64_t port);

/* Returns "http", "https", "tls" or "tcp". */
const char *model_listener_protocol_name(int64_t protocol);

static inline bool model_listener_is_http(const struct model_listener *l)
{
    return l->protocol == MODEL_LISTENER_HTTP || l->protocol == MODEL_LISTENER_HTTPS;
}

/* Returns true if the gateway performs the TLS handshake. */
static inline bool model_listener_terminates(const struct model_listener *l)
{
    return l->protocol == MODEL_LISTENER_HTTPS ||
           (l->protocol == MODEL_LISTENER_TLS && l->tls_mode == MODEL_LISTENER_TERMINATE);
}

/* Returns true if proxy.enable_http3 applies. UDP carries no PROXY header. */
static inline bool model_listener_has_http3(const struct model_listener *l)
{
    return l->protocol == MODEL_LISTENER_HTTPS && l->proxy_protocol != MODEL_LISTENER_PROXY_ON;
}

static inline uint16_t model_listener_public_port(const struct model_listener *l)
{
    return (uint16_t)(l->public_port != 0 ? l->public_port : l->port);
}

/* The tag of an HTTP listener that opens no port. It gets the requests on proxy.port or
 * proxy.tls.port whose host no domain matches. */
#define MODEL_LISTENER_PROXY_PORT "proxy-port"

static inline bool model_listener_opens_port(const struct model_listener *l)
{
    return !model_listener_is_http(l) || !model_strings_has(&l->tags, MODEL_LISTENER_PROXY_PORT);
}

/* Returns true if the route is limited like those of a site: to hosts, or to one listener. */
static inline bool model_listener_is_site_route(const struct model_route *route)
{
    return route->match.hosts.n > 0 || (route->listeners.n == 1 && !route->default_ports);
}

/* Returns true if namespaces is "*". Namespaces then share no host. */
bool model_listener_is_open(const struct model_listener *l);

/* Returns true if the routes of ns may attach. */
bool model_listener_admits(const struct model_listener *l, struct str ns);

/* Returns the first of the fields about proxies in which two listeners differ, or NULL. These fields
 * take effect before the host is known, so the listeners of a port must agree. */
const char *model_listener_proxy_difference(const struct model_listener *a,
                                            const struct model_listener *b);

/* Returns true if proxy.port and proxy.tls.port serve the route. */
static inline bool model_listener_uses_default_ports(const struct model_route *route)
{
    return route->listeners.n == 0 || route->default_ports;
}

/* Returns true if the route names the listener. */
bool model_listener_has_route(const char *listener, const struct model_route *route);

/* Returns true if both routes are served on one listener, or both on the default ports. */
bool model_listener_routes_meet(const struct model_route *a, const struct model_route *b);

/* Returns true if some host matches both lists of exact names and "*.suffix". An empty list matches
 * any host. */
bool model_listener_hosts_overlap(const struct model_strings *a, const struct model_strings *b);

/* Returns true if host matches such a list. */
bool model_listener_hosts_match(const struct model_strings *hosts, struct str host);

/* Returns true if the listener's PROXY protocol works only with proxy.trusted_proxies. */
static inline bool model_listener_needs_server_proxies(const struct model_listener *l)
{
    return l->proxy_protocol == MODEL_LISTENER_PROXY_ON && l->trusted_proxies.n == 0;
}

#endif
