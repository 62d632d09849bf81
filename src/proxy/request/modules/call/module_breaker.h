/* Module circuit breaker: rejects requests to routes that this node has disabled
 * (core/shm/node_breakers.h). */
#ifndef PROXY_REQUEST_MODULES_CALL_MODULE_BREAKER_H
#define PROXY_REQUEST_MODULES_CALL_MODULE_BREAKER_H

#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/proxy_request.h"

/* Returns who pays if the request exceeds a limit: its caller, else its IPv4 address or IPv6
 * network. The result is valid as long as r. */
struct str module_breaker_client(struct proxy_request *r);

/* If the program is disabled for the request's client, rejects the request with 503, sets *action and
 * returns true. If the request may pass as a probe, sets *probe for proxy_modules.probe. */
bool module_breaker_reject_program(struct proxy_request *r, uint64_t fingerprint, uint64_t *probe,
                                   enum proxy_action *action);

/* The same for the route's chain. */
static inline bool module_breaker_reject(struct proxy_request *r, uint64_t *probe,
                                         enum proxy_action *action)
{
    return module_breaker_reject_program(r, 0, probe, action);
}

/* Enables a program after a successful probe. */
void module_breaker_enable(const struct proxy_request *r, uint64_t key);

void module_breaker_end_probe(struct proxy_request *r);

/* Enables the route if the request was a successful probe. Call it once the response status is
 * known, and when the request ends. */
static inline void module_breaker_on_response(struct proxy_request *r)
{
    if (r->modules != NULL && r->modules->probe != 0)
        module_breaker_end_probe(r);
}

#endif
