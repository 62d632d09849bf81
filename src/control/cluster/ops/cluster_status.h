/* Cluster status, as seen by this node. g is the commit engine: a replicated one if there is a
 * cluster. */
#ifndef CONTROL_CLUSTER_OPS_CLUSTER_STATUS_H
#define CONTROL_CLUSTER_OPS_CLUSTER_STATUS_H

#include <jansson.h>

#include "core/base/buf.h"

struct cluster;
struct engine;

/* Returns a new object. c is NULL for a standalone server. */
json_t *cluster_status_get(const struct cluster *c, const struct engine *g);

/* Returns a new array of the etcd members and the live nodes. */
json_t *cluster_status_members(const struct cluster *c, const struct engine *g);

/* Publishes this node's version and problem to the other nodes, and the newest store format that
 * all its processes read. */
void cluster_status_announce(const struct cluster *c, struct engine *g, int format);

/* Returns the number of live nodes, at least 1. */
uint32_t cluster_status_nodes(const struct engine *g);

/* Returns true if this node's state or name is not the cluster's, so that it must get no
 * traffic. */
bool cluster_status_is_excluded(const struct cluster *c, const struct engine *g);

/* Appends the cluster metrics. Returns false if out is full. */
bool cluster_status_write(const struct cluster *c, const struct engine *g, struct buf *out)
    __attribute__((warn_unused_result));

/* Returns a new object with a null for each live node and each etcd member, by name. Returns NULL
 * while they are unknown. */
json_t *cluster_status_present(const struct cluster *c, const struct engine *g);

#endif
