/* A process claims a slot by swapping its key for 0. The slot keeps the key until the control
 * process frees it. Two workers that look up the same key concurrently claim the same slot, unless
 * a slot is freed between their scans. The key then has two slots, which readers add up.
 *
 * Each worker has its own row of in-flight counts, which can be reset if the worker is killed. */
#include "core/shm/node_series.h"

#include <assert.h>
#include <string.h>

#include "core/base/hash_owner.h"
#include "core/base/now.h"
#include "core/shm/cache_line.h"
#include "core/shm/node_pending.h"
#include "core/shm/node_slots.h"

enum { LEVELS = 3 }; /* a route, its namespace, the server */

struct node_series_header {
    _Atomic uint32_t end;   /* high-water mark of used slots */
    _Atomic uint32_t freed; /* total number of slots freed */
    _Atomic int64_t began_ms;
    char unused[CACHE_LINE - 2 * sizeof(uint32_t) - sizeof(int64_t)];
};

struct node_series_slot {
    _Atomic uint64_t counts[NODE_SERIES_COUNTER_COUNT];
    _Atomic uint64_t durations[NODE_HISTOGRAM_BUCKETS];
    _Atomic uint64_t recent; /* an enum outcome per response, the newest in the lowest bits */
    _Atomic int64_t failed_ms;
    char unused[CACHE_LINE - 3 * sizeof(uint64_t)];
};

static_assert(sizeof(struct node_series_slot) % CACHE_LINE == 0,
              "slots are aligned to cache lines");

/* Array offsets and the total size. */
struct layout {
    size_t keys;
    size_t parents;
    size_t slots;
    size_t active;
    size_t row;
    size_t size;
};

/* A reserve of RESERVED_SHARES shares follows the other slots. It is for namespaces that hold less
 * than a share (capacity / SHARE_PARTS), so that one namespace cannot take the series of all. */
enum { RESERVED_SHARES = 8, SHARE_PARTS = 64 };

static uint32_t slots_of(uint32_t capacity)
{
    return capacity > 0 ? NODE_SERIES_FIRST + capacity + capacity / SHARE_PARTS * RESERVED_SHARES
                        : 0;
}

static struct layout layout_of(uint32_t capacity, uint32_t workers)
{
    const size_t n = slots_of(capacity);
    struct layout l = {.keys = sizeof(struct node_series_header),
                       .row = cache_line_round_up(n * sizeof(uint32_t))};
    l.parents = l.keys + cache_line_round_up(n * sizeof(uint64_t));
    l.slots = l.parents + cache_line_round_up(n * sizeof(uint32_t));
    l.active = l.slots + n * sizeof(struct node_series_slot);
    l.size = l.active + l.row * workers;
    return l;
}

size_t node_series_size(uint32_t capacity, uint32_t workers)
{
    return layout_of(capacity, workers).size;
}

void node_series_attach(struct node_series *s, void *memory, uint32_t capacity, uint32_t workers)
{
    const struct layout l = layout_of(capacity, workers);
    char *p = memory;
    *s = (struct node_series){
        .header = memory,
        .keys = (_Atomic uint64_t *)(void *)(p + l.keys),
        .parents = (_Atomic uint32_t *)(void *)(p + l.parents),
        .slots = (struct node_series_slot *)(void *)(p + l.slots),
        .active = (uint32_t *)(void *)(p + l.active),
        .row = l.row / sizeof(uint32_t),
        .capacity = capacity,
        .workers = workers,
    };
}

size_t node_series_pending_size(uint32_t workers)
{
    return workers * sizeof(struct node_pending);
}

void node_series_attach_pending(struct node_series *s, void *memory)
{
    s->pending = memory;
}

void node_series_set_worker(struct node_series *s, uint32_t worker)
{
    assert(worker < s->workers && s->pending != NULL);
    s->own = &s->pending[worker];
}

void node_series_begin(struct node_series *s)
{
    atomic_store(&s->header->began_ms, now_wall_ms());
}

int64_t node_series_began_ms(const struct node_series *s)
{
    return atomic_load(&s->header->began_ms);
}

uint32_t node_series_end(const struct node_series *s)
{
    const uint32_t end = atomic_load_explicit(&s->header->end, memory_order_acquire);
    const uint32_t limit = slots_of(s->capacity); /* any worker could have corrupted end */
    return end < limit ? end : limit;
}

uint64_t node_series_key(const struct node_series *s, uint32_t slot)
{
    const uint64_t key = atomic_load_explicit(&s->keys[slot], memory_order_relaxed);
    return key > NODE_BUSY ? key : 0;
}

uint32_t node_series_parent(const struct node_series *s, uint32_t slot)
{
    if (slot >= NODE_SERIES_FIRST) {
        const uint32_t parent = atomic_load_explicit(&s->parents[slot], memory_order_relaxed);
        return parent < slots_of(s->capacity) ? parent : NODE_SERIES_NO_PARENT;
    }
    return slot == NODE_SERIES_NAMESPACE || slot == NODE_SERIES_ROUTE
               ? node_series_overflow(NODE_SERIES_SERVER)
               : NODE_SERIES_NO_PARENT;
}

static void advance_end(struct node_series *s, uint32_t end)
{
    uint32_t now = atomic_load(&s->header->end);
    while (now < end && !atomic_compare_exchange_weak(&s->header->end, &now, end))
        ;
}

/* Claims the first free slot in [from, limit) for the key, unless another process just did. Returns
 * the slot, or 0 if there is none. */
static uint32_t claim_slot(struct node_series *s, uint64_t key, uint32_t from, uint32_t limit)
{
    for (uint32_t i = from; i < limit; i++) {
        uint64_t old = NODE_FREE;
        if (atomic_compare_exchange_strong(&s->keys[i], &old, key) || old == key) {
            advance_end(s, i + 1);
            return i;
        }
    }
    return 0;
}

static uint32_t look_up(struct node_series *s, uint64_t key)
{
    const uint32_t end = node_series_end(s);
    uint32_t hole = 0;
    uint32_t held = 0;
    for (uint32_t i = NODE_SERIES_FIRST; i < end; i++) {
        const uint64_t other = atomic_load_explicit(&s->keys[i], memory_order_relaxed);
        if (other == key)
            return i;
        if (other == NODE_FREE && hole == 0)
            hole = i;
        held += other > NODE_BUSY && hash_owner_of(other) == hash_owner_of(key);
    }
    if (hole == 0)
        hole = end > NODE_SERIES_FIRST ? end : NODE_SERIES_FIRST;
    const bool may_use_reserve = held < s->capacity / SHARE_PARTS;
    return claim_slot(s, key, hole,
                      may_use_reserve ? slots_of(s->capacity) : NODE_SERIES_FIRST + s->capacity);
}

uint32_t node_series_resolve(struct node_series *s, enum node_series_kind kind,
                             struct node_series_handle *m, uint32_t parent)
{
    assert(m->key > NODE_BUSY && node_series_enabled(s));
    const uint32_t freed = atomic_load_explicit(&s->header->freed, memory_order_relaxed);
    if (m->slot == node_series_overflow(kind) && m->freed == freed)
        return m->slot;
    const uint32_t slot = look_up(s, m->key);
    if (slot != 0) /* even for an existing slot: the process that claimed it may have died first */
        atomic_store_explicit(&s->parents[slot], parent, memory_order_relaxed);
    m->freed = freed;
    m->slot = slot != 0 ? slot : node_series_overflow(kind);
    return m->slot;
}

void node_series_reset_worker(struct node_series *s, uint32_t worker)
{
    assert(worker < s->workers);
    if (node_series_enabled(s))
        memset(s->active + s->row * worker, 0, s->row * sizeof(uint32_t));
}

static void add(_Atomic uint64_t *value, uint64_t n)
{
    (void)atomic_fetch_add_explicit(value, n, memory_order_relaxed);
}

/* A field is a counter, or FIRST_BUCKET plus a bucket. */
enum { FIRST_BUCKET = NODE_PENDING_FIXED, FIELDS = FIRST_BUCKET + NODE_HISTOGRAM_BUCKETS };
static_assert((int)NODE_SERIES_COUNTER_COUNT <= FIRST_BUCKET && (int)FIELDS <= NODE_PENDING_FIELDS,
              "a cell can name each field");

static void add_to_slot(struct node_series *s, uint32_t slot, uint32_t field, uint64_t n)
{
    struct node_series_slot *to = &s->slots[slot];
    add(field < FIRST_BUCKET ? &to->counts[field] : &to->durations[field - FIRST_BUCKET], n);
}

static void on_collected(void *user, uint32_t slot, uint32_t field, uint64_t amount)
{
    struct node_series *s = user;
    if (slot < slots_of(s->capacity) &&
        (field < NODE_SERIES_COUNTER_COUNT || (field >= FIRST_BUCKET && field < FIELDS)))
        add_to_slot(s, slot, field, amount);
}

void node_series_collect(struct node_series *s)
{
    const uint32_t used = node_slots_workers_used(s->workers_used, s->workers);
    for (uint32_t i = 0; s->pending != NULL && i < used; i++)
        node_pending_collect(&s->pending[i], on_collected, s);
}

struct target {
    struct node_series *series;
    uint32_t slot;
    _Atomic uint64_t *row; /* of the pending counts; NULL: none */
};

static struct target target_of(struct node_series *s, uint32_t slot)
{
    return (struct target){s, slot, s->own != NULL ? node_pending_row(s->own, slot) : NULL};
}

__attribute__((always_inline)) static inline void add_field(struct target to, uint32_t field,
                                                            uint64_t n)
{
    if (n != 0 && to.row != NULL)
        n = node_pending_add(to.row, to.slot, field, n);
    if (n != 0)
        add_to_slot(to.series, to.slot, field, n);
}

void node_series_add(struct node_series *s, uint32_t slot, const struct node_series_sample *sample)
{
    const struct target to = target_of(s, slot);
    add_field(to, FIRST_BUCKET + sample->duration_bucket, 1);
    add_field(to, NODE_SERIES_DURATION_NS, sample->duration_ns);
    if (sample->status_class < NODE_SERIES_COUNTER_COUNT)
        add_field(to, sample->status_class, 1);
    add_field(to, NODE_SERIES_UPSTREAM_NS, sample->upstream_ns);
    add_field(to, NODE_SERIES_RECEIVED, sample->received);
    add_field(to, NODE_SERIES_SENT, sample->sent);
    add_field(to, NODE_SERIES_MODULES_NS, sample->modules_ns);
    add_field(to, NODE_SERIES_CPU_NS, sample->cpu_ns);
    if (!sample->is_error)
        return;
    add_field(to, NODE_SERIES_ERRORS, 1);
    add_field(to, NODE_SERIES_ERRORS_NS, sample->duration_ns);
}

void node_series_count(struct node_series *s, uint32_t slot, enum node_series_counter counter)
{
    add_field(target_of(s, slot), counter, 1);
}

enum outcome { NO_RESPONSE, SUCCESS, CLIENT_ERROR, SERVER_ERROR, OUTCOMES };
enum { OUTCOME_BITS = 2 };
#define RECENT_MASK   ((UINT64_C(1) << (OUTCOME_BITS * NODE_SERIES_RECENT)) - 1)
#define ALL_SUCCESSES (RECENT_MASK / (OUTCOMES - 1))

/* Concurrent responses may overwrite each other, which leaves the proportions as they are. */
static void push_outcome(struct node_series_slot *to, uint64_t recent, enum outcome outcome)
{
    atomic_store_explicit(&to->recent, (recent << OUTCOME_BITS | outcome) & RECENT_MASK,
                          memory_order_relaxed);
}

static uint64_t without_old_failures(const struct node_series_slot *from, int64_t now_ms)
{
    const uint64_t recent = atomic_load_explicit(&from->recent, memory_order_relaxed);
    const int64_t failed_ms = atomic_load_explicit(&from->failed_ms, memory_order_relaxed);
    const uint64_t failures = recent & ~ALL_SUCCESSES;
    return failed_ms > now_ms - NODE_SERIES_RECENT_MS ? recent
                                                      : recent & ~(failures | failures >> 1);
}

/* A healthy route only reads, so workers do not contend for the word. */
void node_series_add_success(struct node_series *s, uint32_t slot)
{
    const uint64_t recent = atomic_load_explicit(&s->slots[slot].recent, memory_order_relaxed);
    if (recent != ALL_SUCCESSES)
        push_outcome(&s->slots[slot], recent, SUCCESS);
}

void node_series_add_failure(struct node_series *s, uint32_t slot, bool is_client_error,
                             int64_t now_ms)
{
    struct node_series_slot *to = &s->slots[slot];
    const uint64_t recent = without_old_failures(to, now_ms);
    atomic_store_explicit(&to->failed_ms, now_ms, memory_order_relaxed);
    push_outcome(to, recent, is_client_error ? CLIENT_ERROR : SERVER_ERROR);
}

struct node_series_recent node_series_read_recent(const struct node_series *s, uint32_t slot,
                                                  int64_t now_ms)
{
    uint32_t counts[OUTCOMES] = {0};
    uint64_t recent = without_old_failures(&s->slots[slot], now_ms) & RECENT_MASK;
    for (; recent != 0; recent >>= OUTCOME_BITS)
        counts[recent % OUTCOMES]++;
    return (struct node_series_recent){counts[SUCCESS], counts[CLIENT_ERROR], counts[SERVER_ERROR]};
}

static uint64_t active_in(const struct node_series *s, uint32_t slot)
{
    uint64_t n = 0;
    const uint32_t used = node_slots_workers_used(s->workers_used, s->workers);
    for (uint32_t i = 0; i < used; i++)
        n += __atomic_load_n(&s->active[s->row * i + slot], __ATOMIC_RELAXED);
    return n;
}

void node_series_read(const struct node_series *s, uint32_t slot, struct node_series_sums *sums)
{
    const struct node_series_slot *from = &s->slots[slot];
    for (size_t i = 0; i < NODE_SERIES_COUNTER_COUNT; i++)
        sums->counts[i] += atomic_load_explicit(&from->counts[i], memory_order_relaxed);
    for (size_t i = 0; i < NODE_HISTOGRAM_BUCKETS; i++)
        sums->durations[i] += atomic_load_explicit(&from->durations[i], memory_order_relaxed);
    sums->active += active_in(s, slot);
}

/* Moves the counts to the parent, so that totals never decrease. */
static void merge_into(struct node_series *s, uint32_t slot, uint32_t parent)
{
    struct node_series_slot *from = &s->slots[slot];
    struct node_series_slot *to = parent != NODE_SERIES_NO_PARENT ? &s->slots[parent] : NULL;
    for (size_t i = 0; i < NODE_SERIES_COUNTER_COUNT; i++) {
        const uint64_t n = atomic_exchange(&from->counts[i], 0);
        if (to != NULL && n != 0)
            add(&to->counts[i], n);
    }
    for (size_t i = 0; i < NODE_HISTOGRAM_BUCKETS; i++) {
        const uint64_t n = atomic_exchange(&from->durations[i], 0);
        if (to != NULL && n != 0)
            add(&to->durations[i], n);
    }
}

/* Returns the first slot from `at` up the parent chain that is not being freed. */
static uint32_t surviving_ancestor(const struct node_series *s, const bool *which, uint32_t count,
                                   uint32_t at)
{
    for (int i = 0; i < LEVELS && at < count && which[at]; i++)
        at = node_series_parent(s, at);
    return at < count && which[at] ? NODE_SERIES_NO_PARENT : at; /* a cycle means corruption */
}

/* If the control process is killed here, NODE_BUSY remains and the slot is lost. */
static void free_slot(struct node_series *s, uint32_t slot)
{
    atomic_store(&s->keys[slot], NODE_BUSY);
    merge_into(s, slot, node_series_parent(s, slot));
    atomic_store(&s->slots[slot].recent, 0);
    atomic_store(&s->keys[slot], NODE_FREE);
    atomic_fetch_add(&s->header->freed, 1);
}

/* Reparents all slots first, so that no counts move into a slot that was already freed. */
uint32_t node_series_free(struct node_series *s, bool *which, uint32_t count)
{
    uint32_t freed = 0;
    assert(count <= slots_of(s->capacity));
    for (uint32_t i = 0; i < count; i++)
        which[i] = which[i] && i >= NODE_SERIES_FIRST && active_in(s, i) == 0;
    node_series_collect(s);
    for (uint32_t i = NODE_SERIES_FIRST; i < node_series_end(s); i++) {
        const uint32_t parent = node_series_parent(s, i);
        if (parent < count && which[parent])
            atomic_store(&s->parents[i], surviving_ancestor(s, which, count, parent));
    }
    for (uint32_t i = 0; i < count; i++) {
        if (which[i]) {
            free_slot(s, i);
            freed++;
        }
    }
    return freed;
}
