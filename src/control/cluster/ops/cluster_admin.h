/* Cluster backend of the admin API: status and membership operations, for cluster nodes and
 * standalone servers. */
#ifndef CONTROL_CLUSTER_OPS_CLUSTER_ADMIN_H
#define CONTROL_CLUSTER_OPS_CLUSTER_ADMIN_H

#include "control/admin/admin_options.h"

struct admin;
struct cluster_admin;
struct cluster;
struct engine;
struct loop;
struct node_segment;
struct broadcast;
struct scoreboard;
struct store;

/* All borrowed. */
struct cluster_admin_options {
    struct loop *loop;
    struct store *store;
    struct node_segment *node;
    const struct admin_node_env *local;
    struct admin *const *admin; /* *admin is NULL while there is no admin API */
    struct cluster *cluster;    /* NULL: standalone */
    struct engine *engine;      /* a replicated engine if there is a cluster */
    struct scoreboard *scoreboard;
    const char *storage_dir; /* NULL: the store is in memory */
    bool leaves_readiness;   /* a stalled or excluded node stays ready, as pods do */
};

/* Needed even if the admin API is disabled, because it responds to other nodes' queries. */
struct cluster_admin *cluster_admin_create(const struct cluster_admin_options *options);

/* Call after the engine is closed and the admin API has stopped. a may be NULL. */
void cluster_admin_destroy(struct cluster_admin *a);

/* To be called from the engine's on_broadcast. */
void cluster_admin_on_broadcast(struct cluster_admin *a, const struct broadcast *n);

/* Appends the cluster metrics, if there is a cluster. Returns false if out is full. */
bool cluster_admin_write_metrics(const struct cluster_admin *a, struct buf *out)
    __attribute__((warn_unused_result));

/* Reports that the node is about to serve its stored state. It stalls if another node is ahead. */
void cluster_admin_on_start_without_quorum(struct cluster_admin *a);

/* Returns the value for control_ready of the scoreboard. */
uint32_t cluster_admin_readiness(const struct cluster_admin *a);

struct admin_cluster_host cluster_admin_host(struct cluster_admin *a);

#endif
