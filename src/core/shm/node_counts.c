/* A slot's key is replaced only while all its columns are zero. The replacing process stores
 * NODE_BUSY and then rechecks the columns; an incrementing process rechecks the key afterwards. So
 * one of them detects the other. A process killed in between leaves NODE_BUSY: the slot is lost,
 * but nothing blocks on it.
 *
 * Workers that add one key at the same time may each claim a slot, so a total covers the set. */
#include "core/shm/node_counts.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "core/shm/cache_line.h"
#include "core/shm/node_slots.h"

struct slot {
    _Atomic uint64_t key;
    _Atomic uint32_t column[]; /* one per worker */
};

static size_t stride_of(uint32_t workers)
{
    size_t size = sizeof(struct slot) + workers * sizeof(_Atomic uint32_t);
    return cache_line_round_up(size);
}

size_t node_counts_size(uint32_t slots, uint32_t workers)
{
    return stride_of(workers) * slots;
}

void node_counts_attach(struct node_counts *c, void *memory, uint32_t slots, uint32_t workers)
{
    assert(slots >= NODE_WAYS && (slots & (slots - 1)) == 0);
    c->slots = memory;
    c->stride = stride_of(workers);
    c->mask = slots - 1;
    c->workers = workers;
    c->workers_used = NULL;
}

static struct slot *slot_at(const struct node_counts *c, uint32_t i)
{
    return (struct slot *)(void *)(c->slots + c->stride * i);
}

static uint32_t sum_of(const struct node_counts *c, const struct slot *s)
{
    uint32_t sum = 0;
    const uint32_t used = node_slots_workers_used(c->workers_used, c->workers);
    for (uint32_t i = 0; i < used; i++)
        sum += atomic_load(&s->column[i]);
    return sum;
}

uint32_t node_counts_sum(const struct node_counts *c, uint64_t key)
{
    const uint32_t first = node_slots_first(key, c->mask);
    uint32_t sum = 0;
    for (uint32_t i = first; i < first + NODE_WAYS; i++)
        if (atomic_load(&slot_at(c, i)->key) == key)
            sum += sum_of(c, slot_at(c, i));
    return sum;
}

static uint32_t find(const struct node_counts *c, uint64_t key)
{
    uint32_t first = node_slots_first(key, c->mask);
    for (uint32_t i = first; i < first + NODE_WAYS; i++)
        if (atomic_load(&slot_at(c, i)->key) == key)
            return i;
    return NODE_COUNTS_NONE;
}

/* Assigns the slot to key if all its counts are zero. */
static bool claim(const struct node_counts *c, struct slot *s, uint64_t key)
{
    uint64_t old = atomic_load(&s->key);
    if (old == NODE_BUSY || sum_of(c, s) != 0 ||
        !atomic_compare_exchange_strong(&s->key, &old, NODE_BUSY))
        return false;
    bool unused = sum_of(c, s) == 0;
    atomic_store(&s->key, unused ? key : old);
    return unused;
}

/* Slots in use cannot be evicted, so a set keeps its last one for another owner. */
static bool exceeds_share(const struct node_counts *c, uint32_t first, uint64_t key)
{
    struct node_slots_set seen = {0};
    for (uint32_t i = 0; i < NODE_WAYS; i++) {
        const struct slot *s = slot_at(c, first + i);
        seen.keys[i] = sum_of(c, s) > 0 ? atomic_load(&s->key) : NODE_FREE;
    }
    return node_slots_held(&seen, key) >= NODE_WAYS - 1;
}

static uint32_t find_or_claim(const struct node_counts *c, uint64_t key)
{
    uint32_t found = find(c, key);
    if (found != NODE_COUNTS_NONE)
        return found;
    uint32_t first = node_slots_first(key, c->mask);
    if (exceeds_share(c, first, key))
        return NODE_COUNTS_NONE;
    for (uint32_t i = first; i < first + NODE_WAYS; i++)
        if (claim(c, slot_at(c, i), key))
            return i;
    return find(c, key);
}

uint32_t node_counts_increment(struct node_counts *c, uint32_t worker, uint64_t key, uint32_t *sum)
{
    assert(worker < c->workers && key > NODE_BUSY);
    *sum = 1;
    for (int tries = 0; tries < NODE_WAYS; tries++) {
        uint32_t i = find_or_claim(c, key);
        if (i == NODE_COUNTS_NONE)
            return NODE_COUNTS_NONE;
        struct slot *s = slot_at(c, i);
        atomic_fetch_add(&s->column[worker], 1);
        if (atomic_load(&s->key) == key) {
            *sum = node_counts_sum(c, key);
            return i;
        }
        atomic_fetch_sub(&s->column[worker], 1);
    }
    return NODE_COUNTS_NONE;
}

void node_counts_decrement(struct node_counts *c, uint32_t worker, uint32_t slot)
{
    if (slot == NODE_COUNTS_NONE)
        return;
    assert(worker < c->workers && slot <= c->mask);
    atomic_fetch_sub(&slot_at(c, slot)->column[worker], 1);
}

void node_counts_reset_worker(struct node_counts *c, uint32_t worker)
{
    assert(worker < c->workers);
    for (uint32_t i = 0; i <= c->mask; i++)
        atomic_store(&slot_at(c, i)->column[worker], 0);
}
