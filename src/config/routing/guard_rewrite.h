/* Guard rewrite: what the guards of one route demand of another whose stripPath or rewrite leads to
 * the same resource. Writes and workers both ask here. */
#ifndef CONFIG_ROUTING_GUARD_REWRITE_H
#define CONFIG_ROUTING_GUARD_REWRITE_H

#include "config/model/policies/restrictions.h"
#include "config/routing/route_target.h"

/* Returns the first guard that the route lacks. */
struct restrictions_lack guard_rewrite_lacking(struct guard_settings own,
                                               const struct model_route *guarded);

/* Returns false if the route is a second host for the upstream, which no guard covers. */
bool guard_rewrite_shares_host(const struct model_route *route, const struct model_route *guarded);

/* Returns true if the route has stripPath or a rewrite of the path, also in a backend. */
bool guard_rewrite_is_used(struct guard_settings s);

/* Returns true if own's new path is also the request path that guarded has for the same resource.
 * Workers check only those (config/routing/guard_new_path.h). */
bool guard_rewrite_is_checked(const struct route_target *own, const struct route_target *guarded);

/* A denial responds with 403 or 404 to every caller. It has no target, and hides paths of another route's. */
bool guard_rewrite_is_denial(const struct model_route *route);

/* Returns the router's target for the neighbors of a denied request's path, or NULL. */
void *guard_rewrite_find_hidden(const struct router *router, struct router_request request,
                                const void *denial);

/* Returns true if t leads only to paths of the denial, and so names them on purpose. */
bool guard_rewrite_names_hidden(const struct router *router, struct router_request request,
                                const void *denial, const struct route_target *t);

#endif
