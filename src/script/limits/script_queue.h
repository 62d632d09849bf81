/* Fair queue: shares a worker's thread between the JavaScript of its namespaces, and between
 * JavaScript and the event loop. See docs/internals/design/module-isolation.md.
 *
 * JavaScript runs at once, unless its namespace has used its quantum in this turn of the loop or
 * recently had a long run. Then it waits, and the waiting namespace that has run least is next.
 * After a long run, slow namespaces pause while the loop has events, at most for the run's
 * duration. */
#ifndef SCRIPT_LIMITS_SCRIPT_QUEUE_H
#define SCRIPT_LIMITS_SCRIPT_QUEUE_H

#include "core/base/ilist.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"

enum { SCRIPT_QUEUE_QUANTUM_NS = 2000000 };

/* The share of one namespace. */
struct script_share {
    struct ilist items;      /* of struct script_queue_item, oldest first */
    uint32_t count;          /* of items */
    struct ilist_node node;  /* in the queue's shares; it may stay there without items */
    uint64_t used_ns;        /* virtual time: advances by the duration of its queued work */
    uint64_t turn;           /* the turn of the loop in which it last ran */
    uint64_t turn_ns;        /* time used in that turn */
    uint64_t slow_until_ms;  /* all its work is queued until then; 0: it never had a long run */
    uint64_t heavy_until_ms; /* until then, it also counts as slow during a pause */
    uint64_t runs;           /* items that have run, without excused ones */
    uint64_t counted_ns;     /* their duration */
    uint64_t excused_ns;     /* duration of the excused runs since nothing waited in line */
    uint64_t longest_ns;     /* the longest of those that a waiting item has waited for */
    uint64_t longest_at_ns;  /* counted_ns after it */
};

/* Waiting work, embedded in its owner. */
struct script_queue_item {
    struct ilist_node node;
    struct script_share *share; /* NULL: not queued */
    uint64_t queued_at_ns;      /* the share's counted_ns when it was queued */
    uint64_t queued_at_used_ns; /* its used_ns */
    uint64_t queued_at_run;     /* and its runs */
    /* waited_ns: the time that its own namespace has run since then, without the longest run.
     * Excused runs count only for an item that yields. */
    void (*run)(struct script_queue_item *item, uint64_t waited_ns);
};

struct script_queue {
    struct loop *loop;
    struct ilist shares;
    struct loop_task task;
    /* Returns true if the item lets the others of its share go first. May be NULL. */
    bool (*yields)(struct script_queue_item *item);
    /* Runs that exceed their CPU limit are not a lasting load: their client soon yields. Up to this
     * duration of them is excused while items wait in line. */
    uint64_t excused_max_ns;
    bool has_overrun;        /* the running item has exceeded its CPU limit; set by the owner */
    bool is_held;            /* see script_queue_hold() */
    uint64_t floor_ns;       /* used_ns of the share that ran last; idle shares save no credit */
    uint64_t contended_ms;   /* when requests last alternated between namespaces; 0: never */
    uint64_t pause_until_ns; /* latest end of the pause after a long run; 0: no pause */
    uint64_t pause_gap_ns;   /* under contention, the pause ends after this long without events */
    uint64_t pause_turn;     /* loop_turns() at the last check */
    uint64_t pause_events;   /* loop_events() at the last check */
    uint64_t pause_event_ns; /* when a check last saw new events */
    struct timeout pause_check;
};

void script_queue_init(struct script_queue *q, struct loop *loop);
void script_queue_finish(struct script_queue *q);

void script_queue_share_init(struct script_share *s);

/* The share must have no items. */
void script_queue_share_finish(struct script_share *s);

static inline bool script_queue_is_slow(const struct script_queue *q, const struct script_share *s)
{
    return s->slow_until_ms != 0 &&
           loop_now_ms(q->loop) < (q->pause_until_ns != 0 ? s->heavy_until_ms : s->slow_until_ms);
}

/* Returns true if work of that share must be queued instead of running now. */
static inline bool script_queue_must_wait(const struct script_queue *q,
                                          const struct script_share *s)
{
    return s->count > 0 || q->is_held || script_queue_is_slow(q, s) ||
           (s->turn_ns > SCRIPT_QUEUE_QUANTUM_NS && s->turn == loop_turns(q->loop));
}

/* Queues an item whose run member is set. It is removed before run is called. */
void script_queue_add(struct script_queue *q, struct script_share *s,
                      struct script_queue_item *item);

/* While the queue is held, all work waits. */
void script_queue_hold(struct script_queue *q, bool is_held);

/* No effect if the item is not queued. */
void script_queue_remove(struct script_queue_item *item);

/* Accounts for a run of JavaScript, queued or not. */
void script_queue_charge(struct script_queue *q, struct script_share *s, uint64_t began_ns,
                         uint64_t ended_ns);

/* Returns the estimated duration of the share's waiting work, or 0 if that is within limit_ns.
 * Items that yield do not count. */
uint64_t script_queue_excess_ns(const struct script_queue *q, const struct script_share *s,
                                uint64_t limit_ns);

#endif
