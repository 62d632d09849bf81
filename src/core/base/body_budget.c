/* A share is what one namespace holds in one class. It grows while it stays within a multiple of
 * the free memory, like an owner of a fair pool.
 *
 * Claims that hold memory and wait for more could wait for each other. So they go before new
 * claims, and one of them per share, the finisher, may exceed the share until it is released. */
#include "core/base/body_budget.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/hmap.h"
#include "core/base/ilist.h"
#include "core/base/mem.h"

enum size_class { SMALL, LARGE, OPTIONAL, CLASS_COUNT };

/* The most that a share holds, in percent of the free memory. */
enum { KEEP_PERCENT = 50, RESERVE_PERCENT = 100, TAKE_PERCENT = 300 };

/* A waiting request has buffers too, so the capacity bounds the queue of each share. */
enum { CAPACITY_PER_WAITER = 512 * 1024, WAITERS_MIN = 16 };

/* Exists only while it has claims. */
struct share {
    struct hmap_node node;
    struct ilist_node turn; /* in body_budget.waiting */
    struct body_budget *budget;
    enum size_class size_class;
    size_t held;
    size_t refs;
    struct ilist growing;  /* waiting claims that hold memory of this share */
    struct ilist arriving; /* the other waiting claims */
    size_t waiters;
    struct body_claim *finisher; /* may be NULL */
    bool has_rejected;           /* since the last sweep */
    char *name;
};

struct body_claim {
    struct ilist_node node;   /* in body_budget.uploads */
    struct ilist_node queued; /* in a queue of awaited */
    struct share *share;      /* NULL: it holds nothing */
    struct share *awaited;    /* NULL: it does not wait */
    size_t size;
    size_t wanted;
    size_t received; /* since the last sweep */
    bool was_swept;  /* it has not waited since the last sweep */
    bool is_evicted;
    void (*wake)(void *user);
    void *user;
};

struct body_budget {
    size_t capacity;
    struct body_budget_stats stats;
    struct hmap shares[CLASS_COUNT];
    struct ilist waiting; /* shares with waiting claims, in round-robin order */
    struct ilist uploads;
    uint64_t swept_ms;
    bool was_full; /* since the last sweep, a claim has not fit into the free memory */
};

struct body_budget *body_budget_create(size_t capacity)
{
    struct body_budget *b = mem_alloc(sizeof(*b));
    b->capacity = capacity;
    ilist_init(&b->waiting);
    ilist_init(&b->uploads);
    return b;
}

void body_budget_destroy(struct body_budget *b)
{
    if (b == NULL)
        return;
    assert(b->stats.used == 0 && ilist_empty(&b->waiting));
    for (size_t i = 0; i < CLASS_COUNT; i++)
        hmap_finish(&b->shares[i]);
    free(b);
}

size_t body_budget_capacity(const struct body_budget *b)
{
    return b != NULL ? b->capacity : SIZE_MAX;
}

struct body_budget_stats body_budget_stats(const struct body_budget *b)
{
    return b != NULL ? b->stats : (struct body_budget_stats){0};
}

/* --- shares --- */

/* Returns a new reference. */
static struct share *open_share(struct body_budget *b, enum size_class size_class, struct str ns)
{
    struct hmap_node *n = hmap_get(&b->shares[size_class], ns);
    struct share *s = n != NULL ? container_of(n, struct share, node) : mem_alloc(sizeof(*s));
    if (s->refs++ > 0)
        return s;
    s->budget = b;
    s->size_class = size_class;
    s->name = mem_dup(ns.p, ns.len);
    ilist_init(&s->growing);
    ilist_init(&s->arriving);
    hmap_add(&b->shares[size_class], &s->node, (struct str){s->name, ns.len});
    return s;
}

static void close_share(struct share *s)
{
    if (s == NULL || --s->refs > 0)
        return;
    hmap_remove(&s->budget->shares[s->size_class], &s->node);
    free(s->name);
    free(s);
}

/* A claim never returns to the class of small ones. */
static enum size_class class_of(const struct body_claim *c, size_t size)
{
    const enum size_class current = c != NULL && c->share != NULL ? c->share->size_class : SMALL;
    return current == SMALL && size > BODY_BUDGET_SMALL ? LARGE : current;
}

/* Makes the claim hold size bytes of s, or nothing if s is NULL. */
static void assign(struct body_claim *c, struct share *s, size_t size)
{
    struct share *old = c->share;
    if (old != NULL) {
        old->held -= c->size;
        old->budget->stats.used -= c->size;
        if (old != s && old->finisher == c)
            old->finisher = NULL;
    }
    if (s != NULL) {
        s->refs++;
        s->held += size;
        s->budget->stats.used += size;
    }
    c->share = s;
    c->size = size;
    close_share(old);
}

/* --- admission --- */

static bool fits_budget(struct body_budget *b, const struct body_claim *c, size_t size)
{
    const bool fits = b->stats.used - c->size + size <= b->capacity;
    b->was_full = b->was_full || !fits;
    return fits;
}

/* The size must fit the budget. A share's only claim always fits the share. */
static bool fits_share(const struct share *s, const struct body_claim *c, size_t size,
                       size_t percent)
{
    const size_t others = s->held - (c->share == s ? c->size : 0);
    const size_t left = s->budget->capacity - (s->budget->stats.used - c->size + size);
    return others == 0 || s->finisher == c || (others + size) * 100 <= left * percent;
}

static bool try_reserve(struct share *s, struct body_claim *c, size_t size)
{
    if (!fits_budget(s->budget, c, size))
        return false;
    if (!fits_share(s, c, size, RESERVE_PERCENT)) {
        if (c->share != s || s->finisher != NULL)
            return false;
        s->finisher = c;
    }
    assign(c, s, size);
    return true;
}

/* --- waiting --- */

static void enqueue(struct share *s, struct body_claim *c, size_t size)
{
    c->awaited = s;
    c->wanted = size;
    c->was_swept = false;
    s->refs++;
    s->budget->stats.waited++;
    if (s->finisher == c)
        ilist_push_front(&s->growing, &c->queued);
    else
        ilist_push(c->share == s ? &s->growing : &s->arriving, &c->queued);
    if (s->waiters++ == 0)
        ilist_push(&s->budget->waiting, &s->turn);
}

static void dequeue(struct body_claim *c)
{
    struct share *s = c->awaited;
    if (s == NULL)
        return;
    c->awaited = NULL;
    ilist_remove(&c->queued);
    if (--s->waiters == 0)
        ilist_remove(&s->turn);
    close_share(s);
}

static bool admit_first(struct share *s)
{
    const struct ilist *queue = ilist_empty(&s->growing) ? &s->arriving : &s->growing;
    struct body_claim *c = container_of(queue->head.next, struct body_claim, queued);
    if (!try_reserve(s, c, c->wanted))
        return false;
    ilist_remove(&s->turn);
    ilist_push(&s->budget->waiting, &s->turn);
    dequeue(c);
    c->wake(c->user);
    return true;
}

/* A share that is served goes to the end of the list. */
static void admit_waiters(struct body_budget *b)
{
    struct ilist_node *n = b->waiting.head.next;
    while (n != &b->waiting.head)
        n = admit_first(container_of(n, struct share, turn)) ? b->waiting.head.next : n->next;
}

static bool is_first_in_line(const struct share *s, const struct body_claim *c)
{
    return s->waiters == 0 || s->finisher == c || (c->share == s && ilist_empty(&s->growing));
}

static bool has_queue_space(const struct share *s, const struct body_claim *c)
{
    const bool has_space =
        s->waiters < WAITERS_MIN || s->waiters < s->budget->capacity / CAPACITY_PER_WAITER;
    return c->share == s || has_space;
}

/* --- claims --- */

/* Returns true if the claim need not grow. Otherwise it exists afterwards. */
static bool is_covered(const struct body_budget *b, struct body_claim **claim, size_t size)
{
    if (b == NULL || size <= (*claim != NULL ? (*claim)->size : BODY_BUDGET_FREE))
        return true;
    if (*claim == NULL)
        *claim = mem_alloc(sizeof(**claim));
    return false;
}

/* Closes the share that the claim has asked for. Frees the claim if it neither holds nor waits. */
static void conclude(struct share *s, struct body_claim **claim)
{
    struct body_budget *b = s->budget;
    close_share(s);
    if ((*claim)->share == NULL && (*claim)->awaited == NULL) {
        ilist_remove(&(*claim)->node);
        free(*claim);
        *claim = NULL;
    }
    admit_waiters(b); /* it may have left the share of small claims */
}

static enum body_budget_state reserve_in(struct share *s, struct body_claim *c,
                                         const struct body_budget_request *q)
{
    if (is_first_in_line(s, c) && try_reserve(s, c, q->size))
        return BODY_BUDGET_GRANTED;
    if (q->is_admitted && fits_budget(s->budget, c, q->size) &&
        fits_share(s, c, q->size, TAKE_PERCENT)) {
        assign(c, s, q->size);
        return BODY_BUDGET_GRANTED;
    }
    if (!q->is_admitted && q->size_after_wait > 0 && has_queue_space(s, c)) {
        enqueue(s, c, q->size_after_wait);
        return BODY_BUDGET_WAITING;
    }
    s->has_rejected = true;
    s->budget->stats.rejected++;
    return BODY_BUDGET_REJECTED;
}

enum body_budget_state body_budget_reserve(struct body_budget *b, struct body_claim **claim,
                                           const struct body_budget_request *q)
{
    if (is_covered(b, claim, q->size))
        return BODY_BUDGET_GRANTED;
    struct body_claim *c = *claim;
    assert(c->awaited == NULL);
    c->wake = q->wake;
    c->user = q->user;
    if (q->is_upload && !ilist_linked(&c->node))
        ilist_push(&b->uploads, &c->node);
    struct share *s = open_share(b, q->is_large ? LARGE : class_of(c, q->size), q->ns);
    const enum body_budget_state state = reserve_in(s, c, q);
    conclude(s, claim);
    return state == BODY_BUDGET_REJECTED ? state : body_budget_state(*claim);
}

enum body_budget_state body_budget_state(const struct body_claim *c)
{
    if (c != NULL && c->is_evicted)
        return BODY_BUDGET_EVICTED;
    return c != NULL && c->awaited != NULL ? BODY_BUDGET_WAITING : BODY_BUDGET_GRANTED;
}

void body_budget_give_up(struct body_claim *c)
{
    struct body_budget *b = c->awaited->budget;
    c->awaited->has_rejected = true;
    b->stats.rejected++;
    dequeue(c);
    admit_waiters(b);
}

void body_budget_count(struct body_budget *b, enum body_budget_state state)
{
    b->stats.waited += state == BODY_BUDGET_WAITING;
    b->stats.rejected += state == BODY_BUDGET_REJECTED;
}

/* Grows a claim at once, or not at all. Closes s. */
static bool grow(struct share *s, struct body_claim **claim, size_t size, size_t percent)
{
    struct body_claim *c = *claim;
    assert(c != NULL); /* is_covered() made it */
    const bool fits =
        c->awaited == NULL && fits_budget(s->budget, c, size) && fits_share(s, c, size, percent);
    if (fits)
        assign(c, s, size);
    s->has_rejected = s->has_rejected || !fits;
    conclude(s, claim);
    return fits;
}

bool body_budget_take(struct body_budget *b, struct body_claim **claim, struct str ns, size_t size)
{
    if (is_covered(b, claim, size) ||
        grow(open_share(b, class_of(*claim, size), ns), claim, size, TAKE_PERCENT))
        return true;
    b->stats.rejected++;
    return false;
}

bool body_budget_keep(struct body_budget *b, struct body_claim **claim, struct str ns, size_t size)
{
    if (is_covered(b, claim, size) || grow(open_share(b, OPTIONAL, ns), claim, size, KEEP_PERCENT))
        return true;
    b->stats.skipped++;
    return false;
}

void body_budget_set(struct body_budget *b, struct body_claim **claim, struct str ns, size_t size)
{
    if (b == NULL || size <= BODY_BUDGET_FREE) {
        body_budget_release(claim);
        return;
    }
    if (*claim == NULL)
        *claim = mem_alloc(sizeof(**claim));
    struct body_claim *c = *claim;
    struct share *s = open_share(b, class_of(c, size), ns);
    dequeue(c);
    ilist_remove(&c->node);
    c->is_evicted = false;
    assign(c, s, size);
    conclude(s, claim);
}

void body_budget_remove(struct body_claim *c)
{
    const struct share *s = c->share != NULL ? c->share : c->awaited;
    struct body_budget *b = s != NULL ? s->budget : NULL;
    dequeue(c);
    ilist_remove(&c->node);
    assign(c, NULL, 0);
    free(c);
    if (b != NULL)
        admit_waiters(b);
}

/* --- slow uploads --- */

void body_budget_progress(struct body_claim *c, size_t n)
{
    if (c != NULL)
        c->received += n;
}

static bool is_in_the_way(const struct body_budget *b, const struct body_claim *c)
{
    return c->was_swept && !c->is_evicted && c->received < BODY_BUDGET_SWEEP_BYTES &&
           (b->was_full || c->share->waiters > 0 || c->share->has_rejected);
}

static void clear_pressure(struct body_budget *b)
{
    b->was_full = false;
    for (size_t i = 0; i < CLASS_COUNT; i++) {
        hmap_for_each (n, &b->shares[i])
            container_of(n, struct share, node)->has_rejected = false;
    }
}

void body_budget_sweep(struct body_budget *b, uint64_t now_ms)
{
    const uint64_t passed_ms = now_ms - b->swept_ms;
    if (passed_ms < BODY_BUDGET_SWEEP_MS)
        return;
    /* After a pause of the worker, the data of fast clients is still unread. */
    const bool is_on_time = passed_ms < BODY_BUDGET_SWEEP_MS + BODY_BUDGET_SWEEP_MS / 3;
    b->swept_ms = now_ms;
    admit_waiters(b); /* renews was_full */
    ilist_for_each (n, &b->uploads) {
        struct body_claim *c = container_of(n, struct body_claim, node);
        if (is_on_time && is_in_the_way(b, c)) {
            c->is_evicted = true;
            b->stats.evicted++;
            c->wake(c->user);
        }
        c->was_swept = c->share != NULL && c->awaited == NULL;
        c->received = 0;
    }
    clear_pressure(b);
}
