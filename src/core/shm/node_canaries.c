/* Slots are claimed with NODE_BUSY, as in node_breakers.c. */
#include "core/shm/node_canaries.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/shm/node_slots.h"

/* Workers of the last release use the marks during an upgrade, so this layout is fixed. */
struct slot {
    _Atomic uint64_t key;
    _Atomic uint64_t used_ms;
    _Atomic uint32_t rolled_back;
    uint64_t unused[8];
};

struct node_canaries_marks {
    struct slot slots[NODE_CANARIES_SLOTS];
};

struct entry {
    _Atomic uint64_t rolled_back_ms;
    struct node_canaries_texts texts;
    struct canary_window window;
};

/* The keys are apart, so that a search touches no unused entry. */
struct node_canaries_entries {
    _Atomic uint64_t rollbacks;
    struct slot slots[NODE_CANARIES_SLOTS];
    struct entry v[NODE_CANARIES_SLOTS];
};

size_t node_canaries_size(void)
{
    return sizeof(struct node_canaries_marks);
}

size_t node_canaries_entries_size(void)
{
    return sizeof(struct node_canaries_entries);
}

void node_canaries_attach(struct node_canaries *t, void *marks, void *entries)
{
    *t = (struct node_canaries){marks, entries};
}

static struct slot *find(struct slot *slots, uint64_t key)
{
    struct slot *set = &slots[node_slots_first(key, NODE_CANARIES_SLOTS - 1)];
    for (int i = 0; i < NODE_WAYS; i++)
        if (atomic_load_explicit(&set[i].key, memory_order_acquire) == key)
            return &set[i];
    return NULL;
}

/* Returns a busy slot for the key, or NULL if another process was faster. */
static struct slot *claim(struct slot *slots, uint64_t key, uint64_t now_ms)
{
    assert(key > NODE_BUSY);
    struct slot *set = &slots[node_slots_first(key, NODE_CANARIES_SLOTS - 1)];
    const int i = node_slots_victim_shared(&set->key, &set->used_ms, sizeof(*set), key);
    uint64_t old = i >= 0 ? atomic_load(&set[i].key) : NODE_BUSY;
    if (old == NODE_BUSY || old == key ||
        !atomic_compare_exchange_strong(&set[i].key, &old, NODE_BUSY))
        return NULL;
    atomic_store(&set[i].used_ms, now_ms);
    return &set[i];
}

static struct entry *entry_of(struct node_canaries_entries *t, const struct node_canaries_id *id,
                              uint64_t now_ms)
{
    struct slot *s = find(t->slots, id->key);
    if (s == NULL && (s = claim(t->slots, id->key, now_ms)) != NULL) {
        struct entry *e = &t->v[s - t->slots];
        memset(e, 0, sizeof(*e));
        (void)snprintf(e->texts.ns, sizeof(e->texts.ns), "%s", id->ns);
        (void)snprintf(e->texts.route, sizeof(e->texts.route), "%s", id->route);
        (void)snprintf(e->texts.module, sizeof(e->texts.module), "%.*s", STR_ARG(id->module));
        atomic_store(&s->key, id->key);
    }
    s = find(t->slots, id->key); /* the first counts, if two workers have added the key */
    if (s == NULL)
        return NULL;
    atomic_store_explicit(&s->used_ms, now_ms, memory_order_relaxed);
    return &t->v[s - t->slots];
}

struct canary_window *node_canaries_window(struct node_canaries *t,
                                           const struct node_canaries_id *id, uint64_t now_ms)
{
    struct entry *e = entry_of(t->entries, id, now_ms);
    return e != NULL ? &e->window : NULL;
}

bool node_canaries_roll_back(struct node_canaries *t, uint64_t key, uint64_t now_ms)
{
    struct slot *slots = t->marks->slots;
    struct slot *s = find(slots, key) == NULL ? claim(slots, key, now_ms) : NULL;
    if (s == NULL)
        return false;
    atomic_store(&s->rolled_back, 1);
    atomic_store(&s->key, key);
    return true;
}

bool node_canaries_is_rolled_back(const struct node_canaries *t, uint64_t key)
{
    const struct slot *s = find(t->marks->slots, key);
    return s != NULL && atomic_load(&s->rolled_back) != 0;
}

void node_canaries_explain(struct node_canaries *t, const struct node_canaries_id *id,
                           const char *reason, uint64_t now_ms)
{
    struct entry *e = entry_of(t->entries, id, now_ms);
    if (e == NULL)
        return;
    (void)snprintf(e->texts.reason, sizeof(e->texts.reason), "%s", reason);
    atomic_store(&e->rolled_back_ms, now_ms);
    (void)atomic_fetch_add(&t->entries->rollbacks, 1);
}

uint64_t node_canaries_rollbacks(const struct node_canaries *t)
{
    return atomic_load(&t->entries->rollbacks);
}

static void free_slots(struct slot *slots, uint64_t key)
{
    struct slot *set = &slots[node_slots_first(key, NODE_CANARIES_SLOTS - 1)];
    for (int i = 0; i < NODE_WAYS; i++) {
        uint64_t expected = key;
        (void)atomic_compare_exchange_strong(&set[i].key, &expected, NODE_FREE);
    }
}

void node_canaries_remove(struct node_canaries *t, uint64_t key)
{
    free_slots(t->entries->slots, key);
    free_slots(t->marks->slots, key);
}

bool node_canaries_read(const struct node_canaries *t, size_t i, struct node_canaries_entry *ret)
{
    const struct entry *e = &t->entries->v[i];
    ret->key = atomic_load(&t->entries->slots[i].key);
    if (ret->key <= NODE_BUSY)
        return false;
    ret->rolled_back_ms = atomic_load(&e->rolled_back_ms);
    ret->window = &e->window;
    ret->texts = e->texts;
    ret->texts.ns[NODE_CANARIES_NAME_SIZE - 1] = '\0';
    ret->texts.route[NODE_CANARIES_NAME_SIZE - 1] = '\0';
    ret->texts.module[NODE_CANARIES_NAME_SIZE - 1] = '\0';
    ret->texts.reason[NODE_CANARIES_REASON_SIZE - 1] = '\0';
    return atomic_load(&t->entries->slots[i].key) == ret->key;
}
