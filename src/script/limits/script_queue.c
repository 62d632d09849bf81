#include "script/limits/script_queue.h"

#include <assert.h>

#include "core/base/container.h"
#include "core/base/now.h"
#include "core/base/time_units.h"

enum {
    LONG_RUN_NS = 8000000,
    SLOW_FACTOR = 10,    /* a long run makes its namespace slow for this multiple of its duration */
    HEAVY_FACTOR = 100,  /* the same during a pause, when many slow namespaces take turns */
    CONTENDED_MS = 1000, /* contention ends this long after the last change of namespace */
    GAP_DIVISOR = 20,    /* the gap is this fraction of the long run, within these bounds: */
    GAP_MIN_NS = 1000000,
    GAP_MAX_NS = 5000000,
    BACKLOG_DIVISOR = 8, /* see script_queue_excess_ns() */
};

void script_queue_share_init(struct script_share *s)
{
    *s = (struct script_share){0};
    ilist_init(&s->items);
}

void script_queue_share_finish(struct script_share *s)
{
    assert(s->count == 0);
    ilist_remove(&s->node);
}

void script_queue_add(struct script_queue *q, struct script_share *s,
                      struct script_queue_item *item)
{
    assert(item->share == NULL && item->run != NULL);
    if (!ilist_linked(&s->node)) {
        ilist_push(&q->shares, &s->node);
        if (s->used_ns < q->floor_ns)
            s->used_ns = q->floor_ns;
    }
    item->share = s;
    item->queued_at_ns = s->counted_ns;
    item->queued_at_used_ns = s->used_ns;
    item->queued_at_run = s->runs;
    ilist_push(&s->items, &item->node);
    s->count++;
    loop_schedule(q->loop, &q->task);
}

void script_queue_hold(struct script_queue *q, bool is_held)
{
    if (q->is_held && !is_held)
        loop_schedule(q->loop, &q->task);
    q->is_held = is_held;
}

void script_queue_remove(struct script_queue_item *item)
{
    if (item->share == NULL)
        return;
    ilist_remove(&item->node);
    item->share->count--;
    item->share = NULL;
}

static struct script_queue_item *oldest(const struct script_share *s)
{
    return container_of(s->items.head.next, struct script_queue_item, node);
}

/* Returns the oldest item that does not yield, or NULL. Counts those before it. */
static struct script_queue_item *first_in_line(const struct script_queue *q,
                                               const struct script_share *s, uint32_t *ret_skipped)
{
    *ret_skipped = 0;
    ilist_for_each (n, &s->items) {
        struct script_queue_item *item = container_of(n, struct script_queue_item, node);
        if (q->yields == NULL || !q->yields(item))
            return item;
        ++*ret_skipped;
    }
    return NULL;
}

static struct script_queue_item *next_item(const struct script_queue *q,
                                           const struct script_share *s)
{
    uint32_t skipped = 0;
    struct script_queue_item *item = first_in_line(q, s, &skipped);
    return item != NULL ? item : oldest(s);
}

/* Leaves out the longest run. One stall, such as a garbage collection or a stopped process, is not
 * an overload. */
static uint64_t waited_ns(const struct script_share *s, const struct script_queue_item *item,
                          bool yields)
{
    const uint64_t all =
        yields ? s->used_ns - item->queued_at_used_ns : s->counted_ns - item->queued_at_ns;
    return s->longest_at_ns > item->queued_at_ns ? all - s->longest_ns : all;
}

static void count_run(const struct script_queue *q, struct script_share *s, uint64_t took_ns)
{
    s->used_ns += took_ns;
    if (q->has_overrun && s->excused_ns < q->excused_max_ns) {
        s->excused_ns += took_ns;
        return;
    }
    s->counted_ns += took_ns;
    s->runs++;
    if (took_ns < s->longest_ns && s->count > 0 && s->longest_at_ns > next_item(q, s)->queued_at_ns)
        return;
    s->longest_ns = took_ns;
    s->longest_at_ns = s->counted_ns;
}

/* The runs that the oldest item has waited for give the mean, once they are a part of the limit. */
uint64_t script_queue_excess_ns(const struct script_queue *q, const struct script_share *s,
                                uint64_t limit_ns)
{
    uint32_t skipped = 0;
    const struct script_queue_item *first = first_in_line(q, s, &skipped);
    if (first == NULL)
        return 0;
    const uint64_t waited = waited_ns(s, first, false);
    const uint64_t runs = s->runs - first->queued_at_run;
    if (runs < 2 || waited < limit_ns / BACKLOG_DIVISOR)
        return 0;
    const uint64_t estimate = waited / (runs - 1) * (s->count - skipped);
    return estimate > limit_ns ? estimate : 0;
}

static void begin_pause(struct script_queue *q, uint64_t now_ns, uint64_t took_ns)
{
    const uint64_t gap = took_ns / GAP_DIVISOR;
    q->pause_until_ns = now_ns + took_ns;
    q->pause_gap_ns = gap < GAP_MIN_NS ? GAP_MIN_NS : gap > GAP_MAX_NS ? GAP_MAX_NS : gap;
    q->pause_turn = loop_turns(q->loop);
    q->pause_events = loop_events(q->loop);
    q->pause_event_ns = now_ns;
}

void script_queue_charge(struct script_queue *q, struct script_share *s, uint64_t began_ns,
                         uint64_t ended_ns)
{
    const uint64_t took = ended_ns - began_ns;
    const uint64_t turn = loop_turns(q->loop);
    s->turn_ns = (s->turn == turn ? s->turn_ns : 0) + took;
    s->turn = turn;
    if (took <= LONG_RUN_NS)
        return;
    s->slow_until_ms = (ended_ns + took * SLOW_FACTOR) / NS_PER_MS;
    s->heavy_until_ms = (ended_ns + took * HEAVY_FACTOR) / NS_PER_MS;
    begin_pause(q, ended_ns, took);
}

static bool is_contended(const struct script_queue *q)
{
    return q->contended_ms != 0 && loop_now_ms(q->loop) - q->contended_ms < CONTENDED_MS;
}

/* Ends the pause if the loop has run out of events, or arranges the next check. A request needs
 * several turns, with short waits for its peers in between. The thread idles through such a gap
 * only under contention, so a namespace that is alone loses no throughput. */
static void check_pause(struct script_queue *q, uint64_t now_ns)
{
    const bool is_busy =
        q->pause_turn == loop_turns(q->loop) || q->pause_events != loop_events(q->loop);
    q->pause_turn = loop_turns(q->loop);
    q->pause_events = loop_events(q->loop);
    if (is_busy)
        q->pause_event_ns = now_ns;
    if (now_ns < q->pause_until_ns && is_busy)
        loop_schedule(q->loop, &q->task);
    else if (now_ns < q->pause_until_ns && is_contended(q) &&
             now_ns - q->pause_event_ns < q->pause_gap_ns)
        timeout_set_from_now(&q->pause_check, 1);
    else
        q->pause_until_ns = 0;
}

/* Returns the share that may run next, or NULL. */
static struct script_share *next_share(struct script_queue *q)
{
    struct script_share *least = NULL;
    ilist_for_each_safe (n, next, &q->shares) {
        struct script_share *s = container_of(n, struct script_share, node);
        if (s->count == 0)
            ilist_remove(n);
        else if ((least == NULL || s->used_ns < least->used_ns) &&
                 !(q->pause_until_ns != 0 && script_queue_is_slow(q, s)))
            least = s;
    }
    return least;
}

static void on_task(struct loop_task *t)
{
    struct script_queue *q = container_of(t, struct script_queue, task);
    uint64_t now = now_mono_ns();
    const uint64_t end_ns = now + SCRIPT_QUEUE_QUANTUM_NS;
    if (q->pause_until_ns != 0)
        check_pause(q, now);
    struct script_share *s = NULL;
    while (!q->is_held && (s = next_share(q)) != NULL) {
        struct script_queue_item *item = next_item(q, s);
        const uint64_t began = now;
        q->floor_ns = s->used_ns > q->floor_ns ? s->used_ns : q->floor_ns;
        script_queue_remove(item);
        const bool yields = q->yields != NULL && q->yields(item);
        q->has_overrun = false;
        item->run(item, waited_ns(s, item, yields));
        now = now_mono_ns();
        count_run(q, s, now - began);
        if (yields || s->count == 0)
            s->excused_ns = 0;
        if (now >= end_ns) {
            loop_schedule(q->loop, t);
            return;
        }
    }
}

static void on_pause_check(struct timeout *t)
{
    struct script_queue *q = container_of(t, struct script_queue, pause_check);
    loop_schedule(q->loop, &q->task);
}

void script_queue_init(struct script_queue *q, struct loop *loop)
{
    *q = (struct script_queue){.loop = loop, .task.run = on_task};
    ilist_init(&q->shares);
    timeout_init(&q->pause_check, loop, on_pause_check);
}

void script_queue_finish(struct script_queue *q)
{
    loop_unschedule(&q->task);
    timeout_finish(&q->pause_check);
}
