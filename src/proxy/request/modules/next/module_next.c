#include "proxy/request/modules/next/module_next.h"

#include "http/client/http_client.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/base/module_bypass.h"
#include "proxy/request/modules/body/module_buffer.h"
#include "proxy/request/modules/call/module_canary.h"
#include "proxy/request/modules/next/module_continuation.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/observe/proxy_access_log.h"
#include "proxy/request/observe/proxy_series.h"
#include "proxy/request/proxy_error.h"

static char none[] = "";
static const struct model_service no_service = {.ns = none, .name = none};

bool module_next_prepare(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    if (m->next != NULL) /* the request starts over */
        return true;
    m->next = arena_alloc(&r->down->arena, sizeof(*m->next));
    if (m->next == NULL)
        return false;
    r->pass_trailers = module_subrequest_pass_trailers;
    m->next->query = r->query;
    m->next->stripped_prefix = r->stripped_prefix;
    return r->is_nested || http_head_copy_list(&r->down->arena, &r->headers, &m->next->prepared);
}

/* Returns true if the request can go on by itself. A response that replaces the upstream's would
 * have to close its connection first, and a folder takes the method from the received head. */
static bool needs_no_inner(const struct proxy_request *r)
{
    const struct script_segment *next = r->segment + r->script->layer + 1;
    struct str detail;
    if (!next->is_last || next->functions != 0)
        return false;
    const bool has_content = policy_has(r->policy, POLICY_CONTENT);
    return (r->held != NULL || r->service != NULL || has_content) &&
           !policy_has(r->policy, POLICY_FINAL_RESPONSE) &&
           (!has_content || str_eq(r->method, r->down->request->method)) &&
           !module_bypass_is_found(r, r->segment, r->script->path, &detail);
}

static bool open_inner(struct proxy_request *r)
{
    const struct str path = r->script->path;
    struct http_head head = {
        .method = r->method, .target = path, .upgrade = proxy_headers_upgrade(r->down->request)};
    if (!proxy_headers_adapt_for_modules(r) ||
        (r->has_query && !arena_printf(&r->down->arena, &head.target, "%.*s?%.*s", (int)path.len,
                                       path.p, (int)r->query.len, r->query.p)))
        return false;
    head.headers = r->headers;
    proxy_upload_set_framing(r, &head);
    if (!proxy_grpc_rewrite_request(r, &head))
        return false;
    r->times.attempt_ns = proxy_request_now(r);
    r->attempt.up = module_subrequest_open_inner(
        r, &(struct http_client_request){
               .head = &head, .events = r->proxy->upstream_events, .user = r});
    return r->attempt.up != NULL;
}

void module_next_abandon_upstream(struct proxy_request *r)
{
    static const char text[] = "module did not wait for the upstream";
    if (proxy_request_has_middleware(r) && r->step < PROXY_NEXT_SEGMENT)
        return; /* that step sees the flag */
    r->flow.upstream_abandoned = false;
    if (r->step != PROXY_AWAIT && r->step != PROXY_BACKOFF && r->step != PROXY_AWAIT_INNER &&
        !module_state_is_awaited(r) && !module_buffer_awaits_response(r))
        return;
    proxy_request_timer_clear(r);
    r->failure = (struct proxy_failure){.code = PROXY_CODE_UPSTREAM_CANCELED,
                                        .status = proxy_code_status(PROXY_CODE_UPSTREAM_CANCELED),
                                        .message = text,
                                        .detail = str_of(text)};
    r->step = PROXY_ERROR_HANDLER;
}

enum proxy_action module_next_begin(struct proxy_request *r)
{
    r->modules->next->is_awaited = r->segment->layers > 0;
    if (!r->flow.upstream_abandoned && needs_no_inner(r))
        return r->held != NULL ? proxy_request_jump(r, PROXY_RELEASE_RESPONSE) : PROXY_NEXT;
    r->has_inner = true;
    r->attempt.url = &r->attempt.module_url;
    if (r->service_model == NULL)
        r->service_model = &no_service;
    proxy_series_leave_service(r);
    proxy_request_deadline_clear(r);
    if (r->flow.upstream_abandoned) {
        module_next_abandon_upstream(r);
        return PROXY_JUMP;
    }
    if (!open_inner(r))
        return proxy_error_out_of_memory(r);
    proxy_upload_begin(r);
    return proxy_request_jump(r, PROXY_AWAIT_INNER);
}

/* The client's request is logged, measured and judged once. */
static bool take_report(struct proxy_request *r, const struct proxy_request *inner)
{
    struct arena *a = &r->down->arena;
    r->attempt.status = inner->response.status;
    if (inner->released)
        return true;
    r->times.upstream_ns = inner->times.upstream_ns;
    r->times.module_ns += inner->times.module_ns;
    r->times.cpu_ns +=
        inner->times.cpu_ns + (inner->run != NULL ? script_run_cpu_ns(inner->run) : 0);
    if (r->canary != NULL && inner->canary != NULL)
        r->canary->failed |= inner->canary->failed;
    r->inner_record = proxy_access_log_of_inner(inner, a);
    return inner->attempt.url == NULL ||
           (arena_copy(a, inner->attempt.url->text, &r->attempt.module_url.text) &&
            arena_copy(a, inner->attempt.target, &r->attempt.target));
}

enum proxy_action module_next_await(struct proxy_request *r)
{
    struct proxy_attempt *a = &r->attempt;
    if (a->head == NULL)
        return a->failed ? proxy_attempt_raise(r) : PROXY_SUSPEND;
    const struct proxy_request *inner = module_state_inner(r);
    const struct http_head *head = a->head;
    a->head = &r->response.head; /* the inner request may end before the modules do */
    if (!http_head_copy(&r->down->arena, head, &r->response.head) ||
        (inner != NULL && !take_report(r, inner)))
        return proxy_error_out_of_memory(r);
    struct script_routes *routes = r->modules->next->routes;
    r->modules->x.is_own_error = routes->is_own_error(routes, SCRIPT_POSITION_INNER);
    proxy_upload_pump(r);
    return proxy_request_jump(r, module_buffer_wants_response(r) ? PROXY_BUFFER_RESPONSE
                                                                 : PROXY_MODIFY_RESPONSE);
}

uint16_t module_next_status(const struct proxy_request *r)
{
    const uint16_t before = r->failure.status != 0 ? r->failure.status : r->attempt.status;
    return r->grpc.status != 0 && before != 0 ? before : r->response.head.status;
}

/* --- layers --- */

bool module_next_may_enter_layer(void *request)
{
    struct proxy_request *r = request;
    const struct script_exchange *x = r->script;
    const struct http_headers headers = r->headers;
    struct str detail;
    /* Before the first layer, handlers may have changed more than the headers. */
    if (x->path.p != module_continuation_path(r).p || x->query_written ||
        !str_eq(x->method, r->method))
        return false;
    r->headers = x->request_headers;
    const bool is_bypass = module_bypass_is_found(r, r->segment, x->path, &detail);
    r->headers = headers;
    return !is_bypass;
}

/* A program's fetch() rejects with the failure of its service. */
static void report_to_program(struct proxy_request *r, struct proxy_request *to)
{
    struct proxy_failure f = r->failure;
    if (to == NULL || to->run == NULL || to->segment == NULL || !to->segment->has_program ||
        f.skip_error_handler || f.rejection != NULL || f.code == PROXY_CODE_UPSTREAM_CANCELED)
        return;
    f.log_text = f.allow = f.challenge = (struct str){0};
    if (!arena_copy(&to->down->arena, r->failure.detail, &f.detail))
        return;
    to->modules->next->failure = f;
    to->modules->x.has_failure = true;
    if (to == r || r->is_inner)
        to->modules->x.failure = f.detail;
}

/* The running layer has failed or rejected, so the one around it gets the failure. */
static void leave_layer(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    if (m->pending)
        script_run_interrupt(r->run);
    r->flow.feeds_upstream = false;
    r->flow.upstream_abandoned = false;
    script_run_feed_end(r->run, SCRIPT_UPSTREAM_BODY, "the middleware has failed");
    if (r->service_model == NULL)
        r->service_model = &no_service;
    if (m->x.rejection != NULL) { /* r->failure has it */
        m->x.rejection = NULL;
        m->x.response_sent = false;
        m->x.response_status = 0;
        m->x.response_headers.n = 0;
    }
    m->x.layer--;
    m->next->is_awaited = true;
}

void module_next_on_failure(struct proxy_request *r)
{
    if (r->segment != NULL && r->run != NULL && r->modules->x.layer > 0 &&
        !r->modules->next->is_awaited)
        leave_layer(r);
    if (module_state_is_awaited(r))
        report_to_program(r, r);
    else if (r->is_continuation && !r->is_service_call)
        report_to_program(r, *r->outer);
}

enum proxy_action module_next_pass_failure(struct proxy_request *r)
{
    r->modules->x.passes_failure = false;
    r->failure = r->modules->next->failure;
    return proxy_request_jump(r, PROXY_ERROR_HANDLER);
}
