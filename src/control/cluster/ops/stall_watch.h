/* Stall watch: notices that this node cannot apply the cluster log while other nodes do, or has
 * started without a quorum and behind another node. Such a node misses revocations, so it serves
 * nothing until it has caught up. See docs/internals/design/store.md. */
#ifndef CONTROL_CLUSTER_OPS_STALL_WATCH_H
#define CONTROL_CLUSTER_OPS_STALL_WATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The member of a node's description that has its log position while it cannot apply the log. */
#define STALL_WATCH_FAILING_AT "failing_at"

struct engine;

struct stall_watch {
    struct engine *engine; /* replicated */
    const char *node;      /* this node's id */
    const char *dir;       /* storage.dir; NULL: the store is in memory */
    unsigned ticks;        /* consecutive ones at which another node went on */
    bool is_pod;           /* its resources are not replicated */
    bool is_stalled;
    bool is_unconfirmed; /* the node began to serve without a quorum, and has had none since */
    size_t nodes;        /* the other live ones when the stall began */
    uint64_t goal;       /* the log position that ends the stall */
};

/* Continues the stall of an earlier process: if was_stalled, or if dir has its marker. */
void stall_watch_resume(struct stall_watch *w, bool was_stalled);

/* Call once a second. peer_position is the furthest that another node is known to have reached. */
void stall_watch_tick(struct stall_watch *w, uint64_t peer_position);

#endif
