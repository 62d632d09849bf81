#include "programs/server/worker/worker_scripts.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "config/file/keys/sizing.h"
#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/paused_time.h"
#include "core/io/loop.h"
#include "core/shm/node_breakers.h"
#include "core/shm/node_export_faults.h"
#include "core/shm/node_failures.h"
#include "core/shm/node_overload.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_token_rejections.h"
#include "process/scoreboard.h"
#include "programs/server/worker/replica.h"
#include "programs/server/worker/scheduled_runs.h"
#include "programs/server/worker/worker_internal.h"
#include "programs/server/worker/worker_sockets.h"
#include "proxy/catalog/catalog.h"
#include "proxy/setup/module_rate.h"
#include "proxy/setup/script_setup.h"
#include "script/debug/script_inspector.h"
#include "script/host/host_bindings.h"

static void script_log(void *user, const struct script_call_site *from,
                       const struct script_line *line)
{
    struct worker *w = user;
    node_token_rejections_note(w->node, from->ns, from->route, line->text);
    module_log_add(&w->lines, loop_now_ms(w->loop), from, line);
    script_inspector_log(line);
}

static void script_running(void *user, const struct script_call_site *location)
{
    struct worker *w = user;
    if (location == NULL) {
        scoreboard_running_set(w->page, NULL);
        module_metrics_flush(&w->metrics);
        return;
    }
    const struct str route = location->route.len > 0 || location->program == 0
                                 ? location->route
                                 : scheduled_runs_route(w->scheduled, location->program);
    const struct scoreboard_location running = {location->ns, route, location->module,
                                                location->function, location->program};
    scoreboard_running_set(w->page, &running);
}

/* Long runs of several namespaces can follow each other in one turn of the loop. */
static void script_progressed(void *user)
{
    const struct worker *w = user;
    if (!timeout_is_set(&w->recycle_timer) && atomic_load(&w->page->heartbeat_ns) != 0)
        atomic_store(&w->page->heartbeat_ns, now_mono_ns() + paused_time_ns());
}

/* Each module function has its own series. The handle is cached with the function. */
static void script_called(void *user, const struct script_call *call)
{
    struct worker *w = user;
    struct node_series *s = node_segment_series(w->node);
    struct node_series_handle mark;
    static_assert(sizeof(mark) == SCRIPT_CALL_SCRATCH * sizeof(*call->scratch),
                  "the series handle must fill the call memory exactly");
    if (!node_series_enabled(s))
        return;
    memcpy(&mark, call->scratch, sizeof(mark));
    if (mark.key == 0)
        mark.key = node_segment_series_key(w->node, NODE_SERIES_MODULE, call->function, call->ns,
                                           call->module);
    const uint32_t slot = node_series_find(s, NODE_SERIES_MODULE, &mark, NODE_SERIES_NO_PARENT);
    memcpy(call->scratch, &mark, sizeof(mark));
    const struct node_series_sample sample = {
        .status_class = NODE_SERIES_COUNTER_COUNT,
        .is_error = call->failed,
        .duration_bucket = node_histogram_bucket(call->duration_ns),
        .duration_ns = call->duration_ns,
        .cpu_ns = call->cpu_ns,
    };
    node_series_add(s, slot, &sample);
}

/* Trips the circuit breaker of a client whose calls repeatedly exceed a route's limits. */
static void script_trip_breaker(void *user, const struct script_call_site *culprit,
                                struct str client, uint32_t stops)
{
    struct worker *w = user;
    char route[NODE_BREAKERS_ROUTE_SIZE];
    const uint64_t hash = node_segment_key(w->node, NODE_BREAKERS_CLIENT, client, (struct str){0});
    const struct node_breakers_target target = {
        .key = node_breakers_client_key(culprit->program, hash),
        .route = node_breakers_format_route(culprit->ns, culprit->route, route),
        .module = culprit->module,
        .backoff_ms = (uint64_t)w->launch->config->limits.module_backoff_ms,
    };
    if (node_breakers_disable(node_segment_breakers(w->node), &target, NODE_BREAKERS_STOPS, stops,
                              (uint64_t)now_wall_ms())) {
        log_warn("worker",
                 "the modules of route %s are disabled for the client of request %.*s: %u of its "
                 "calls exceeded a limit in module %.*s",
                 route, STR_ARG(culprit->request), (unsigned)stops,
                 STR_ARG(culprit->label.len > 0 ? culprit->label : culprit->module));
    }
}

static void script_vm_recreated(void *user)
{
    struct worker *w = user;
    catalog_relink(w->catalog);
}

static void script_retired(void *user, struct str ns)
{
    struct worker *w = user;
    catalog_relink_namespace(w->catalog, ns);
}

/* Records the reset for "dgate doctor". */
static void script_over_heap(void *user, struct str ns, size_t bytes)
{
    struct worker *w = user;
    char reason[128];
    (void)snprintf(reason, sizeof(reason), "they retained about %zu MiB, and the limit is %llu MiB",
                   bytes >> 20, (unsigned long long)w->launch->config->limits.module_heap_mb);
    const struct node_failures_entry e = {.time_ms = now_wall_ms(), .reason = str_of(reason)};
    node_failures_add(
        node_segment_failures(w->node),
        node_segment_series_key(w->node, NODE_SERIES_ROUTE, 0, ns, STR(NODE_FAILURES_HEAP)), &e);
}

static void script_discarded(void *user, struct str ns, struct str route)
{
    const struct worker *w = user;
    const struct node_overload_subject subject = {NODE_OVERLOAD_TERMINATION, ns, route};
    node_overload_add(w->node, &subject,
                      "its modules were reloaded because a limit terminated a call");
}

static void script_fetch_shed(void *user, struct str ns, const char *reason)
{
    struct worker *w = user;
    const struct node_overload_subject subject = {.kind = NODE_OVERLOAD_FETCH_POOL, .ns = ns};
    w->counters.counts[PROXY_COUNTER_SHED_FETCH]++;
    node_overload_add(w->node, &subject, reason);
}

static void script_sockets_leaked(void *user, struct str ns, const char *reason)
{
    const struct worker *w = user;
    const struct node_overload_subject subject = {.kind = NODE_OVERLOAD_SOCKETS, .ns = ns};
    node_overload_add(w->node, &subject, reason);
}

static void script_export_fault(void *user, const struct script_call_site *site, struct str js,
                                struct str why)
{
    const struct worker *w = user;
    const struct node_export_faults_subject subject = {site->ns, site->route, site->module, js};
    node_export_faults_set(w->node, &subject, why);
}

static void script_state(void *user, const struct script_state_request *request,
                         script_state_done done, void *done_user)
{
    struct worker *w = user;
    replica_state(w->replica, request, done, done_user);
}

static bool script_state_now(void *user, const struct script_state_request *request,
                             struct buf *out, struct err *e)
{
    struct worker *w = user;
    return replica_state_sync(w->replica, request, out, e);
}

static bool script_cache_get(void *user, struct str ns, struct str key, struct buf *out)
{
    struct worker *w = user;
    return module_cache_get(&w->cache, ns, key, out);
}

static bool script_cache_set(void *user, struct str ns, struct str key, struct str value,
                             double ttl_s, struct err *e)
{
    struct worker *w = user;
    return module_cache_set(&w->cache, ns, key, value, ttl_s, e);
}

static bool script_cache_delete(void *user, struct str ns, struct str key)
{
    struct worker *w = user;
    return module_cache_delete(&w->cache, ns, key);
}

static bool script_take_token(void *user, const struct script_rate *rate,
                              struct script_rate_result *ret)
{
    struct worker *w = user;
    if (rate->scope == RATE_CLUSTER && w->launch->state_store != NULL &&
        !replica_has_state(w->replica, rate->ns))
        return false;
    *ret = module_rate_take(w->node, w->rates, rate, now_mono_ns());
    return true;
}

void worker_scripts_open(struct worker *w)
{
    const struct config_limits *l = &w->launch->config->limits;
    struct script_limits limits = script_setup_limits(l);
    limits.buffers_max =
        (size_t)sizing_buffers_max(w->launch->config, w->launch->workers, w->launch->memory);
    w->lines = (struct module_log){
        .config = w->launch->config, .logs = node_segment_logs(w->node), .slot = w->slot};
    w->cache = (struct module_cache){.node = w->node, .value_max = (size_t)l->cache_value_max};
    cache_api_init(&w->cache_api, w->node, w->counters.counts);
    module_metrics_attach(&w->metrics, w->node);
    w->fetch = http_setup_fetch(w->launch->config, w->resolver);
    w->fetch.descriptors = w->descriptors;
    struct fetch_options fetch = w->fetch;
    fetch.deny_listeners = &w->guard.admin;
    worker_sockets_open(w, &fetch);
    struct script_host host = {.user = w,
                               .environment = &w->launch->config->proxy.module_env,
                               .wasm_namespaces = &w->launch->config->proxy.wasm_namespaces,
                               .state = script_state,
                               .state_sync = script_state_now,
                               .cache_get = script_cache_get,
                               .cache_set = script_cache_set,
                               .cache_delete = script_cache_delete,
                               .take_token = script_take_token,
                               .http_cache = &w->cache_api.script,
                               .metrics = &w->metrics.script,
                               .pubsub = w->pubsub,
                               .log = script_log,
                               .log_level = w->launch->config->proxy.console_log_level,
                               .running = script_running,
                               .progressed = script_progressed,
                               .called = script_called,
                               .trip_breaker = script_trip_breaker,
                               .recycled = script_vm_recreated,
                               .retired = script_retired,
                               .over_heap = script_over_heap,
                               .discarded = script_discarded,
                               .fetch_shed = script_fetch_shed,
                               .sockets_leaked = script_sockets_leaked,
                               .export_fault = script_export_fault,
                               .is_fair = true,
                               .sockets = w->sockets,
                               .bodies = w->bodies,
                               .body_wait_ms = (uint64_t)w->launch->config->limits.body_wait_ms,
                               .fetch = &fetch};
    w->vm = script_vm_create(w->loop, &limits, &host, host_bindings_table());
    script_inspector_open(w->vm);
}
