#include "core/shm/node_quotas.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

#include "core/base/hash_owner.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/shm/cache_line.h"

enum { LOCKS = 64, LOCK_MS = 250, NO_WAY = -1 };

#define SUM_MAX (INT64_C(1) << 60)

struct lock {
    _Alignas(CACHE_LINE) pthread_mutex_t mutex;
    uint64_t version; /* of the last change to one of its sets */
};

struct node_quotas_header {
    struct hash_key key;
    _Atomic uint64_t writer;
    _Atomic uint32_t is_flush_requested;
    _Atomic uint32_t full_count;
    _Atomic uint64_t full[NODE_QUOTAS_FULL_MAX]; /* hashes of prefixes */
    struct lock locks[LOCKS];
};

/* Values of a slot's write_id that no write has. */
enum {
    BASE_UNKNOWN, /* a worker of an earlier release has loaded the slot */
    NO_WRITE,     /* the slot was not collected since its base changed */
};

struct node_quotas_slot {
    uint64_t first_version; /* a lower version is stored, or from an earlier use of the slot */
    uint64_t stored_booked;
    struct node_quotas_counts others;
    struct node_quotas_record own;
    int64_t base; /* the month's sum in the stored record that own continues */
};

static_assert(sizeof(struct node_quotas_slot) == 1128, "another size needs a new LAYOUT_VERSION");

/* --- counts --- */

static int64_t clamp(int64_t n)
{
    if (n > SUM_MAX)
        return SUM_MAX;
    return n < -SUM_MAX ? -SUM_MAX : n;
}

static void add(int64_t *sum, int64_t n)
{
    *sum = clamp(clamp(*sum) + clamp(n));
}

void node_quotas_add(struct node_quotas_counts *sum, const struct node_quotas_counts *more,
                     int sign)
{
    add(&sum->month, sign * clamp(more->month));
    for (size_t i = 0; i < NODE_QUOTAS_DAYS; i++)
        add(&sum->days[i], sign * clamp(more->days[i]));
    if (more->hour_index > sum->hour_index) {
        sum->hour_index = more->hour_index;
        sum->hour = 0;
    }
    if (more->hour_index == sum->hour_index)
        add(&sum->hour, sign * clamp(more->hour));
}

static uint64_t day_of(enum node_quotas_period per, uint64_t hour_index)
{
    enum { HOURS_PER_DAY = 24, MINUTES_PER_DAY = 24 * 60 };
    return hour_index / (per == NODE_QUOTAS_MINUTE ? MINUTES_PER_DAY : HOURS_PER_DAY);
}

/* Another process may have begun the next hour since this one read the clock. */
static bool has_hour(const struct node_quotas_counts *c, uint32_t hour_index)
{
    return c->hour_index == hour_index || c->hour_index == hour_index + 1;
}

int64_t node_quotas_sum(const struct node_quotas_counts *c, enum node_quotas_period per,
                        uint32_t hour_index)
{
    assert(day_of(per, hour_index) < NODE_QUOTAS_DAYS);
    if (per == NODE_QUOTAS_HOUR || per == NODE_QUOTAS_MINUTE)
        return has_hour(c, hour_index) ? clamp(c->hour) : 0;
    return clamp(per == NODE_QUOTAS_DAY ? c->days[day_of(per, hour_index)] : c->month);
}

static void count(struct node_quotas_counts *c, const struct node_quotas_booking *b)
{
    add(&c->month, b->amount);
    add(&c->days[day_of(b->per, b->hour_index)], b->amount);
    if (b->mode == NODE_QUOTAS_TAKE && !has_hour(c, b->hour_index)) {
        c->hour_index = b->hour_index;
        c->hour = 0;
    }
    if (b->mode == NODE_QUOTAS_TAKE || c->hour_index == b->hour_index)
        add(&c->hour, b->amount);
}

/* --- layout --- */

static size_t dirty_size(size_t sets)
{
    return cache_line_round_up(sets * sizeof(uint16_t));
}

size_t node_quotas_size(uint32_t capacity)
{
    const size_t sets = capacity / NODE_QUOTAS_WAYS;
    return sizeof(struct node_quotas_header) + dirty_size(sets) +
           sets * NODE_QUOTAS_WAYS * (sizeof(uint64_t) + sizeof(struct node_quotas_slot));
}

void node_quotas_attach(struct node_quotas *q, void *memory, uint32_t capacity, bool make)
{
    char *after_header = (char *)memory + sizeof(*q->header);
    q->sets = capacity / NODE_QUOTAS_WAYS;
    q->header = memory;
    q->dirty = (void *)after_header;
    q->hashes = (void *)(after_header + dirty_size(q->sets));
    q->slots = (void *)(q->hashes + (size_t)q->sets * NODE_QUOTAS_WAYS);
    if (!make)
        return;
    pthread_mutexattr_t a;
    (void)pthread_mutexattr_init(&a);
    (void)pthread_mutexattr_setpshared(&a, PTHREAD_PROCESS_SHARED);
    (void)pthread_mutexattr_setrobust(&a, PTHREAD_MUTEX_ROBUST);
    for (size_t i = 0; i < LOCKS; i++)
        (void)pthread_mutex_init(&q->header->locks[i].mutex, &a);
    (void)pthread_mutexattr_destroy(&a);
    q->header->key = hash_make_key();
}

static uint64_t *hashes_of(const struct node_quotas *q, uint32_t set)
{
    return q->hashes + (size_t)set * NODE_QUOTAS_WAYS;
}

/* The first ways of all sets are adjacent, so that a table with few counts touches few pages. */
static struct node_quotas_slot *slot_at(const struct node_quotas *q, uint32_t set, int way)
{
    return &q->slots[(size_t)way * q->sets + set];
}

/* Any worker can write to the table, so lengths are checked. */
static struct str key_of(const struct node_quotas_record *r)
{
    return (struct str){r->key, r->key_len <= NODE_QUOTAS_KEY_MAX ? r->key_len : 0};
}

static bool is_dirty(const struct node_quotas *q, uint32_t set, int way)
{
    return (atomic_load_explicit(&q->dirty[set], memory_order_relaxed) >> way & 1) != 0;
}

static void set_dirty(struct node_quotas *q, uint32_t set, int way, bool dirty)
{
    if (is_dirty(q, set, way) != dirty)
        atomic_fetch_xor(&q->dirty[set], (uint16_t)(1U << way));
}

/* --- locks --- */

/* A process that dies with the lock leaves at most one booking half done. */
static bool lock(struct node_quotas *q, uint32_t set)
{
    pthread_mutex_t *mutex = &q->header->locks[set % LOCKS].mutex;
    int rc = pthread_mutex_trylock(mutex);
    if (rc == EBUSY) {
        const uint64_t ns = now_mono_ns() + LOCK_MS * (uint64_t)NS_PER_MS;
        const struct timespec until = {(time_t)(ns / NS_PER_S), (long)(ns % NS_PER_S)};
        rc = pthread_mutex_clocklock(mutex, CLOCK_MONOTONIC, &until);
    }
    if (rc == EOWNERDEAD)
        (void)pthread_mutex_consistent(mutex);
    return rc == 0 || rc == EOWNERDEAD;
}

static void unlock(struct node_quotas *q, uint32_t set)
{
    (void)pthread_mutex_unlock(&q->header->locks[set % LOCKS].mutex);
}

static uint64_t next_version(struct node_quotas *q, uint32_t set)
{
    return ++q->header->locks[set % LOCKS].version;
}

/* A key's locked set. */
struct place {
    uint64_t hash;
    uint32_t set;
    int way; /* NO_WAY: the key has no slot */
};

static bool lock_key(struct node_quotas *q, struct str key, struct place *ret)
{
    if (q->sets == 0)
        return false;
    const uint64_t hash = hash_owner_strip(hash_keyed(&q->header->key, key));
    *ret = (struct place){hash, (uint32_t)hash % q->sets, NO_WAY};
    if (!lock(q, ret->set))
        return false;
    const uint64_t *hashes = hashes_of(q, ret->set);
    for (int way = 0; way < NODE_QUOTAS_WAYS && ret->way == NO_WAY; way++) {
        if (hashes[way] != 0 && hash_owner_strip(hashes[way]) == hash &&
            str_eq(key_of(&slot_at(q, ret->set, way)->own), key))
            ret->way = way;
    }
    return true;
}

/* --- full namespaces --- */

struct str node_quotas_prefix(struct str key)
{
    size_t end = 0;
    for (int nuls = 0; nuls < 2 && end < key.len; end++)
        nuls += key.p[end] == '\0';
    return str_slice(key, 0, end);
}

void node_quotas_set_full(struct node_quotas *q, const struct str *prefixes, size_t count)
{
    assert(count <= NODE_QUOTAS_FULL_MAX);
    for (size_t i = 0; i < count; i++)
        atomic_store(&q->header->full[i], hash_keyed(&q->header->key, prefixes[i]));
    atomic_store(&q->header->full_count, (uint32_t)count);
}

static bool is_full(const struct node_quotas *q, struct str key)
{
    const uint32_t count = atomic_load(&q->header->full_count);
    const uint64_t hash = hash_keyed(&q->header->key, node_quotas_prefix(key));
    bool is_listed = count >= NODE_QUOTAS_FULL_MAX;
    for (uint32_t i = 0; !is_listed && i < count; i++)
        is_listed = atomic_load(&q->header->full[i]) == hash;
    return is_listed;
}

/* --- booking --- */

/* Returns a free way, else the stored one that changed longest ago. */
static int find_victim(const struct node_quotas *q, uint32_t set)
{
    int victim = NO_WAY;
    for (int way = 0; way < NODE_QUOTAS_WAYS; way++) {
        if (hashes_of(q, set)[way] == 0)
            return way;
        if (!is_dirty(q, set, way) &&
            (victim == NO_WAY ||
             slot_at(q, set, way)->own.version < slot_at(q, set, victim)->own.version))
            victim = way;
    }
    return victim;
}

static enum node_quotas_status load_slot(struct node_quotas *q, struct place *at, struct str key,
                                         const struct node_quotas_loader *loader)
{
    struct node_quotas_stored stored = {0};
    const uint64_t writer = node_quotas_writer(q);
    const int way = find_victim(q, at->set);
    if (way == NO_WAY || writer == 0 || !loader->load(loader->user, key, writer, &stored))
        return NODE_QUOTAS_BUSY;
    if (!stored.exists && is_full(q, key))
        return NODE_QUOTAS_FULL;
    struct node_quotas_slot *s = slot_at(q, at->set, way);
    const uint64_t version = next_version(q, at->set);
    hashes_of(q, at->set)[way] = 0;
    atomic_signal_fence(memory_order_seq_cst); /* a kill leaves the slot free or complete */
    *s = (struct node_quotas_slot){
        .first_version = version,
        .others = stored.others,
        .own = {.key_len = (uint32_t)key.len,
                .version = version,
                .counts = stored.own,
                .write_id = NO_WRITE},
        .base = stored.own.month,
    };
    memcpy(s->own.key, key.p, key.len);
    atomic_signal_fence(memory_order_seq_cst);
    hashes_of(q, at->set)[way] =
        hash_owner_set(at->hash, str_slice(key, 0, str_index(key, '\0', 0)));
    at->way = way;
    return NODE_QUOTAS_OK;
}

/* Returns the number of unstored slots that the namespace of at's slot has in the set. */
static int count_dirty(const struct node_quotas *q, const struct place *at)
{
    const uint64_t *hashes = hashes_of(q, at->set);
    int n = 0;
    for (int way = 0; way < NODE_QUOTAS_WAYS; way++) {
        if (is_dirty(q, at->set, way) &&
            hash_owner_of(hashes[way]) == hash_owner_of(hashes[at->way]))
            n++;
    }
    return n;
}

static int64_t used_of(const struct node_quotas_slot *s, const struct node_quotas_booking *b)
{
    const int64_t used = node_quotas_sum(&s->own.counts, b->per, b->hour_index) +
                         node_quotas_sum(&s->others, b->per, b->hour_index);
    return used > 0 ? used : 0;
}

static bool has_unstored(const struct node_quotas_slot *s, int64_t amount)
{
    return s->own.booked - s->stored_booked >= (uint64_t)amount;
}

static struct node_quotas_result book(struct node_quotas *q, const struct place *at,
                                      const struct node_quotas_booking *b)
{
    struct node_quotas_slot *s = slot_at(q, at->set, at->way);
    const int64_t used = used_of(s, b);
    const int dirty = is_dirty(q, at->set, at->way) ? 0 : count_dirty(q, at);
    if (b->mode != NODE_QUOTAS_CORRECT && b->amount > 0) {
        if (b->limit >= 0 && used + b->amount > b->limit)
            return (struct node_quotas_result){NODE_QUOTAS_EXCEEDED, used, false};
        if (dirty >= NODE_QUOTAS_SHARE || (b->block > 0 && has_unstored(s, b->block)))
            return (struct node_quotas_result){NODE_QUOTAS_BUSY, used, true};
    }
    if (b->mode == NODE_QUOTAS_PEEK)
        return (struct node_quotas_result){NODE_QUOTAS_OK, used, false};
    set_dirty(q, at->set, at->way, true);
    s->own.version = next_version(q, at->set);
    count(&s->own.counts, b);
    s->own.booked += b->amount > 0 ? (uint64_t)b->amount : 0;
    s->own.per = b->per;
    s->own.limit = b->limit;
    s->own.caller_len = (uint32_t)b->caller.len;
    memcpy(s->own.caller, b->caller.p, b->caller.len);
    const bool is_filling =
        dirty >= NODE_QUOTAS_SHARE / 2 || (b->block > 0 && has_unstored(s, b->block / 2));
    return (struct node_quotas_result){NODE_QUOTAS_OK, used_of(s, b), is_filling};
}

struct node_quotas_result node_quotas_book(struct node_quotas *q,
                                           const struct node_quotas_booking *b,
                                           const struct node_quotas_loader *loader)
{
    assert(b->key.len <= NODE_QUOTAS_KEY_MAX && b->caller.len <= NODE_QUOTAS_NAME_MAX);
    assert(b->caller.len > 0 && b->amount == clamp(b->amount));
    struct node_quotas_result result = {NODE_QUOTAS_BUSY, -1, true};
    struct place at;
    if (lock_key(q, b->key, &at)) {
        if (at.way == NO_WAY && load_slot(q, &at, b->key, loader) == NODE_QUOTAS_FULL)
            result = (struct node_quotas_result){NODE_QUOTAS_FULL, -1, false};
        if (at.way != NO_WAY)
            result = book(q, &at, b);
        unlock(q, at.set);
    }
    if (result.needs_flush)
        result.needs_flush = atomic_exchange(&q->header->is_flush_requested, 1) == 0;
    return result;
}

/* --- the control process --- */

uint64_t node_quotas_writer(const struct node_quotas *q)
{
    return atomic_load(&q->header->writer);
}

void node_quotas_set_writer(struct node_quotas *q, uint64_t writer)
{
    const uint64_t before = atomic_exchange(&q->header->writer, writer);
    if (before != 0 && before != writer)
        node_quotas_drop(q, STR(""));
}

void node_quotas_begin_flush(struct node_quotas *q)
{
    atomic_store(&q->header->is_flush_requested, 0);
}

/* Moves the unstored bookings on top of the stored sums. They count for the slot's latest hour. */
static void rebase(struct node_quotas_slot *s, const struct node_quotas_counts *stored)
{
    const struct node_quotas_counts *own = &s->own.counts;
    const size_t day = day_of(s->own.per, (uint64_t)own->hour_index) % NODE_QUOTAS_DAYS;
    int64_t amount = clamp(own->month) - clamp(s->base);
    /* The control process of an earlier release stores a slot without moving its base. */
    if (amount > 0 && !has_unstored(s, amount))
        amount = (int64_t)(s->own.booked - s->stored_booked);
    struct node_quotas_counts unstored = {.month = amount,
                                          .hour = amount < own->hour ? amount : own->hour,
                                          .hour_index = own->hour_index};
    unstored.days[day] = amount;
    s->own.counts = *stored;
    node_quotas_add(&s->own.counts, &unstored, 1);
}

/* Returns the revision of the stored record that the slot continues; 0 if that is unreadable. */
static uint64_t refresh_slot(struct node_quotas *q, uint32_t set, int way,
                             const struct node_quotas_loader *loader)
{
    struct node_quotas_slot *s = slot_at(q, set, way);
    struct node_quotas_stored stored = {0};
    if (!loader->load(loader->user, key_of(&s->own), node_quotas_writer(q), &stored))
        return 0;
    s->others = stored.others;
    const bool is_own = s->own.write_id > NO_WRITE && stored.write_id == s->own.write_id;
    const bool has_base = s->own.write_id != BASE_UNKNOWN;
    if (has_base && !is_own && stored.own.month == s->base)
        return stored.revision;
    /* A store that has lost this node's record, as in a recovery, gets the counts again. */
    if (stored.revision == 0 && s->own.version != s->first_version &&
        (has_base ? s->base : s->own.counts.month) > 0)
        set_dirty(q, set, way, true);
    else if (!is_dirty(q, set, way))
        s->own.counts = stored.own;
    else if (has_base && !is_own)
        rebase(s, &stored.own);
    s->base = stored.own.month;
    s->own.write_id = NO_WRITE;
    return stored.revision;
}

/* All writes on one base have the same ID, because any one of them may be the one that commits. */
static bool collect_slot(struct node_quotas *q, uint32_t set, int way,
                         const struct node_quotas_loader *loader, struct node_quotas_write *ret)
{
    struct node_quotas_record *own = &slot_at(q, set, way)->own;
    if (!is_dirty(q, set, way))
        return false;
    ret->revision = refresh_slot(q, set, way, loader);
    if (own->write_id <= NO_WRITE)
        own->write_id = hash_make_seed() >> 1 | (NO_WRITE + 1);
    ret->record = *own;
    return key_of(&ret->record).len > 0 && ret->record.caller_len <= NODE_QUOTAS_NAME_MAX &&
           ret->record.per <= NODE_QUOTAS_MINUTE;
}

size_t node_quotas_collect(struct node_quotas *q, uint32_t set,
                           const struct node_quotas_loader *loader,
                           struct node_quotas_write ret[NODE_QUOTAS_WAYS])
{
    size_t n = 0;
    if (atomic_load(&q->dirty[set]) == 0 || !lock(q, set))
        return 0;
    for (int way = 0; way < NODE_QUOTAS_WAYS; way++)
        n += collect_slot(q, set, way, loader, &ret[n]);
    unlock(q, set);
    return n;
}

bool node_quotas_collect_again(struct node_quotas *q, uint64_t version,
                               const struct node_quotas_loader *loader, struct node_quotas_write *w)
{
    struct place at;
    if (!lock_key(q, key_of(&w->record), &at))
        return false;
    const bool is_due = at.way != NO_WAY && version >= slot_at(q, at.set, at.way)->first_version &&
                        collect_slot(q, at.set, at.way, loader, w);
    unlock(q, at.set);
    return is_due;
}

void node_quotas_confirm(struct node_quotas *q, const struct node_quotas_record *record)
{
    struct place at;
    if (!lock_key(q, key_of(record), &at))
        return;
    struct node_quotas_slot *s = at.way != NO_WAY ? slot_at(q, at.set, at.way) : NULL;
    if (s != NULL && record->version >= s->first_version) {
        if (record->booked > s->stored_booked)
            s->stored_booked = record->booked;
        s->first_version = record->version + 1;
        if (record->version == s->own.version)
            set_dirty(q, at.set, at.way, false);
    }
    unlock(q, at.set);
}

void node_quotas_refresh(struct node_quotas *q, struct str key,
                         const struct node_quotas_loader *loader)
{
    struct place at;
    if (key.len > 0 && lock_key(q, key, &at)) {
        if (at.way != NO_WAY)
            (void)refresh_slot(q, at.set, at.way, loader);
        unlock(q, at.set);
    }
    for (uint32_t set = 0; key.len == 0 && set < q->sets; set++) {
        if (!lock(q, set))
            continue;
        for (int way = 0; way < NODE_QUOTAS_WAYS; way++) {
            if (hashes_of(q, set)[way] != 0)
                (void)refresh_slot(q, set, way, loader);
        }
        unlock(q, set);
    }
}

void node_quotas_drop(struct node_quotas *q, struct str prefix)
{
    for (uint32_t set = 0; set < q->sets; set++) {
        if (!lock(q, set))
            continue;
        uint64_t *hashes = hashes_of(q, set);
        for (int way = 0; way < NODE_QUOTAS_WAYS; way++) {
            if (hashes[way] != 0 && str_starts(key_of(&slot_at(q, set, way)->own), prefix)) {
                set_dirty(q, set, way, false);
                hashes[way] = 0;
            }
        }
        unlock(q, set);
    }
}
