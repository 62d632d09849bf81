/* Header rules: the headers that the proxy removes from and adds to requests and responses.
 * docs/guides/traffic/headers.md lists them. */
#ifndef PROXY_REQUEST_FORWARD_PROXY_HEADERS_H
#define PROXY_REQUEST_FORWARD_PROXY_HEADERS_H

#include "proxy/request/proxy_request.h"

/* Step PREPARE_HEADERS: builds r->headers from the client's. It drops untrusted headers, and adds
 * the forwarding headers and the request ID. Modules see and may change the result. */
enum proxy_action proxy_headers_prepare(struct proxy_request *r);

/* Filters request trailers by the rules for headers. Returns NULL if none remain, or at the arena's
 * limit. */
const struct http_headers *proxy_headers_trailers(struct proxy_request *r,
                                                  const struct http_headers *received);

/* Removes the gateway's own X-DGate-* headers, so that a module cannot forge them. */
void proxy_headers_remove_own(struct http_headers *list);

/* Adds Via, CDN-Loop and X-DGate-* to r->headers, once per request. Returns false at the arena's
 * limit. */
bool proxy_headers_complete(struct proxy_request *r) __attribute__((warn_unused_result));

/* Builds the headers of a proxied response: those that modules set, the received ones except
 * proxy-only headers, the request ID, Via and the global headers. version is the upstream's HTTP
 * version. Returns false at the arena's limit. */
bool proxy_headers_response(struct proxy_request *r, const struct http_headers *received,
                            uint8_t version, struct http_headers *ret)
    __attribute__((warn_unused_result));

/* Builds the headers of a response that the gateway or a module generated: given (may be NULL), the
 * request ID and, on routes with a service, the global headers. Returns false at the arena's
 * limit. */
bool proxy_headers_local_response(struct proxy_request *r, uint16_t status,
                                  const struct http_headers *given, struct http_headers *ret)
    __attribute__((warn_unused_result));

/* Removes framing and connection headers, which only http/ may set, from headers that a module
 * wrote. Returns false if a name or value is invalid. */
bool proxy_headers_sanitize(struct http_headers *headers) __attribute__((warn_unused_result));

/* Returns the value of the request's Upgrade header if it may be forwarded, or empty. */
struct str proxy_headers_upgrade(const struct http_head *request);

/* Adjusts r->headers so that responseModifier can process the response. It is a part of
 * proxy_headers_complete(). Returns false at the arena's limit. */
bool proxy_headers_adapt_for_modules(struct proxy_request *r) __attribute__((warn_unused_result));

/* Returns true after a module's hideClient(). The route's preserveHost then has no effect. */
static inline bool proxy_headers_hide_client(const struct proxy_request *r)
{
    return r->script != NULL && r->script->hides_client;
}

/* If r's modules may edit the response, removes the client's If-None-Match and If-Modified-Since
 * from a list that r passes on. module_conditions_evaluate() applies them. */
void proxy_headers_withhold_validators(const struct proxy_request *r, struct http_headers *list);

#endif
