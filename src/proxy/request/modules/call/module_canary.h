/* Module canary routing: assigns each request to the base version or the canary, records the
 * results, and rolls back a canary that performs worse. */
#ifndef PROXY_REQUEST_MODULES_CALL_MODULE_CANARY_H
#define PROXY_REQUEST_MODULES_CALL_MODULE_CANARY_H

#include "proxy/request/modules/base/module_state.h"

/* Returns the canary's program (borrowed) if the request is selected for it, or NULL for the base
 * program. Requires a route with a canary. */
struct route_modules *module_canary_choose(struct proxy_request *r);

/* Records the latency, and whether a module caused a 5xx response. */
void module_canary_on_response(struct proxy_request *r);

/* Records the finished request, and rolls the canary back if the verdict is bad. r->times must
 * be final. */
void module_canary_end(struct proxy_request *r);

#endif
