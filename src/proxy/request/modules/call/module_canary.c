#include "proxy/request/modules/call/module_canary.h"

#include <stdio.h>

#include "config/model/fields/scalar.h"
#include "config/model/model.h"
#include "core/base/hash.h"
#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_canary.h"
#include "proxy/catalog/catalog_lookup.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/modules/call/module_breaker.h"
#include "proxy/request/modules/call/proxy_program.h"
#include "script/jsc/jsc_library.h"
#include "script/script.h"

enum { WARMUP_REQUESTS = 10, SERVER_ERROR = 500 };

static struct node_canaries *canary_table(const struct proxy_request *r)
{
    return node_segment_canaries(r->proxy->options.node);
}

static struct node_canaries_id id_of(const struct proxy_request *r, uint64_t key, struct str module)
{
    return (struct node_canaries_id){key, r->route->model->ns, r->route->model->name, module};
}

static void roll_back(struct proxy_request *r, uint64_t key, struct str module,
                      struct str version_of, const char *why)
{
    const struct model_route *route = r->route->model;
    if (!node_canaries_roll_back(canary_table(r), key, (uint64_t)now_wall_ms()))
        return; /* another worker already did */
    const struct node_canaries_id id = id_of(r, key, module);
    node_canaries_explain(canary_table(r), &id, why, (uint64_t)now_wall_ms());
    proxy_request_count(r, PROXY_COUNTER_VERSIONS_RETURNED);
    log_warn("proxy",
             "canary module %s/%.*s is rolled back on route %s, which now uses only %.*s: %s; "
             "update the canary to try again",
             route->ns, STR_ARG(module), route->name,
             STR_ARG(catalog_route_module_label(r->route, version_of)), why);
}

/* Any number of requests may wait for a program to start. */
static bool is_warm(const struct route_modules *program, uint32_t *requests)
{
    return program != NULL && !script_start_is_pending(program) && (*requests)++ >= WARMUP_REQUESTS;
}

struct route_modules *module_canary_choose(struct proxy_request *r)
{
    struct catalog_route *route = proxy_program_route(r);
    struct catalog_canary *t = catalog_route_canary(route);
    const struct model_module *m = t->module;
    struct route_modules *program = NULL;
    struct err e = {0};
    if (r->proxy->options.node == NULL || t->link_failed ||
        node_canaries_is_rolled_back(canary_table(r), t->key))
        return NULL;
    const struct str caller = r->caller != NULL ? r->caller->id : client_ip_address(r);
    const bool is_new = traffic_selector_matches(&t->selector, r->down->request, caller);
    if (is_new)
        program = catalog_route_link_canary(route, t, catalog_lookup_vm(r->proxy->catalog), &e);
    if (is_new && program == NULL) {
        if (jsc_library_runs_modules(NULL)) /* otherwise the stable version fails too */
            roll_back(r, t->key, str_of(m->name), str_of(m->version_of), e.msg);
        return NULL;
    }
    struct arena *a = &r->down->arena;
    struct module_canary *state = arena_alloc(a, sizeof(*state));
    if (state == NULL || !arena_copy(a, str_of(m->name), &state->module) ||
        !arena_copy(a, str_of(m->version_of), &state->version_of))
        return program; /* the request is not sampled */
    state->key = t->key;
    state->is_canary = is_new;
    state->is_warm = is_warm(is_new ? program : route->program, &t->request_counts[is_new]);
    state->limits = t->limits;
    state->share = (double)m->share / (100 * SCALAR_PERCENT);
    state->caller = hash_bytes(t->key, module_breaker_client(r));
    r->canary = state;
    return program;
}

void module_canary_on_response(struct proxy_request *r)
{
    const struct http_head *upstream = r->attempt.head;
    const bool upstream_failed =
        r->failure.status != 0 || (upstream != NULL && upstream->status >= SERVER_ERROR);
    if (r->response.status >= SERVER_ERROR && !upstream_failed)
        r->canary->failed = true;
    r->canary->latency_ns = proxy_request_now(r) - r->times.begin_ns;
}

static struct canary_window_request sample_of(const struct proxy_request *r,
                                              const struct module_canary *t)
{
    const bool is_cut =
        r->truncated && !r->response.tunnel && r->failure.code != PROXY_CODE_CREDENTIAL_REVOKED;
    return (struct canary_window_request){
        .caller = t->caller,
        .outcome = t->failed || is_cut ? VERDICT_ERRORS : verdict_rule_of(r->response.status),
        .is_own_error = t->failed,
        .is_timed = t->is_warm,
        .latency_us = (t->latency_ns != 0 ? t->latency_ns : r->times.duration_ns) / NS_PER_US,
        .cpu_us = r->times.cpu_ns / NS_PER_US,
    };
}

/* Adds the field that governs the rule. */
static void describe(const struct verdict *v, const struct verdict_limits *limits,
                     char out[NODE_CANARIES_REASON_SIZE])
{
    static const char *const fields[] = {[VERDICT_ERRORS] = "maxErrors",
                                         [VERDICT_CLIENT_ERRORS] = "onClientErrors",
                                         [VERDICT_REJECTIONS] = "onRejections",
                                         [VERDICT_LATENCY] = "onLatency",
                                         [VERDICT_CPU] = "maxCpu"};
    if (v->rule == VERDICT_ERRORS || v->rule == VERDICT_CPU) {
        (void)snprintf(out, NODE_CANARIES_REASON_SIZE, "%s (%s %.10g)", v->text, fields[v->rule],
                       v->rule == VERDICT_CPU ? limits->max_cpu : limits->max_errors);
    } else {
        (void)snprintf(out, NODE_CANARIES_REASON_SIZE, "%s (%s)", v->text, fields[v->rule]);
    }
}

/* Not inlined, so that other requests do not pay for its stack frame. */
__attribute__((noinline)) void module_canary_end(struct proxy_request *r)
{
    const struct module_canary *t = r->canary;
    const struct canary_window_request sample = sample_of(r, t);
    const struct node_canaries_id id = id_of(r, t->key, t->module);
    struct canary_window *w = node_canaries_window(canary_table(r), &id, (uint64_t)now_wall_ms());
    struct verdict v;
    char why[NODE_CANARIES_REASON_SIZE];
    r->canary = NULL;
    if (w == NULL)
        return;
    canary_window_expect_stable(w, t->share);
    if (!t->is_canary) {
        canary_window_add_stable(w, &sample);
    } else if (canary_window_add_canary(w, &sample, &t->limits, &v)) {
        describe(&v, &t->limits, why);
        roll_back(r, t->key, t->module, t->version_of, why);
    }
}
