/* Proxy ambiguity: keeps a request from the guarded paths of other routes
 * (config/routing/path_ambiguity.h). */
#ifndef PROXY_REQUEST_PROXY_AMBIGUITY_H
#define PROXY_REQUEST_PROXY_AMBIGUITY_H

#include "proxy/request/proxy_request.h"

/* Returns false if no route of the router has a guard setting that the request's route lacks. */
bool proxy_ambiguity_may_meet_guards(const struct proxy_request *r, const struct router *router);

/* Rejects a request whose path has a reading that another route guards. Part of the step MATCH. */
enum proxy_action proxy_ambiguity_check(struct proxy_request *r,
                                        const struct router_request *request,
                                        const struct router_match *m);

/* Returns true if no reading of request->path, whose match is m, bypasses a guard. Part of MATCH. */
bool proxy_ambiguity_is_harmless(const struct proxy_request *r,
                                 const struct router_request *request,
                                 const struct router_match *m);

/* Returns true if the request, which has a route, must not get the content of another normalized
 * path: the route of that path has guards that the request has not passed, or is unknown. */
bool proxy_ambiguity_is_guarded(const struct proxy_request *r, struct str path);

/* Checks a request that modules have changed to head and a normalized path. Returns FOUND and sets
 * *ret if it selects a route with a further guard, NO_PATH if not, or TOO_COMPLEX if unknown. */
enum router_result proxy_ambiguity_find_bypass(const struct proxy_request *r,
                                               const struct http_head *head, struct str path,
                                               const struct catalog_route **ret);

#endif
