/* Cache response: serves a cached response in place of the upstream's, with Age, Range and
 * conditional request handling. */
#ifndef PROXY_POLICIES_CACHE_CACHE_RESPONSE_H
#define PROXY_POLICIES_CACHE_CACHE_RESPONSE_H

#include "proxy/request/proxy_request.h"

/* Calls cache_body_load() for the bytes that cache_response_send() needs. */
bool cache_response_load(struct proxy_request *r) __attribute__((warn_unused_result));

/* Continues the request with the response in cache_request.entry. */
enum proxy_action cache_response_send(struct proxy_request *r);

/* Adds a Cache-Status header (RFC 9211) to the response; status is not copied. Returns false at the
 * arena's limit. */
bool cache_response_add_status(struct proxy_request *r, struct str status)
    __attribute__((warn_unused_result));

/* Returns true if the request's preconditions call for a 304, given these response headers. */
bool cache_response_is_not_modified(const struct proxy_request *r,
                                    const struct http_headers *fields);

/* The same for these request headers. */
bool cache_response_satisfies(const struct http_headers *request,
                              const struct http_headers *fields);

/* Returns true if the entry meets the request's If-Match or If-Unmodified-Since. If not, only the
 * upstream knows whether it has that version (RFC 9111 section 4.3.2). */
bool cache_response_is_expected(const struct proxy_request *r);

#endif
