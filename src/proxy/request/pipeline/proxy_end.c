#include "proxy/request/pipeline/proxy_end.h"

#include <assert.h>

#include "core/base/body_budget.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/time_units.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/policy_api/policy.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/diagnose/request_outcome.h"
#include "proxy/request/downstream/proxy_limits.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/modules/call/module_canary.h"
#include "proxy/request/modules/next/proxy_fallback.h"
#include "proxy/request/modules/steps/proxy_modules.h"
#include "proxy/request/observe/proxy_access_log.h"
#include "proxy/request/observe/proxy_series.h"
#include "proxy/request/observe/proxy_trace.h"
#include "proxy/request/proxy_policy.h"
#include "proxy/request/proxy_spool.h"

/* Logs the request and releases what it holds outside the arena, except r->policy. Idempotent. */
static void release(struct proxy_request *r)
{
    if (r->released)
        return;
    r->released = true;
    r->times.duration_ns = proxy_request_now(r) - r->times.begin_ns;
    proxy_access_log_end(r);
    request_outcome_report(r);
    loop_unschedule(&r->wake);
    ilist_remove(&r->stream_node);
    proxy_timer_release(&r->proxy->timers, r->timer);
    r->timer = NULL;
    proxy_limits_release(r);
    proxy_request_deadline_clear(r);
    proxy_attempt_cancel(r);
    proxy_modules_finish(r);
    if (r->canary != NULL && !r->is_nested)
        module_canary_end(r);
    proxy_series_end(r);
    proxy_trace_end(r);
    if (r->policy != NULL)
        proxy_policy_finish(r);
    policy_caller_unref(r->caller);
    r->caller = NULL;
    body_budget_release(&r->upload.claim);
    buf_finish(&r->upload.buffer);
    buf_finish(&r->grpc.decoded);
    buf_finish(&r->response.buffer);
    proxy_spool_release(&r->upload.spool);
    proxy_spool_release(&r->response.spool);
    if (r->lease != NULL)
        proxy_lease_end(r->lease);
    if (r->fallback != NULL)
        proxy_fallback_finish(r);
    catalog_service_unref(r->service);
    catalog_route_unref(r->route);
    r->service = NULL;
    r->route = NULL;
}

void proxy_end_reset(struct proxy_request *r, enum exchange_reset_code why)
{
    r->abort_code = why;
    r->abort_reason = exchange_reset_text(why);
    r->step = PROXY_CLOSED;
    release(r);
    r->response.status = 0;
}

enum proxy_action proxy_end_abort(struct proxy_request *r)
{
    r->truncated = r->down->head_sent;
    if (r->response.spool != NULL || !proxy_grpc_abort(r))
        exchange_reset(r->down, r->abort_code);
    proxy_end_reset(r, r->abort_code);
    return PROXY_SUSPEND;
}

/* Not step ABORT: the route has not failed. */
void proxy_end_on_streams(struct loop_task *t)
{
    struct proxy *p = container_of(t, struct proxy, end_streams);
    for (struct ilist_node *n = ilist_pop(&p->streams); n != NULL; n = ilist_pop(&p->streams)) {
        struct proxy_request *r = container_of(n, struct proxy_request, stream_node);
        if (r->down->end_sent && !r->response.tunnel)
            continue;
        exchange_reset(r->down, EXCHANGE_SHUTDOWN);
        proxy_end_reset(r, EXCHANGE_SHUTDOWN);
    }
}

enum proxy_action proxy_end_wait(struct proxy_request *r)
{
    (void)r;
    return PROXY_SUSPEND;
}

static void log_request(const struct proxy_request *r)
{
    const struct http_head *head = r->down->request;
    char status[8];
    (void)snprintf(status, sizeof(status), "%u", (unsigned)r->response.status);
    const struct log_field fields[] = {
        {"request_id", r->id},      {"method", head->method},
        {"host", head->authority},  {"target", proxy_access_log_target(r)},
        {"status", str_of(status)}, {"client", client_ip_address(r)},
    };
    log_write_fields(LOG_DEBUG, "proxy", STR("request"), fields, ARRAY_LEN(fields));
}

void proxy_end_done(struct proxy_request *r)
{
    struct proxy_stats *stats = &r->proxy->stats;
    assert(!r->running && (r->is_inner || stats->active > 0));
    if (!r->is_inner) {
        stats->active--;
        proxy_request_count(r, proxy_stats_status_counter(r->response.status));
        proxy_grpc_count(r);
        proxy_stats_observe(stats, PROXY_HISTOGRAM_REQUEST,
                            loop_now_ms(r->proxy->loop) - r->began_ms);
    }
    if (r->attempt.started)
        proxy_stats_observe(stats, PROXY_HISTOGRAM_UPSTREAM, r->times.upstream_ns / NS_PER_MS);
    if (log_enabled(LOG_DEBUG))
        log_request(r);
    release(r);
    policy_unref(r->policy);
    r->policy = NULL;
}
