#include "proxy/request/modules/steps/proxy_modules.h"

#include <assert.h>

#include "config/model/model.h"
#include "core/codec/url.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_country.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_endpoint.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_identity.h"
#include "proxy/request/forward/proxy_mtls.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/base/module_bodies.h"
#include "proxy/request/modules/base/module_bypass.h"
#include "proxy/request/modules/base/module_caller.h"
#include "proxy/request/modules/base/module_conditions.h"
#include "proxy/request/modules/body/module_event_stream.h"
#include "proxy/request/modules/body/module_events.h"
#include "proxy/request/modules/body/module_memory.h"
#include "proxy/request/modules/call/module_breaker.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/call/module_exchange.h"
#include "proxy/request/modules/call/module_finish.h"
#include "proxy/request/modules/call/module_reject.h"
#include "proxy/request/modules/call/module_websocket.h"
#include "proxy/request/modules/call/proxy_program.h"
#include "proxy/request/modules/next/first_event.h"
#include "proxy/request/modules/next/module_continuation.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/next/module_retry.h"
#include "proxy/request/modules/next/module_service.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/modules/next/module_target.h"
#include "proxy/request/modules/next/proxy_fallback.h"
#include "proxy/request/observe/proxy_trace.h"
#include "proxy/request/own_origin.h"
#include "proxy/request/proxy_error.h"
#include "script/script_log_fields.h"

#define ADD_TARGET                                                                                 \
    "add upstream: HOST:PORT beside the module in its site, or service: NAME to the route"

static const struct str no_detail;

static bool decode(struct arena *a, struct str *s)
{
    if (str_index(*s, '%', 0) == s->len)
        return true;
    struct buf b;
    buf_init(&b, s->len);
    bool ok = url_decode(&b, *s, false) && arena_copy(a, buf_str(&b), s);
    buf_finish(&b);
    return ok;
}

bool proxy_modules_set_params(struct proxy_request *r, struct script_exchange *x)
{
    struct arena *a = &r->down->arena;
    if (r->param_count == 0)
        return true;
    struct script_param *params = arena_alloc(a, r->param_count * sizeof(*params));
    if (params == NULL)
        return false;
    for (uint32_t i = 0; i < r->param_count; i++) {
        params[i] = (struct script_param){r->params[i].name, r->params[i].value};
        if (!decode(a, &params[i].value))
            return false;
    }
    x->params = params;
    x->param_count = r->param_count;
    return true;
}

/* Returns the length of the path prefix that is not forwarded. If "/api" is forwarded as "/", that
 * is the whole path. */
static size_t stripped_length(const struct proxy_request *r)
{
    const size_t left = r->path.len > r->upstream_path.len ? r->path.len - r->upstream_path.len : 0;
    return left > 0 && str_eq(r->upstream_path, STR("/")) && r->path.p[r->path.len - 1] != '/'
               ? r->path.len
               : left;
}

/* Shows modules the Upgrade header, so they can detect a WebSocket. Their changes to it are
 * ignored. Modules cannot read compressed messages, so the upstream gets no such offer. */
static bool expose_upgrade(struct proxy_request *r)
{
    const struct str upgrade = proxy_headers_upgrade(r->down->request);
    if (upgrade.len == 0)
        return true;
    if (route_modules_may_read_messages(r->program))
        (void)http_head_remove(&r->headers, STR("Sec-WebSocket-Extensions"));
    return http_head_add(&r->headers, &r->down->arena, STR("Upgrade"), upgrade);
}

static bool fill_exchange(struct proxy_request *r)
{
    const struct http_head *head = r->down->request;
    struct script_exchange *x = &r->modules->x; /* zeroed, or reset for a retry */
    x->segment = r->segment;
    if ((r->segment != NULL && !module_next_prepare(r)) || !expose_upgrade(r))
        return false;
    x->id = r->id;
    x->trace = proxy_trace_id(r);
    proxy_trace_headers(r, &x->traceparent, &x->tracestate);
    x->method = head->method;
    x->path = r->path;
    x->stripped = r->has_raw_path ? 0 : stripped_length(r);
    if (r->has_raw_path)
        x->raw_path = str_slice(head->target, 0, str_index(head->target, '?', 0));
    x->path_flags = r->proxy->options.path_flags;
    x->query = r->query;
    x->host = head->authority;
    x->client_host = client_ip_host(r);
    x->untrusted_origins = own_origin_untrusted;
    x->host_user = r;
    x->secure = client_ip_secure(r);
    x->certificate = proxy_mtls_certificate(r);
    x->tls_cipher = r->down->tls_cipher;
    x->proto = module_call_proto(head->version);
    x->remote_address = client_ip_address(r);
    x->country = client_country_code(r);
    x->client = module_breaker_client(r);
    if (r->caller != NULL)
        x->caller = policy_caller_to_json(r->caller, &r->down->arena);
    x->has_access_log = r->proxy->options.access_log != NULL;
    x->content_length = head->content_length;
    x->request_headers = r->headers;
    x->client_headers = &head->headers;
    x->first_headers = &head->headers;
    x->route = r->route->model;
    module_exchange_show_service(r);
    x->stream_ops = r->proxy->flow;
    x->stream_user = r;
    x->depth = module_subrequest_depth(r);
    if (head->no_body || r->upload.buffered) {
        x->request_body.buffered = true;
        x->request_body.bytes = buf_str(&r->upload.buffer);
    }
    x->request_body.coding = module_bodies_coding(&r->headers);
    x->has_held_response = r->held != NULL;
    if (r->is_continuation && !module_continuation_show(r))
        return false;
    return r->param_count == 0 || proxy_modules_set_params(r, x);
}

/* Returns false if no module can get a response to the request's Range. */
static bool may_see_part(const struct proxy_request *r)
{
    return r->segment != NULL || proxy_request_has_function(r, SCRIPT_RESPONSE_MODIFIER) ||
           route_modules_may_edit_response(r->program);
}

static bool begin_run(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    if (m->repeats == 0)
        arena_init(&m->arena, r->proxy->options.module_memory);
    m->x.arena = &m->arena;
    m->client_range = may_see_part(r) ? http_head_value(&r->headers, STR("Range")) : STR("");
    const bool may_restart = m->client_range.len > 0 || route_modules_may_retry(r->program) ||
                             route_modules_may_await(r->program);
    if ((may_restart && !module_retry_save(r)) || !fill_exchange(r))
        return false;
    r->run = script_run_create(r->program, &m->x);
    r->script = &m->x;
    return proxy_identity_filter_fetches(r, m->x.first_headers, r->run);
}

enum proxy_action proxy_modules_begin(struct proxy_request *r)
{
    if (r->run == NULL && r->modules->repeats > 0) {
        const enum proxy_action action = proxy_program_wait(r);
        if (action != PROXY_NEXT)
            return action;
    }
    const bool ok = r->run != NULL ? fill_exchange(r) : begin_run(r);
    if (!ok)
        return proxy_error_out_of_memory(r);
    if (r->held == NULL || proxy_request_has_next(r) ||
        proxy_request_has_function(r, SCRIPT_REQUEST_MODIFIER))
        return PROXY_NEXT;
    return proxy_request_jump(r, PROXY_RELEASE_RESPONSE);
}

enum proxy_action proxy_modules_modify_request(struct proxy_request *r)
{
    return module_call_begin(r, SCRIPT_REQUEST_MODIFIER);
}

/* The request gets a list of its own. Policies go on changing it, and a module's timer may still
 * write to the module's while the request waits for a connection or a retry. */
static bool take_headers(struct proxy_request *r)
{
    enum { SPARE = 8 }; /* for the headers that later steps add */
    const struct http_headers *from = &r->modules->x.request_headers;
    const uint32_t cap = from->n + SPARE;
    struct http_header *v = arena_alloc_uninit(&r->down->arena, cap * sizeof(*v));
    if (v == NULL)
        return false;
    for (uint32_t i = 0; i < from->n; i++)
        v[i] = from->v[i];
    r->headers = (struct http_headers){.v = v, .n = from->n, .cap = cap};
    return true;
}

/* Applies the modules' changes to the request. Returns false if the result is invalid. */
static bool apply_changes(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    if (x->request_body.streamed && !x->request_body.replaced)
        return false;
    if (x->headers_written && !proxy_headers_sanitize(&x->request_headers))
        return false;
    if (!proxy_headers_sanitize(&x->response_headers))
        return false;
    if (!take_headers(r))
        return false;
    if (x->private_headers.n > 0)
        r->attempt.private_headers = &x->private_headers;
    if (x->removes_trailers)
        proxy_upload_drop_trailers(r);
    if (r->upload.trailers != NULL && x->claimed_headers.n > 0)
        r->upload.trailers = proxy_headers_trailers(r, r->upload.trailers);
    r->method = x->method;
    if (x->path_written)
        r->upstream_path = x->path.len > x->stripped ? str_skip(x->path, x->stripped) : STR("/");
    if (x->query_written) {
        r->query = x->query;
        r->has_query = x->query.len > 0;
    }
    if (x->request_body.replaced) {
        r->upload.replaced = true;
        r->upload.replacement =
            module_bodies_retain(r->modules, SCRIPT_REQUEST_BODY, &x->request_body);
    }
    return true;
}

static enum proxy_action reject_request(struct proxy_request *r)
{
    return module_call_reject_result(r, PROXY_CODE_MODULE_INVALID_REQUEST,
                                     "module produced an invalid request", no_detail);
}

static enum proxy_action check_guards(struct proxy_request *r)
{
    const struct script_exchange *x = &r->modules->x;
    const struct str method = r->down->request->method;
    return x->path_written || x->method.p != method.p ? module_bypass_check(r, x->path, method)
                                                      : PROXY_NEXT;
}

enum proxy_action proxy_modules_request_modified(struct proxy_request *r)
{
    const struct proxy_modules *m = r->modules;
    if (m->pending)
        return PROXY_SUSPEND;
    if (m->x.used_partial && module_conditions_needs_whole(r))
        return module_retry_without_range(r);
    if (m->outcome.status != SCRIPT_OK)
        return module_call_failed(r, PROXY_CODE_MODULE_FAILED, "module failed");
    if (m->x.passes_failure)
        return module_next_pass_failure(r);
    if (m->outcome.responded)
        return module_reject_or_respond(r);
    if (!apply_changes(r))
        return reject_request(r);
    r->modules->has_passed_modifiers = true;
    if (r->held != NULL)
        return proxy_request_has_next(r) ? PROXY_NEXT
                                         : proxy_request_jump(r, PROXY_RELEASE_RESPONSE);
    const enum proxy_action action = proxy_request_has_middleware(r) ? PROXY_NEXT : check_guards(r);
    return action == PROXY_NEXT && m->has_chosen_service ? module_service_check(r) : action;
}

enum proxy_action proxy_modules_fetch_upstream(struct proxy_request *r)
{
    return module_call_begin(r, SCRIPT_FETCH_UPSTREAM);
}

enum proxy_action proxy_modules_upstream_fetched(struct proxy_request *r)
{
    const struct proxy_modules *m = r->modules;
    struct arena *a = &r->down->arena;
    if (m->pending)
        return PROXY_SUSPEND;
    if (m->outcome.status != SCRIPT_OK)
        return module_call_failed(r, PROXY_CODE_MODULE_FAILED, "module failed");
    if (m->outcome.responded)
        return module_reject_or_respond(r);
    if (!apply_changes(r))
        return reject_request(r);
    const enum proxy_action action = check_guards(r);
    if (action != PROXY_NEXT || m->outcome.text.len == 0)
        return action;
    struct err e;
    if (module_target_use_url(r, m->outcome.text, &e) != ERR_OK) {
        struct str detail = {0};
        if (!arena_printf(a, &detail, "fetchUpstream returned an invalid URL: %s: \"%.*s\"", e.msg,
                          STR_ARG(m->outcome.text)))
            detail.len = 0;
        return module_call_reject_result(r, PROXY_CODE_MODULE_INVALID_UPSTREAM,
                                         "fetchUpstream returned an invalid URL", detail);
    }
    return PROXY_NEXT;
}

enum proxy_action proxy_modules_apply_choices(struct proxy_request *r)
{
    const struct str url = r->modules->chosen_url;
    struct err e;
    /* The URL was valid at next(). */
    if (url.len > 0 && r->attempt.url == NULL && module_target_use_url(r, url, &e) != ERR_OK)
        return proxy_error_out_of_memory(r);
    return module_caller_add_headers(r) ? PROXY_NEXT : proxy_error_out_of_memory(r);
}

/* Drops a pending call, so that modules cannot change the response while it is sent. */
void proxy_modules_end(struct proxy_request *r)
{
    struct script_run *run = r->run;
    if (run == NULL)
        return;
    r->run = NULL;
    r->times.cpu_ns += script_run_cpu_ns(run);
    r->modules->pending = false;
    const bool is_disconnected = r->abort_reason != NULL && !r->down->end_sent;
    if (proxy_request_has_function(r, SCRIPT_REQUEST_FINISHED) ||
        script_run_must_queue_cancel(run, is_disconnected))
        module_finish_prepare(r, run);
    if (is_disconnected)
        script_run_cancel(run);
    else
        script_run_detach(run);
    buf_finish(&r->modules->x.response_body);
}

enum proxy_action proxy_modules_handle(struct proxy_request *r)
{
    if (proxy_request_has_function(r, SCRIPT_REQUEST_HANDLER))
        return module_call_begin(r, SCRIPT_REQUEST_HANDLER);
    if (r->is_continuation && r->segment == NULL) {
        return proxy_error_reject(r, PROXY_CODE_LOOP_DETECTED,
                                  "loop detected: a program fetched its request, but no service or "
                                  "handler follows it: " ADD_TARGET,
                                  no_detail);
    }
    enum proxy_action action;
    if (proxy_fallback_enter(r, &action))
        return action;
    return proxy_error_reject(r, PROXY_CODE_NO_HANDLER,
                              "route has neither a service nor a requestHandler",
                              STR("route has neither a service nor a requestHandler: " ADD_TARGET));
}

enum proxy_action proxy_modules_handled(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    if (m->pending)
        return PROXY_SUSPEND;
    if (m->outcome.status != SCRIPT_OK)
        return module_call_failed(r, PROXY_CODE_MODULE_FAILED, "module failed");
    if (!m->outcome.responded && m->x.response_status == 0)
        m->x.response_status = 204;
    return module_reject_or_respond(r);
}

/* The read is rejected only when the request ends or starts over, so its module cannot respond. */
static void abandon_read(struct proxy_request *r)
{
    r->modules->x.awaits_body = false;
    r->modules->x.has_upstream = false;
    if (r->modules->pending)
        script_run_interrupt(r->run);
}

enum proxy_action proxy_modules_error_handler(struct proxy_request *r)
{
    if (r->modules != NULL && r->modules->x.awaits_body)
        abandon_read(r);
    proxy_request_timer_clear(r);
    proxy_attempt_cancel(r);
    r->flow.feeds_upstream = false;
    r->response.file_source = NULL;
    if (r->modules != NULL)
        module_memory_settle(r);
    if (r->run == NULL || !proxy_request_has_function(r, SCRIPT_ERROR_HANDLER) ||
        module_state_is_awaited(r))
        return proxy_request_jump(r, PROXY_ERROR);
    assert(r->modules != NULL);
    if (r->modules->websocket != NULL) /* the handler may return a WebSocket of its own */
        module_websocket_finish(r);
    if (r->attempt.url != NULL)
        r->modules->x.upstream_url = r->attempt.url->text;
    r->modules->x.error_code = proxy_code_name(r->failure.code);
    return module_call_begin(r, SCRIPT_ERROR_HANDLER);
}

enum proxy_action proxy_modules_error_handled(struct proxy_request *r)
{
    const struct proxy_modules *m = r->modules;
    if (m->pending)
        return PROXY_SUSPEND;
    if (m->outcome.status == SCRIPT_OK && m->is_retrying)
        return module_retry_restart(r);
    if (m->outcome.status == SCRIPT_OK)
        return m->outcome.responded ? module_reject_or_respond(r) : PROXY_NEXT;
    return module_call_failed(r, PROXY_CODE_ERROR_HANDLER_FAILED, "errorHandler failed");
}

/* Moves the modules' response body into the response buffer. A streaming module may still read the
 * upstream's buffered body, so that is retained. */
static void move_response_body(struct proxy_modules *m, struct proxy_response *response)
{
    struct script_exchange *x = &m->x;
    if (response->source == PROXY_SOURCE_MODULE && !x->upstream_body.replaced)
        module_bodies_move(&m->sent_bodies[SCRIPT_UPSTREAM_BODY], &response->buffer);
    module_bodies_move(&response->buffer, &x->response_body);
}

bool proxy_modules_build_response(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    struct proxy_response *response = &r->response;
    uint16_t status = x->response_status != 0 ? x->response_status : 200;
    struct http_headers headers = x->response_headers;
    const bool no_body = module_bodies_is_bodiless(r, status);
    const bool has_stream = x->streams_body && !http_head_is_bodiless(STR("GET"), status);
    bool valid = status >= 200 && status <= 999 && proxy_headers_sanitize(&headers);
    response->source =
        valid && x->streams_body && !no_body ? PROXY_SOURCE_MODULE : PROXY_SOURCE_MEMORY;
    move_response_body(r->modules, response);
    if (response->source == PROXY_SOURCE_MEMORY)
        proxy_modules_end(r);
    if (!valid)
        return false;
    response->body = buf_str(&response->buffer);
    response->head = (struct http_head){
        .status = status,
        .reason = http_head_reason(status),
        .headers = headers,
        .content_length =
            has_stream ? x->stream_length : module_bodies_length(response->body, no_body),
        .no_body = no_body,
    };
    if (x->chosen_position != 0 && !no_body && module_subrequest_has_trailers(r))
        response->head.content_length = HTTP_LENGTH_UNKNOWN; /* HTTP/1.1 needs chunks for them */
    return true;
}

void proxy_modules_finish(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    if (m == NULL) {
        route_modules_unref(r->program); /* from RETAIN_PROGRAM */
        r->program = NULL;
        return;
    }
    if (r->endpoint != NULL)
        proxy_endpoint_finish(r);
    if (m->websocket != NULL)
        module_websocket_finish(r);
    if (m->event_stream != NULL)
        module_event_stream_finish(r);
    module_breaker_on_response(r);
    ilist_remove(&m->waiter.node);
    proxy_modules_end(r);
    if (m->x.successor != NULL) {
        module_finish_run(r);
    } else if (m->x.log_fields != NULL) {
        script_log_fields_flush(m->x.log_fields);
        script_log_fields_destroy(m->x.log_fields);
    }
    if (m->next != NULL)
        module_subrequest_end(r);
    first_event_finish(m->opening);
    module_events_finish(m->events);
    buf_finish(&m->x.request_body.written);
    buf_finish(&m->x.upstream_body.written);
    for (size_t i = 0; i < ARRAY_LEN(m->sent_bodies); i++)
        buf_finish(&m->sent_bodies[i]);
    body_budget_release(&m->claim);
    arena_finish(&m->arena);
    route_modules_unref(r->program);
    r->modules = NULL;
    r->program = NULL;
    r->segment = NULL;
    r->functions = 0;
    r->script = NULL;
}
