#include "proxy/request/modules/next/module_retry.h"

#include "proxy/catalog/catalog_service.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_balancer.h"
#include "proxy/request/forward/proxy_endpoint.h"
#include "proxy/request/forward/proxy_identity.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/call/module_exchange.h"
#include "proxy/request/modules/call/proxy_program.h"
#include "proxy/request/modules/next/module_service.h"
#include "proxy/request/modules/next/proxy_fallback.h"
#include "proxy/request/observe/proxy_series.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"

enum { RETRIES_MAX = 8 };

/* The parts of the request that modules and later policies change. */
struct module_retry {
    struct http_headers headers;
    struct str method;
    struct str query;
    bool has_query;
    struct str upstream_path;
    struct str stripped_prefix;
    struct str service; /* NUL-terminated; empty: none */
    uint8_t backend;
};

bool module_retry_save(struct proxy_request *r)
{
    struct arena *a = &r->down->arena;
    struct module_retry *saved = arena_alloc(a, sizeof(*saved));
    if (saved == NULL)
        return false;
    *saved = (struct module_retry){
        .method = r->method,
        .query = r->query,
        .has_query = r->has_query,
        .upstream_path = r->upstream_path,
        .stripped_prefix = r->stripped_prefix,
        .backend = r->backend,
    };
    r->modules->saved = saved;
    return http_head_copy_list(a, &r->headers, &saved->headers) &&
           (r->service == NULL || arena_copy(a, proxy_backend_name(r), &saved->service));
}

bool module_retry_request(void *request)
{
    struct proxy_request *r = request;
    struct proxy_modules *m = r->modules;
    const bool has_body = r->upload.buffered || r->down->request->no_body;
    m->is_retrying = m->saved != NULL && route_modules_may_retry(r->program) &&
                     m->retries < RETRIES_MAX && has_body && !m->x.response_sent &&
                     !(r->grpc.expired && module_service_keeps_deadline(r));
    return m->is_retrying;
}

static void discard_attempt(struct proxy_request *r)
{
    proxy_request_timer_clear(r);
    proxy_attempt_cancel(r);
    proxy_balancer_end(r); /* a connection that a module's WebSocket has adopted still counts */
    proxy_series_end_attempt(r,
                             r->failure.status != 0 ? r->failure.status : r->response.head.status);
    r->flow.feeds_upstream = false;
    script_run_feed_end(r->run, SCRIPT_UPSTREAM_BODY, "the request is retried");
    if (r->policy != NULL)
        proxy_policy_restart(r);
    buf_finish(&r->response.buffer);
    r->response = (struct proxy_response){0};
    r->attempt = (struct proxy_attempt){0};
    r->has_inner = false;
    if (r->endpoint != NULL)
        proxy_endpoint_finish(r);
    r->failure = (struct proxy_failure){0};
    r->times.head_ns = 0;
}

static enum proxy_action restore(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    const struct module_retry *saved = m->saved;
    m->is_retrying = false;
    m->has_chosen_service = false;
    discard_attempt(r);
    proxy_fallback_leave(r);
    r->method = saved->method;
    r->query = saved->query;
    r->has_query = saved->has_query;
    r->upstream_host = (struct str){0};
    r->upstream_path = saved->upstream_path;
    r->stripped_prefix = saved->stripped_prefix;
    r->added_prefix_len = 0;
    r->headers_complete = false;
    r->upload.replaced = false;
    if (saved->service.len == 0)
        module_service_clear(r);
    else if (!module_service_use(r, saved->service))
        return proxy_backend_reject_missing(r);
    r->backend = saved->backend;
    const bool ok = http_head_copy_list(&r->down->arena, &saved->headers, &r->headers);
    module_exchange_reset(r);
    return ok ? proxy_request_jump(r, PROXY_START_MODULES) : proxy_error_out_of_memory(r);
}

enum proxy_action module_retry_restart(struct proxy_request *r)
{
    r->modules->retries++;
    proxy_request_count(r, PROXY_COUNTER_RETRIES);
    return restore(r);
}

enum proxy_action module_retry_without_range(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    (void)http_head_remove(&m->saved->headers, STR("Range"));
    (void)http_head_remove(&m->saved->headers, STR("If-Range"));
    m->client_range = (struct str){0};
    m->is_partial = false;
    m->has_passed_modifiers = false;
    r->times.cpu_ns += script_run_cpu_ns(r->run);
    script_run_detach(r->run);
    buf_finish(&m->x.response_body);
    m->x.streams_body = false;
    m->x.chosen_position = 0;
    r->run = script_run_create(r->program, &m->x);
    return proxy_identity_filter_fetches(r, m->x.first_headers, r->run)
               ? restore(r)
               : proxy_error_out_of_memory(r);
}

enum proxy_action module_retry_repeat(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    const enum proxy_action action = restore(r);
    if (r->step != PROXY_START_MODULES)
        return action;
    m->repeats++;
    m->has_passed_modifiers = false;
    r->times.cpu_ns += script_run_cpu_ns(r->run);
    script_run_destroy(r->run);
    r->run = NULL;
    buf_finish(&m->x.response_body);
    return proxy_program_renew(r);
}
