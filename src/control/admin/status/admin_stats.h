/* Request statistics (GET /api/v1/stats), by server, namespace, service, route and module
 * (core/shm/node_series.h). */
#ifndef CONTROL_ADMIN_STATUS_ADMIN_STATS_H
#define CONTROL_ADMIN_STATUS_ADMIN_STATS_H

#include <stdbool.h>

struct admin_request;
struct admin_stats;

/* Responds with all kinds, one kind or one resource. The path segments are kind, namespace and
 * name. */
void admin_stats_get(struct admin_request *rq);

/* Returns true if the query's namespace limits the whole response for this path. */
bool admin_stats_is_scoped(const struct admin_request *rq);

#endif
