/* Node-wide concurrency counters: requests to an upstream, connections of a client, requests of a
 * route. Each worker counts in its own column, so the counts of a killed worker can be reset. */
#ifndef CORE_SHM_NODE_COUNTS_H
#define CORE_SHM_NODE_COUNTS_H

#include <stddef.h>
#include <stdint.h>

/* A view of the shared table. */
struct node_counts {
    char *slots;
    size_t stride;
    uint32_t mask;
    uint32_t workers;
    const uint32_t *workers_used; /* see node_slots_workers_used() */
};

/* Slot value for "no slot available". */
#define NODE_COUNTS_NONE UINT32_MAX

size_t node_counts_size(uint32_t slots, uint32_t workers);
void node_counts_attach(struct node_counts *c, void *memory, uint32_t slots, uint32_t workers);

/* Increments key for the worker, and sets *sum to the node's new total. Returns the slot for
 * node_counts_decrement(), or NODE_COUNTS_NONE without counting if no slot is available to the
 * key. */
uint32_t node_counts_increment(struct node_counts *c, uint32_t worker, uint64_t key, uint32_t *sum);

/* Decrements the slot, which may be NODE_COUNTS_NONE. */
void node_counts_decrement(struct node_counts *c, uint32_t worker, uint32_t slot);

/* Returns the node's total for key. */
uint32_t node_counts_sum(const struct node_counts *c, uint64_t key);

/* Resets all counts of a worker. Called when it replaces one that died. */
void node_counts_reset_worker(struct node_counts *c, uint32_t worker);

#endif
