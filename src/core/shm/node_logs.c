/* A ring holds complete records between begin and end, which only increase. The writer advances
 * begin past the bytes that it will overwrite, writes the record, then publishes it by advancing
 * end. A reader copies a record first, then checks that begin has not passed it. A killed writer
 * leaves the ring consistent. */
#include "core/shm/node_logs.h"

#include <assert.h>
#include <stdatomic.h>
#include <stddef.h>

#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/io/doorbell.h"

enum { RING_BYTES = 256 * 1024, ALIGNMENT = 8 };

enum text_index {
#define X(name, max) TEXT_##name,
    NODE_LOGS_STRINGS(X)
#undef X
        TEXT_COUNT,
};

struct record {
    uint32_t size; /* total size, a multiple of ALIGNMENT */
    uint16_t level;
    uint16_t status;
    uint64_t count; /* sequence number in this ring, from 1 */
    uint64_t number;
    int64_t time_ms;
    uint32_t line;
    uint32_t column;
    uint16_t lengths[TEXT_COUNT]; /* of the strings that follow */
};

struct ring {
    _Atomic uint64_t begin;
    _Atomic uint64_t end;
    _Atomic uint64_t count;
    char unused[40];
    char bytes[RING_BYTES];
};

struct node_logs_table {
    _Atomic uint64_t newest;
    _Atomic uint64_t exported;
    _Atomic uint32_t doorbell;
    _Atomic uint32_t is_armed;
    char unused[40];
    struct ring rings[];
};

struct largest_record {
    struct record head;
#define X(name, max) char name[max];
    NODE_LOGS_STRINGS(X)
#undef X
};

static_assert(sizeof(struct largest_record) + ALIGNMENT <= NODE_LOGS_LINE_MAX, "a line fits");
static_assert(NODE_LOGS_LINE_MAX <= RING_BYTES / 4, "a ring holds some lines");

size_t node_logs_size(uint32_t slots)
{
    return sizeof(struct node_logs_table) + slots * sizeof(struct ring);
}

void node_logs_attach(struct node_logs *l, void *memory, uint32_t slots, bool make)
{
    *l = (struct node_logs){.table = memory, .slots = slots};
    /* Start at the time in microseconds. No server logs that fast, so numbers keep increasing
     * across restarts. */
    if (make) {
        atomic_store(&l->table->newest, (uint64_t)now_wall_ms() * US_PER_MS);
        node_logs_set_exported(l, node_logs_newest(l));
    }
}

uint64_t node_logs_newest(const struct node_logs *l)
{
    return atomic_load(&l->table->newest);
}

uint64_t node_logs_exported(const struct node_logs *l)
{
    return atomic_load(&l->table->exported);
}

void node_logs_set_exported(struct node_logs *l, uint64_t number)
{
    atomic_store(&l->table->exported, number);
}

_Atomic uint32_t *node_logs_doorbell(struct node_logs *l)
{
    return &l->table->doorbell;
}

void node_logs_arm(struct node_logs *l)
{
    atomic_store(&l->table->is_armed, 1);
    atomic_thread_fence(memory_order_seq_cst);
}

static void put(struct ring *r, uint64_t at, const void *p, size_t n)
{
    const size_t from = at % RING_BYTES;
    const size_t first = n < RING_BYTES - from ? n : RING_BYTES - from;
    if (n == 0)
        return;
    memcpy(r->bytes + from, p, first);
    memcpy(r->bytes, (const char *)p + first, n - first);
}

static void get(const struct ring *r, uint64_t at, void *p, size_t n)
{
    const size_t from = at % RING_BYTES;
    const size_t first = n < RING_BYTES - from ? n : RING_BYTES - from;
    memcpy(p, r->bytes + from, first);
    memcpy((char *)p + first, r->bytes, n - first);
}

/* Validates a record header. Modules run in the writing processes, so readers must survive
 * corrupted memory. */
static bool is_valid(const struct record *head)
{
    static const uint16_t max_lengths[] = {
#define X(name, max) max,
        NODE_LOGS_STRINGS(X)
#undef X
    };
    size_t size = sizeof(*head);
    for (size_t i = 0; i < TEXT_COUNT; i++) {
        if (head->lengths[i] > max_lengths[i])
            return false;
        size += head->lengths[i];
    }
    return head->level <= LOG_ERROR && head->size >= size && head->size < size + ALIGNMENT;
}

/* Discards the oldest records until one that ends at `end` fits. */
static void discard_oldest(struct ring *r, uint64_t end)
{
    uint64_t begin = atomic_load_explicit(&r->begin, memory_order_relaxed);
    while (end - begin > RING_BYTES) {
        struct record oldest;
        get(r, begin, &oldest, sizeof(oldest));
        begin = is_valid(&oldest) ? begin + oldest.size
                                  : atomic_load_explicit(&r->end, memory_order_relaxed);
    }
    atomic_store_explicit(&r->begin, begin, memory_order_relaxed);
    atomic_thread_fence(memory_order_release);
}

void node_logs_write(struct node_logs *l, uint32_t slot, const struct node_logs_line *line)
{
    assert(slot < l->slots);
    struct ring *r = &l->table->rings[slot];
    const uint64_t begin = atomic_load_explicit(&r->end, memory_order_relaxed);
    const struct str texts[] = {
#define X(name, max) utf8_cut(line->name, max),
        NODE_LOGS_STRINGS(X)
#undef X
    };
    struct record head = {
        .size = sizeof(head),
        .count = atomic_load_explicit(&r->count, memory_order_relaxed) + 1,
        .number = atomic_fetch_add(&l->table->newest, 1) + 1,
        .time_ms = now_wall_ms(),
        .line = line->line,
        .column = line->column,
        .level = (uint16_t)line->level,
        .status = line->status,
    };
    for (size_t i = 0; i < TEXT_COUNT; i++) {
        const bool is_truncated = i == TEXT_values && texts[i].len < line->values.len;
        head.lengths[i] = is_truncated ? 0 : (uint16_t)texts[i].len;
        head.size += head.lengths[i];
    }
    head.size = (head.size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    discard_oldest(r, begin + head.size);
    put(r, begin, &head, sizeof(head));
    uint64_t at = begin + sizeof(head);
    for (size_t i = 0; i < TEXT_COUNT; i++) {
        put(r, at, texts[i].p, head.lengths[i]);
        at += head.lengths[i];
    }
    atomic_store_explicit(&r->count, head.count, memory_order_relaxed);
    atomic_store(&r->end, begin + head.size);
    if (atomic_load(&l->table->is_armed) != 0 && atomic_exchange(&l->table->is_armed, 0) != 0)
        doorbell_ring(&l->table->doorbell);
}

static void unpack(const struct record *head, const char *bytes, struct node_logs_line *ret)
{
    size_t at = 0;
    *ret = (struct node_logs_line){
        .number = head->number,
        .time_ms = head->time_ms,
        .level = (enum log_level)head->level,
        .line = head->line,
        .column = head->column,
        .status = head->status,
    };
#define X(name, max)                                                                               \
    ret->name = (struct str){bytes + at, head->lengths[TEXT_##name]};                              \
    at += head->lengths[TEXT_##name];
    NODE_LOGS_STRINGS(X)
#undef X
}

/* Copies the record at r->at. */
static bool copy(const struct ring *ring, const struct node_logs_reader *r, struct record *head,
                 char bytes[NODE_LOGS_LINE_MAX])
{
    get(ring, r->at, head, sizeof(*head));
    if (!is_valid(head))
        return false;
    get(ring, r->at + sizeof(*head), bytes, head->size - sizeof(*head));
    return true;
}

bool node_logs_read(const struct node_logs *l, uint32_t slot, struct node_logs_reader *r,
                    uint64_t until, char bytes[NODE_LOGS_LINE_MAX], struct node_logs_line *ret,
                    uint64_t *lost)
{
    assert(slot < l->slots);
    const struct ring *ring = &l->table->rings[slot];
    struct record head = {0};
    bool copied = false;
    uint64_t end = 0;
    do { /* retry if it was overwritten during the copy */
        end = atomic_load_explicit(&ring->end, memory_order_acquire);
        const uint64_t begin = atomic_load_explicit(&ring->begin, memory_order_relaxed);
        if (r->at < begin)
            r->at = begin;
        if (end == 0)
            r->next = 1; /* the reader starts at the ring's first line */
        if (r->at >= end)
            return false;
        copied = copy(ring, r, &head, bytes);
        atomic_thread_fence(memory_order_acquire);
    } while (atomic_load_explicit(&ring->begin, memory_order_relaxed) > r->at);
    if (!copied || head.number > node_logs_newest(l)) {
        r->at = end;
        return false;
    }
    if (head.number > until)
        return false;
    if (r->next != 0 && head.count > r->next)
        *lost += head.count - r->next;
    r->next = head.count + 1;
    r->at += head.size;
    unpack(&head, bytes, ret);
    ret->slot = slot;
    return true;
}
