/* Module circuit breaker: rejects requests to routes that this node has disabled
 * (node/node_breakers.h). */
#ifndef PROXY_MODULES_MODULE_BREAKER_H
#define PROXY_MODULES_MODULE_BREAKER_H

#include "proxy/proxy_request.h"

/* Returns who pays if the request exceeds a limit: its caller, else its IPv4 address or IPv6
 * network. The result is valid as long as r. */
struct str module_breaker_client(struct proxy_request *r);

/* If the route is disabled, rejects the request with 503, sets *action and returns true. */
bool module_breaker_reject(struct proxy_request *r, enum proxy_action *action);

#endif
