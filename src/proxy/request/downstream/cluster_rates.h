/* Cluster-wide rate limits (docs/internals/design/rate-limits-and-quotas.md). Each node has a copy
 * of each token bucket, and a lease on one block of tokens that it may spend before the other nodes
 * know. Workers report what they spent. When a report returns through the cluster log, that part of
 * the block becomes available again. Requests never wait for this. */
#ifndef PROXY_REQUEST_DOWNSTREAM_CLUSTER_RATES_H
#define PROXY_REQUEST_DOWNSTREAM_CLUSTER_RATES_H

#include "core/base/str.h"
#include "core/shm/node_rate.h"

struct loop;
struct node_segment;
struct cluster_rates;

struct cluster_rates_options {
    struct loop *loop; /* borrowed, like node */
    struct node_segment *node;
    /* Sends a report. The callee must call cluster_rates_reported(), now or later. An empty report
     * only requests the number of nodes. */
    void (*report)(void *user, struct str report);
    void *user;
};

/* Each worker creates one. */
struct cluster_rates *cluster_rates_create(const struct cluster_rates_options *options);
void cluster_rates_destroy(struct cluster_rates *s); /* s may be NULL */

struct cluster_rates_subject {
    struct str scope; /* identifies the limit */
    struct str identity;
    struct node_rate_limit rate;
    uint32_t block;    /* at most the burst */
    struct str ns;     /* empty for a server-wide limit */
    bool is_of_module; /* its buckets are in node_segment_module_rate() */
};

/* A subject's bucket and block in the node's table. */
struct cluster_rates_bucket {
    uint64_t name; /* the same on all nodes */
    uint64_t key;
    struct node_rate_limit rate;
    uint64_t block_key;
    struct node_rate_limit block;
    bool is_of_module;
};

struct cluster_rates_bucket cluster_rates_locate(const struct cluster_rates *s,
                                                 const struct cluster_rates_subject *subject);

/* Takes a token, like node_rate_take(). */
uint64_t cluster_rates_take(struct cluster_rates *s, const struct cluster_rates_bucket *b,
                            uint64_t now_ns);

/* The same for cost tokens. A cost above the block needs the whole block. */
uint64_t cluster_rates_take_many(struct cluster_rates *s, const struct cluster_rates_bucket *b,
                                 uint32_t cost, uint64_t now_ns);

/* Reports a node_rate_charge() of the bucket to the other nodes. */
void cluster_rates_report_debt(struct cluster_rates *s, const struct cluster_rates_bucket *b,
                               uint64_t cost_ns, uint64_t most_ns);

/* Returns a token that was taken. If it was already reported, the other nodes keep counting it. */
void cluster_rates_refund(struct cluster_rates *s, const struct cluster_rates_bucket *b);

/* Completes a report. nodes is the number of live nodes, or 0 if the report was lost. */
void cluster_rates_reported(struct cluster_rates *s, uint32_t nodes);

/* Charges another node's report, which is age_ms old, to this node's buckets. */
void cluster_rates_charge(struct node_segment *node, struct str report, uint64_t age_ms,
                          uint64_t now_ns);

#endif
