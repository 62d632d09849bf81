#include "control/cluster/ops/cluster_catch_up.h"

#include "control/cluster/cluster.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/io/loop.h"
#include "state/commit/engine.h"
#include "state/replication/replicated_engine.h"

enum { POLL_INTERVAL_MS = 50, TIMEOUT_MS = 10000 };

static void on_timer(struct timeout *t)
{
    struct cluster_catch_up *c = container_of(t, struct cluster_catch_up, timer);
    struct replicated_engine_status status = {0};
    struct engine_status engine = {0};
    replicated_engine_status_get(c->engine, &status);
    engine_status_get(c->engine, &engine);
    const uint64_t now = loop_now_ms(t->loop);
    if (engine.writable || status.log.outdated_node != NULL)
        c->quorum_seen_ms = now;
    if (!c->has_goal && engine.writable) { /* fixed goal: a busy log is always ahead */
        c->has_goal = true;
        c->goal = status.log.last.count;
    }
    const bool is_current = engine.writable && status.position.count >= c->goal;
    const bool awaits_etcd =
        now - c->since_ms <= TIMEOUT_MS && cluster_is_etcd_unresponsive(c->cluster);
    const bool has_given_up =
        now - c->quorum_seen_ms > TIMEOUT_MS || cluster_rejection_reason(c->cluster) != NULL;
    const bool serves_without_quorum = status.is_diverged ||
                                       (status.is_outnumbered && status.is_following &&
                                        status.position.count >= status.log.last.count) ||
                                       (has_given_up && engine.revision > 0);
    if (is_current ? !awaits_etcd : serves_without_quorum && engine.has_state) {
        c->done(c->user, is_current);
        return;
    }
    if (has_given_up && !is_current && !c->has_warned) {
        c->has_warned = true;
        log_warn("cluster",
                 "this node serves nothing until it has loaded the cluster's whole state");
    }
    if (is_current)
        c->current(c->user);
    timeout_set(&c->timer, POLL_INTERVAL_MS);
}

void cluster_catch_up_start(struct cluster_catch_up *c, struct loop *loop)
{
    c->since_ms = loop_now_ms(loop);
    c->quorum_seen_ms = c->since_ms;
    timeout_init(&c->timer, loop, on_timer);
    timeout_set(&c->timer, 0);
}

void cluster_catch_up_stop(struct cluster_catch_up *c)
{
    timeout_finish(&c->timer);
}
