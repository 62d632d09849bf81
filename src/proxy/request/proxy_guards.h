/* Proxy guards: no request passes a route without the guards of its host and path
 * (config/routing/guard_cover.h). */
#ifndef PROXY_REQUEST_PROXY_GUARDS_H
#define PROXY_REQUEST_PROXY_GUARDS_H

#include "proxy/catalog/catalog_lookup.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/proxy_request.h"

enum proxy_action proxy_guards_check_near(struct proxy_request *r,
                                          const struct router_request *request,
                                          const struct router_match *m);

/* Rejects a request whose route lacks a guard of its path, in any spelling. Part of the step MATCH. */
static inline enum proxy_action proxy_guards_check(struct proxy_request *r,
                                                   const struct router_request *request,
                                                   const struct router_match *m)
{
    return r->route->guard_checks != 0 || r->ns->has_guarded_neighbors ||
                   router_marks_version(r->ns->router) != 0
               ? proxy_guards_check_near(r, request, m)
               : PROXY_NEXT;
}

/* Returns true unless the request, which a module has changed to head and a normalized path,
 * certainly has the guards of that path. *detail then gets a text for the log, or stays. */
bool proxy_guards_are_bypassed(const struct proxy_request *r, const struct http_head *head,
                               struct str path, struct str *detail);

#endif
