/* Split watch: reports a job failure while a server in cluster.join belongs to another cluster. Both
 * clusters may be healthy, so nothing else shows that. */
#ifndef CONTROL_CLUSTER_OPS_SPLIT_WATCH_H
#define CONTROL_CLUSTER_OPS_SPLIT_WATCH_H

#include "control/cluster/ops/cluster_move.h"

/* The owner sets move, which is borrowed and provides this node's state. */
struct split_watch {
    const struct cluster_move *move;
    struct join_survey *survey;
    uint64_t due_ms;
    int64_t rounds;
};

/* Call every few seconds. */
void split_watch_tick(struct split_watch *w);
void split_watch_finish(struct split_watch *w);

#endif
