/* Metric series: request counters and duration histograms that all workers update without locks. A
 * request counts for its route and its service. Without a route, it counts for its namespace or the
 * server. So no counter is written by every request; readers compute the namespace and server
 * totals. Workers add to their pending counts (node_pending.h), which readers collect first.
 *
 * A series is identified only by its key: readers take the name from the store and look it up. When
 * the table is full, new series share one overflow series per kind (node_series_overflow()). The
 * control process frees the series of deleted resources. */
#ifndef CORE_SHM_NODE_SERIES_H
#define CORE_SHM_NODE_SERIES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "core/shm/node_histogram.h"

struct node_pending;
struct node_series_header;
struct node_series_slot;

enum node_series_kind {
    NODE_SERIES_SERVER, /* a single series */
    NODE_SERIES_NAMESPACE,
    NODE_SERIES_SERVICE,
    NODE_SERIES_ROUTE,
    NODE_SERIES_MODULE, /* one function of a module */
    NODE_SERIES_KIND_COUNT,
};

enum node_series_counter {
    NODE_SERIES_1XX, /* by response status class; not for modules */
    NODE_SERIES_2XX,
    NODE_SERIES_3XX,
    NODE_SERIES_4XX,
    NODE_SERIES_5XX,
    NODE_SERIES_ABORTED, /* the client disconnected, or the response was truncated */
    NODE_SERIES_ERRORS,
    NODE_SERIES_DURATION_NS,
    NODE_SERIES_ERRORS_NS, /* total duration of failed requests */
    NODE_SERIES_UPSTREAM_NS,
    NODE_SERIES_MODULES_NS,
    NODE_SERIES_CPU_NS,   /* of modules */
    NODE_SERIES_RECEIVED, /* body bytes */
    NODE_SERIES_SENT,
    NODE_SERIES_CACHED, /* served from the cache */
    NODE_SERIES_COUNTER_COUNT,
};

/* Totals of one or more series. */
struct node_series_sums {
    uint64_t counts[NODE_SERIES_COUNTER_COUNT];
    uint64_t durations[NODE_HISTOGRAM_BUCKETS]; /* their sum is the number of requests */
    uint64_t active;
};

/* A view of the shared table. */
struct node_series {
    struct node_series_header *header;
    _Atomic uint64_t *keys;
    _Atomic uint32_t *parents;
    struct node_series_slot *slots;
    uint32_t *active;             /* in-flight requests, one row per worker */
    size_t row;                   /* row length */
    struct node_pending *pending; /* one per worker; may be NULL */
    struct node_pending *own;     /* NULL: this process adds to the slots */
    uint32_t capacity;
    uint32_t workers;
    const uint32_t *workers_used; /* see node_slots_workers_used() */
};

/* capacity is the number of series besides the fixed ones. 0 disables counting
 * (node_series_enabled()). */
size_t node_series_size(uint32_t capacity, uint32_t workers);
void node_series_attach(struct node_series *s, void *memory, uint32_t capacity, uint32_t workers);

/* The pending counts are a table of their own, because an upgrade can only extend the segment. */
size_t node_series_pending_size(uint32_t workers);
void node_series_attach_pending(struct node_series *s, void *memory);

/* Makes this process add to the pending counts of that worker. */
void node_series_set_worker(struct node_series *s, uint32_t worker);

/* Moves all pending counts into the slots. Call it before node_series_read(). */
void node_series_collect(struct node_series *s);

/* Record and return the start of counting, in Unix milliseconds (0: unknown). */
void node_series_begin(struct node_series *s);
int64_t node_series_began_ms(const struct node_series *s);

static inline bool node_series_enabled(const struct node_series *s)
{
    return s->capacity > 0;
}

/* Returns the overflow slot of a kind. For NODE_SERIES_SERVER, this is the server's own slot. */
static inline uint32_t node_series_overflow(enum node_series_kind kind)
{
    return (uint32_t)kind;
}

/* Parent value of a slot that has no parent. */
#define NODE_SERIES_NO_PARENT UINT32_MAX

/* Cached slot of a key, to avoid repeated lookups. Initialize with key set and the rest zeroed. */
struct node_series_handle {
    uint64_t key; /* node_segment_series_key() */
    uint32_t slot;
    /* the table's count of freed slots at the last lookup; a change allows a retry */
    uint32_t freed;
};

/* Returns true if the cached slot still belongs to the key. */
static inline bool node_series_is_resolved(const struct node_series *s,
                                           const struct node_series_handle *m)
{
    return atomic_load_explicit(&s->keys[m->slot], memory_order_relaxed) == m->key;
}

/* Finds or claims the key's slot, and sets its parent (see node_series_parent()). */
uint32_t node_series_resolve(struct node_series *s, enum node_series_kind kind,
                             struct node_series_handle *m, uint32_t parent);

static inline uint32_t node_series_find(struct node_series *s, enum node_series_kind kind,
                                        struct node_series_handle *m, uint32_t parent)
{
    return node_series_is_resolved(s, m) ? m->slot : node_series_resolve(s, kind, m, parent);
}

/* Increment and decrement the in-flight count. Only the worker itself writes its row. */
static inline void node_series_enter(struct node_series *s, uint32_t worker, uint32_t slot)
{
    uint32_t *n = &s->active[s->row * worker + slot];
    __atomic_store_n(n, *n + 1, __ATOMIC_RELAXED);
}

static inline void node_series_leave(struct node_series *s, uint32_t worker, uint32_t slot)
{
    uint32_t *n = &s->active[s->row * worker + slot];
    __atomic_store_n(n, *n - 1, __ATOMIC_RELAXED);
}

/* Resets the in-flight counts of a worker that has exited. */
void node_series_reset_worker(struct node_series *s, uint32_t worker);

/* One request. */
struct node_series_sample {
    enum node_series_counter
        status_class; /* NODE_SERIES_1XX to ABORTED; NODE_SERIES_COUNTER_COUNT: none */
    bool is_error;
    uint32_t duration_bucket; /* node_histogram_bucket(duration_ns) */
    uint64_t duration_ns;
    uint64_t upstream_ns;
    uint64_t modules_ns;
    uint64_t cpu_ns;
    uint64_t received;
    uint64_t sent;
};
void node_series_add(struct node_series *s, uint32_t slot, const struct node_series_sample *sample);

/* Increments a single counter, for rare events. */
void node_series_count(struct node_series *s, uint32_t slot, enum node_series_counter counter);

/* The outcomes of a slot's last NODE_SERIES_RECENT responses. Failures stop counting
 * NODE_SERIES_RECENT_MS after the last one. now_ms is Unix time. */
enum { NODE_SERIES_RECENT = 20, NODE_SERIES_RECENT_MS = 15 * 60 * 1000 };
struct node_series_recent {
    uint32_t successes;
    uint32_t client_errors;
    uint32_t server_errors;
};
void node_series_add_success(struct node_series *s, uint32_t slot);
void node_series_add_failure(struct node_series *s, uint32_t slot, bool is_client_error,
                             int64_t now_ms);
struct node_series_recent node_series_read_recent(const struct node_series *s, uint32_t slot,
                                                  int64_t now_ms);

/* Adds a slot's values to sums. */
void node_series_read(const struct node_series *s, uint32_t slot, struct node_series_sums *sums);

/* Slots from NODE_SERIES_FIRST on have keys. node_series_key() returns 0 for an unused slot. */
enum { NODE_SERIES_FIRST = NODE_SERIES_KIND_COUNT };
uint32_t node_series_end(const struct node_series *s);
uint64_t node_series_key(const struct node_series *s, uint32_t slot);

/* Returns the slot whose total includes this one: the namespace for a route, the server for a
 * namespace. Returns NODE_SERIES_NO_PARENT if there is none, as for a service or the server. */
uint32_t node_series_parent(const struct node_series *s, uint32_t slot);

/* Frees each slot i < count for which which[i] is true, unless it has requests in flight, and adds
 * its counts to its parent. On return, which[i] is true for the freed slots. Returns their number.
 * Control process only. */
uint32_t node_series_free(struct node_series *s, bool *which, uint32_t count);

#endif
