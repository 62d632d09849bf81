/* Route program: gets the linked modules of a request's route, and waits until they have
 * started. */
#ifndef PROXY_REQUEST_MODULES_CALL_PROXY_PROGRAM_H
#define PROXY_REQUEST_MODULES_CALL_PROXY_PROGRAM_H

#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy.h"
#include "proxy/request/proxy_request.h"

/* Returns true if the route runs JavaScript: its own modules, or one that a policy adds. */
static inline bool proxy_program_is_needed(const struct proxy_request *r)
{
    return r->route->module_count > 0 || policy_has_modules(r->policy);
}

/* Returns the route whose program the request runs. Requires a current route. */
static inline struct catalog_route *proxy_program_route(const struct proxy_request *r)
{
    return r->held != NULL ? catalog_route_early(r->route) : r->route;
}

/* Returns true if the request can get its route's current program. */
static inline bool proxy_program_is_available(const struct proxy_request *r)
{
    return catalog_route_is_current(r->route) && catalog_route_has_program(proxy_program_route(r));
}

/* Step RETAIN_PROGRAM: takes a reference to the program before authentication. The route may be
 * replaced while authentication is suspended; the request then continues with this program. */
enum proxy_action proxy_program_retain(struct proxy_request *r);

/* Step LINK_PROGRAM: checks the circuit breaker, selects the base or canary program, and waits for
 * its top-level code. */
enum proxy_action proxy_program_link(struct proxy_request *r);

/* Gives a request that starts over the route's newest program, and jumps to START_MODULES, which
 * calls proxy_program_wait(). Requires a current route that has a program. */
enum proxy_action proxy_program_renew(struct proxy_request *r);

/* Suspends the request until the top-level code of its program has finished. */
enum proxy_action proxy_program_wait(struct proxy_request *r);

#endif
