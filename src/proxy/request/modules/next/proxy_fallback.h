/* Request fallback: gives a request without a responder the target of its fallback route
 * (config/model/routes/fallback_route.h). The request keeps its own route. */
#ifndef PROXY_REQUEST_MODULES_NEXT_PROXY_FALLBACK_H
#define PROXY_REQUEST_MODULES_NEXT_PROXY_FALLBACK_H

#include "proxy/request/proxy_request.h"

/* Returns false if there is no such target. Otherwise sets *action, for step REQUEST_HANDLER. */
bool proxy_fallback_enter(struct proxy_request *r, enum proxy_action *action)
    __attribute__((warn_unused_result));

/* Returns the service that proxy_fallback_enter() would use. It is NULL if a module responds in
 * its place, and for weighted backends, of which none is chosen yet. */
struct catalog_service *proxy_fallback_service(const struct proxy_request *r);

/* Takes the target's settings and secrets from the request, if it has them. */
void proxy_fallback_leave(struct proxy_request *r);

/* Gives the target to a request that has the same route and policies. Returns false without memory. */
bool proxy_fallback_share(const struct proxy_request *from, struct proxy_request *to)
    __attribute__((warn_unused_result));

/* Requires r->fallback. Call it after the policies have finished. */
void proxy_fallback_finish(struct proxy_request *r);

#endif
