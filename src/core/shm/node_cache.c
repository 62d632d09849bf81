#include "core/shm/node_cache.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/base/hash.h"
#include "core/base/hash_owner.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/shm/cache_line.h"

enum {
    ALIGN = 8,
    SHARDS_MAX = 16,
    SHARD_BYTES_MIN = 512 * 1024, /* small caches get fewer shards, not smaller ones */
    SLOT_BYTES = 256,             /* ring bytes per index slot */
    SECOND_CHANCES_MAX = 8,       /* maximum second chances per write */
    LOCK_WAIT_MS = 20,
    ITEMS_PER_SHARD = 4, /* the largest item is this fraction of a shard */
    OWNERS = 1024,       /* usage counters; owner tags that are equal modulo this share one */
    SHARE_PARTS = 16,    /* an owner's share is this fraction of a ring */
    /* Bytes of protected records that one write may move. This bounds the time under the lock. */
    MOVED_MAX = 1024 * 1024,
    READ_ATTEMPTS = 3,
    SWEEP_SLOTS = 1024, /* a sweep releases the lock after this many index slots */
    SLICE = 16 * 1024,  /* a write copies at most this much of a value while it holds the lock */
    DRAFT_S = 10,       /* the lifetime of a value whose writer was killed */
    SHARD_SHIFT = 40,   /* the hash bits below it select neither the shard nor the owner */
};

/* Shard header, followed by the index and the ring. Record offsets are relative to the ring, plus
 * 1; 0 means none. */
struct node_cache_shard {
    pthread_mutex_t lock;
    uint32_t head; /* where the next record goes */
    uint32_t tail; /* the oldest record */
    uint32_t used; /* bytes from tail to head, including padding at the end of the ring */
    _Atomic uint64_t hits;
    _Atomic uint64_t misses;
    _Atomic uint64_t evictions;
    _Atomic uint64_t resets;
    _Atomic uint64_t entries;
    _Atomic uint64_t bytes;
    uint32_t usage[OWNERS]; /* bytes of the live records of each owner */
    /* How often the head went back to the start. */
    uint32_t laps;
};

static_assert(offsetof(struct node_cache_shard, laps) % CACHE_LINE != 0,
              "the header has the size that it has in the last release");

struct record {
    uint32_t size; /* total size, aligned */
    uint32_t next; /* next in the hash chain */
    uint64_t hash;
    uint64_t expires_ns; /* 0: never */
    uint32_t key_len;
    uint32_t value_len;
    bool live;
    bool was_read;
    char bytes[]; /* key, value */
};

/* A shard whose lock is held. */
struct locked_shard {
    struct node_cache_shard *shard;
    uint32_t *slots;
    uint32_t mask;
    char *ring;
    uint32_t capacity;
    char *spare;
};

static uint32_t shard_count(uint64_t bytes)
{
    const uint64_t n = bytes / SHARD_BYTES_MIN;
    return n < 1 ? 1 : n > SHARDS_MAX ? SHARDS_MAX : (uint32_t)n;
}

/* Returns the ring size of each shard. */
static uint32_t ring_size(uint64_t bytes)
{
    const uint64_t each = bytes / shard_count(bytes) / CACHE_LINE * CACHE_LINE;
    return each > UINT32_MAX / 2 ? UINT32_MAX / 2 / CACHE_LINE * CACHE_LINE : (uint32_t)each;
}

static uint32_t slot_count(uint32_t ring)
{
    uint32_t n = 64;
    while (n < ring / SLOT_BYTES)
        n *= 2;
    return n;
}

static size_t header_size(void)
{
    return cache_line_round_up(sizeof(struct node_cache_shard));
}

static size_t shard_size(uint32_t slots, uint32_t ring)
{
    return header_size() + slots * sizeof(uint32_t) + ring;
}

static struct node_cache view_of(void *memory, uint64_t bytes)
{
    const uint32_t ring = ring_size(bytes);
    return (struct node_cache){
        .memory = memory, .shards = shard_count(bytes), .slots = slot_count(ring), .ring = ring};
}

size_t node_cache_size(uint64_t bytes)
{
    const struct node_cache c = view_of(NULL, bytes);
    return shard_size(c.slots, c.ring) * c.shards;
}

static struct node_cache_shard *shard_at(const struct node_cache *c, uint32_t i)
{
    return (void *)(c->memory + shard_size(c->slots, c->ring) * i);
}

void node_cache_init(void *memory, uint64_t bytes)
{
    pthread_mutexattr_t attributes;
    assert(bytes >= NODE_CACHE_BYTES_MIN);
    if (pthread_mutexattr_init(&attributes) != 0 ||
        pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED) != 0 ||
        pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST) != 0)
        abort();
    const struct node_cache c = view_of(memory, bytes);
    for (uint32_t i = 0; i < c.shards; i++)
        if (pthread_mutex_init(&shard_at(&c, i)->lock, &attributes) != 0)
            abort();
    (void)pthread_mutexattr_destroy(&attributes);
}

size_t node_cache_item_max(const struct node_cache *c)
{
    return c->ring / ITEMS_PER_SHARD - sizeof(struct record) - ALIGN;
}

void node_cache_attach(struct node_cache *c, void *memory, uint64_t bytes)
{
    *c = view_of(memory, bytes);
    /* Not zeroed, so that it takes no memory until an eviction uses it. */
    c->spare = mem_resize(NULL, node_cache_item_max(c) + sizeof(struct record) + ALIGN, 1);
}

void node_cache_detach(struct node_cache *c)
{
    free(c->spare);
    c->spare = NULL;
}

static struct locked_shard shard_view(const struct node_cache *c, struct node_cache_shard *s)
{
    char *at = (char *)s + header_size();
    return (struct locked_shard){
        .shard = s,
        .slots = (void *)at,
        .mask = c->slots - 1,
        .ring = at + c->slots * sizeof(uint32_t),
        .capacity = c->ring,
        .spare = c->spare,
    };
}

/* --- locking --- */

static void reset_shard(const struct locked_shard *h)
{
    memset(h->slots, 0, (h->mask + (size_t)1) * sizeof(h->slots[0]));
    memset(h->shard->usage, 0, sizeof(h->shard->usage));
    h->shard->head = 0;
    h->shard->tail = 0;
    h->shard->used = 0;
    atomic_store(&h->shard->entries, 0);
    atomic_store(&h->shard->bytes, 0);
}

static bool lock_shard(const struct node_cache *c, uint64_t hash, struct locked_shard *ret)
{
    /* The low bits select the index slot, so use higher ones. */
    struct node_cache_shard *s = shard_at(c, (uint32_t)(hash >> SHARD_SHIFT) % c->shards);
    int rc = pthread_mutex_trylock(&s->lock);
    if (rc == EBUSY) {
        struct timespec until;
        (void)clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_nsec += LOCK_WAIT_MS * 1000000L;
        until.tv_sec += until.tv_nsec / 1000000000L;
        until.tv_nsec %= 1000000000L;
        rc = pthread_mutex_clocklock(&s->lock, CLOCK_MONOTONIC, &until);
    }
    if (rc != 0 && rc != EOWNERDEAD)
        return false;
    *ret = shard_view(c, s);
    if (rc == EOWNERDEAD) {
        reset_shard(ret);
        (void)atomic_fetch_add(&s->resets, 1);
        (void)pthread_mutex_consistent(&s->lock);
    }
    return true;
}

static void unlock_shard(const struct locked_shard *h)
{
    (void)pthread_mutex_unlock(&h->shard->lock);
}

/* --- the index --- */

static struct record *record_at(const struct locked_shard *h, uint32_t offset)
{
    return (void *)(h->ring + (offset - 1));
}

static struct str record_key(const struct record *r)
{
    return (struct str){r->bytes, r->key_len};
}

static uint32_t *usage_of(const struct locked_shard *h, const struct record *r)
{
    return &h->shard->usage[hash_owner_of(r->hash) % OWNERS];
}

/* Returns the link that points to the key's record, or NULL. */
static uint32_t *find_link(const struct locked_shard *h, uint64_t hash, struct str key)
{
    uint32_t *link = &h->slots[hash & h->mask];
    while (*link != 0) {
        struct record *r = record_at(h, *link);
        if (r->hash == hash && str_eq(record_key(r), key))
            return link;
        link = &r->next;
    }
    return NULL;
}

static void link_record(const struct locked_shard *h, uint32_t offset)
{
    struct record *r = record_at(h, offset);
    r->next = h->slots[r->hash & h->mask];
    h->slots[r->hash & h->mask] = offset;
}

/* Removes a record from the index. Its bytes stay in the ring. */
static void drop(const struct locked_shard *h, uint32_t *link)
{
    struct record *r = record_at(h, *link);
    *link = r->next;
    r->live = false;
    *usage_of(h, r) -= r->size;
    (void)atomic_fetch_sub(&h->shard->entries, 1);
    (void)atomic_fetch_sub(&h->shard->bytes, (uint64_t)r->key_len + r->value_len);
}

/* --- the ring --- */

/* Returns true if size bytes fit at the head, or at the start of the ring after wrapping. */
static bool fits(const struct locked_shard *h, uint32_t size)
{
    const struct node_cache_shard *s = h->shard;
    if (s->used == 0)
        return size <= h->capacity;
    if (s->head <= s->tail)
        return s->tail - s->head >= size;
    return h->capacity - s->head >= size || s->tail >= size;
}

/* Moves the head to the start of the ring, and pads the end. */
static void wrap(const struct locked_shard *h)
{
    struct node_cache_shard *s = h->shard;
    if (h->capacity - s->head >= sizeof(struct record))
        *record_at(h, s->head + 1) = (struct record){.size = h->capacity - s->head};
    s->used += h->capacity - s->head;
    s->head = 0;
}

/* Allocates a record at the head. It must fit. */
static struct record *append(const struct locked_shard *h, uint32_t size, uint32_t *ret_offset)
{
    struct node_cache_shard *s = h->shard;
    if (s->used == 0) {
        s->head = 0;
        s->tail = 0;
    }
    if (h->capacity - s->head < size)
        wrap(h);
    s->laps += s->head == 0;
    *ret_offset = s->head + 1;
    struct record *r = record_at(h, *ret_offset);
    s->used += size;
    s->head = s->head + size == h->capacity ? 0 : s->head + size;
    return r;
}

/* Appends and indexes a record with the header `from`, the key and the value. */
static void insert_record(const struct locked_shard *h, const struct record *from, struct str key,
                          struct str value)
{
    uint32_t offset = 0;
    struct record *r = append(h, from->size, &offset);
    *r = *from;
    memcpy(r->bytes, key.p, key.len);
    if (value.len > 0)
        memcpy(r->bytes + key.len, value.p, value.len);
    r->live = true;
    *usage_of(h, r) += r->size;
    r->was_read = false;
    link_record(h, offset);
    (void)atomic_fetch_add(&h->shard->entries, 1);
    (void)atomic_fetch_add(&h->shard->bytes, (uint64_t)r->key_len + r->value_len);
}

/* One write's budget for moving old records instead of evicting them. */
struct eviction {
    const struct record *incoming;
    uint64_t now_ns;
    int chances;
    uint64_t spared; /* bytes of protected records, moved or not */
    uint32_t moved;
};

/* Replaced and deleted records fill the ring, but count for no owner. */
static bool is_half_unused(const struct locked_shard *h)
{
    return atomic_load(&h->shard->bytes) + atomic_load(&h->shard->entries) * sizeof(struct record) <
           h->capacity / 2;
}

/* An owner above its share cannot evict the records of one that uses less. No owner evicts those of
 * another while half of the ring is unused. */
static bool is_protected(const struct locked_shard *h, const struct eviction *e,
                         const struct record *r)
{
    const uint32_t writer = *usage_of(h, e->incoming) + e->incoming->size;
    if (e->moved >= MOVED_MAX || e->spared >= h->capacity ||
        usage_of(h, r) == usage_of(h, e->incoming))
        return false;
    return (writer > h->capacity / SHARE_PARTS && writer > *usage_of(h, r)) || is_half_unused(h);
}

/* Returns the free bytes directly before the oldest record. */
static uint32_t gap_before_tail(const struct node_cache_shard *s)
{
    return s->head <= s->tail ? s->tail - s->head : s->tail;
}

/* Makes the oldest record the newest where it is, by padding the free space. Returns false if the
 * space before it is too small for the padding's header. */
static bool keep_in_place(const struct locked_shard *h, struct record *r)
{
    struct node_cache_shard *s = h->shard;
    const uint32_t gap = gap_before_tail(s);
    if (gap > 0 && gap < sizeof(*r))
        return false;
    if (s->head > s->tail)
        wrap(h);
    if (gap > 0)
        *record_at(h, s->head + 1) = (struct record){.size = gap};
    s->laps += s->head == 0;
    s->used += gap;
    s->tail = s->tail + r->size == h->capacity ? 0 : s->tail + r->size;
    s->head = s->tail;
    r->was_read = false;
    return true;
}

/* Frees the oldest record, or keeps a large one in place. Returns true if it should be reinserted,
 * in which case h->spare has a copy. */
static bool pop_oldest(const struct locked_shard *h, struct eviction *e)
{
    struct node_cache_shard *s = h->shard;
    struct record *r = record_at(h, s->tail + 1);
    uint32_t size = h->capacity - s->tail;
    bool keep = false;
    if (size >= sizeof(*r)) {
        const bool valid = r->live && (r->expires_ns == 0 || r->expires_ns > e->now_ns);
        size = r->size;
        const bool is_spared = valid && is_protected(h, e, r);
        keep = is_spared || (valid && r->was_read && e->chances-- > 0);
        e->spared += is_spared ? size : 0;
        /* Protected records that stay in place could leave no gap that is large enough. */
        const bool must_move = is_spared && gap_before_tail(s) >= size;
        if (keep && !must_move && r->value_len > SLICE && keep_in_place(h, r))
            return false;
        e->moved += is_spared ? size : 0;
        if (keep)
            memcpy(h->spare, r, size);
        else if (valid)
            (void)atomic_fetch_add(&s->evictions, 1);
        if (r->live)
            drop(h, find_link(h, r->hash, record_key(r)));
    }
    s->used -= size;
    s->tail = s->tail + size == h->capacity ? 0 : s->tail + size;
    return keep;
}

static void evict_for(const struct locked_shard *h, const struct record *incoming, uint64_t now_ns)
{
    struct eviction e = {.incoming = incoming, .now_ns = now_ns, .chances = SECOND_CHANCES_MAX};
    while (!fits(h, incoming->size)) {
        if (!pop_oldest(h, &e))
            continue;
        const struct record *r = (const void *)h->spare;
        if (fits(h, r->size))
            insert_record(h, r, record_key(r), (struct str){r->bytes + r->key_len, r->value_len});
        else
            (void)atomic_fetch_add(&h->shard->evictions, 1);
    }
}

/* --- operations --- */

/* Returns the key's record unless it has expired, and marks it as read. */
static const struct record *use(const struct locked_shard *h, uint64_t hash, struct str key,
                                uint64_t now_ns)
{
    uint32_t *link = find_link(h, hash, key);
    if (link == NULL)
        return NULL;
    struct record *r = record_at(h, *link);
    if (r->expires_ns != 0 && r->expires_ns <= now_ns) {
        drop(h, link);
        return NULL;
    }
    r->was_read = true;
    return r;
}

enum node_cache_result node_cache_peek(struct node_cache *c, struct node_cache_item *item,
                                       uint64_t now_ns, size_t max, struct buf *out)
{
    struct locked_shard h;
    if (!lock_shard(c, item->hash, &h))
        return NODE_CACHE_BUSY;
    enum node_cache_result result = NODE_CACHE_ABSENT;
    const struct record *r = use(&h, item->hash, item->key, now_ns);
    if (r != NULL) {
        const struct str start = {r->bytes + r->key_len, r->value_len < max ? r->value_len : max};
        item->len = r->value_len;
        item->expires_ns = r->expires_ns;
        result = max == 0 || buf_add(out, start) ? NODE_CACHE_OK : NODE_CACHE_TOO_LARGE;
    }
    (void)atomic_fetch_add(result == NODE_CACHE_OK ? &h.shard->hits : &h.shard->misses, 1);
    unlock_shard(&h);
    return result;
}

enum node_cache_result node_cache_get(struct node_cache *c, uint64_t hash, struct str key,
                                      uint64_t now_ns, struct buf *out)
{
    struct node_cache_item item = {.hash = hash, .key = key};
    return node_cache_peek(c, &item, now_ns, SIZE_MAX, out);
}

/* Where a value is. Its bytes cannot have been reused while both members stay the same. */
struct place {
    const char *value;
    uint32_t laps;
};

static bool locate(const struct node_cache *c, const struct node_cache_item *item,
                   struct place *ret)
{
    struct locked_shard h;
    if (!lock_shard(c, item->hash, &h))
        return false;
    const uint32_t *link = find_link(&h, item->hash, item->key);
    const struct record *r = link != NULL ? record_at(&h, *link) : NULL;
    const bool is_same =
        r != NULL && r->value_len == item->len && r->expires_ns == item->expires_ns;
    if (is_same)
        *ret = (struct place){r->bytes + r->key_len, h.shard->laps};
    unlock_shard(&h);
    return is_same;
}

bool node_cache_read(struct node_cache *c, const struct node_cache_item *item, size_t offset,
                     char *out, size_t n)
{
    struct place before;
    struct place after;
    assert(offset <= item->len && n <= item->len - offset);
    if (!locate(c, item, &before))
        return false;
    for (int i = 0; i < READ_ATTEMPTS; i++) {
        memcpy(out, before.value + offset, n);
        atomic_thread_fence(memory_order_acquire);
        if (!locate(c, item, &after))
            return false;
        if (after.value == before.value && after.laps == before.laps)
            return true;
        before = after;
    }
    return false;
}

/* Removes the key's record if it has expired or `replaces` is set. Returns false if a record
 * remains. */
static bool remove_existing(const struct locked_shard *h, uint64_t hash, struct str key,
                            uint64_t now_ns, bool replaces)
{
    uint32_t *link = find_link(h, hash, key);
    if (link == NULL)
        return true;
    const struct record *r = record_at(h, *link);
    if (!replaces && (r->expires_ns == 0 || r->expires_ns > now_ns))
        return false;
    drop(h, link);
    return true;
}

/* One call of node_cache_set() or node_cache_add(). */
struct write {
    struct record *head;
    struct str key;
    struct str value;
    uint64_t now_ns;
    bool replaces;
};

/* Appends a draft: a record under another hash, which no lookup finds. Returns false if an add
 * finds the key. Readers get the previous version until the draft is complete. */
static bool begin_draft(const struct locked_shard *h, const struct write *w, uint64_t draft_hash)
{
    struct record draft = *w->head;
    const uint32_t *previous = find_link(h, w->head->hash, w->key);
    if (previous != NULL && w->replaces)
        record_at(h, *previous)->was_read = false;
    else if (!remove_existing(h, w->head->hash, w->key, w->now_ns, false))
        return false;
    draft.hash = draft_hash;
    draft.expires_ns = w->now_ns + DRAFT_S * (uint64_t)NS_PER_S;
    evict_for(h, &draft, w->now_ns);
    insert_record(h, &draft, w->key, (struct str){0});
    return true;
}

/* A draft that was evicted counts as stored. */
static enum node_cache_result publish_draft(const struct locked_shard *h, const struct write *w,
                                            uint64_t draft_hash)
{
    const bool is_free = remove_existing(h, w->head->hash, w->key, w->now_ns, w->replaces);
    uint32_t *link = find_link(h, draft_hash, w->key);
    if (link != NULL && is_free) {
        const uint32_t offset = *link;
        struct record *r = record_at(h, offset);
        *link = r->next;
        r->hash = w->head->hash;
        r->expires_ns = w->head->expires_ns;
        link_record(h, offset);
    } else if (link != NULL) {
        drop(h, link);
    }
    return is_free ? NODE_CACHE_OK : NODE_CACHE_PRESENT;
}

/* Takes the lock for each slice. Without it, a stalled writer could overwrite newer records. */
static enum node_cache_result put_in_slices(struct node_cache *c, const struct write *w)
{
    const uint64_t hash = w->head->hash ^ (hash_make_seed() >> (64 - SHARD_SHIFT) | 1);
    struct locked_shard h;
    if (!lock_shard(c, hash, &h))
        return NODE_CACHE_BUSY;
    if (!begin_draft(&h, w, hash)) {
        unlock_shard(&h);
        return NODE_CACHE_PRESENT;
    }
    for (size_t at = 0; at < w->value.len; at += SLICE) {
        const uint32_t *link = find_link(&h, hash, w->key);
        const size_t left = w->value.len - at;
        if (link == NULL)
            break;
        memcpy(record_at(&h, *link)->bytes + w->key.len + at, w->value.p + at,
               left < SLICE ? left : SLICE);
        unlock_shard(&h);
        if (!lock_shard(c, hash, &h))
            return NODE_CACHE_BUSY;
    }
    const enum node_cache_result result = publish_draft(&h, w, hash);
    unlock_shard(&h);
    return result;
}

static enum node_cache_result put(struct node_cache *c, struct write w)
{
    struct locked_shard h;
    if (w.key.len + w.value.len > node_cache_item_max(c))
        return NODE_CACHE_TOO_LARGE;
    const size_t size = sizeof(struct record) + w.key.len + w.value.len;
    w.head->size = (uint32_t)((size + ALIGN - 1) / ALIGN * ALIGN);
    w.head->key_len = (uint32_t)w.key.len;
    w.head->value_len = (uint32_t)w.value.len;
    if (w.value.len > SLICE)
        return put_in_slices(c, &w);
    if (!lock_shard(c, w.head->hash, &h))
        return NODE_CACHE_BUSY;
    const bool is_free = remove_existing(&h, w.head->hash, w.key, w.now_ns, w.replaces);
    if (is_free) {
        evict_for(&h, w.head, w.now_ns);
        insert_record(&h, w.head, w.key, w.value);
    }
    unlock_shard(&h);
    return is_free ? NODE_CACHE_OK : NODE_CACHE_PRESENT;
}

enum node_cache_result node_cache_set(struct node_cache *c, uint64_t hash, struct str key,
                                      struct str value, uint64_t expires_ns)
{
    struct record r = {.hash = hash, .expires_ns = expires_ns};
    return put(c, (struct write){&r, key, value, now_mono_ns(), true});
}

enum node_cache_result node_cache_add(struct node_cache *c, uint64_t hash, struct str key,
                                      struct str value, uint64_t now_ns, uint64_t expires_ns)
{
    struct record r = {.hash = hash, .expires_ns = expires_ns};
    return put(c, (struct write){&r, key, value, now_ns, false});
}

enum node_cache_result node_cache_delete(struct node_cache *c, uint64_t hash, struct str key)
{
    struct locked_shard h;
    if (!lock_shard(c, hash, &h))
        return NODE_CACHE_BUSY;
    uint32_t *link = find_link(&h, hash, key);
    if (link != NULL)
        drop(&h, link);
    unlock_shard(&h);
    return link != NULL ? NODE_CACHE_OK : NODE_CACHE_ABSENT;
}

struct sweep {
    uint32_t owner;
    node_cache_visit_fn visit; /* NULL: delete every value */
    void *user;
    bool has_skipped;
};

static bool should_drop(const struct sweep *s, const struct record *r)
{
    const struct node_cache_item item = {r->hash, record_key(r), r->value_len, r->expires_ns};
    return hash_owner_of(r->hash) == s->owner && (s->visit == NULL || s->visit(s->user, &item));
}

/* Sweeps SWEEP_SLOTS index slots. Returns false if the shard needs no more. */
static bool sweep_slots(struct node_cache *c, uint64_t shard, uint32_t first, struct sweep *s)
{
    struct locked_shard h;
    if (!lock_shard(c, shard << SHARD_SHIFT, &h)) {
        s->has_skipped = true;
        return false;
    }
    const uint32_t *usage = &h.shard->usage[s->owner % OWNERS];
    for (uint32_t i = first; *usage > 0 && i < first + SWEEP_SLOTS && i < c->slots; i++) {
        for (uint32_t *link = &h.slots[i]; *link != 0;) {
            if (should_drop(s, record_at(&h, *link)))
                drop(&h, link);
            else
                link = &record_at(&h, *link)->next;
        }
    }
    const bool has_more = *usage > 0 && first + SWEEP_SLOTS < c->slots;
    unlock_shard(&h);
    return has_more;
}

bool node_cache_visit_owner(struct node_cache *c, uint32_t owner, node_cache_visit_fn visit,
                            void *user)
{
    struct sweep s = {.owner = owner, .visit = visit, .user = user};
    for (uint32_t shard = 0; shard < c->shards; shard++) {
        uint32_t first = 0;
        while (sweep_slots(c, shard, first, &s))
            first += SWEEP_SLOTS;
    }
    return !s.has_skipped;
}

void node_cache_delete_owner(struct node_cache *c, uint32_t owner)
{
    (void)node_cache_visit_owner(c, owner, NULL, NULL);
}

void node_cache_stats_get(const struct node_cache *c, struct node_cache_stats *ret)
{
    *ret = (struct node_cache_stats){0};
    for (uint32_t i = 0; i < c->shards; i++) {
        const struct node_cache_shard *s = shard_at(c, i);
        ret->hits += atomic_load(&s->hits);
        ret->misses += atomic_load(&s->misses);
        ret->evictions += atomic_load(&s->evictions);
        ret->resets += atomic_load(&s->resets);
        ret->entries += atomic_load(&s->entries);
        ret->bytes += atomic_load(&s->bytes);
        ret->capacity += c->ring;
    }
}
