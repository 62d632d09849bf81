/* Each pull asks the module for at most the client's send window. The next pull runs from the event
 * loop, which bounds the work of one VM entry. In the other direction, the sender gets credit only
 * for what the module requests.
 *
 * If the upstream fails while a module reads its body, the client's exchange is aborted regardless
 * of what the module does. A truncated body must never look complete. */
#include "proxy/request/modules/steps/module_stream.h"

#include <assert.h>

#include "core/base/log.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_endpoint.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/base/module_caller.h"
#include "proxy/request/modules/base/module_credential.h"
#include "proxy/request/modules/base/module_error.h"
#include "proxy/request/modules/base/module_headers.h"
#include "proxy/request/modules/body/module_buffer.h"
#include "proxy/request/modules/body/module_event_stream.h"
#include "proxy/request/modules/body/module_memory.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/call/module_websocket.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/next/module_retry.h"
#include "proxy/request/modules/next/module_service.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/modules/next/module_target.h"
#include "proxy/request/modules/steps/proxy_modules.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"

static bool open_body(void *user, enum script_side side)
{
    struct proxy_request *r = user;
    if (side == SCRIPT_UPSTREAM_BODY) {
        r->flow.feeds_upstream =
            r->step == PROXY_MODIFY_RESPONSE || r->step == PROXY_RESPONSE_MODIFIED;
        return r->flow.feeds_upstream;
    }
    /* On a route with a service, the body belongs to the upstream after requestModifier. */
    const bool in_request_modifier =
        r->step == PROXY_MODIFY_REQUEST || r->step == PROXY_REQUEST_MODIFIED;
    r->flow.feeds_request =
        r->flow.feeds_request || in_request_modifier ||
        (r->service == NULL && (r->step == PROXY_REQUEST_HANDLER ||
                                r->step == PROXY_REQUEST_HANDLED || r->step == PROXY_STREAM));
    return r->flow.feeds_request;
}

/* Feeds the start of a request body whose buffering was given up. */
static void feed_buffered(struct proxy_request *r, size_t window)
{
    struct proxy_upload *u = &r->upload;
    const struct str rest = str_skip(buf_str(&u->buffer), u->fed);
    const size_t n = rest.len < window ? rest.len : window;
    u->fed += n;
    module_stream_request_data(r, str_slice(rest, 0, n));
    if (n == rest.len) {
        buf_finish(&u->buffer);
        body_budget_release(&u->claim);
    }
}

static void want(void *user, enum script_side side, size_t window)
{
    struct proxy_request *r = user;
    if (r->step == PROXY_CLOSED || (side == SCRIPT_UPSTREAM_BODY && r->modules->x.awaits_body))
        return;
    if (side == SCRIPT_REQUEST_BODY) {
        r->upload.may_send = true;
        if (r->upload.fed < r->upload.buffer.len)
            feed_buffered(r, window);
        else if (r->upload.ended)
            module_stream_request_end(r);
        else
            proxy_upload_grant(r, window);
    } else if (proxy_attempt_has_more(r)) {
        proxy_attempt_grant(r, window);
    } else if (r->attempt.ended || r->attempt.failed) {
        const bool failed = r->attempt.failed;
        module_stream_upstream_end(r, failed ? exchange_reset_text(r->attempt.reset.code) : NULL);
    }
}

static void cancel(void *user, enum script_side side)
{
    struct proxy_request *r = user;
    if (side == SCRIPT_REQUEST_BODY)
        return; /* data that still arrives within the credit is dropped */
    r->flow.feeds_upstream = false;
    proxy_attempt_cancel(r);
}

static void recall(void *user)
{
    struct proxy_request *r = user;
    if (r->step == PROXY_CLOSED)
        return;
    r->flow.upstream_abandoned = true;
    loop_schedule(r->proxy->loop, &r->wake);
}

static void reject_body(void *user, bool is_slow)
{
    struct proxy_request *r = user;
    if (r->step == PROXY_CLOSED)
        return;
    r->flow.is_body_rejected = true;
    r->flow.is_body_slow = is_slow;
    loop_schedule(r->proxy->loop, &r->wake);
}

void module_stream_reject_body(struct proxy_request *r)
{
    r->flow.is_body_rejected = false;
    if (r->step == PROXY_CLOSED || r->down->end_sent || r->run == NULL)
        return;
    proxy_request_timer_clear(r);
    if (r->down->head_sent) {
        log_warn("proxy", "request %.*s: aborted: no memory for its body (limits.body_memory)",
                 STR_ARG(r->id));
        (void)proxy_request_abort(r, EXCHANGE_CANCELED);
    } else if (r->flow.is_body_slow) {
        (void)module_memory_reject_slow(r);
    } else if (r->modules->x.shortage == SCRIPT_SHORTAGE_HEAP) {
        (void)module_memory_reject_values(r);
    } else {
        (void)module_memory_reject(r);
    }
}

/* Schedules the current step to run after JavaScript has returned. */
static void wake(struct proxy_request *r)
{
    if (!r->running)
        loop_schedule(r->proxy->loop, &r->wake);
}

static void write_chunk(void *user, struct str data)
{
    struct proxy_request *r = user;
    struct proxy_flow *f = &r->flow;
    if (r->step != PROXY_STREAM)
        return;
    if (r->modules->event_stream == NULL)
        module_event_stream_track(r);
    f->credit -= data.len < f->credit ? data.len : f->credit;
    proxy_grpc_send(r, data);
    if (f->credit == 0)
        wake(r);
}

static void finish(void *user, const char *error)
{
    struct proxy_request *r = user;
    r->flow.finished = true;
    r->flow.failed = error != NULL;
    if (error != NULL && r->step != PROXY_CLOSED) {
        const struct proxy_failure f = {.detail = str_of(error), .skip_error_handler = true};
        module_error_record(r, &f);
        if (!proxy_error_report(r, str_of(error))) {
            log_warn("proxy",
                     "request %.*s: aborted: module response stream of route %s failed: %s",
                     STR_ARG(r->id), r->route->model->name, error);
        }
    }
    if (r->step == PROXY_STREAM)
        wake(r);
}

static void disconnect(void *user)
{
    struct proxy_request *r = user;
    finish(r, NULL);
    r->flow.failed = true;
}

static struct str endpoint_id(void *user, bool *has_replicas)
{
    return proxy_endpoint_id(user, has_replicas);
}

const struct script_stream_ops module_stream_flow = {
    .open = open_body,
    .buffer = module_buffer_on_read,
    .set_window = want,
    .cancel = cancel,
    .write = write_chunk,
    .abandon_upstream = recall,
    .finish = finish,
    .disconnect = disconnect,
    .open_routes = module_subrequest_open,
    .may_enter_layer = module_next_may_enter_layer,
    .choose_service = module_service_choose,
    .check_target = module_target_check,
    .choose_target = module_target_choose,
    .fallback_service = module_target_fallback_service,
    .list_endpoints = module_target_list_endpoints,
    .set_caller = module_caller_set,
    .pin_endpoint = module_service_pin_endpoint,
    .endpoint_id = endpoint_id,
    .retry = module_retry_request,
    .remove_credentials = module_credential_remove,
    .hide_client = module_credential_hide_client,
    .claim_header = module_headers_claim,
    .hold_body = module_memory_hold,
    .is_body_admitted = module_memory_is_admitted,
    .reject_body = reject_body,
    .connect_websocket = module_websocket_connect,
    .report_websocket = module_websocket_report,
};

void module_stream_request_data(struct proxy_request *r, struct str data)
{
    if (r->run != NULL)
        script_run_feed(r->run, SCRIPT_REQUEST_BODY, data);
}

void module_stream_request_end(struct proxy_request *r)
{
    if (r->flow.feeds_request && r->run != NULL && r->upload.fed >= r->upload.buffer.len)
        script_run_feed_end(r->run, SCRIPT_REQUEST_BODY, NULL);
}

void module_stream_upstream_data(struct proxy_request *r, struct str data)
{
    if (r->run != NULL)
        script_run_feed(r->run, SCRIPT_UPSTREAM_BODY, data);
}

void module_stream_upstream_end(struct proxy_request *r, const char *error)
{
    if (r->flow.feeds_upstream && r->run != NULL)
        script_run_feed_end(r->run, SCRIPT_UPSTREAM_BODY, error);
}

static enum proxy_action abort_stream(struct proxy_request *r)
{
    return r->attempt.failed ? proxy_attempt_abort_response(r)
                             : proxy_request_abort(r, EXCHANGE_CANCELED);
}

enum proxy_action module_stream_pull(struct proxy_request *r)
{
    struct proxy_flow *f = &r->flow;
    const bool is_broken = f->feeds_upstream && r->attempt.failed;
    if (f->failed || (is_broken && !r->script->handles_body_error))
        return abort_stream(r);
    if (f->finished) {
        if (is_broken)
            proxy_request_count(r, PROXY_COUNTER_UPSTREAM_ERRORS);
        proxy_modules_end(r);
        proxy_grpc_end(r,
                       r->grpc.kind != GRPC_NONE && f->feeds_upstream ? r->attempt.trailers : NULL);
        return PROXY_NEXT;
    }
    const size_t window = proxy_policy_send_space(r);
    if (f->credit > 0 || window == 0)
        return PROXY_SUSPEND;
    f->credit = window;
    script_run_pull(r->run, window);
    if (f->finished)
        return proxy_request_jump(r, PROXY_STREAM);
    if (f->credit == 0)
        loop_schedule(r->proxy->loop, &r->wake);
    return PROXY_SUSPEND;
}
