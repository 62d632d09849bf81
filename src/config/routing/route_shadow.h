/* Route shadows: finds routes that get no request, because others always win. It sends sample
 * requests for a route through a router. A route for which no sample can be made, such as one with a
 * regular expression in its conditions, has no shadow. */
#ifndef CONFIG_ROUTING_ROUTE_SHADOW_H
#define CONFIG_ROUTING_ROUTE_SHADOW_H

#include "config/routing/route_samples.h"

/* Returns one of the routes that take all requests of r, or NULL. hosts lists all hosts that reach
 * the namespace; NULL: they are many. *samples counts the work of all calls, which is limited. */
const struct model_route *route_shadow_find(struct route_samples *all,
                                            const struct route_samples_route *r,
                                            const json_t *hosts, size_t *samples);

#endif
