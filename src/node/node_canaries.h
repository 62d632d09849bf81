/* Module canary statistics: requests, module failures and CPU time of two module versions, across
 * all workers. A key identifies a route with both versions, so any change starts from zero. */
#ifndef NODE_NODE_CANARIES_H
#define NODE_NODE_CANARIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct node_canaries_table;

/* A view of the shared table. */
struct node_canaries {
    struct node_canaries_table *table;
};

size_t node_canaries_size(void);
void node_canaries_attach(struct node_canaries *t, void *memory);

struct node_canaries_version {
    uint64_t requests;
    uint64_t failures;
    uint64_t timed; /* requests whose CPU time was measured */
    uint64_t cpu_ns;
};

struct node_canaries_sums {
    struct node_canaries_version versions[2]; /* stable version, then canary */
};

/* One request. */
struct node_canaries_sample {
    bool failed;
    bool is_timed;
    uint64_t cpu_ns;
};

/* Records a request and returns the updated totals in sums. Returns false if no slot is
 * available. */
bool node_canaries_add(struct node_canaries *t, uint64_t key, bool is_canary,
                       const struct node_canaries_sample *sample, uint64_t now_ms,
                       struct node_canaries_sums *sums) __attribute__((warn_unused_result));

/* Rollback thresholds. */
struct node_canaries_thresholds {
    double max_errors; /* error rate above the stable version's, in percentage points */
    double max_cpu;    /* CPU time in percent of the stable version's; 0: unlimited */
};

/* Returns true if the canary has had enough requests and exceeds a threshold. Writes the reason to
 * why. */
bool node_canaries_should_roll_back(const struct node_canaries_sums *sums,
                                    const struct node_canaries_thresholds *bounds, char *why,
                                    size_t size) __attribute__((warn_unused_result));

/* Marks the canary as rolled back. Returns false if it already was, or no slot is available. */
bool node_canaries_roll_back(struct node_canaries *t, uint64_t key, uint64_t now_ms)
    __attribute__((warn_unused_result));
bool node_canaries_is_rolled_back(const struct node_canaries *t, uint64_t key);

#endif
