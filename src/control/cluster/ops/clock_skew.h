/* Clock skew: measures how far the wall clocks of the other nodes differ from this node's.
 *
 * A node broadcasts its time when the live nodes change, when its clock is set, and periodically:
 * an idle cluster of any size averages one broadcast in 100 s. The error is the time of one change. */
#ifndef CONTROL_CLUSTER_OPS_CLOCK_SKEW_H
#define CONTROL_CLUSTER_OPS_CLOCK_SKEW_H

#include <jansson.h>

#include "state/replication/broadcast.h"

/* The owner sets engine and node, which are borrowed. */
struct clock_skew {
    struct engine *engine;
    const char *node;
    json_t *offsets;   /* by node: its wall clock minus this machine's boot clock, in ms */
    json_t *reported;  /* the nodes whose skew was logged */
    uint64_t audience; /* hash of the live nodes at the last broadcast; 0: it has failed */
    int64_t sent_ms;   /* the boot clock then */
    int64_t offset_ms; /* the wall clock minus the boot clock then */
    uint64_t ticks;    /* with a quorum, since it was last lost */
};

/* Call every few seconds. */
void clock_skew_tick(struct clock_skew *k);
void clock_skew_on_broadcast(struct clock_skew *k, const struct broadcast *n);
void clock_skew_finish(struct clock_skew *k); /* after the engine has closed */

/* Adds "clock_skew_ms" to each measured member of a status, and "warning" if it is large. */
void clock_skew_annotate(const struct clock_skew *k, json_t *members);

/* Returns true if this node may move a time that the cluster shares by more than an hour, to that of
 * its own clock. A step forward is allowed unless most live nodes disagree. A step back needs most of
 * them to agree, and none to be ahead, so that no two nodes undo each other's steps. */
bool clock_skew_allows_step(const struct clock_skew *k, bool is_back);

/* Returns the largest difference to a live node, in ms. */
uint64_t clock_skew_max_ms(const struct clock_skew *k);

#endif
