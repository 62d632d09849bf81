/* Slots are claimed with NODE_BUSY, as in node_breakers.c. Counters are incremented independently,
 * so a snapshot may be off by one request. */
#include "node/node_canaries.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/time_units.h"
#include "node/node_slots.h"

enum {
    SLOTS = 512,
    REQUESTS_MIN = 50, /* canary requests needed for a decision */
    PERCENT = 100,
    SLACK_NS = 100000, /* smaller CPU time increases per request are noise */
};

struct version_counters {
    _Atomic uint64_t requests;
    _Atomic uint64_t failures;
    _Atomic uint64_t timed;
    _Atomic uint64_t cpu_ns;
};

struct slot {
    _Atomic uint64_t key;
    _Atomic uint64_t used_ms;
    _Atomic uint32_t rolled_back;
    struct version_counters versions[2];
};

struct node_canaries_table {
    struct slot slots[SLOTS];
};

size_t node_canaries_size(void)
{
    return sizeof(struct node_canaries_table);
}

void node_canaries_attach(struct node_canaries *t, void *memory)
{
    t->table = memory;
}

static struct slot *find(const struct node_canaries *t, uint64_t key)
{
    struct slot *set = &t->table->slots[node_slots_first(key, SLOTS - 1)];
    for (int i = 0; i < NODE_WAYS; i++)
        if (atomic_load_explicit(&set[i].key, memory_order_acquire) == key)
            return &set[i];
    return NULL;
}

/* Returns the slot to evict for key, or NULL if all are busy. */
static struct slot *victim(struct slot *set, uint64_t key)
{
    const int i = node_slots_victim_shared(&set->key, &set->used_ms, sizeof(*set), key);
    return i >= 0 ? &set[i] : NULL;
}

static void init_slot(struct slot *s, uint64_t key, uint64_t now_ms)
{
    for (int i = 0; i < 2; i++) {
        atomic_store(&s->versions[i].requests, 0);
        atomic_store(&s->versions[i].failures, 0);
        atomic_store(&s->versions[i].timed, 0);
        atomic_store(&s->versions[i].cpu_ns, 0);
    }
    atomic_store(&s->rolled_back, 0);
    atomic_store(&s->used_ms, now_ms);
    atomic_store_explicit(&s->key, key, memory_order_release);
}

/* Returns NULL if other processes are claiming the slots of the set. */
static struct slot *find_or_add(struct node_canaries *t, uint64_t key, uint64_t now_ms)
{
    assert(key > NODE_BUSY);
    struct slot *found = find(t, key);
    if (found != NULL)
        return found;
    found = victim(&t->table->slots[node_slots_first(key, SLOTS - 1)], key);
    if (found == NULL)
        return NULL;
    uint64_t old = atomic_load(&found->key);
    if (old == NODE_BUSY || !atomic_compare_exchange_strong(&found->key, &old, NODE_BUSY))
        return find(t, key);
    init_slot(found, key, now_ms);
    return found;
}

bool node_canaries_add(struct node_canaries *t, uint64_t key, bool is_canary,
                       const struct node_canaries_sample *sample, uint64_t now_ms,
                       struct node_canaries_sums *sums)
{
    struct slot *s = find_or_add(t, key, now_ms);
    if (s == NULL)
        return false;
    struct version_counters *counters = &s->versions[is_canary ? 1 : 0];
    atomic_store_explicit(&s->used_ms, now_ms, memory_order_relaxed);
    (void)atomic_fetch_add(&counters->requests, 1);
    if (sample->failed)
        (void)atomic_fetch_add(&counters->failures, 1);
    if (sample->is_timed) {
        (void)atomic_fetch_add(&counters->timed, 1);
        (void)atomic_fetch_add(&counters->cpu_ns, sample->cpu_ns);
    }
    for (int i = 0; i < 2; i++) {
        sums->versions[i] = (struct node_canaries_version){
            .requests = atomic_load(&s->versions[i].requests),
            .failures = atomic_load(&s->versions[i].failures),
            .timed = atomic_load(&s->versions[i].timed),
            .cpu_ns = atomic_load(&s->versions[i].cpu_ns),
        };
    }
    return true;
}

static bool exceeds_error_rate(const struct node_canaries_version *stable,
                               const struct node_canaries_version *canary, double max)
{
    const double before =
        stable->requests > 0 ? (double)stable->failures / (double)stable->requests : 0;
    const double now = (double)canary->failures / (double)canary->requests;
    return canary->failures > 0 && (now - before) * PERCENT > max;
}

static bool exceeds_cpu_time(const struct node_canaries_version *stable,
                             const struct node_canaries_version *canary, double max)
{
    if (max <= 0 || stable->timed < REQUESTS_MIN || canary->timed < REQUESTS_MIN)
        return false;
    const uint64_t before = stable->cpu_ns / stable->timed;
    const uint64_t now = canary->cpu_ns / canary->timed;
    return now > before + SLACK_NS && (double)now * PERCENT > (double)before * max;
}

bool node_canaries_should_roll_back(const struct node_canaries_sums *sums,
                                    const struct node_canaries_thresholds *bounds, char *why,
                                    size_t size)
{
    const struct node_canaries_version *stable = &sums->versions[0];
    const struct node_canaries_version *canary = &sums->versions[1];
    if (canary->requests < REQUESTS_MIN)
        return false;
    if (exceeds_error_rate(stable, canary, bounds->max_errors)) {
        (void)snprintf(why, size,
                       "%llu of %llu requests failed, against %llu of %llu for the stable version "
                       "(maxErrors %.10g)",
                       (unsigned long long)canary->failures, (unsigned long long)canary->requests,
                       (unsigned long long)stable->failures, (unsigned long long)stable->requests,
                       bounds->max_errors);
        return true;
    }
    if (!exceeds_cpu_time(stable, canary, bounds->max_cpu))
        return false;
    (void)snprintf(
        why, size,
        "%llu us of CPU time per request, against %llu for the stable version (maxCpu %.10g)",
        (unsigned long long)(canary->cpu_ns / canary->timed / NS_PER_US),
        (unsigned long long)(stable->cpu_ns / stable->timed / NS_PER_US), bounds->max_cpu);
    return true;
}

bool node_canaries_roll_back(struct node_canaries *t, uint64_t key, uint64_t now_ms)
{
    struct slot *s = find_or_add(t, key, now_ms);
    return s != NULL && atomic_exchange(&s->rolled_back, 1) == 0;
}

bool node_canaries_is_rolled_back(const struct node_canaries *t, uint64_t key)
{
    const struct slot *s = find(t, key);
    return s != NULL && atomic_load(&s->rolled_back) != 0;
}
