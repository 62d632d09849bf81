/* Body budget: the memory for all bodies that a worker buffers, shared by the namespaces. It only
 * does the accounting, and is not thread-safe. See docs/internals/design/proxy.md.
 *
 * A claim is what one holder has. Its handle is NULL while it has at most BODY_BUDGET_FREE bytes,
 * so small bodies cost nothing. Sizes are a claim's new total. A NULL budget admits everything. */
#ifndef CORE_BASE_BODY_BUDGET_H
#define CORE_BASE_BODY_BUDGET_H

#include "core/base/str.h"

struct body_budget;
struct body_claim;

enum {
    BODY_BUDGET_FREE = 16 * 1024,
    BODY_BUDGET_SMALL = 1024 * 1024, /* larger claims have a separate share */
    /* An upload is slow if it receives less than BODY_BUDGET_SWEEP_BYTES between two sweeps. */
    BODY_BUDGET_SWEEP_MS = 3000,
    BODY_BUDGET_SWEEP_BYTES = 12 * 1024,
};

struct body_budget_stats {
    size_t used;
    uint64_t waited;
    uint64_t rejected;
    uint64_t evicted;
    uint64_t skipped; /* optional copies */
};

enum body_budget_state {
    BODY_BUDGET_GRANTED,
    BODY_BUDGET_WAITING,
    BODY_BUDGET_REJECTED,
    BODY_BUDGET_EVICTED, /* the holder must give up its body */
};

struct body_budget_request {
    struct str ns;
    size_t size;
    bool is_large;  /* treat it as large, whatever its size: it may grow much further */
    bool is_upload; /* a client fills it, until body_budget_set(): see body_budget_progress() */
    /* Its request holds another claim, which it would wait for. Instead of waiting, it gets the
     * share of body_budget_take(). */
    bool is_admitted;
    size_t size_after_wait; /* what it gets if it has to wait; at least size. 0: it cannot wait */
    /* Called when a wait ends or the claim is evicted. It must not call the budget. */
    void (*wake)(void *user);
    void *user;
};

struct body_budget *body_budget_create(size_t capacity);

/* All claims must be released. Accepts NULL. */
void body_budget_destroy(struct body_budget *b);

size_t body_budget_capacity(const struct body_budget *b);
struct body_budget_stats body_budget_stats(const struct body_budget *b);

/* Reserves memory for a body that has yet to be read. The claim must be GRANTED. */
enum body_budget_state body_budget_reserve(struct body_budget *b, struct body_claim **claim,
                                           const struct body_budget_request *q);

/* Returns GRANTED, WAITING or EVICTED. Accepts NULL. */
enum body_budget_state body_budget_state(const struct body_claim *c);

/* Ends a wait, and counts it as a rejection. */
void body_budget_give_up(struct body_claim *c);

/* Counts a wait or a rejection that no claim was involved in. */
void body_budget_count(struct body_budget *b, enum body_budget_state state);

/* Grows a claim for work that was admitted and cannot wait. It gets a larger share. */
bool body_budget_take(struct body_budget *b, struct body_claim **claim, struct str ns, size_t size)
    __attribute__((warn_unused_result));

/* Grows a claim for a copy that the request can do without. It gets a smaller share. Such a claim
 * must not be passed to body_budget_reserve() or body_budget_take(). */
bool body_budget_keep(struct body_budget *b, struct body_claim **claim, struct str ns, size_t size)
    __attribute__((warn_unused_result));

/* Sets a claim to what its holder has, even past the capacity. Ends a wait. */
void body_budget_set(struct body_budget *b, struct body_claim **claim, struct str ns, size_t size);

/* Slow path of body_budget_release(). */
void body_budget_remove(struct body_claim *c);

static inline void body_budget_release(struct body_claim **claim)
{
    if (*claim != NULL)
        body_budget_remove(*claim);
    *claim = NULL;
}

/* Records n received bytes of an upload. Accepts NULL. */
void body_budget_progress(struct body_claim *c, size_t n);

/* Evicts slow uploads whose memory others need. Call it several times per second. */
void body_budget_sweep(struct body_budget *b, uint64_t now_ms);

#endif
