/* A process claims a slot by swapping NODE_BUSY into its key, and is the only writer until it
 * stores the new key. The strings are written before since_ms, and never while it is set. A process
 * killed in between leaves NODE_BUSY: the slot is lost, but nothing blocks on it. */
#include "node/node_breakers.h"

#include <assert.h>
#include <stdatomic.h>
#include <string.h>

#include "node/node_slots.h"

struct slot {
    _Atomic uint64_t key;
    _Atomic uint64_t since_ms;  /* 0: enabled */
    _Atomic uint64_t window_ms; /* start of the window for kills */
    _Atomic uint64_t used_ms;
    _Atomic uint32_t kills;
    _Atomic uint32_t count;
    _Atomic uint32_t reason;
    _Atomic uint32_t tripping; /* set by the process that disables the route */
    char route[NODE_BREAKERS_ROUTE_SIZE];
    char module[NODE_BREAKERS_MODULE_SIZE];
};

struct node_breakers_table {
    _Atomic uint64_t trips; /* total number of trips */
    char unused[56];
    struct slot slots[];
};

size_t node_breakers_size(uint32_t slots)
{
    return sizeof(struct node_breakers_table) + sizeof(struct slot) * slots;
}

void node_breakers_attach(struct node_breakers *s, void *memory, uint32_t slots)
{
    assert(slots >= NODE_WAYS && (slots & (slots - 1)) == 0);
    s->table = memory;
    s->mask = slots - 1;
}

static struct slot *find(const struct node_breakers *s, uint64_t key)
{
    struct slot *set = &s->table->slots[node_slots_first(key, s->mask)];
    for (int i = 0; i < NODE_WAYS; i++)
        if (atomic_load_explicit(&set[i].key, memory_order_acquire) == key)
            return &set[i];
    return NULL;
}

static void init_slot(struct slot *s, uint64_t key, uint64_t now_ms)
{
    atomic_store(&s->since_ms, 0);
    atomic_store(&s->window_ms, now_ms);
    atomic_store(&s->used_ms, now_ms);
    atomic_store(&s->kills, 0);
    atomic_store(&s->tripping, 0);
    atomic_store_explicit(&s->key, key, memory_order_release);
}

/* Returns the slot to evict for key, or NULL if all are busy. */
static struct slot *victim(struct slot *set, uint64_t key)
{
    const int i = node_slots_victim_shared(&set->key, &set->used_ms, sizeof(*set), key);
    return i >= 0 ? &set[i] : NULL;
}

/* Returns NULL if other processes are claiming the slots of the set. */
static struct slot *find_or_add(struct node_breakers *s, uint64_t key, uint64_t now_ms)
{
    struct slot *found = find(s, key);
    if (found != NULL)
        return found;
    found = victim(&s->table->slots[node_slots_first(key, s->mask)], key);
    if (found == NULL)
        return NULL;
    uint64_t old = atomic_load(&found->key);
    if (old == NODE_BUSY || !atomic_compare_exchange_strong(&found->key, &old, NODE_BUSY))
        return find(s, key);
    init_slot(found, key, now_ms);
    return found;
}

static void copy(char *out, size_t size, struct str text)
{
    const size_t n = text.len < size ? text.len : size - 1;
    if (n > 0)
        memcpy(out, text.p, n);
    out[n] = '\0';
}

/* Disables the route. Only one of several concurrent callers succeeds. */
static bool trip_slot(struct node_breakers *s, struct slot *slot,
                      const struct node_breakers_target *target, enum node_breakers_reason reason,
                      uint32_t count, uint64_t now_ms)
{
    uint32_t expected = 0;
    if (!atomic_compare_exchange_strong(&slot->tripping, &expected, 1))
        return false;
    copy(slot->route, sizeof(slot->route), target->route);
    copy(slot->module, sizeof(slot->module), target->module);
    atomic_store(&slot->count, count);
    atomic_store(&slot->reason, (uint32_t)reason);
    atomic_store(&slot->used_ms, now_ms);
    atomic_store_explicit(&slot->since_ms, now_ms, memory_order_release);
    atomic_fetch_add(&s->table->trips, 1);
    return true;
}

bool node_breakers_record_kill(struct node_breakers *s, const struct node_breakers_target *target,
                               uint32_t max_kills, uint64_t window_ms, uint64_t now_ms)
{
    assert(target->key > NODE_BUSY);
    struct slot *slot = max_kills > 0 ? find_or_add(s, target->key, now_ms) : NULL;
    if (slot == NULL)
        return false;
    if (now_ms - atomic_load(&slot->window_ms) > window_ms) {
        atomic_store(&slot->window_ms, now_ms);
        atomic_store(&slot->kills, 0);
    }
    atomic_store(&slot->used_ms, now_ms);
    const uint32_t kills = atomic_fetch_add(&slot->kills, 1) + 1;
    return kills >= max_kills && trip_slot(s, slot, target, NODE_BREAKERS_KILLS, kills, now_ms);
}

bool node_breakers_disable(struct node_breakers *s, const struct node_breakers_target *target,
                           enum node_breakers_reason reason, uint32_t count, uint64_t now_ms)
{
    assert(target->key > NODE_BUSY);
    struct slot *slot = find_or_add(s, target->key, now_ms);
    return slot != NULL && trip_slot(s, slot, target, reason, count, now_ms);
}

static bool is_disabled(const struct slot *slot)
{
    return atomic_load_explicit(&slot->since_ms, memory_order_acquire) != 0;
}

struct str node_breakers_format_route(struct str ns, struct str name,
                                      char out[NODE_BREAKERS_ROUTE_SIZE])
{
    size_t at = 0;
    for (size_t i = 0; i < ns.len && at + 3 < NODE_BREAKERS_ROUTE_SIZE; i++) {
        if (ns.p[i] == '/' || ns.p[i] == '\\')
            out[at++] = '\\';
        out[at++] = ns.p[i];
    }
    out[at++] = '/';
    copy(out + at, NODE_BREAKERS_ROUTE_SIZE - at, name);
    return str_of(out);
}

struct str node_breakers_format_cron(struct str module, char out[NODE_BREAKERS_ROUTE_SIZE])
{
    const struct str prefix = STR(NODE_BREAKERS_CRON);
    memcpy(out, prefix.p, prefix.len);
    copy(out + prefix.len, NODE_BREAKERS_ROUTE_SIZE - prefix.len, module);
    return str_of(out);
}

void node_breakers_split_route(char *route, struct str *ns, struct str *name)
{
    const char *from = route;
    size_t len = 0;
    for (; *from != '\0' && *from != '/'; from++) {
        if (*from == '\\' && from[1] != '\0')
            from++;
        route[len++] = *from;
    }
    *ns = (struct str){route, len};
    *name = str_of(*from == '/' ? from + 1 : from);
}

bool node_breakers_any_tripped(const struct node_breakers *s)
{
    return atomic_load_explicit(&s->table->trips, memory_order_acquire) != 0;
}

static bool read_slot(const struct slot *slot, struct node_breakers_info *ret)
{
    if (!is_disabled(slot))
        return false;
    memcpy(ret->route, slot->route, sizeof(ret->route));
    memcpy(ret->module, slot->module, sizeof(ret->module));
    ret->since_ms = atomic_load(&slot->since_ms);
    ret->reason = (enum node_breakers_reason)atomic_load(&slot->reason);
    ret->count = atomic_load(&slot->count);
    return true;
}

bool node_breakers_get(const struct node_breakers *s, uint64_t key, struct node_breakers_info *ret)
{
    const struct slot *slot = find(s, key);
    return slot != NULL && read_slot(slot, ret);
}

bool node_breakers_at(const struct node_breakers *s, uint32_t n, struct node_breakers_info *ret)
{
    const struct slot *slot = &s->table->slots[n];
    return atomic_load(&slot->key) > NODE_BUSY && read_slot(slot, ret);
}

/* Re-enables the route. Only the process that swaps since_ms to 0 succeeds. It clears `tripping`
 * last, so that no other process writes the strings earlier. */
static bool reset_slot(struct slot *slot, struct str route, uint64_t except_key, uint64_t now_ms)
{
    const uint64_t key = atomic_load_explicit(&slot->key, memory_order_acquire);
    uint64_t since = atomic_load_explicit(&slot->since_ms, memory_order_acquire);
    if (since == 0 || key <= NODE_BUSY || key == except_key ||
        !str_eq(str_of(slot->route), route) ||
        !atomic_compare_exchange_strong(&slot->since_ms, &since, 0))
        return false;
    atomic_store(&slot->kills, 0);
    atomic_store(&slot->window_ms, now_ms);
    atomic_store(&slot->used_ms, now_ms);
    atomic_store_explicit(&slot->tripping, 0, memory_order_release);
    return true;
}

uint32_t node_breakers_enable(struct node_breakers *s, struct str route, uint64_t except_key,
                              uint64_t now_ms)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i <= s->mask; i++)
        n += reset_slot(&s->table->slots[i], route, except_key, now_ms) ? 1 : 0;
    return n;
}

uint32_t node_breakers_slots(const struct node_breakers *s)
{
    return s->mask + 1;
}
