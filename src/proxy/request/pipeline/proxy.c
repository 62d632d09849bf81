#include "proxy/request/pipeline/proxy.h"

#include <assert.h>

#include "core/base/body_budget.h"
#include "core/base/mem.h"
#include "core/base/offline.h"
#include "core/io/spill_file.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_series.h"
#include "core/shm/node_traces.h"
#include "http/fetch/fetch.h"
#include "http/websocket_stats.h"
#include "proxy/catalog/catalog_lookup.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/diagnose/request_failure.h"
#include "proxy/request/downstream/proxy_access.h"
#include "proxy/request/forward/proxy_concurrency.h"
#include "proxy/request/modules/base/handler_cache.h"
#include "proxy/request/modules/base/module_restart.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/modules/steps/module_stream.h"
#include "proxy/request/pipeline/proxy_end.h"
#include "proxy/request/pipeline/proxy_events.h"
#include "proxy/request/proxy_context.h"
#include "proxy/request/proxy_policy.h"
#include "script/script.h"

static void add(struct http_headers *list, struct str name, struct str value)
{
    if (!http_head_is_token(name) || !http_head_is_value(value))
        return;
    list->v[list->n++] =
        (struct http_header){.name = name, .value = value, .id = http_head_header_id(name)};
}

static void alloc_headers(struct http_headers *list, size_t count)
{
    list->cap = (uint32_t)count;
    list->v = count > 0 ? mem_calloc(count, sizeof(*list->v)) : NULL;
}

struct proxy *proxy_create(struct loop *loop, struct catalog *catalog, struct http_client *client,
                           const struct proxy_options *options)
{
    struct proxy *p = mem_alloc(sizeof(*p));
    p->loop = loop;
    p->catalog = catalog;
    p->client = client;
    p->options = *options;
    p->has_client_limits = options->client_rate.period_ns > 0 || options->client_requests_max > 0;
    assert(!p->has_client_limits || options->node != NULL);
    alloc_headers(&p->global_headers, options->global_header_count);
    for (size_t i = 0; i < options->global_header_count; i++)
        add(&p->global_headers, options->global_headers[i].name, options->global_headers[i].value);
    alloc_headers(&p->tag_headers, options->tag_count);
    for (size_t i = 0; i < options->tag_count; i++)
        add(&p->tag_headers, STR("X-DGate-Tags"), str_of(options->tags[i]));
    struct node_series *series = options->node != NULL ? node_segment_series(options->node) : NULL;
    p->series = series != NULL && node_series_enabled(series) ? series : NULL;
    static const _Atomic uint32_t no_traces;
    p->active_traces =
        options->node != NULL ? node_traces_active(node_segment_traces(options->node)) : &no_traces;
    static const _Atomic uint32_t all_traces = 1;
    if (offline_is_on)
        p->active_traces = &all_traces;
    proxy_access_init(&p->access, options);
    client_ip_init(p);
    proxy_timer_init(&p->timers, loop, proxy_events_on_timer);
    proxy_lease_init(&p->leases, loop, catalog);
    p->on_lease_revoked = proxy_events_on_lease_revoked;
    caller_lease_init(&p->caller_leases, loop, &p->options, proxy_events_on_caller_revoked);
    proxy_concurrency_init(p);
    request_id_init(&p->ids);
    proxy_policy_start(p);
    p->upstream_events = &proxy_events_upstream;
    p->flow = &module_stream_flow;
    p->create_request = proxy_events_create_request;
    ilist_init(&p->streams);
    p->end_streams.run = proxy_end_on_streams;
    ilist_init(&p->subrequests);
    ilist_init(&p->subrequest_parents);
    return p;
}

void proxy_destroy(struct proxy *p)
{
    if (p == NULL)
        return;
    module_subrequest_stop_all(p);
    proxy_policy_stop(p);
    assert(p->stats.active == 0);
    fetch_pool_destroy(p->fetch_pool);
    handler_cache_destroy(p->handler_cache);
    module_restart_stop(p);
    loop_unschedule(&p->end_streams);
    proxy_concurrency_finish(p);
    proxy_lease_finish(&p->leases);
    caller_lease_finish(&p->caller_leases);
    proxy_timer_finish(&p->timers);
    proxy_access_finish(&p->access);
    trusted_proxies_finish(&p->trusted);
    free(p->global_headers.v);
    free(p->tag_headers.v);
    free(p);
}

void proxy_drain(struct proxy *p)
{
    if (p->is_draining)
        return;
    p->is_draining = true;
    module_restart_drain(p);
}

void proxy_end_streams(struct proxy *p)
{
    p->ends_streams = true;
    loop_schedule(p->loop, &p->end_streams);
}

void proxy_handle(void *user, struct exchange *x)
{
    proxy_events_start(user, x);
}

bool proxy_expects_proxy_header(const struct proxy *p, uint16_t port, const char *peer)
{
    return client_ip_expects_proxy_header(p, port, str_of(peer));
}

void proxy_handshake_failed(struct proxy *p, const struct tls_failures_report *report)
{
    request_failure_record_handshake(p, report);
}

void proxy_set_https_hosts(struct proxy *p, const struct model_strings *hosts)
{
    proxy_access_set_https_hosts(&p->access, hosts);
}

void proxy_set_ambiguity_options(struct proxy *p, unsigned options)
{
    p->options.ambiguity_options = options;
}

static void add_websocket_stats(const struct websocket_stats *s, struct proxy_stats *ret)
{
    ret->counts[PROXY_COUNTER_WEBSOCKET_RECEIVED] = s->received;
    ret->counts[PROXY_COUNTER_WEBSOCKET_SENT] = s->sent;
    ret->counts[PROXY_COUNTER_WEBSOCKET_INVALID] = s->invalid;
    ret->counts[PROXY_COUNTER_WEBSOCKET_TOO_LARGE] = s->too_large;
    ret->counts[PROXY_COUNTER_WEBSOCKET_SLOW] = s->slow;
    ret->counts[PROXY_COUNTER_WEBSOCKET_NO_MEMORY] = s->no_memory;
}

void proxy_stats_get(const struct proxy *p, struct proxy_stats *ret)
{
    *ret = p->stats;
    const struct body_budget_stats bodies = body_budget_stats(p->options.bodies);
    const struct script_vm *vm = catalog_lookup_vm(p->catalog);
    const struct body_budget_stats values = body_budget_stats(script_vm_values(vm));
    ret->body_memory = bodies.used;
    add_websocket_stats(script_vm_websocket_stats(vm), ret);
    const struct spill_file_stats spill = spill_file_stats(p->options.spill);
    ret->buffer_disk = spill.used;
    ret->counts[PROXY_COUNTER_BUFFER_WRITTEN] = spill.written;
    ret->counts[PROXY_COUNTER_BODY_MEMORY_WAITED] = bodies.waited + values.waited;
    ret->counts[PROXY_COUNTER_BODY_MEMORY_REJECTED] = bodies.rejected + values.rejected;
    ret->counts[PROXY_COUNTER_BODY_MEMORY_EVICTED] = bodies.evicted;
    ret->counts[PROXY_COUNTER_BODY_MEMORY_SKIPPED] = bodies.skipped;
#define X(symbol, name)                                                                            \
    ret->counts[PROXY_COUNTER_MODULE_LIMIT_##symbol] =                                             \
        script_vm_limit_hits(vm, SCRIPT_LIMIT_##symbol);
    SCRIPT_LIMITS(X)
#undef X
    ret->counts[PROXY_COUNTER_MODULE_RESET_EVICTED] = script_vm_resets(vm, SCRIPT_RESET_EVICTED);
    ret->counts[PROXY_COUNTER_MODULE_RESET_RELEASED] = script_vm_resets(vm, SCRIPT_RESET_RELEASED);
    ret->counts[PROXY_COUNTER_MODULE_RESET_RECYCLED] = script_vm_resets(vm, SCRIPT_RESET_RECYCLED);
    ret->counts[PROXY_COUNTER_MODULE_RESET_TERMINATED] =
        script_vm_resets(vm, SCRIPT_RESET_TERMINATED);
}
