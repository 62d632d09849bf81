/* Proxy rewritten: checks the path that stripPath or a rewrite makes of a request's against the
 * guards of its host (config/routing/guard_rewrite.h). */
#ifndef PROXY_REQUEST_PROXY_REWRITTEN_H
#define PROXY_REQUEST_PROXY_REWRITTEN_H

#include "config/routing/guard_cover.h"

struct proxy_request;

/* Returns FOUND if the route lacks a guard there, and describes it in why. Otherwise returns NO_PATH
 * or TOO_COMPLEX. */
enum router_result proxy_rewritten_check(const struct proxy_request *r,
                                         const struct router_request *request,
                                         const struct router_match *m,
                                         char why[GUARD_COVER_TEXT_SIZE]);

#endif
