/* Cluster recovery: continues the cluster from this node, after the loss of the quorum or of the
 * log. */
#ifndef CONTROL_CLUSTER_CLUSTER_RECOVERY_H
#define CONTROL_CLUSTER_CLUSTER_RECOVERY_H

#include "control/cluster/join/cluster_options.h"

struct cluster;
struct engine;
struct store;

enum cluster_recovery_cause {
    CLUSTER_RECOVERY_LOSS, /* members that it drops are lost, so the CA is rotated */
    CLUSTER_RECOVERY_MOVE, /* they are about to rejoin */
};

/* The owner sets the first three members, which are borrowed. */
struct cluster_recovery {
    struct cluster *cluster;
    struct engine *engine;
    struct store *store;
    struct log_recovery *log;
    bool revokes;
    cluster_done_fn done; /* NULL: none is running */
    void *user;
};

/* node must name this node. Without a quorum it becomes the only member. With one, some live node
 * must be ahead of the log; otherwise the error is CONFLICT. done is called once. */
void cluster_recovery_start(struct cluster_recovery *r, const char *node,
                            enum cluster_recovery_cause cause, cluster_done_fn done, void *user);

/* Call after the engine has closed. Completes a running recovery with UNAVAILABLE. */
void cluster_recovery_finish(struct cluster_recovery *r);

#endif
