#include "proxy/setup/module_rate.h"

#include <inttypes.h>
#include <stdio.h>

#include "config/model/model.h"
#include "core/shm/node_segment.h"
#include "proxy/request/downstream/cluster_rates.h"

enum { KEY_MODULE = 'm', SCOPE_SIZE = MODEL_NAME_MAX + 80 };

/* The bucket of a call. */
struct bucket {
    struct node_rate *table;
    struct cluster_rates *cluster;  /* NULL: it counts on this node only */
    struct cluster_rates_bucket at; /* without cluster, only key and rate */
};

static uint64_t take(const struct bucket *b, uint32_t cost, uint64_t now_ns)
{
    return b->cluster != NULL ? cluster_rates_take_many(b->cluster, &b->at, cost, now_ns)
                              : node_rate_take_many(b->table, b->at.key, &b->at.rate, cost, now_ns);
}

/* A debt makes the key wait at most as long as the burst takes to refill. Otherwise one wrong cost
 * could block it for years. */
static void overdraw(const struct bucket *b, uint32_t cost, uint64_t now_ns)
{
    const uint64_t most = 2 * (uint64_t)b->at.rate.burst - 1;
    const uint64_t cost_ns = (cost < most ? cost : most) * b->at.rate.period_ns;
    const uint64_t most_ns = most * b->at.rate.period_ns;
    node_rate_charge(b->table, b->at.key, cost_ns, most_ns, now_ns);
    if (b->cluster != NULL)
        cluster_rates_report_debt(b->cluster, &b->at, cost_ns, most_ns);
}

struct script_rate_result module_rate_take(struct node_segment *node, struct cluster_rates *cluster,
                                           const struct script_rate *rate, uint64_t now_ns)
{
    const struct rate *w = &rate->window;
    char scope[SCOPE_SIZE];
    (void)snprintf(scope, sizeof(scope), "%d %" PRId64 " %" PRId64 " %" PRIu32 " %.*s",
                   (int)rate->scope, w->requests, w->period_ns, rate_burst(w), STR_ARG(rate->ns));
    const struct cluster_rates_subject s = {
        .ns = rate->ns,
        .scope = str_of(scope),
        .identity = rate->key,
        .rate = {rate_interval_ns(w), rate_burst(w)},
        .block = rate_block(w, 0),
        .is_of_module = true,
    };
    struct bucket b = {.table = node_segment_module_rate(node),
                       .cluster = rate->scope == RATE_CLUSTER ? cluster : NULL,
                       .at.rate = s.rate};
    if (b.cluster != NULL)
        b.at = cluster_rates_locate(cluster, &s);
    else
        b.at.key = node_segment_owned_key(node, KEY_MODULE, s.ns, s.scope, s.identity);
    const bool may_fit = rate->cost > 0 && rate->cost <= s.rate.burst;
    const uint64_t wait_ns = may_fit ? take(&b, rate->cost, now_ns) : 0;
    const bool is_debt = rate->is_owed && (wait_ns > 0 || rate->cost > s.rate.burst);
    if (is_debt)
        overdraw(&b, rate->cost, now_ns);
    const struct node_rate_level level = node_rate_peek(b.table, b.at.key, &s.rate, now_ns);
    return (struct script_rate_result){may_fit && !is_debt ? wait_ns : level.wait_ns, level.tokens};
}
