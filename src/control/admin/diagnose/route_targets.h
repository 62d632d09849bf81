/* Route targets: what responds to a route's requests, by its effective policies. */
#ifndef CONTROL_ADMIN_DIAGNOSE_ROUTE_TARGETS_H
#define CONTROL_ADMIN_DIAGNOSE_ROUTE_TARGETS_H

#include <jansson.h>

/* Returns a new array, in the order in which the targets are tried. route is a stored route, and
 * namespace has the "policies" and "modules" of its namespace. */
json_t *route_targets_of(const json_t *route, const json_t *namespace);

#endif
