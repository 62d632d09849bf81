#include "core/shm/node_segment.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/hash_owner.h"
#include "core/base/mem.h"
#include "core/io/shm.h"
#include "core/shm/cache_line.h"
#include "core/shm/node_adaptive.h"
#include "core/shm/node_breakers.h"
#include "core/shm/node_cache.h"
#include "core/shm/node_canaries.h"
#include "core/shm/node_counts.h"
#include "core/shm/node_endpoints.h"
#include "core/shm/node_failures.h"
#include "core/shm/node_health.h"
#include "core/shm/node_history.h"
#include "core/shm/node_http_cache.h"
#include "core/shm/node_inboxes.h"
#include "core/shm/node_logs.h"
#include "core/shm/node_metrics.h"
#include "core/shm/node_names.h"
#include "core/shm/node_quotas.h"
#include "core/shm/node_rate.h"
#include "core/shm/node_series.h"
#include "core/shm/node_slots.h"
#include "core/shm/node_traces.h"
#include "core/shm/node_verified.h"

enum { LAYOUT_VERSION = 12, SLOTS_MAX = 1 << 24 };

/* Segment header. The tables follow, each aligned to a cache line. */
struct header {
    char magic[8];
    uint32_t layout;
    uint32_t workers;
    uint32_t rate_buckets;
    uint32_t counts;
    uint32_t upstreams;
    uint32_t breakers;
    uint32_t series;
    uint32_t custom_series;
    uint32_t endpoints;
    uint32_t quotas;
    uint64_t cache_bytes;
    uint64_t http_cache_bytes;
    struct hash_key key;
    uint32_t workers_used; /* see node_slots_workers_used() */
};

static_assert(sizeof(struct header) <= (size_t)2 * CACHE_LINE,
              "a larger header needs a new layout");

static const char magic[8] = "DGNODE";

struct node_segment {
    struct header *header;
    size_t size;
    struct node_rate rate;
    struct node_rate module_rate;
    struct node_counts counts;
    struct node_health health;
    struct node_adaptive adaptive;
    struct node_cache cache;
    struct node_http_cache http_cache;
    struct node_breakers breakers;
    struct node_canaries canaries;
    struct node_logs logs;
    struct node_failures failures;
    struct node_traces traces;
    struct node_series series;
    struct node_metrics metrics;
    struct node_quotas quotas;
    struct node_endpoints endpoints;
    struct node_verified verified;
    struct node_inboxes inboxes;
    struct node_names names;
    struct node_history *history;
};

static uint32_t power_of_two(uint32_t n)
{
    uint32_t p = NODE_WAYS;
    while (p < n && p < SLOTS_MAX)
        p *= 2;
    return p;
}

/* Table offsets and the total size. */
struct layout {
    size_t rate;
    size_t counts;
    size_t health;
    size_t cache;
    size_t http_cache;
    size_t breakers;
    size_t canaries;
    size_t logs;
    size_t failures;
    size_t traces;
    size_t series;
    size_t metrics;
    size_t quotas;
    size_t endpoints;
    size_t adaptive;
    size_t verified;
    size_t pending;
    size_t pending_end;
    size_t inboxes;
    size_t names;
    size_t canary_entries;
    size_t history;
    size_t module_rate;
    size_t size;
};

static struct layout layout_of(const struct header *h)
{
    struct layout l = {.rate = cache_line_round_up(sizeof(*h))};
    l.counts = l.rate + cache_line_round_up(node_rate_size(h->rate_buckets));
    l.health = l.counts + cache_line_round_up(node_counts_size(h->counts, h->workers));
    l.cache = l.health + cache_line_round_up(node_health_size(h->upstreams));
    l.http_cache = l.cache + cache_line_round_up(node_cache_size(h->cache_bytes));
    l.breakers = l.http_cache + cache_line_round_up(node_http_cache_size(h->http_cache_bytes));
    l.canaries = l.breakers + cache_line_round_up(node_breakers_size(h->breakers));
    l.logs = l.canaries + cache_line_round_up(node_canaries_size());
    l.failures = l.logs + cache_line_round_up(node_logs_size(h->workers));
    l.traces = l.failures + cache_line_round_up(node_failures_size());
    l.series = l.traces + cache_line_round_up(node_traces_size());
    l.metrics = l.series + cache_line_round_up(node_series_size(h->series, h->workers));
    l.quotas = l.metrics + cache_line_round_up(node_metrics_size(h->custom_series));
    l.endpoints = l.quotas + cache_line_round_up(node_quotas_size(h->quotas));
    l.adaptive = l.endpoints + cache_line_round_up(node_endpoints_size(h->endpoints));
    l.verified = l.adaptive + cache_line_round_up(node_adaptive_size());
    l.pending = l.verified + cache_line_round_up(node_verified_size());
    l.pending_end = l.pending + node_series_pending_size(h->workers);
    l.inboxes = (l.pending_end + NODE_INBOXES_ALIGN - 1) / NODE_INBOXES_ALIGN * NODE_INBOXES_ALIGN;
    l.names = l.inboxes + node_inboxes_size(h->workers);
    l.canary_entries = l.names + node_names_size();
    l.history = l.canary_entries + node_canaries_entries_size();
    l.module_rate = cache_line_round_up(l.history + node_history_size());
    l.size = l.module_rate + node_rate_size(h->rate_buckets);
    return l;
}

/* h is a validated copy, because other processes can write to the shared header. */
static struct node_segment *attach(void *memory, const struct header *h, bool make)
{
    struct node_segment *s = mem_alloc(sizeof(*s));
    s->header = memory;
    struct layout l = layout_of(h);
    char *p = memory;
    s->size = l.size;
    node_rate_attach(&s->rate, p + l.rate, h->rate_buckets);
    node_rate_attach(&s->module_rate, p + l.module_rate, h->rate_buckets);
    node_counts_attach(&s->counts, p + l.counts, h->counts, h->workers);
    node_health_attach(&s->health, p + l.health, h->upstreams);
    node_cache_attach(&s->cache, p + l.cache, h->cache_bytes);
    node_http_cache_attach(&s->http_cache, p + l.http_cache, h->http_cache_bytes);
    node_breakers_attach(&s->breakers, p + l.breakers, h->breakers);
    node_canaries_attach(&s->canaries, p + l.canaries, p + l.canary_entries);
    node_logs_attach(&s->logs, p + l.logs, h->workers, make);
    node_failures_attach(&s->failures, p + l.failures);
    node_traces_attach(&s->traces, p + l.traces);
    node_series_attach(&s->series, p + l.series, h->series, h->workers);
    node_series_attach_pending(&s->series, p + l.pending);
    s->counts.workers_used = s->series.workers_used = &s->header->workers_used;
    node_metrics_attach(&s->metrics, p + l.metrics, h->custom_series, make);
    node_quotas_attach(&s->quotas, p + l.quotas, h->quotas, make);
    node_endpoints_attach(&s->endpoints, p + l.endpoints, h->endpoints);
    node_adaptive_attach(&s->adaptive, p + l.adaptive);
    node_verified_attach(&s->verified, p + l.verified, &h->key);
    node_inboxes_attach(&s->inboxes, p + l.inboxes, h->workers);
    node_names_attach(&s->names, p + l.names, &h->key);
    s->history = (void *)(p + l.history);
    if (make)
        node_series_begin(&s->series);
    return s;
}

static uint64_t cache_size(uint64_t bytes)
{
    return bytes > NODE_CACHE_BYTES_MIN ? bytes : NODE_CACHE_BYTES_MIN;
}

enum err_code node_segment_create(const struct node_segment_options *options, int *fd,
                                  struct node_segment **ret, struct err *e)
{
    struct header h = {
        .layout = LAYOUT_VERSION,
        .workers = options->workers,
        .rate_buckets = power_of_two(options->rate_buckets),
        .counts = power_of_two(options->counts),
        .upstreams = power_of_two(options->upstreams),
        .cache_bytes = cache_size(options->cache_bytes),
        .http_cache_bytes = cache_size(options->http_cache_bytes),
        .breakers = power_of_two(options->breakers),
        .series = options->series,
        .custom_series = options->custom_series,
        .quotas = options->quotas,
        .endpoints = options->endpoints,
        .key = hash_make_key(),
        .workers_used = options->workers_used,
    };
    memcpy(h.magic, magic, sizeof(magic));
    size_t size = layout_of(&h).size;
    int memfd = -1;
    enum err_code rc = shm_create("dgate-node", size, &memfd, e);
    if (rc != ERR_OK)
        return rc;
    void *memory = shm_map(memfd, size, e);
    if (memory == NULL) {
        (void)close(memfd);
        return ERR_IO;
    }
    memcpy(memory, &h, sizeof(h));
    node_cache_init((char *)memory + layout_of(&h).cache, h.cache_bytes);
    node_http_cache_init((char *)memory + layout_of(&h).http_cache, h.http_cache_bytes);
    *fd = memfd;
    *ret = attach(memory, &h, true);
    return ERR_OK;
}

enum err_code node_segment_map(int fd, struct node_segment **ret, struct err *e)
{
    struct header h = {0};
    struct stat st = {0};
    if (fstat(fd, &st) != 0 || pread(fd, &h, sizeof(h), 0) != (ssize_t)sizeof(h) ||
        memcmp(h.magic, magic, sizeof(magic)) != 0 || h.layout != LAYOUT_VERSION ||
        h.rate_buckets > SLOTS_MAX || h.counts > SLOTS_MAX || h.upstreams > SLOTS_MAX ||
        h.cache_bytes < NODE_CACHE_BYTES_MIN || h.http_cache_bytes < NODE_CACHE_BYTES_MIN ||
        h.breakers > SLOTS_MAX || h.series > SLOTS_MAX || h.custom_series > SLOTS_MAX ||
        h.endpoints > SLOTS_MAX || h.quotas > SLOTS_MAX || (size_t)st.st_size != layout_of(&h).size)
        return err_set(e, ERR_INVALID,
                       "descriptor %d is not a shared memory segment of this version", fd);
    void *memory = shm_map(fd, layout_of(&h).size, e);
    if (memory == NULL)
        return ERR_IO;
    *ret = attach(memory, &h, false);
    return ERR_OK;
}

void node_segment_use_worker(struct node_segment *s, uint32_t worker)
{
    if (worker >= node_slots_workers_used(&s->header->workers_used, s->counts.workers))
        __atomic_store_n(&s->header->workers_used, worker + 1, __ATOMIC_SEQ_CST);
}

void node_segment_unmap(struct node_segment *s)
{
    if (s == NULL)
        return;
    node_cache_detach(&s->cache);
    node_http_cache_detach(&s->http_cache);
    shm_unmap(s->header, s->size);
    free(s);
}

static uint64_t make_key(const struct node_segment *s, char kind, struct str ns,
                         const struct str *parts, size_t count)
{
    const uint64_t hash = hash_keyed_parts(&s->header->key, (uint8_t)kind, parts, count);
    const uint64_t key = hash_owner_set(hash, ns);
    return key > NODE_BUSY ? key : NODE_BUSY + 1;
}

uint64_t node_segment_key(const struct node_segment *s, char kind, struct str a, struct str b)
{
    const struct str parts[] = {a, b};
    return make_key(s, kind, (struct str){0}, parts, ARRAY_LEN(parts));
}

uint64_t node_segment_owned_key(const struct node_segment *s, char kind, struct str ns,
                                struct str a, struct str b)
{
    const struct str parts[] = {ns, a, b};
    return make_key(s, kind, ns, parts, ARRAY_LEN(parts));
}

uint64_t node_segment_series_key(const struct node_segment *s, enum node_series_kind kind,
                                 uint32_t part, struct str ns, struct str name)
{
    enum { PARTS = 16 };
    static_assert(NODE_SERIES_KIND_COUNT * PARTS <= SCHAR_MAX,
                  "a number for each part of each kind");
    assert(part < PARTS);
    const struct str owner = kind == NODE_SERIES_NAMESPACE ? name : ns;
    return node_segment_owned_key(s, (char)(kind * PARTS + part), owner, name, (struct str){0});
}

uint64_t node_segment_http_cache_key(const struct node_segment *s, struct str ns, struct str route)
{
    return node_segment_owned_key(s, 'a', ns, route, (struct str){0});
}

struct node_rate *node_segment_rate(struct node_segment *s)
{
    return &s->rate;
}

struct node_rate *node_segment_module_rate(struct node_segment *s)
{
    return &s->module_rate;
}

struct node_counts *node_segment_counts(struct node_segment *s)
{
    return &s->counts;
}

struct node_health *node_segment_health(struct node_segment *s)
{
    return &s->health;
}

struct node_history *node_segment_history(struct node_segment *s)
{
    return s->history;
}

struct node_adaptive *node_segment_adaptive(struct node_segment *s)
{
    return &s->adaptive;
}

struct node_inboxes *node_segment_inboxes(struct node_segment *s)
{
    return &s->inboxes;
}

struct node_cache *node_segment_cache(struct node_segment *s)
{
    return &s->cache;
}

struct node_http_cache *node_segment_http_cache(struct node_segment *s)
{
    return &s->http_cache;
}

struct node_breakers *node_segment_breakers(struct node_segment *s)
{
    return &s->breakers;
}

struct node_canaries *node_segment_canaries(struct node_segment *s)
{
    return &s->canaries;
}

struct node_logs *node_segment_logs(struct node_segment *s)
{
    return &s->logs;
}

struct node_failures *node_segment_failures(struct node_segment *s)
{
    return &s->failures;
}

struct node_traces *node_segment_traces(struct node_segment *s)
{
    return &s->traces;
}

struct node_verified *node_segment_verified(struct node_segment *s)
{
    return &s->verified;
}

struct node_metrics *node_segment_metrics(struct node_segment *s)
{
    return &s->metrics;
}

struct node_names *node_segment_names(struct node_segment *s)
{
    return &s->names;
}

struct node_quotas *node_segment_quotas(struct node_segment *s)
{
    return &s->quotas;
}

struct node_series *node_segment_series(struct node_segment *s)
{
    return &s->series;
}

const struct node_endpoints *node_segment_endpoints(const struct node_segment *s)
{
    return &s->endpoints;
}
