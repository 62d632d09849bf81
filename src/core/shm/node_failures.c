/* Each entry carries its key, so a slot changes its owner without being cleared. A writer locks an
 * entry with the current time, and gives up if another holds it. A lock expires, because its holder
 * may have been killed. Readers retry if the version changed during their copy. */
#include "core/shm/node_failures.h"

#include <stdatomic.h>

#include "core/base/hash.h"
#include "core/base/now.h"
#include "core/base/utf8.h"
#include "core/shm/node_slots.h"

enum {
    SLOTS = 4096,
    LOCK_MS = 1000,
    READ_TRIES = 1000,
    FLOOD_COUNT = 1000, /* beyond it, an entry is rewritten at most once per millisecond */
};

enum text_index {
#define X(member, max, is_identifying) TEXT_##member,
    NODE_FAILURES_STRINGS(X)
#undef X
        TEXT_COUNT,
};

struct head {
    _Atomic uint64_t key;
    _Atomic uint64_t fingerprint;
    _Atomic uint64_t count;
    _Atomic int64_t time_ms;
    _Atomic int64_t locked_ms; /* 0: not locked */
    _Atomic uint64_t version;
};

struct body {
    int64_t first_ms;
    uint64_t duration_us;
    uint16_t status;
    uint16_t lengths[TEXT_COUNT];
    char text[NODE_FAILURES_TEXT_MAX];
};

/* The server errors come first. */
struct slot {
    struct head heads[NODE_FAILURES_PER_KEY];
    struct body bodies[NODE_FAILURES_PER_KEY];
};

struct owner {
    _Atomic uint64_t key;
    _Atomic uint64_t used_ms;
};

struct node_failures_table {
    struct owner owners[SLOTS];
    struct slot slots[SLOTS];
};

size_t node_failures_size(void)
{
    return sizeof(struct node_failures_table);
}

void node_failures_attach(struct node_failures *f, void *memory)
{
    f->table = memory;
}

/* Returns SLOTS if the key has no slot. */
static uint32_t find(const struct node_failures *f, uint64_t key)
{
    const uint32_t first = node_slots_first(key, SLOTS - 1);
    for (uint32_t i = first; i < first + NODE_WAYS; i++) {
        if (atomic_load_explicit(&f->table->owners[i].key, memory_order_relaxed) == key)
            return i;
    }
    return SLOTS;
}

static uint32_t claim(struct node_failures *f, uint64_t key)
{
    const uint32_t first = node_slots_first(key, SLOTS - 1);
    struct owner *set = &f->table->owners[first];
    const int way = node_slots_victim_shared(&set->key, &set->used_ms, sizeof(*set), key);
    if (way >= 0 && find(f, key) == SLOTS)
        atomic_store(&set[way].key, key);
    return find(f, key);
}

static uint64_t fingerprint_of(const struct node_failures_entry *e)
{
    uint64_t hash = e->status;
    if (e->caller.len > 0)
        hash = hash_bytes(hash, utf8_cut(e->caller, NODE_FAILURES_CALLER_MAX));
#define X(member, max, is_identifying)                                                             \
    hash = hash_bytes(hash, utf8_cut(e->member, (is_identifying) ? (max) : 0));
    NODE_FAILURES_STRINGS(X)
#undef X
    return hash;
}

static bool is_same(const struct head *h, uint64_t key, uint64_t fingerprint)
{
    return atomic_load(&h->key) == key && atomic_load(&h->fingerprint) == fingerprint;
}

/* Returns the entry of the same failure, else an unused one, else the oldest. */
static size_t choose(const struct slot *s, size_t first, uint64_t key, uint64_t fingerprint)
{
    size_t oldest = first;
    int64_t oldest_ms = INT64_MAX;
    for (size_t i = first; i < first + NODE_FAILURES_PER_CLASS; i++) {
        const struct head *h = &s->heads[i];
        if (is_same(h, key, fingerprint))
            return i;
        const int64_t ms = atomic_load(&h->key) == key ? atomic_load(&h->time_ms) : 0;
        if (ms < oldest_ms) {
            oldest = i;
            oldest_ms = ms;
        }
    }
    return oldest;
}

static bool lock(struct head *h, int64_t now_ms)
{
    int64_t held = atomic_load(&h->locked_ms);
    const bool is_free = held == 0 || held < now_ms - LOCK_MS || held > now_ms + LOCK_MS;
    return is_free && atomic_compare_exchange_strong(&h->locked_ms, &held, now_ms);
}

/* The caller follows the client's address and this byte. A length of its own would change the layout,
 * which the workers of the last release share. */
#define CALLER_SEPARATOR '\t'

static struct str join_caller(struct str client, struct str caller, char *space)
{
    char *at = space;
    (void)str_copy_to(&at, client);
    *at++ = CALLER_SEPARATOR;
    (void)str_copy_to(&at, utf8_cut(caller, NODE_FAILURES_CALLER_MAX));
    return (struct str){space, (size_t)(at - space)};
}

static void write_body(struct body *b, const struct node_failures_entry *e)
{
    char joined[NODE_FAILURES_TEXT_MAX] __attribute__((uninitialized));
    struct str texts[] = {
#define X(member, max, is_identifying) utf8_cut(e->member, max),
        NODE_FAILURES_STRINGS(X)
#undef X
    };
    if (e->caller.len > 0)
        texts[TEXT_client] = join_caller(texts[TEXT_client], e->caller, joined);
    char *at = b->text;
    b->duration_us = e->duration_us;
    b->status = e->status;
    for (size_t i = 0; i < TEXT_COUNT; i++) {
        const size_t space = sizeof(b->text) - (size_t)(at - b->text);
        b->lengths[i] = (uint16_t)str_copy_to(&at, utf8_cut(texts[i], space)).len;
    }
}

void node_failures_add(struct node_failures *f, uint64_t key, const struct node_failures_entry *e)
{
    uint32_t at = find(f, key);
    if (at == SLOTS)
        at = claim(f, key);
    if (at == SLOTS)
        return;
    struct slot *s = &f->table->slots[at];
    const uint64_t fingerprint = fingerprint_of(e);
    const size_t i = choose(s, e->is_client_error ? NODE_FAILURES_PER_CLASS : 0, key, fingerprint);
    struct head *h = &s->heads[i];
    const bool is_repeat = is_same(h, key, fingerprint);
    if (is_repeat && atomic_fetch_add(&h->count, 1) > FLOOD_COUNT &&
        atomic_load(&h->time_ms) == e->time_ms)
        return;
    if (!lock(h, e->time_ms))
        return;
    if (!is_same(h, key, fingerprint)) {
        atomic_store(&h->count, 1);
        atomic_store(&h->key, key);
        atomic_store(&h->fingerprint, fingerprint);
        s->bodies[i].first_ms = e->time_ms;
    } else if (!is_repeat) {
        atomic_fetch_add(&h->count, 1);
    }
    write_body(&s->bodies[i], e);
    atomic_store(&h->time_ms, e->time_ms);
    atomic_fetch_add(&h->version, 1);
    atomic_store(&h->locked_ms, 0);
    atomic_store_explicit(&f->table->owners[at].used_ms, (uint64_t)e->time_ms,
                          memory_order_relaxed);
}

bool node_failures_has(const struct node_failures *f, uint64_t key)
{
    return find(f, key) != SLOTS;
}

/* Modules run in the writing processes, so the lengths may be corrupt. */
static bool unpack(const struct body *b, char *text, struct node_failures_entry *ret)
{
    size_t size = 0;
    for (size_t i = 0; i < TEXT_COUNT; i++)
        size += b->lengths[i];
    if (size > sizeof(b->text))
        return false;
    memcpy(text, b->text, size);
    ret->first_ms = b->first_ms;
    ret->duration_us = b->duration_us;
    ret->status = b->status;
    size_t at = 0;
#define X(member, max, is_identifying)                                                             \
    ret->member = (struct str){text + at, b->lengths[TEXT_##member]};                              \
    at += ret->member.len;
    NODE_FAILURES_STRINGS(X)
#undef X
    const size_t end = str_index(ret->client, CALLER_SEPARATOR, 0);
    ret->caller = str_skip(ret->client, end < ret->client.len ? end + 1 : end);
    ret->client.len = end;
    return at == size;
}

bool node_failures_read(const struct node_failures *f, uint64_t key, size_t i,
                        char text[NODE_FAILURES_TEXT_MAX], struct node_failures_entry *ret)
{
    assert(i < NODE_FAILURES_PER_KEY);
    const uint32_t at = find(f, key);
    if (at == SLOTS)
        return false;
    const struct head *h = &f->table->slots[at].heads[i];
    for (int tries = 0; tries < READ_TRIES; tries++) {
        const uint64_t version = atomic_load(&h->version);
        if (atomic_load(&h->key) != key)
            return false;
        const struct body copy = f->table->slots[at].bodies[i];
        *ret = (struct node_failures_entry){.time_ms = atomic_load(&h->time_ms),
                                            .count = atomic_load(&h->count),
                                            .is_client_error = i >= NODE_FAILURES_PER_CLASS};
        atomic_thread_fence(memory_order_acquire);
        if (atomic_load(&h->locked_ms) == 0 && atomic_load(&h->version) == version)
            return unpack(&copy, text, ret);
    }
    return false;
}

bool node_failures_newest(const struct node_failures *f, uint64_t key, bool is_client_error,
                          char text[NODE_FAILURES_TEXT_MAX], struct node_failures_entry *ret)
{
    const uint32_t at = find(f, key);
    if (at == SLOTS)
        return false;
    const size_t first = is_client_error ? NODE_FAILURES_PER_CLASS : 0;
    size_t newest = first;
    int64_t newest_ms = 0;
    for (size_t i = first; i < first + NODE_FAILURES_PER_CLASS; i++) {
        const struct head *h = &f->table->slots[at].heads[i];
        if (atomic_load(&h->key) == key && atomic_load(&h->time_ms) >= newest_ms) {
            newest = i;
            newest_ms = atomic_load(&h->time_ms);
        }
    }
    return node_failures_read(f, key, newest, text, ret);
}

void node_failures_add_password_overflow(struct node_failures *f, struct str source)
{
    const struct node_failures_entry e = {.time_ms = now_wall_ms(), .source = source};
    node_failures_add(f, NODE_FAILURES_PASSWORD_QUEUE, &e);
}

void node_failures_add_worker_death(struct node_failures *f, struct str reason)
{
    const struct node_failures_entry e = {.time_ms = now_wall_ms(), .reason = reason};
    node_failures_add(f, NODE_FAILURES_WORKER_DEATH, &e);
}
