#include "proxy/forward/proxy_ranks.h"

#include "base/hash.h"
#include "base/now.h"
#include "catalog/catalog_service.h"
#include "model/model.h"
#include "node/node_segment.h"
#include "upstream/balancer/slow_start.h"
#include "upstream/endpoint_set.h"

static void start_slowly(const struct proxy *p, const struct catalog_service *s,
                         struct str hash_key, struct balance_set *candidates, uint32_t *shares)
{
    const struct node_health *health = node_segment_health(p->options.node);
    const uint64_t now_ns = now_mono_ns();
    static uint64_t ids[BALANCE_MAX]; /* too large for the stack */
    for (size_t i = 0; i < s->url_count; i++) {
        struct node_health_info info;
        if (!balance_set_has(candidates, i) || !node_health_is_tracked(health, &s->health[i]))
            continue;
        node_health_get(health, s->health[i].key, &info);
        shares[i] =
            slow_start_share(info.started_ns, now_ns, (uint64_t)s->model->upstream.slow_start_ns);
        if (shares[i] < SLOW_START_FULL) /* not the health key, which differs between nodes */
            ids[i] = hash_bytes(0, s->urls[i].text);
    }
    slow_start_thin_out(candidates, shares, ids, s->url_count,
                        hash_key.len > 0 ? hash_bytes(0, hash_key) : now_ns);
}

void proxy_ranks_narrow(const struct proxy *p, const struct catalog_service *s, struct str hash_key,
                        struct balance_set *candidates, uint32_t shares[BALANCE_MAX])
{
    uint32_t lowest = UINT32_MAX;
    for (size_t i = 0; i < s->url_count; i++) {
        shares[i] = SLOW_START_FULL;
        if (s->ranks[i] > lowest)
            balance_set_remove(candidates, i);
        else if (balance_set_has(candidates, i))
            lowest = s->ranks[i];
    }
    if (s->model->upstream.slow_start_ns > 0 && s->health != NULL)
        start_slowly(p, s, hash_key, candidates, shares);
}

void proxy_ranks_count(struct proxy_request *r)
{
    const uint32_t rank = r->service->ranks[r->attempt.balancer.index];
    if (endpoint_set_is_draining(rank))
        proxy_request_count(r, PROXY_COUNTER_ATTEMPTS_DRAINING);
    else if (endpoint_set_is_backup(r->service->endpoints, rank))
        proxy_request_count(r, PROXY_COUNTER_ATTEMPTS_BACKUP);
}
