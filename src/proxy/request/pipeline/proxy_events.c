#include "proxy/request/pipeline/proxy_events.h"

#include <assert.h>

#include "core/base/container.h"
#include "core/base/log.h"
#include "proxy/request/diagnose/request_trace.h"
#include "proxy/request/downstream/proxy_limits.h"
#include "proxy/request/downstream/response_spool.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/forward/proxy_latency.h"
#include "proxy/request/forward/proxy_tunnel.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/forward/upload_spool.h"
#include "proxy/request/modules/body/module_buffer.h"
#include "proxy/request/modules/body/module_events.h"
#include "proxy/request/modules/call/module_websocket.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/steps/module_file.h"
#include "proxy/request/modules/steps/module_stream.h"
#include "proxy/request/observe/proxy_access_log.h"
#include "proxy/request/observe/proxy_trace.h"
#include "proxy/request/pipeline/proxy_end.h"
#include "proxy/request/pipeline/proxy_steps.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"

enum { INTERIM_RESPONSES_MAX = 16 }; /* 1xx responses forwarded per request */

/* --- the client's exchange --- */

/* Returns true once the request body has no reader. */
static bool is_decided(const struct proxy_request *r)
{
    return r->step == PROXY_CLOSED || (r->step == PROXY_ERROR_PAGE && !module_state_is_awaited(r));
}

static void on_client_data(struct exchange *x, struct str data)
{
    struct proxy_request *r = x->user;
    assert(data.len <= r->upload.credit);
    r->upload.credit -= data.len;
    if (is_decided(r))
        return;
    proxy_tunnel_touch(r);
    if (!proxy_upload_receive(r, data.len) || !proxy_grpc_receive(r, &data)) {
        proxy_steps_run(r);
    } else if (r->upload.buffering) {
        module_buffer_request_data(r, data);
        proxy_steps_run(r);
    } else if (r->step == PROXY_SPOOL_REQUEST) {
        upload_spool_data(r, data);
        proxy_steps_run(r);
    } else if (r->flow.feeds_request) {
        module_stream_request_data(r, data);
    } else {
        if (r->step == PROXY_AWAIT)
            proxy_attempt_progress(r);
        proxy_upload_data(r, data);
    }
}

static void on_client_end(struct exchange *x, const struct http_headers *trailers)
{
    struct proxy_request *r = x->user;
    if (is_decided(r))
        return;
    if (!proxy_grpc_receive_end(r)) {
        proxy_steps_run(r);
        return;
    }
    proxy_upload_end(r, trailers);
    if (r->upload.buffering || r->step == PROXY_SPOOL_REQUEST)
        proxy_steps_run(r);
    else if (r->flow.feeds_request)
        module_stream_request_end(r);
    else
        proxy_upload_pump(r);
}

static void on_client_writable(struct exchange *x)
{
    struct proxy_request *r = x->user;
    if (r->response.spool != NULL)
        response_spool_send(r);
    if (r->step == PROXY_RELAY && !r->flow.is_watched)
        proxy_attempt_pull(r);
    else
        proxy_steps_run(r);
}

static void on_client_reset(struct exchange *x, const struct exchange_reset *why)
{
    struct proxy_request *r = x->user;
    log_debug("proxy", "request %.*s ended by the client in step %s: %s", STR_ARG(r->id),
              proxy_request_step_name(r), exchange_reset_text(why->code));
    proxy_end_reset(r, why->code);
}

static void on_client_done(struct exchange *x)
{
    proxy_end_done(x->user);
}

static const struct exchange_events client_events = {
    .on_data = on_client_data,
    .on_end = on_client_end,
    .on_writable = on_client_writable,
    .on_reset = on_client_reset,
    .on_done = on_client_done,
};

/* --- the upstream's exchange --- */

static void on_info(struct exchange *up, const struct http_head *head)
{
    struct proxy_request *r = up->user;
    if (head->status == 100)
        proxy_upload_continue(r);
    else if (r->attempt.interim_count++ < INTERIM_RESPONSES_MAX &&
             r->down->request->version != HTTP_1_0)
        exchange_send_info(r->down, head);
}

static void on_head(struct exchange *up, const struct http_head *head)
{
    struct proxy_request *r = up->user;
    r->attempt.head = head;
    r->attempt.status = head->status;
    r->times.head_ns = proxy_request_now(r) - r->times.attempt_ns;
    r->times.upstream_ns += r->times.head_ns;
    proxy_trace_attempt_end(r, head->status);
    proxy_steps_run(r);
}

static void on_data(struct exchange *up, struct str data)
{
    struct proxy_request *r = up->user;
    assert(data.len <= r->attempt.credit);
    r->attempt.credit -= data.len;
    if (!proxy_attempt_receive(r, data.len)) {
        module_stream_upstream_end(r, exchange_reset_text(r->attempt.reset.code));
        proxy_steps_run(r);
    } else if (r->response.buffering) {
        module_buffer_response_data(r, data);
        proxy_steps_run(r);
    } else if (r->flow.feeds_upstream) {
        module_stream_upstream_data(r, data);
    } else if (r->step == PROXY_RELAY && r->flow.is_watched) {
        module_events_data(r, data);
        proxy_steps_run(r);
    } else if (r->step == PROXY_RELAY) {
        proxy_tunnel_touch(r);
        proxy_grpc_send(r, data);
        proxy_attempt_pull(r);
    }
}

/* Returns true if on_data() would pass the body to the client without looking at it. */
static bool is_relayed_unread(const struct proxy_request *r)
{
    return r->step == PROXY_RELAY && !r->response.buffering && !r->flow.feeds_upstream &&
           !r->flow.is_watched && r->filters == NULL && r->grpc.kind == GRPC_NONE &&
           r->grpc.scanned == GRPC_NONE;
}

static size_t on_bulk(struct exchange *up, const struct bulk_transfer_source *from, uint64_t max)
{
    struct proxy_request *r = up->user;
    const uint64_t limit = (uint64_t)r->service_model->max_response_body;
    if (!is_relayed_unread(r) || (limit > 0 && r->attempt.received + max > limit))
        return 0;
    const size_t n = exchange_transfer(r->down, from, max);
    r->attempt.received += n;
    return n;
}

/* Copies the trailers unless they are relayed immediately, because the upstream exchange may end
 * first. */
static const struct http_headers *retain_trailers(struct proxy_request *r,
                                                  const struct http_headers *trailers)
{
    if (trailers == NULL || trailers->n == 0)
        return NULL;
    if (r->step == PROXY_RELAY && !r->flow.is_watched)
        return trailers;
    const struct http_head head = {.headers = *trailers};
    struct http_head *copy = arena_alloc(&r->down->arena, sizeof(*copy));
    return copy != NULL && http_head_copy(&r->down->arena, &head, copy) ? &copy->headers : NULL;
}

static void on_end(struct exchange *up, const struct http_headers *trailers)
{
    struct proxy_request *r = up->user;
    r->attempt.ended = true;
    r->attempt.trailers = retain_trailers(r, trailers);
    if (r->attempt.balancer.pending_us != 0)
        proxy_latency_on_body_end(r); /* now, because the trailers may be borrowed */
    module_stream_upstream_end(r, NULL);
    proxy_steps_run(r);
}

static void on_writable(struct exchange *up)
{
    struct proxy_request *r = up->user;
    proxy_upload_pump(r);
    if (r->step == PROXY_AWAIT)
        proxy_attempt_progress(r);
}

static void on_reset(struct exchange *up, const struct exchange_reset *why)
{
    struct proxy_request *r = up->user;
    proxy_attempt_on_reset(r, why);
    module_stream_upstream_end(r, exchange_reset_text(why->code));
    proxy_steps_run(r);
}

static void on_done(struct exchange *up)
{
    proxy_attempt_on_done(up->user);
}

const struct exchange_events proxy_events_upstream = {
    .on_info = on_info,
    .on_head = on_head,
    .on_data = on_data,
    .on_bulk = on_bulk,
    .on_end = on_end,
    .on_writable = on_writable,
    .on_reset = on_reset,
    .on_done = on_done,
};

/* --- wakeups and timers --- */

static void on_wake(struct loop_task *t)
{
    struct proxy_request *r = container_of(t, struct proxy_request, wake);
    if (r->flow.upstream_abandoned)
        module_next_abandon_upstream(r);
    if (r->flow.is_body_rejected)
        module_stream_reject_body(r);
    if (r->response.file_source != NULL)
        module_file_feed(r);
    if (r->upload.spool != NULL)
        upload_spool_on_wake(r);
    if (r->response.spool != NULL)
        response_spool_send(r);
    proxy_steps_run(r);
}

/* Handles the deadline of the whole request. */
static void on_deadline(struct proxy_request *r)
{
    const char *text = "request exceeded the service's totalTimeout";
    if (r->grpc.uses_client_deadline)
        text = "request exceeded its grpc-timeout";
    else if (r->route->model->forwarding.total_timeout_ns > 0)
        text = "request exceeded the route's totalTimeout";
    r->grpc.expired = true;
    proxy_request_deadline_clear(r);
    if (r->step == PROXY_CLOSED || r->down->end_sent)
        return;
    proxy_request_timer_clear(r);
    if (r->down->head_sent) {
        log_warn("proxy", "request %.*s: aborted: %s", STR_ARG(r->id), text);
        (void)proxy_request_abort(r, EXCHANGE_TIMEOUT);
    } else if (r->step == PROXY_AWAIT || r->step == PROXY_BACKOFF ||
               module_buffer_awaits_response(r)) {
        proxy_attempt_expire(r);
        (void)proxy_error_raise(r, PROXY_CODE_DEADLINE_EXCEEDED, text, (struct str){0});
    } else {
        /* A module is running or the request body is being buffered: skip errorHandler. */
        (void)proxy_error_reject(r, PROXY_CODE_DEADLINE_EXCEEDED, text, (struct str){0});
    }
    proxy_steps_run(r);
}

void proxy_events_on_lease_revoked(struct proxy_lease *lease)
{
    struct proxy_request *r = lease->user;
    if (r->step == PROXY_CLOSED || (r->down->end_sent && !r->response.tunnel))
        return;
    proxy_request_timer_clear(r);
    if (r->down->head_sent) {
        log_warn("proxy", "request %.*s: aborted: service %s is no longer shared", STR_ARG(r->id),
                 lease->name);
        (void)proxy_request_abort(r, EXCHANGE_CANCELED);
    } else {
        (void)proxy_backend_reject_missing(r);
    }
    proxy_steps_run(r);
}

/* Step ERROR aborts a response that has begun. A module's WebSocket gets a close frame instead. */
void proxy_events_on_caller_revoked(struct proxy_request *r, const char *why)
{
    const struct proxy_failure f = {.code = PROXY_CODE_CREDENTIAL_REVOKED,
                                    .status = proxy_code_status(PROXY_CODE_CREDENTIAL_REVOKED),
                                    .message = why,
                                    .detail = str_of(why),
                                    .challenge = STR("Bearer realm=\"dgate\""),
                                    .skip_error_handler = true};
    if (r->response.tunnel && r->flow.is_websocket) {
        r->failure = f;
        module_websocket_revoke(r, f.detail);
        return;
    }
    (void)proxy_error_fail(r, &f);
    proxy_steps_run(r);
}

void proxy_events_on_timer(struct timeout *t)
{
    struct proxy_timer *timer = container_of(t, struct proxy_timer, timeout);
    struct proxy_request *r = timer->user;
    assert(r != NULL);
    if (timer == r->deadline) {
        on_deadline(r);
        return;
    }
    r->timer_fired = true;
    proxy_steps_run(r);
}

/* --- request start --- */

static void choose_id(struct proxy_request *r)
{
    const struct http_header *sent =
        http_head_find(&r->down->request->headers, HTTP_HEADER_X_REQUEST_ID);
    if (sent != NULL && request_id_is_valid(sent->value)) {
        r->id = sent->value;
        return;
    }
    request_id_generate(&r->proxy->ids, r->generated_id);
    r->id = (struct str){r->generated_id, sizeof(r->generated_id)};
}

struct proxy_request *proxy_events_create_request(struct proxy *p, struct exchange *x)
{
    struct proxy_request *r = arena_alloc(&x->arena, sizeof(*r));
    if (r == NULL)
        return NULL;
    r->proxy = p;
    r->down = x;
    r->wake.run = on_wake;
    x->user = r;
    x->events = &client_events;
    r->began_ms = loop_now_ms(p->loop);
    r->method = x->request->method;
    proxy_limits_init(r);
    p->stats.active++;
    r->times.begin_ns = proxy_request_now(r);
    proxy_access_log_begin(r);
    choose_id(r);
    proxy_trace_begin(r);
    request_trace_begin(r);
    proxy_upload_init(r);
    return r;
}

/* The request's arena is exhausted, so the headers live on the stack. */
static void respond_out_of_memory(struct exchange *x)
{
    const enum proxy_code code = PROXY_CODE_REQUEST_MEMORY_EXCEEDED;
    struct http_header header = {STR(PROXY_CODE_HEADER), str_of(proxy_code_name(code)),
                                 HTTP_HEADER_OTHER};
    const struct http_headers headers = {.v = &header, .n = 1, .cap = 1};
    exchange_respond(x, proxy_code_status(code), &headers, STR("text/plain"),
                     STR("out of request memory\n"));
}

void proxy_events_start(struct proxy *p, struct exchange *x)
{
    p->stats.counts[PROXY_COUNTER_REQUESTS]++;
    struct proxy_request *r = proxy_events_create_request(p, x);
    if (r == NULL) {
        exchange_detach(x);
        p->stats.counts[PROXY_COUNTER_RESPONSES_5XX]++;
        respond_out_of_memory(x);
        return;
    }
    proxy_steps_run(r);
}
