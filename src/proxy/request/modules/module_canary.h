/* Module canary routing: assigns each request to the base version or the canary, records the
 * results, and rolls back a canary that performs worse. */
#ifndef PROXY_REQUEST_MODULES_MODULE_CANARY_H
#define PROXY_REQUEST_MODULES_MODULE_CANARY_H

#include "core/shm/node_canaries.h"
#include "proxy/request/proxy_request.h"

/* Lives in the request's arena. It holds copies, because the request may outlive the catalog's
 * canary. */
struct module_canary {
    uint64_t key;
    struct str module;
    struct str version_of;
    struct verdict_limits limits;
    double share;        /* 0 to 1 */
    uint64_t caller;     /* a hash */
    uint64_t latency_ns; /* until the response headers; 0: there are none yet */
    bool is_canary;
    bool is_warm; /* the JavaScript engine has warmed up, so times are measured */
    bool failed;  /* a module caused a failure */
};

/* Returns the canary's program (borrowed) if the request is selected for it, or NULL for the base
 * program. Requires a route with a canary. */
struct route_modules *module_canary_choose(struct proxy_request *r);

/* Records the latency, and whether a module caused a 5xx response. */
void module_canary_on_response(struct proxy_request *r);

/* Records the finished request, and rolls the canary back if the verdict is bad. r->times must
 * be final. */
void module_canary_end(struct proxy_request *r);

#endif
