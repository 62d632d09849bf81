#include "core/shm/node_rate.h"

#include <assert.h>
#include <stdatomic.h>

#include "core/base/hash_owner.h"
#include "core/shm/node_slots.h"

struct node_rate_bucket {
    _Atomic uint64_t key;
    _Atomic uint64_t full_at_ns; /* when the bucket is full again */
};

static_assert(sizeof(struct node_rate_bucket) * NODE_WAYS == 128, "a set is two cache lines");

size_t node_rate_size(uint32_t buckets)
{
    return sizeof(struct node_rate_bucket) * buckets;
}

void node_rate_attach(struct node_rate *r, void *memory, uint32_t buckets)
{
    assert(buckets >= NODE_WAYS && (buckets & (buckets - 1)) == 0);
    r->buckets = memory;
    r->mask = buckets - 1;
}

/* Ignores owner tags, because reports from other nodes carry no namespace. */
static struct node_rate_bucket *find(struct node_rate_bucket *set, uint64_t key)
{
    for (int i = 0; i < NODE_WAYS; i++) {
        const uint64_t stored = atomic_load_explicit(&set[i].key, memory_order_relaxed);
        if (hash_owner_strip(stored ^ key) != 0)
            continue;
        if (stored != key && hash_owner_of(stored) == HASH_OWNER_NONE)
            atomic_store_explicit(&set[i].key, key, memory_order_relaxed);
        return &set[i];
    }
    return NULL;
}

/* Gives key a bucket. Returns NULL if another worker has just added the key or taken that bucket. */
static struct node_rate_bucket *claim(struct node_rate_bucket *set, uint64_t key, uint64_t now_ns)
{
    struct node_slots_set seen;
    uint64_t stored[NODE_WAYS];
    for (int i = 0; i < NODE_WAYS; i++) {
        seen.ranks[i] = atomic_load(&set[i].full_at_ns);
        stored[i] = atomic_load(&set[i].key);
        if (stored[i] == key)
            return NULL;
        /* A full bucket holds no information. */
        seen.keys[i] = seen.ranks[i] <= now_ns ? NODE_FREE : stored[i];
    }
    const int i = node_slots_victim(&seen, key); /* this table has no busy slots */
    if (!atomic_compare_exchange_strong(&set[i].key, &stored[i], key))
        return NULL;
    /* A full bucket needs no reset, which could undo another worker's first take. */
    if (seen.ranks[i] > now_ns)
        atomic_store(&set[i].full_at_ns, 0);
    return &set[i];
}

/* Finds or creates the bucket of key. */
static struct node_rate_bucket *bucket_of(struct node_rate *r, uint64_t key, uint64_t now_ns)
{
    struct node_rate_bucket *set = &r->buckets[node_slots_first(key, r->mask)];
    struct node_rate_bucket *bucket = NULL;
    while (bucket == NULL) {
        bucket = find(set, key);
        if (bucket == NULL)
            bucket = claim(set, key, now_ns);
    }
    return bucket;
}

uint64_t node_rate_take(struct node_rate *r, uint64_t key, const struct node_rate_limit *limit,
                        uint64_t now_ns)
{
    return node_rate_take_many(r, key, limit, 1, now_ns);
}

uint64_t node_rate_take_many(struct node_rate *r, uint64_t key, const struct node_rate_limit *limit,
                             uint32_t cost, uint64_t now_ns)
{
    assert(limit->period_ns > 0 && cost > 0 && cost <= limit->burst &&
           limit->period_ns < (UINT64_C(1) << 62) / limit->burst);
    struct node_rate_bucket *b = bucket_of(r, key, now_ns);
    uint64_t capacity_ns = limit->period_ns * limit->burst;
    uint64_t old = atomic_load_explicit(&b->full_at_ns, memory_order_relaxed);
    for (;;) {
        uint64_t next = (old > now_ns ? old : now_ns) + limit->period_ns * cost;
        if (next - now_ns > capacity_ns)
            return next - now_ns - capacity_ns;
        if (atomic_compare_exchange_weak_explicit(&b->full_at_ns, &old, next, memory_order_relaxed,
                                                  memory_order_relaxed))
            return 0;
    }
}

struct node_rate_level node_rate_peek(struct node_rate *r, uint64_t key,
                                      const struct node_rate_limit *limit, uint64_t now_ns)
{
    struct node_rate_bucket *b = find(&r->buckets[node_slots_first(key, r->mask)], key);
    const uint64_t full_at_ns =
        b != NULL ? atomic_load_explicit(&b->full_at_ns, memory_order_relaxed) : 0;
    const uint64_t capacity_ns = limit->period_ns * limit->burst;
    struct node_rate_level level = {.refill_ns = full_at_ns > now_ns ? full_at_ns - now_ns : 0};
    if (level.refill_ns + limit->period_ns > capacity_ns)
        level.wait_ns = level.refill_ns + limit->period_ns - capacity_ns;
    else
        level.tokens = (uint32_t)((capacity_ns - level.refill_ns) / limit->period_ns);
    return level;
}

void node_rate_charge(struct node_rate *r, uint64_t key, uint64_t cost_ns, uint64_t max_debt_ns,
                      uint64_t now_ns)
{
    struct node_rate_bucket *b = bucket_of(r, key, now_ns);
    uint64_t old = atomic_load_explicit(&b->full_at_ns, memory_order_relaxed);
    for (;;) {
        const uint64_t owed = (old > now_ns ? old - now_ns : 0) + cost_ns;
        const uint64_t next = now_ns + (owed < max_debt_ns ? owed : max_debt_ns);
        if (next <= old ||
            atomic_compare_exchange_weak_explicit(&b->full_at_ns, &old, next, memory_order_relaxed,
                                                  memory_order_relaxed))
            return;
    }
}

void node_rate_refund(struct node_rate *r, uint64_t key, const struct node_rate_limit *limit)
{
    struct node_rate_bucket *b = find(&r->buckets[node_slots_first(key, r->mask)], key);
    if (b == NULL)
        return;
    uint64_t old = atomic_load_explicit(&b->full_at_ns, memory_order_relaxed);
    while (old >= limit->period_ns &&
           !atomic_compare_exchange_weak_explicit(&b->full_at_ns, &old, old - limit->period_ns,
                                                  memory_order_relaxed, memory_order_relaxed)) {
    }
}
