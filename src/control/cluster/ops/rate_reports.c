/* Rate limit reports (proxy/request/downstream/cluster_rates.h): a worker sends a report to the
 * control process, which broadcasts it to all nodes. The reply to the worker is the number of
 * nodes. */
#include <stdio.h>
#include <stdlib.h>

#include "config/file/config.h"
#include "control/cluster/ops/cluster_status.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "process/worker_links.h"
#include "proxy/request/downstream/cluster_rates.h"
#include "state/commit/engine.h"
#include "state/commit/job.h"
#include "state/replication/broadcast.h"

#define TOPIC STR("rates")

struct rate_reports {
    struct engine
        *engine; /* NULL: this server has left its cluster, but old workers still report */
    struct node_segment *node;
};

struct pending_report {
    const struct engine *engine;
    struct worker_links_call *call;
};

static void reply(struct worker_links_call *call, uint32_t nodes)
{
    char text[16];
    (void)snprintf(text, sizeof(text), "%u", (unsigned)nodes);
    worker_links_reply(call, ERR_OK, str_of(text));
}

static void on_broadcast_done(void *user, const struct engine_result *result)
{
    struct pending_report *p = user;
    reply(p->call, result->outcome == ENGINE_CONFLICT ? cluster_status_nodes(p->engine) : 0);
    free(p);
}

static void on_call(void *job, struct worker_links_call *call, struct str report)
{
    const struct rate_reports *r = job;
    struct engine *g = r->engine;
    struct engine_status status = {.has_state = true};
    if (g != NULL && report.len == 0)
        engine_status_get(g, &status);
    if (!status.has_state) { /* the number of nodes is unknown */
        reply(call, 0);
        return;
    }
    if (g == NULL || report.len == 0) {
        reply(call, g != NULL ? cluster_status_nodes(g) : 1);
        return;
    }
    struct pending_report *p = mem_alloc(sizeof(*p));
    *p = (struct pending_report){g, call};
    broadcast_send(g, &(struct broadcast){.topic = TOPIC, .bytes = report}, on_broadcast_done, p);
}

static void on_broadcast(void *job, const struct broadcast *n)
{
    const struct rate_reports *r = job;
    if (!n->is_own && str_eq(n->topic, TOPIC))
        cluster_rates_charge(r->node, n->bytes, n->age_ms, now_mono_ns());
}

static void *create_job(const struct job_env *env)
{
    struct rate_reports *r = mem_alloc(sizeof(*r));
    r->engine = env->config->cluster.enabled ? env->state.engine : NULL;
    r->node = env->node;
    return r;
}

const struct job_type rate_reports_job = {
    .name = "rate_reports",
    .create = create_job,
    .broadcast = on_broadcast,
    .call = on_call,
    .destroy = free,
};
