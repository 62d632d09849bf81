/* Module rate limits: the token buckets of limit(). They have a table of their own, so that keys
 * which clients choose cannot evict the bucket of a route or a login. */
#ifndef PROXY_SETUP_MODULE_RATE_H
#define PROXY_SETUP_MODULE_RATE_H

#include "script/script_rate.h"

struct cluster_rates;
struct node_segment;

/* Takes the tokens of a call. cluster is NULL on a standalone node. */
struct script_rate_result module_rate_take(struct node_segment *node, struct cluster_rates *cluster,
                                           const struct script_rate *rate, uint64_t now_ns);

#endif
