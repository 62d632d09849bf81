/* Cluster catch-up: waits until this node has applied the cluster's log. */
#ifndef CONTROL_CLUSTER_OPS_CLUSTER_CATCH_UP_H
#define CONTROL_CLUSTER_OPS_CLUSTER_CATCH_UP_H

#include "core/io/timeout.h"

struct cluster;
struct engine;

struct cluster_catch_up {
    struct timeout timer;
    const struct cluster *cluster;
    const struct engine *engine;
    uint64_t since_ms;
    uint64_t quorum_seen_ms; /* last contact with a quorum, or since_ms */
    bool has_warned;
    bool has_goal;
    uint64_t goal;               /* log length in batches at the first contact with a quorum */
    void (*current)(void *user); /* caught up, waiting only for etcd; may repeat */
    void (*done)(void *user, bool is_current);
    void *user;
};

/* The caller sets cluster, engine, the callbacks and user. done is called once, from the loop:
 * - when the node has caught up and its etcd votes (at most ten seconds are allowed for that), so
 *   that the next node can be stopped safely; or
 * - after ten seconds without a quorum, if the store has a state to serve. A node that has
 *   never caught up has none, and keeps waiting; or
 * - as soon as it turns out to be ahead of the log.
 * Beside a live node that is too old (state/replication/node_formats.h), it keeps waiting. */
void cluster_catch_up_start(struct cluster_catch_up *c, struct loop *loop);
void cluster_catch_up_stop(struct cluster_catch_up *c); /* c may be zeroed */

#endif
