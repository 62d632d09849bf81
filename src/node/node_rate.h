/* Token buckets that all workers take from: one number per bucket, the "theoretical arrival time" of the
 * generic cell rate algorithm (ITU-T I.371), changed by compare-and-swap.
 *
 * The table is set-associative. A new key replaces a full bucket of its set. If none is full, the
 * namespace with the most buckets in the set loses the one that is nearest to full. So an overfull
 * table lets requests through, but only those of the namespace that fills it.
 */
#ifndef NODE_NODE_RATE_H
#define NODE_NODE_RATE_H

#include <stddef.h>
#include <stdint.h>

struct node_rate_bucket;

/* A view of the shared table. */
struct node_rate {
    struct node_rate_bucket *buckets;
    uint32_t mask;
};

size_t node_rate_size(uint32_t buckets);
void node_rate_attach(struct node_rate *r, void *memory, uint32_t buckets);

/* A token comes back every period_ns (> 0), and at most burst (> 0) are saved; their product is below 2^62. */
struct node_rate_limit {
    uint64_t period_ns;
    uint32_t burst;
};

/* Takes a token at now_ns (now_mono_ns()). 0: it was there; else nanoseconds until one will be. */
uint64_t node_rate_take(struct node_rate *r, uint64_t key, const struct node_rate_limit *limit,
                        uint64_t now_ns);

/* Takes what comes back in cost_ns, whether it is there or not; but all is back in most_ns at the latest. */
void node_rate_charge(struct node_rate *r, uint64_t key, uint64_t cost_ns, uint64_t most_ns,
                      uint64_t now_ns);

/* Brings back a token that was taken. */
void node_rate_give(struct node_rate *r, uint64_t key, const struct node_rate_limit *limit);

#endif
