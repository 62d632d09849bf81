/* Subrequests: ctx.fetchRoute() sends a request through the proxy again, over an in-memory
 * exchange. It has the host, client address, certificate and credential of the request that made
 * it, and passes all steps except the per-client limits. A continuation (module_continuation.h)
 * uses the same transport. */
#ifndef PROXY_REQUEST_MODULES_NEXT_MODULE_SUBREQUEST_H
#define PROXY_REQUEST_MODULES_NEXT_MODULE_SUBREQUEST_H

#include "proxy/request/proxy_request.h"

struct http_client_request;

enum {
    MODULE_SUBREQUEST_DEPTH_MAX = 4,
    MODULE_SUBREQUEST_TOTAL_MAX = 1000, /* for one client request, over all depths */
};

/* script_stream_ops.open_routes; user is the request. */
struct script_routes *module_subrequest_open(void *user);

/* Opens the inner request of r (module_next.h). Returns NULL at the arena's limit. */
struct exchange *module_subrequest_open_inner(struct proxy_request *r,
                                              const struct http_client_request *q);

/* Tells the nested requests of r that it has ended. */
void module_subrequest_end(struct proxy_request *r);

/* A further next() is a fetch, which has no trailers. This takes them from the end of its response
 * to the end of the middleware's. Returns those to send in place of the given ones, or NULL. */
const struct http_headers *module_subrequest_pass_trailers(struct proxy_request *r,
                                                           const struct http_headers *trailers);

/* Returns true if that response has ended with trailers already. */
bool module_subrequest_has_trailers(const struct proxy_request *r);

/* If r is a continuation, gives its parent a copy of its sticky cookies (module_sticky.h). Returns
 * false at the arena's limit. */
bool module_subrequest_report_cookies(const struct proxy_request *r,
                                      const struct http_headers *cookies)
    __attribute__((warn_unused_result));

/* Return what the inner request of r has reported, and the further call whose body r uses. Without
 * such a call, takes_any selects the last one with cookies. NULL: there is none. */
const struct http_headers *module_subrequest_inner_cookies(const struct proxy_request *r);
const struct http_headers *module_subrequest_further_cookies(const struct proxy_request *r,
                                                             bool takes_any);

/* If r is a continuation, tells its parent that the response is a failure of the gateway. */
void module_subrequest_mark_own_error(const struct proxy_request *r);

/* Step SUBREQUEST: enforces the limits above, and that the namespace is still the same. Begins a
 * continuation. */
enum proxy_action module_subrequest_check(struct proxy_request *r);

/* Step INHERIT_CREDENTIAL: enforces the option route; then see module_credential.h. */
enum proxy_action module_subrequest_inherit(struct proxy_request *r);

/* Step HIDE_CREDENTIAL: implements the option hideCredentials. */
enum proxy_action module_subrequest_hide(struct proxy_request *r);

/* Returns 0 for the request of a client, 1 for its subrequests, and so on. */
unsigned module_subrequest_depth(const struct proxy_request *r);

/* Returns true for a request of ctx.fetchRoute(), and for its continuations. */
bool module_subrequest_is_routed(const struct proxy_request *r);

/* Returns the head that the client sent: r's own, or for a subrequest the outermost request's. */
const struct http_head *module_subrequest_client_head(const struct proxy_request *r);

/* Resets all subrequests and prevents new ones, before the proxy is destroyed. */
void module_subrequest_stop_all(struct proxy *p);

#endif
