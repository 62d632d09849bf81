/* Cluster move: completes a change of cluster.host or of etcd's ports.
 *
 * A moved member still reaches the members that stayed, so it only has to register its new address.
 * If all have moved, none reaches another, and there is no quorum to register anything. They then
 * find each other through cluster.join: the node with the most recent state recovers the cluster,
 * and the others rejoin it. */
#ifndef CONTROL_CLUSTER_OPS_CLUSTER_MOVE_H
#define CONTROL_CLUSTER_OPS_CLUSTER_MOVE_H

#include <jansson.h>

#include "control/cluster/cluster_recovery.h"

/* The owner sets recovery, which is borrowed and also provides the cluster and the engine. */
struct cluster_move {
    struct cluster_recovery *recovery;
    struct etcd_request *update;
    struct join_survey *survey;
    uint64_t lost_ms; /* when the quorum was lost; 0: there is one */
    bool has_moved;   /* since the start */
    bool has_logged;
    bool has_had_quorum;
    uint64_t peer_position; /* the furthest log position that a survey has found */
};

/* Call every few seconds. */
void cluster_move_tick(struct cluster_move *m);
void cluster_move_finish(struct cluster_move *m);

/* Returns this node's state for a survey (join_survey.h). */
json_t *cluster_move_state(const struct cluster_move *m);

#endif
