/* Cluster queries: this node's responses to cluster-wide queries (state/replication/node_query.h).
 * The "for" member selects the query:
 *
 *   "ping"                                  -> {}
 *   "digest"                                -> see state/commit/store_digest.h
 *   "stats" ("kind", "namespace", "seconds") -> {"series": see control/admin/status/admin_stats_merge.h}
 *   "vote" ("node" to promote)              -> {}
 *
 * All other names are node calls (control/admin/admin_node_call.h). */
#ifndef CONTROL_CLUSTER_OPS_CLUSTER_QUERIES_H
#define CONTROL_CLUSTER_OPS_CLUSTER_QUERIES_H

#include "core/base/ilist.h"
#include "state/replication/node_query.h"

struct admin;
struct admin_node_env;
struct cluster;
struct node_segment;

/* The owner sets the pointers, which are borrowed, and initializes jobs. */
struct cluster_queries {
    struct loop *loop;
    struct store *store;
    struct node_segment *node;
    const struct admin_node_env *local;
    struct admin *const *admin; /* *admin is NULL while there is no admin API */
    struct cluster *cluster;
    struct node_query *node_query;
    struct ilist jobs; /* asynchronous responses in progress */
    size_t job_count;
};

/* The node_query callback for incoming queries; user is the struct cluster_queries. */
void cluster_queries_handle(void *user, json_t *query);

/* Cancels the responses in progress. */
void cluster_queries_finish(struct cluster_queries *a);

#endif
