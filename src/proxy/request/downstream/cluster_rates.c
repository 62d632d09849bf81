/* A block is a second token bucket. It also refills by itself, at this node's share of the rate.
 * That share is what a partitioned node admits, and it restores the block after a worker has died
 * with a pending report.
 *
 * A report has three u64 values (core/io/ipc.h) per bucket: its name, and the two durations for
 * node_rate_charge(). A module's bucket has six: name, cost, 0, maximum debt, owner tag, 0. */
#include "proxy/request/downstream/cluster_rates.h"

#include <stdlib.h>

#include "core/base/buf.h"
#include "core/base/hash_owner.h"
#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/credentials/credential.h"
#include "core/io/ipc.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "core/shm/node_segment.h"

enum { KEY_BUCKET = 'G', KEY_BLOCK = 'B' }; /* see node_segment_key() */
enum {
    REPORT_INTERVAL_MS = 20,       /* minimum time between reports */
    IDLE_MS = 1000,                /* an idle worker sends an empty report this often */
    BUCKETS_MAX = 32 * 1024,       /* per report; further buckets are charged on this node only */
    MODULE_BUCKETS_MAX = 4 * 1024, /* the same for modules, in addition */
    CLOCK_SKEW_MAX_MS = 5000,
};

#define PERIOD_MAX_NS (UINT64_C(1) << 61)

struct spent {
    struct hmap_node node;
    uint64_t name;
    uint64_t cost_ns;
    uint64_t most_ns;
    uint64_t block_ns; /* taken from the bucket's block */
    uint32_t owner;
    bool is_of_module;
};

struct cluster_rates {
    struct cluster_rates_options in;
    uint32_t nodes;
    struct hmap waiting;
    size_t waiting_of_modules;
    struct hmap sent;
    bool is_reporting;
    uint64_t next_ms; /* earliest time of the next report */
    struct timeout timer;
};

static struct str bytes_of(const uint64_t *name)
{
    return (struct str){(const char *)name, sizeof(*name)};
}

static uint64_t key_of(const struct node_segment *node, char kind, uint64_t name)
{
    return node_segment_key(node, kind, bytes_of(&name), (struct str){0});
}

static struct node_rate *table_of(struct node_segment *node, bool is_of_module)
{
    return is_of_module ? node_segment_module_rate(node) : node_segment_rate(node);
}

/* Returns the bucket's name. All nodes must agree on it, so there is no secret seed. Clients
 * control their identity; SHA-256 keeps them from choosing one that collides with another's
 * bucket. */
static uint64_t name_of(const struct cluster_rates_subject *subject)
{
    char digest[CREDENTIAL_ID_SIZE];
    return hash_bytes(hash_bytes(0, subject->scope), credential_id(subject->identity, digest));
}

static void schedule(struct cluster_rates *s)
{
    const uint64_t now = loop_now_ms(s->in.loop);
    if (s->waiting.count == 0)
        timeout_set(&s->timer, IDLE_MS);
    else
        timeout_set(&s->timer, s->next_ms > now ? s->next_ms - now : 0);
}

/* Returns the bucket's entry in the next report, or NULL if the report is full. */
static struct spent *spent_of(struct cluster_rates *s, const struct cluster_rates_bucket *b)
{
    struct hmap_node *n = hmap_get(&s->waiting, bytes_of(&b->name));
    if (n != NULL)
        return container_of(n, struct spent, node);
    if (b->is_of_module ? s->waiting_of_modules == MODULE_BUCKETS_MAX
                        : s->waiting.count - s->waiting_of_modules == BUCKETS_MAX)
        return NULL;
    struct spent *entry = mem_alloc(sizeof(*entry));
    entry->name = b->name;
    entry->owner = hash_owner_of(b->key);
    entry->is_of_module = b->is_of_module;
    s->waiting_of_modules += b->is_of_module;
    hmap_add(&s->waiting, &entry->node, bytes_of(&entry->name));
    if (s->waiting.count == 1 && !s->is_reporting)
        schedule(s);
    return entry;
}

static struct node_rate_limit block_of(const struct cluster_rates *s,
                                       const struct cluster_rates_subject *subject)
{
    const uint64_t share = subject->rate.period_ns * s->nodes;
    const uint64_t slowest = PERIOD_MAX_NS / subject->block;
    return (struct node_rate_limit){share < slowest ? share : slowest, subject->block};
}

struct cluster_rates_bucket cluster_rates_locate(const struct cluster_rates *s,
                                                 const struct cluster_rates_subject *subject)
{
    const uint64_t name = name_of(subject);
    return (struct cluster_rates_bucket){
        .name = name,
        .key = hash_owner_set(key_of(s->in.node, KEY_BUCKET, name), subject->ns),
        .rate = subject->rate,
        .block_key = hash_owner_set(key_of(s->in.node, KEY_BLOCK, name), subject->ns),
        .block = block_of(s, subject),
        .is_of_module = subject->is_of_module,
    };
}

uint64_t cluster_rates_take(struct cluster_rates *s, const struct cluster_rates_bucket *b,
                            uint64_t now_ns)
{
    return cluster_rates_take_many(s, b, 1, now_ns);
}

uint64_t cluster_rates_take_many(struct cluster_rates *s, const struct cluster_rates_bucket *b,
                                 uint32_t cost, uint64_t now_ns)
{
    struct node_rate *rates = table_of(s->in.node, b->is_of_module);
    const uint32_t of_block = cost < b->block.burst ? cost : b->block.burst;
    const uint64_t wait_ns = node_rate_take_many(rates, b->key, &b->rate, cost, now_ns);
    if (wait_ns > 0)
        return wait_ns;
    if (node_rate_take_many(rates, b->block_key, &b->block, of_block, now_ns) > 0) {
        node_rate_refund(rates, b->key, &(struct node_rate_limit){b->rate.period_ns * cost, 1});
        return (uint64_t)REPORT_INTERVAL_MS * NS_PER_MS;
    }
    struct spent *entry = spent_of(s, b);
    if (entry != NULL) {
        entry->cost_ns += b->rate.period_ns * cost;
        entry->block_ns += b->block.period_ns * of_block;
        entry->most_ns = b->rate.period_ns * b->rate.burst + b->block.period_ns * b->block.burst;
    }
    return 0;
}

void cluster_rates_report_debt(struct cluster_rates *s, const struct cluster_rates_bucket *b,
                               uint64_t cost_ns, uint64_t most_ns)
{
    struct spent *entry = spent_of(s, b);
    if (entry == NULL)
        return;
    entry->cost_ns = entry->cost_ns + cost_ns < most_ns ? entry->cost_ns + cost_ns : most_ns;
    entry->most_ns = most_ns;
}

void cluster_rates_refund(struct cluster_rates *s, const struct cluster_rates_bucket *b)
{
    struct node_rate *rates = table_of(s->in.node, b->is_of_module);
    struct hmap_node *n = hmap_get(&s->waiting, bytes_of(&b->name));
    node_rate_refund(rates, b->key, &b->rate);
    if (n == NULL)
        return; /* the block returns with the report */
    struct spent *entry = container_of(n, struct spent, node);
    if (entry->cost_ns < b->rate.period_ns || entry->block_ns < b->block.period_ns)
        return;
    entry->cost_ns -= b->rate.period_ns;
    entry->block_ns -= b->block.period_ns;
    node_rate_refund(rates, b->block_key, &b->block);
}

static void write_triple(struct buf *report, uint64_t a, uint64_t b, uint64_t c)
{
    const bool ok =
        ipc_write_u64(report, a) && ipc_write_u64(report, b) && ipc_write_u64(report, c);
    assert(ok);
}

static void on_timer(struct timeout *t)
{
    struct cluster_rates *s = container_of(t, struct cluster_rates, timer);
    struct buf report;
    buf_init(&report, 3 * sizeof(uint64_t) * (BUCKETS_MAX + 2 * MODULE_BUCKETS_MAX));
    s->sent = s->waiting;
    hmap_init(&s->waiting);
    s->waiting_of_modules = 0;
    hmap_for_each (n, &s->sent) {
        const struct spent *entry = container_of(n, struct spent, node);
        write_triple(&report, entry->name, entry->cost_ns,
                     entry->is_of_module ? 0 : entry->most_ns);
        if (entry->is_of_module)
            write_triple(&report, entry->most_ns, entry->owner, 0);
    }
    s->is_reporting = true;
    if (report.len > 0)
        s->next_ms = loop_now_ms(s->in.loop) + REPORT_INTERVAL_MS;
    s->in.report(s->in.user, buf_str(&report));
    buf_finish(&report);
}

static void clear_entries(struct cluster_rates *s, struct hmap *all, bool refund_blocks)
{
    for (struct hmap_node *n = hmap_any(all); n != NULL; n = hmap_any(all)) {
        struct spent *entry = container_of(n, struct spent, node);
        const struct node_rate_limit taken = {.period_ns = entry->block_ns};
        if (refund_blocks)
            node_rate_refund(table_of(s->in.node, entry->is_of_module),
                             key_of(s->in.node, KEY_BLOCK, entry->name), &taken);
        hmap_remove(all, n);
        free(entry);
    }
    hmap_finish(all);
    hmap_init(all);
}

void cluster_rates_reported(struct cluster_rates *s, uint32_t nodes)
{
    if (nodes > 0)
        s->nodes = nodes;
    clear_entries(s, &s->sent, nodes > 0);
    s->is_reporting = false;
    schedule(s);
}

void cluster_rates_charge(struct node_segment *node, struct str report, uint64_t age_ms,
                          uint64_t now_ns)
{
    struct ipc_reader in = {.rest = report};
    const uint64_t passed_ns = age_ms > CLOCK_SKEW_MAX_MS ? age_ms * NS_PER_MS : 0;
    while (in.rest.len > 0 && !in.bad) {
        const uint64_t name = ipc_read_u64(&in);
        const uint64_t cost_ns = ipc_read_u64(&in);
        uint64_t most_ns = ipc_read_u64(&in);
        uint64_t key = key_of(node, KEY_BUCKET, name);
        const bool is_of_module = most_ns == 0;
        if (is_of_module) {
            most_ns = ipc_read_u64(&in);
            key |= ipc_read_u64(&in) << HASH_OWNER_SHIFT;
            (void)ipc_read_u64(&in);
        }
        if (!in.bad && most_ns > passed_ns) {
            node_rate_charge(table_of(node, is_of_module), key, cost_ns, most_ns - passed_ns,
                             now_ns);
        }
    }
}

struct cluster_rates *cluster_rates_create(const struct cluster_rates_options *options)
{
    struct cluster_rates *s = mem_alloc(sizeof(*s));
    *s = (struct cluster_rates){.in = *options, .nodes = 1};
    timeout_init(&s->timer, options->loop, on_timer);
    timeout_set(&s->timer, 0);
    return s;
}

void cluster_rates_destroy(struct cluster_rates *s)
{
    if (s == NULL)
        return;
    clear_entries(s, &s->waiting, false);
    clear_entries(s, &s->sent, false);
    timeout_finish(&s->timer);
    free(s);
}
