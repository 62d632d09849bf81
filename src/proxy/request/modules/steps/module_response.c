#include "proxy/request/modules/steps/module_response.h"

#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/modules/base/module_bodies.h"
#include "proxy/request/modules/base/module_conditions.h"
#include "proxy/request/modules/body/module_buffer.h"
#include "proxy/request/modules/body/module_events.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/call/module_reject.h"
#include "proxy/request/modules/call/module_websocket.h"
#include "proxy/request/modules/next/first_event.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/next/module_retry.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/modules/steps/proxy_modules.h"
#include "proxy/request/proxy_error.h"

static const struct str no_detail;

/* Returns true for a 206 that lacks part of the body. "bytes 0-9/10" is complete (RFC 9110 section
 * 14.4). */
static bool is_partial_content(const struct http_head *head)
{
    const struct http_header *f = http_head_find_name(&head->headers, STR("Content-Range"));
    uint64_t last = 0;
    uint64_t size = 0;
    if (head->status != 206 || f == NULL || !str_starts(f->value, STR("bytes 0-")))
        return head->status == 206;
    const struct str range = str_skip(f->value, STR("bytes 0-").len);
    const size_t slash = str_index(range, '/', 0);
    return slash == range.len || !str_to_u64(str_slice(range, 0, slash), INT64_MAX, &last) ||
           !str_to_u64(str_skip(range, slash + 1), INT64_MAX, &size) || last + 1 != size;
}

enum proxy_action module_response_offer(struct proxy_request *r)
{
    struct proxy_response *response = &r->response;
    const struct http_head head = response->head;
    const bool is_file = response->source == PROXY_SOURCE_FILE;
    const struct str body = is_file || head.no_body ? (struct str){0} : response->body;
    if (r->segment != NULL) /* so that the lack of memory is not offered in turn */
        r->modules->next->is_awaited = false;
    if (!http_head_copy(&r->down->arena, &head, &response->head))
        return proxy_error_out_of_memory(r);
    buf_finish(&response->buffer);
    buf_init(&response->buffer, body.len);
    (void)!buf_add(&response->buffer, body);
    response->buffering = false;
    if (response->responder != PROXY_RESPONDER_UPSTREAM)
        r->attempt.head = NULL;
    r->attempt.ended = !is_file;
    r->attempt.trailers = NULL;
    return proxy_request_jump(r, is_file && module_buffer_wants_response(r)
                                     ? PROXY_BUFFER_RESPONSE
                                     : PROXY_MODIFY_RESPONSE);
}

/* The first responseModifier takes the headers and the body: see script/runs/script_handover.h. */
enum proxy_action module_response_offer_own(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    struct proxy_response *response = &r->response;
    x->is_own_error = false;
    x->response_sent = true;
    x->response_status = x->response_status != 0 ? x->response_status : 200;
    response->head =
        (struct http_head){.status = x->response_status,
                           .reason = http_head_reason(x->response_status),
                           .version = HTTP_1_1,
                           .no_body = module_bodies_is_bodiless(r, x->response_status)};
    response->body = (struct str){0};
    response->responder = PROXY_RESPONDER_MODULE;
    response->source = PROXY_SOURCE_MEMORY;
    return module_response_offer(r);
}

enum proxy_action module_response_begin(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    const struct proxy_response *response = &r->response;
    x->has_upstream = true;
    if (r->segment != NULL)
        r->modules->next->is_awaited = false;
    x->upstream_url = r->attempt.url != NULL ? r->attempt.url->text : (struct str){0};
    x->upstream_query = str_skip(r->attempt.target, str_index(r->attempt.target, '?', 0));
    if (x->upstream_query.len > 0)
        x->upstream_query = str_skip(x->upstream_query, 1);
    x->upstream_status = response->head.status;
    x->upstream_reason = response->head.reason;
    x->upstream_proto = module_call_proto(response->head.version);
    x->upstream_length = response->head.content_length;
    x->upstream_headers = response->head.headers;
    if (r->attempt.trailers != NULL)
        x->upstream_trailers = *r->attempt.trailers;
    bool complete = response->head.no_body || response->head.status == 101 || r->attempt.ended;
    buf_finish(&x->upstream_body.written);
    x->upstream_body = (struct script_body){
        .buffered = complete,
        .bodiless = module_bodies_is_bodiless(r, response->head.status),
        .coding = module_bodies_coding(&response->head.headers),
        .bytes = buf_str(&response->buffer),
    };
    r->modules->is_partial = is_partial_content(&response->head);
    return module_call_begin(r, SCRIPT_RESPONSE_MODIFIER);
}

/* Returns true if a module replaced the upstream's body. */
static bool replaced_body(const struct script_exchange *x)
{
    return x->upstream_body.replaced || x->streams_body;
}

/* Applies the modules' changes to the response. Returns false if the result is invalid. */
static bool apply_changes(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    struct proxy_response *response = &r->response;
    const bool was_part = response->head.status == 206 && x->upstream_status == 206;
    if (was_part && replaced_body(x) &&
        http_head_find_name(&x->upstream_headers, STR("Content-Range")) == NULL)
        x->upstream_status = 200;
    struct http_headers headers = x->upstream_headers;
    if (x->headers_written && !proxy_headers_sanitize(&headers))
        return false;
    if (!proxy_headers_sanitize(&x->response_headers))
        return false;
    response->head.headers = headers;
    if (response->head.status == 101) {
        if (x->upstream_status == 101)
            return x->upstream_body.bytes.len == 0 && !x->streams_body;
        response->head.no_body = true; /* the upgraded protocol's data is not forwarded */
    }
    if (x->upstream_status < 200 || x->upstream_status > 999)
        return false;
    if (x->upstream_status != response->head.status) {
        response->head.reason = http_head_reason(x->upstream_status);
        response->head.upgrade = STR("");
    }
    bool was_empty = response->head.no_body && !module_bodies_is_bodiless(r, x->upstream_status);
    response->head.status = x->upstream_status;
    response->head.no_body = module_bodies_is_bodiless(r, response->head.status);
    response->head.ends_message = response->head.ends_message && !replaced_body(x);

    bool gathered = x->upstream_body.buffered && r->attempt.trailers == NULL && !was_empty &&
                    !response->head.no_body;
    if (x->upstream_body.replaced || gathered || was_empty) {
        response->head.content_length =
            module_bodies_length(x->upstream_body.bytes, response->head.no_body);
    } else if (x->upstream_body.bodiless && x->upstream_body.was_read) {
        response->head.content_length = HTTP_LENGTH_UNKNOWN; /* GET may produce a different body */
    }
    if (x->upstream_body.replaced || x->upstream_body.buffered ||
        (response->source == PROXY_SOURCE_FILE && response->head.no_body))
        response->source = PROXY_SOURCE_MEMORY;
    response->body = module_bodies_retain(r->modules, SCRIPT_UPSTREAM_BODY, &x->upstream_body);
    if (x->streams_body) {
        response->source = response->head.no_body ? PROXY_SOURCE_MEMORY : PROXY_SOURCE_MODULE;
        response->head.content_length = response->head.no_body ? -1 : x->stream_length;
    }
    return true;
}

/* Returns an error message if modules mishandled the upstream's body, or empty. */
static struct str validate_body(const struct proxy_request *r)
{
    const struct script_exchange *x = &r->modules->x;
    if (x->upstream_body.streamed && !replaced_body(x))
        return STR("responseModifier consumed the upstream's body without setting a new one");
    if (x->watch.members.len > 0 && x->streams_body)
        return STR("a response whose events are watched cannot be replaced with a stream");
    const bool keeps_range =
        proxy_request_has_middleware(r) &&
        http_head_find_name(&x->upstream_headers, STR("Content-Range")) != NULL;
    if (r->modules->is_partial && x->upstream_body.was_read && replaced_body(x) &&
        !module_conditions_has_own_range(r) && !keeps_range)
        return STR(
            "a module replaced a partial (206) body, and DGate cannot request the whole one");
    return no_detail;
}

static enum proxy_action begin_watching(struct proxy_request *r)
{
    const struct script_exchange *x = &r->modules->x;
    if (x->first_event_timeout_ms > 0 || x->watch.sees_opening || first_event_is_awaited(r)) {
        const enum proxy_action action = first_event_await(r);
        if (action != PROXY_NEXT)
            return action;
    }
    return module_events_begin(r) ? PROXY_NEXT : proxy_error_out_of_memory(r);
}

/* The response is a 101, and a module has taken a connection. */
static enum proxy_action apply_websocket(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    if (!module_websocket_has_client(r) || !proxy_headers_sanitize(&x->response_headers)) {
        return module_call_reject_result(
            r, PROXY_CODE_RESPONSE_MODIFIER_FAILED, "module produced an invalid response",
            module_websocket_has_client(r)
                ? no_detail
                : STR("a module accepted the upstream's WebSocket, but returned none for the "
                      "client"));
    }
    return module_websocket_accept(r, x->upstream_headers);
}

/* Buffers the body that a module has begun to read, and resumes that module. */
static enum proxy_action complete_read(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    x->awaits_body = true;
    const enum proxy_action action = module_buffer_response(r);
    if (action != PROXY_NEXT)
        return action;
    x->awaits_body = false;
    x->upstream_body.buffered = true;
    if (!x->upstream_body.replaced)
        x->upstream_body.bytes = buf_str(&r->response.buffer);
    if (r->attempt.trailers != NULL)
        x->upstream_trailers = *r->attempt.trailers;
    script_run_feed_end(r->run, SCRIPT_UPSTREAM_BODY, NULL);
    r->modules->outcome.responded = x->response_sent; /* the read may have outlived the call */
    return PROXY_NEXT;
}

/* Returns true if the response of middleware needs nothing more from its first next(). */
static bool is_independent(const struct proxy_request *r)
{
    const struct script_exchange *x = &r->modules->x;
    return proxy_request_has_middleware(r) &&
           (x->streams_body ? !r->flow.feeds_upstream
                            : x->upstream_body.replaced || x->upstream_body.buffered);
}

/* Returns true for an error of respond that handlers have left without a body. */
static bool needs_page(const struct proxy_request *r)
{
    const struct proxy_response *response = &r->response;
    return response->responder == PROXY_RESPONDER_GATEWAY && response->head.status >= 400 &&
           response->source == PROXY_SOURCE_MEMORY && response->head.content_length == 0 &&
           !proxy_request_has_middleware(r) && policy_has(r->policy, POLICY_ERROR_PAGE);
}

enum proxy_action module_response_apply(struct proxy_request *r)
{
    const struct proxy_modules *m = r->modules;
    if ((m->x.awaits_body && (m->pending || m->outcome.status == SCRIPT_OK)) ||
        module_buffer_wants_failed_response(r)) {
        const enum proxy_action action = complete_read(r);
        if (action != PROXY_NEXT)
            return action;
    }
    if (m->pending)
        return PROXY_SUSPEND;
    if (first_event_is_awaited(r) && !m->x.awaits_body)
        return begin_watching(r);
    r->modules->x.has_upstream = false;
    if (module_conditions_needs_whole(r))
        return module_retry_without_range(r);
    if (m->outcome.status != SCRIPT_OK) {
        proxy_attempt_cancel(r);
        r->deciding_policy = 0; /* the failure is not that of the policy that has responded */
        return proxy_request_has_middleware(r)
                   ? module_call_failed(r, PROXY_CODE_MODULE_FAILED, "module failed")
                   : module_call_failed(r, PROXY_CODE_RESPONSE_MODIFIER_FAILED,
                                        "responseModifier failed");
    }
    if (m->x.passes_failure)
        return module_next_pass_failure(r);
    if (m->is_retrying)
        return module_retry_restart(r);
    if (m->outcome.responded)
        return module_reject_or_respond(r);
    if (m->websocket != NULL && m->x.upstream_status == 101)
        return apply_websocket(r);
    if (r->attempt.failed && r->response.responder == PROXY_RESPONDER_UPSTREAM &&
        !is_independent(r)) {
        proxy_request_count(r, PROXY_COUNTER_UPSTREAM_ERRORS);
        return proxy_attempt_raise(r);
    }
    if (m->x.is_own_error && !replaced_body(&m->x))
        module_subrequest_mark_own_error(r);
    const struct str problem = validate_body(r);
    if (problem.len > 0 || !apply_changes(r)) {
        proxy_attempt_cancel(r);
        return module_call_reject_result(r, PROXY_CODE_RESPONSE_MODIFIER_FAILED,
                                         "module produced an invalid response", problem);
    }
    const bool is_watched = m->x.watch.members.len > 0;
    const enum proxy_source source = r->response.source;
    if (needs_page(r))
        return proxy_request_jump(r, PROXY_ERROR_PAGE);
    if (source == PROXY_SOURCE_MEMORY || (source == PROXY_SOURCE_MODULE && !r->flow.feeds_upstream))
        proxy_attempt_cancel(r);
    else if (!r->upload.replaced && source != PROXY_SOURCE_MODULE && !m->x.watches_client &&
             !is_watched)
        proxy_modules_end(r); /* the relay may last long and does not need the run */
    return is_watched ? begin_watching(r) : PROXY_NEXT;
}
