/* Rate limiter: token buckets shared by all workers. Each bucket is one number, the theoretical
 * arrival time of the generic cell rate algorithm (GCRA, ITU-T I.371), updated by compare-and-swap.
 *
 * The table is set-associative. A new key replaces a full bucket of its set. If none is full, the
 * namespace with the most buckets in the set loses the one that is closest to full. So an
 * overloaded table lets excess requests through, but only for the namespace that overloads it. */
#ifndef CORE_SHM_NODE_RATE_H
#define CORE_SHM_NODE_RATE_H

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

/* One token refills every period_ns (> 0), up to burst (> 0) tokens. Their product must be below
 * 2^62. */
struct node_rate_limit {
    uint64_t period_ns;
    uint32_t burst;
};

/* Takes a token at now_ns (now_mono_ns()). Returns 0 on success, or the nanoseconds until a token
 * is available. */
uint64_t node_rate_take(struct node_rate *r, uint64_t key, const struct node_rate_limit *limit,
                        uint64_t now_ns);

/* The same for cost tokens, from 1 to the burst. It takes all of them or none. */
uint64_t node_rate_take_many(struct node_rate *r, uint64_t key, const struct node_rate_limit *limit,
                             uint32_t cost, uint64_t now_ns);

struct node_rate_level {
    uint32_t tokens;
    uint64_t wait_ns;   /* until a token is available */
    uint64_t refill_ns; /* until the bucket is full */
};

/* Returns the state of a bucket, without creating it or taking a token. */
struct node_rate_level node_rate_peek(struct node_rate *r, uint64_t key,
                                      const struct node_rate_limit *limit, uint64_t now_ns);

/* Takes cost_ns worth of tokens, even if the bucket goes into debt. The time to a full refill is
 * capped at max_debt_ns. */
void node_rate_charge(struct node_rate *r, uint64_t key, uint64_t cost_ns, uint64_t max_debt_ns,
                      uint64_t now_ns);

/* Refunds one token. */
void node_rate_refund(struct node_rate *r, uint64_t key, const struct node_rate_limit *limit);

#endif
