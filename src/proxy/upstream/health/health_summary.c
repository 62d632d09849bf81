#include "proxy/upstream/health/health_summary.h"

#include "core/shm/node_health.h"

/* A change goes uncounted if its process is killed. */
enum { MAX_AGE_MS = 100 };

void health_summary_update(struct health_summary *s, const struct node_health *health,
                           struct node_health_handle *endpoints, size_t count, uint64_t now_ms)
{
    const uint64_t changes = node_health_changes(health);
    if (changes == s->changes && now_ms < s->expires_ms)
        return;
    *s = (struct health_summary){.changes = changes, .expires_ms = now_ms + MAX_AGE_MS};
    for (size_t i = 0; i < count; i++) {
        struct node_health_info info;
        if (!node_health_is_tracked(health, &endpoints[i]))
            continue;
        node_health_get(health, endpoints[i].key, &info);
        if (info.probe == NODE_HEALTH_DOWN)
            balance_set_add(&s->down, i);
        else if (info.ejected_until_ns != 0)
            balance_set_add(&s->ejected, i);
        if (info.started_ns > s->last_started_ns)
            s->last_started_ns = info.started_ns;
    }
}
