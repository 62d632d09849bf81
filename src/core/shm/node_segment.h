/* Node shared memory: fixed-size tables of runtime data, shared by the workers and the control
 * process. A process may be killed at any point without blocking the others: caches, quotas and
 * inboxes use robust mutexes, and all other tables are lock-free. The supervisor creates the segment,
 * and children inherit its descriptor. The content is lost when the server stops. */
#ifndef CORE_SHM_NODE_SEGMENT_H
#define CORE_SHM_NODE_SEGMENT_H

#include "core/base/err.h"
#include "core/base/str.h"
#include "core/shm/node_series.h"

struct node_http_cache;
struct node_adaptive;
struct node_cache;
struct node_counts;
struct node_endpoints;
struct node_health;
struct node_history;
struct node_inboxes;
struct node_failures;
struct node_logs;
struct node_traces;
struct node_verified;
struct node_metrics;
struct node_names;
struct node_quotas;
struct node_rate;
struct node_segment;
struct node_breakers;
struct node_canaries;

struct node_segment_options {
    uint32_t workers;
    uint32_t workers_used; /* at first; 0: all. See node_segment_use_worker() */
    uint32_t rate_buckets; /* rounded up to a power of two, like counts, upstreams and breakers */
    uint32_t counts;
    uint32_t upstreams;
    uint64_t cache_bytes;      /* raised to at least NODE_CACHE_BYTES_MIN */
    uint64_t http_cache_bytes; /* likewise */
    uint32_t breakers;
    uint32_t series;        /* not rounded; 0 disables metric series */
    uint32_t custom_series; /* 0 disables the metrics of modules */
    uint32_t quotas;        /* 0: no quota can be counted */
    uint32_t endpoints;     /* 0 disables service discovery */
};

/* Creates and maps a segment (supervisor). *fd is close-on-exec. */
enum err_code node_segment_create(const struct node_segment_options *options, int *fd,
                                  struct node_segment **ret, struct err *e)
    __attribute__((warn_unused_result));

/* Maps an inherited segment. Returns ERR_INVALID if it is not a segment of this version. */
enum err_code node_segment_map(int fd, struct node_segment **ret, struct err *e)
    __attribute__((warn_unused_result));

/* s may be NULL. */
void node_segment_unmap(struct node_segment *s);

/* Includes a worker slot in the sums over all workers. Call it before a process gets the slot. */
void node_segment_use_worker(struct node_segment *s, uint32_t worker);

/* Returns the table key of a tuple, the same in all processes that share the segment. kind
 * separates different uses of the same parts. */
uint64_t node_segment_key(const struct node_segment *s, char kind, struct str a, struct str b);

/* Like node_segment_key(), for an entry that counts against the share of namespace ns
 * (core/base/hash_owner.h). */
uint64_t node_segment_owned_key(const struct node_segment *s, char kind, struct str ns,
                                struct str a, struct str b);

/* Returns the key of a metric series. part selects the function of a module, and is otherwise 0. A
 * namespace's series uses only name. */
uint64_t node_segment_series_key(const struct node_segment *s, enum node_series_kind kind,
                                 uint32_t part, struct str ns, struct str name);

/* Returns the generation key of a route's cached responses. node_http_cache_invalidate()
 * invalidates them. */
uint64_t node_segment_http_cache_key(const struct node_segment *s, struct str ns, struct str route);

/* The tables are borrowed from s. */
struct node_rate *node_segment_rate(struct node_segment *s);
struct node_rate *node_segment_module_rate(struct node_segment *s); /* for limit() in modules */
struct node_counts *node_segment_counts(struct node_segment *s);
struct node_health *node_segment_health(struct node_segment *s);
struct node_history *node_segment_history(struct node_segment *s);
struct node_adaptive *node_segment_adaptive(struct node_segment *s);
struct node_inboxes *node_segment_inboxes(struct node_segment *s);
struct node_cache *node_segment_cache(struct node_segment *s);
struct node_http_cache *node_segment_http_cache(struct node_segment *s);
struct node_breakers *node_segment_breakers(struct node_segment *s);
struct node_canaries *node_segment_canaries(struct node_segment *s);
struct node_logs *node_segment_logs(struct node_segment *s);
struct node_failures *node_segment_failures(struct node_segment *s);
struct node_traces *node_segment_traces(struct node_segment *s);
struct node_verified *node_segment_verified(struct node_segment *s);
struct node_metrics *node_segment_metrics(struct node_segment *s);
struct node_names *node_segment_names(struct node_segment *s);
struct node_quotas *node_segment_quotas(struct node_segment *s);
struct node_series *node_segment_series(struct node_segment *s);
const struct node_endpoints *node_segment_endpoints(const struct node_segment *s);

#endif
