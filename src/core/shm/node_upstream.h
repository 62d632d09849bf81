/* Upstream keys: identify a service URL in the shared counter and health tables. Workers, active
 * health checks and the admin API use the same key. */
#ifndef CORE_SHM_NODE_UPSTREAM_H
#define CORE_SHM_NODE_UPSTREAM_H

#include "core/base/str.h"

struct node_segment;

/* url must be exactly as configured in the service. */
uint64_t node_upstream_key(const struct node_segment *s, struct str ns, struct str service,
                           struct str url);

/* Records why an endpoint failed a health check or a request, in core/shm/node_failures.h. code
 * and detail may be NULL. */
void node_upstream_add_error(struct node_segment *s, uint64_t key, bool is_check, const char *code,
                             const char *why, const char *detail);

#endif
