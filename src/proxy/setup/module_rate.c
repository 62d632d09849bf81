#include "proxy/setup/module_rate.h"

#include <inttypes.h>
#include <stdio.h>

#include "config/model/model.h"
#include "core/shm/node_segment.h"
#include "proxy/request/downstream/cluster_rates.h"

enum { KEY_MODULE = 'm', SCOPE_SIZE = MODEL_NAME_MAX + 80 };

/* wait_ns is the result of taking the tokens. */
static struct script_rate_result result_of(struct node_rate_level level, uint32_t cost,
                                           uint64_t wait_ns)
{
    return (struct script_rate_result){cost > 0 ? wait_ns : level.wait_ns, level.tokens};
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
    struct node_rate *table = node_segment_module_rate(node);
    const uint32_t cost = rate->cost;
    if (rate->scope == RATE_CLUSTER && cluster != NULL) {
        const struct cluster_rates_bucket bucket = cluster_rates_locate(cluster, &s);
        const uint64_t wait_ns =
            cost > 0 ? cluster_rates_take_many(cluster, &bucket, cost, now_ns) : 0;
        return result_of(node_rate_peek(table, bucket.key, &s.rate, now_ns), cost, wait_ns);
    }
    const uint64_t key = node_segment_owned_key(node, KEY_MODULE, s.ns, s.scope, s.identity);
    const uint64_t wait_ns = cost > 0 ? node_rate_take_many(table, key, &s.rate, cost, now_ns) : 0;
    return result_of(node_rate_peek(table, key, &s.rate, now_ns), cost, wait_ns);
}
