/* Learner sweep: removes the etcd learner of a server that died while it joined. etcd allows one
 * learner at a time, so it would block every later join. */
#ifndef CONTROL_CLUSTER_OPS_LEARNER_SWEEP_H
#define CONTROL_CLUSTER_OPS_LEARNER_SWEEP_H

#include <stdint.h>

struct cluster;
struct engine;

/* The owner sets cluster and engine, which are borrowed. */
struct learner_sweep {
    struct cluster *cluster;
    const struct engine *engine;
    struct etcd_request *request;
    uint64_t suspect;  /* member id of a learner that no live node claims; 0: none */
    uint64_t since_ms; /* since when */
};

/* Call every few seconds. Only the coordinator acts. */
void learner_sweep_tick(struct learner_sweep *s);
void learner_sweep_finish(struct learner_sweep *s);

#endif
