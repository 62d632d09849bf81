/* A slot is taken by whoever puts its key in the place of 0, and keeps it until control gives it back. Two workers that look for the
 * same key at once take the same slot, unless one was given back between their looks: then there are two of that key, and who
 * reads adds them up.
 *
 * What a worker serves just now has a row of its own for each, so that it can be forgotten when the worker is killed.
 */
#include "node/node_series.h"

#include <assert.h>
#include <string.h>

#include "base/hash_owner.h"
#include "base/now.h"
#include "node/node_slots.h"

enum { LINE = 64, LEVELS = 3 }; /* a route, its namespace, the server */

struct node_series_header {
    _Atomic uint32_t end;   /* no slot from here on was ever used */
    _Atomic uint32_t freed; /* how often one was given back */
    _Atomic int64_t began_ms;
    char unused[LINE - 2 * sizeof(uint32_t) - sizeof(int64_t)];
};

struct node_series_slot {
    _Atomic uint64_t counts[NODE_SERIES_COUNTER_COUNT];
    _Atomic uint64_t durations[NODE_HISTOGRAM_CLASSES];
    char unused[LINE - sizeof(uint64_t)];
};

static_assert(sizeof(struct node_series_slot) % LINE == 0, "each begins a cache line");

/* Where each part begins, and the whole size. */
struct layout {
    size_t keys;
    size_t parents;
    size_t slots;
    size_t active;
    size_t row;
    size_t size;
};

static size_t whole_lines(size_t size)
{
    return (size + LINE - 1) / LINE * LINE;
}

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
                       .row = whole_lines(n * sizeof(uint32_t))};
    l.parents = l.keys + whole_lines(n * sizeof(uint64_t));
    l.slots = l.parents + whole_lines(n * sizeof(uint32_t));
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
    const uint32_t most = slots_of(s->capacity); /* any worker may write there */
    return end < most ? end : most;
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
        return parent < slots_of(s->capacity) ? parent : NODE_SERIES_ALONE;
    }
    return slot == NODE_SERIES_NAMESPACE || slot == NODE_SERIES_ROUTE
               ? node_series_other(NODE_SERIES_SERVER)
               : NODE_SERIES_ALONE;
}

static void move_end(struct node_series *s, uint32_t end)
{
    uint32_t now = atomic_load(&s->header->end);
    while (now < end && !atomic_compare_exchange_weak(&s->header->end, &now, end))
        ;
}

/* Takes the first free slot from one on for the key, or finds that another has done so. 0: there is none. */
static uint32_t take(struct node_series *s, uint64_t key, uint32_t from, uint32_t most)
{
    for (uint32_t i = from; i < most; i++) {
        uint64_t old = NODE_FREE;
        if (atomic_compare_exchange_strong(&s->keys[i], &old, key) || old == key) {
            move_end(s, i + 1);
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
    return take(s, key, hole,
                may_use_reserve ? slots_of(s->capacity) : NODE_SERIES_FIRST + s->capacity);
}

uint32_t node_series_look(struct node_series *s, enum node_series_kind kind,
                          struct node_series_mark *m, uint32_t parent)
{
    assert(m->key > NODE_BUSY && node_series_are_on(s));
    const uint32_t freed = atomic_load_explicit(&s->header->freed, memory_order_relaxed);
    if (m->slot == node_series_other(kind) && m->freed == freed)
        return m->slot;
    const uint32_t slot = look_up(s, m->key);
    if (slot != 0) /* also if it was there: whoever took it may have been killed before this */
        atomic_store_explicit(&s->parents[slot], parent, memory_order_relaxed);
    m->freed = freed;
    m->slot = slot != 0 ? slot : node_series_other(kind);
    return m->slot;
}

void node_series_forget(struct node_series *s, uint32_t worker)
{
    assert(worker < s->workers);
    if (node_series_are_on(s))
        memset(s->active + s->row * worker, 0, s->row * sizeof(uint32_t));
}

static void add(_Atomic uint64_t *value, uint64_t n)
{
    (void)atomic_fetch_add_explicit(value, n, memory_order_relaxed);
}

static void add_rare(struct node_series_slot *to, const struct node_series_sample *sample)
{
    add(&to->counts[NODE_SERIES_MODULES_NS], sample->modules_ns);
    add(&to->counts[NODE_SERIES_PROCESSOR_NS], sample->processor_ns);
    if (!sample->is_error)
        return;
    add(&to->counts[NODE_SERIES_ERRORS], 1);
    add(&to->counts[NODE_SERIES_ERRORS_NS], sample->duration_ns);
}

void node_series_add(struct node_series *s, uint32_t slot, const struct node_series_sample *sample)
{
    struct node_series_slot *to = &s->slots[slot];
    add(&to->durations[sample->duration_class], 1);
    add(&to->counts[NODE_SERIES_DURATION_NS], sample->duration_ns);
    if (sample->class < NODE_SERIES_COUNTER_COUNT)
        add(&to->counts[sample->class], 1);
    if (sample->upstream_ns != 0)
        add(&to->counts[NODE_SERIES_UPSTREAM_NS], sample->upstream_ns);
    if (sample->received != 0)
        add(&to->counts[NODE_SERIES_RECEIVED], sample->received);
    if (sample->sent != 0)
        add(&to->counts[NODE_SERIES_SENT], sample->sent);
    if (sample->is_error || sample->modules_ns != 0 || sample->processor_ns != 0)
        add_rare(to, sample);
}

void node_series_count(struct node_series *s, uint32_t slot, enum node_series_counter counter)
{
    add(&s->slots[slot].counts[counter], 1);
}

static uint64_t active_in(const struct node_series *s, uint32_t slot)
{
    uint64_t n = 0;
    for (uint32_t i = 0; i < s->workers; i++)
        n += __atomic_load_n(&s->active[s->row * i + slot], __ATOMIC_RELAXED);
    return n;
}

void node_series_read(const struct node_series *s, uint32_t slot, struct node_series_sums *sums)
{
    const struct node_series_slot *from = &s->slots[slot];
    for (size_t i = 0; i < NODE_SERIES_COUNTER_COUNT; i++)
        sums->counts[i] += atomic_load_explicit(&from->counts[i], memory_order_relaxed);
    for (size_t i = 0; i < NODE_HISTOGRAM_CLASSES; i++)
        sums->durations[i] += atomic_load_explicit(&from->durations[i], memory_order_relaxed);
    sums->active += active_in(s, slot);
}

/* Moves what was counted, so that sums never go back. */
static void empty_into(struct node_series *s, uint32_t slot, uint32_t parent)
{
    struct node_series_slot *gone = &s->slots[slot];
    struct node_series_slot *to = parent != NODE_SERIES_ALONE ? &s->slots[parent] : NULL;
    for (size_t i = 0; i < NODE_SERIES_COUNTER_COUNT; i++) {
        const uint64_t n = atomic_exchange(&gone->counts[i], 0);
        if (to != NULL && n != 0)
            add(&to->counts[i], n);
    }
    for (size_t i = 0; i < NODE_HISTOGRAM_CLASSES; i++) {
        const uint64_t n = atomic_exchange(&gone->durations[i], 0);
        if (to != NULL && n != 0)
            add(&to->durations[i], n);
    }
}

/* The first slot that a parent is itself, or part of, and that stays. */
static uint32_t staying(const struct node_series *s, const bool *which, uint32_t count, uint32_t at)
{
    for (int i = 0; i < LEVELS && at < count && which[at]; i++)
        at = node_series_parent(s, at);
    return at < count && which[at] ? NODE_SERIES_ALONE : at; /* a circle: damage */
}

/* A control that is killed on the way leaves NODE_BUSY: that slot is lost. */
static void give_back(struct node_series *s, uint32_t slot)
{
    atomic_store(&s->keys[slot], NODE_BUSY);
    empty_into(s, slot, node_series_parent(s, slot));
    atomic_store(&s->keys[slot], NODE_FREE);
    atomic_fetch_add(&s->header->freed, 1);
}

/* What goes to its parent must not go to one that was given back before it, so that comes first, for all at once. */
uint32_t node_series_free(struct node_series *s, bool *which, uint32_t count)
{
    uint32_t freed = 0;
    assert(count <= slots_of(s->capacity));
    for (uint32_t i = 0; i < count; i++)
        which[i] = which[i] && i >= NODE_SERIES_FIRST && active_in(s, i) == 0;
    for (uint32_t i = NODE_SERIES_FIRST; i < node_series_end(s); i++) {
        const uint32_t parent = node_series_parent(s, i);
        if (parent < count && which[parent])
            atomic_store(&s->parents[i], staying(s, which, count, parent));
    }
    for (uint32_t i = 0; i < count; i++) {
        if (which[i]) {
            give_back(s, i);
            freed++;
        }
    }
    return freed;
}
