/* Client IP: determines the client's address, scheme and host behind trusted proxies. Forwarding
 * headers, limits, load balancing, allow lists, the access log and modules all use this address. */
#ifndef PROXY_REQUEST_CLIENT_IP_H
#define PROXY_REQUEST_CLIENT_IP_H

#include "proxy/request/proxy_request.h"

/* Sets p->trusted from the options. */
void client_ip_init(struct proxy *p);

/* Returns true if a connection from peer to that listener port, or 0, begins with a PROXY header. */
bool client_ip_expects_proxy_header(const struct proxy *p, uint16_t port, struct str peer);

/* Step CLIENT_IP: uses the peer address, unless the peer is a trusted proxy that names another. */
enum proxy_action client_ip_resolve(struct proxy_request *r);

/* Returns the header that names the client on that listener port, or 0, if it is one that
 * http_head_header_id() does not know, such as CF-Connecting-IP. It may be empty, and is borrowed
 * until the next update of the catalog. */
struct str client_ip_vendor_header(const struct proxy *p, uint16_t port);

/* Returns the client's IP address in canonical form, valid as long as r. It is empty for an
 * in-memory exchange. */
struct str client_ip_address(const struct proxy_request *r);

/* Returns true if an allow list has the client, and all of r->claims. */
bool client_ip_is_listed(const struct proxy_request *r, const struct ip_address_list *list);

/* Rejects a request for its address. The log also gets its claims. */
enum proxy_action client_ip_reject(struct proxy_request *r, enum proxy_code code,
                                   const char *message);

/* Returns true if the client used HTTPS, to the gateway or to the outermost trusted proxy. */
bool client_ip_secure(const struct proxy_request *r);

/* Returns the host[:port] that the client sent to the gateway or to the outermost trusted proxy. It
 * is borrowed from the request and may be empty. */
struct str client_ip_host(const struct proxy_request *r);

#endif
