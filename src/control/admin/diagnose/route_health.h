/* Route health: classifies each route by its recent responses on this node
 * (core/shm/node_series.h). */
#ifndef CONTROL_ADMIN_DIAGNOSE_ROUTE_HEALTH_H
#define CONTROL_ADMIN_DIAGNOSE_ROUTE_HEALTH_H

#include "control/admin/admin_node_call.h"

struct store_read;

/* From best to worst. */
enum route_health_state {
    ROUTE_HEALTH_IDLE,
    ROUTE_HEALTH_UNKNOWN, /* the route has no statistics */
    ROUTE_HEALTH_HEALTHY,
    ROUTE_HEALTH_DEGRADED,
    ROUTE_HEALTH_REJECTING,
    ROUTE_HEALTH_FAILING,
};

/* Returns a new array of {"namespace", "name", "health", "recent", "failure"} for the routes that
 * args cover (node_gather.h) and that are at least that bad. args may name one "route". An item is
 * "expected" if its errors come from a respond policy, or from a guard that never admitted a caller. */
json_t *route_health_list(struct node_segment *node, struct store_read *read, const json_t *args,
                          enum route_health_state least);

/* Returns the state of such an item. item may be NULL. */
enum route_health_state route_health_state_of(const json_t *item);

enum { ROUTE_HEALTH_DIGEST_SIZE = 11 };

/* Writes a short stand-in for a route's name to out, and returns it. All nodes agree on it. */
const char *route_health_digest(struct str ns, struct str name, char out[ROUTE_HEALTH_DIGEST_SIZE]);

/* Sets {"health", "node"} in by_digest for the routes that a node's result has only as digests,
 * unless a worse state is there. */
void route_health_add_digests(json_t *by_digest, const json_t *result, const char *node);

/* The node function "route-health". Results travel through the cluster log, so the best routes of a
 * long list are only in "digests". */
json_t *route_health_find(const struct admin_node_env *env, const json_t *args, struct err *e);

#endif
