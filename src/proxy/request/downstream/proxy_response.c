#include "proxy/request/downstream/proxy_response.h"

#include <assert.h>

#include "config/model/model.h"
#include "core/base/body_budget.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/request/downstream/response_spool.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_location.h"
#include "proxy/request/forward/proxy_sticky.h"
#include "proxy/request/forward/proxy_tunnel.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/base/module_conditions.h"
#include "proxy/request/modules/base/module_error.h"
#include "proxy/request/modules/base/module_error_format.h"
#include "proxy/request/modules/body/module_buffer.h"
#include "proxy/request/modules/body/module_events.h"
#include "proxy/request/modules/call/module_breaker.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/call/module_canary.h"
#include "proxy/request/modules/call/module_reject.h"
#include "proxy/request/modules/call/module_websocket.h"
#include "proxy/request/modules/next/module_continuation.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/next/module_sticky.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/modules/steps/module_response.h"
#include "proxy/request/modules/steps/proxy_modules.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_listener.h"
#include "proxy/request/proxy_policy.h"
#include "script/script.h"

enum { ERROR_MAX = 1024 };

static const struct str no_detail;

/* Returns true if the client offered the protocol that the upstream chose (RFC 9110 section
 * 7.8). */
static bool is_offered(struct str offer, struct str chosen)
{
    struct str protocol;
    while (str_next_item(&offer, &protocol))
        if (str_eq_nocase(protocol, chosen))
            return true;
    return false;
}

/* Returns true for a 206 or 416 of a body that modules must get whole, if the request can be sent
 * again. An edited body may be longer, and a 416 hides its type, as several ranges do. */
static bool is_unwanted_part(const struct proxy_request *r, const struct http_head *head)
{
    return (head->status == 206 || head->status == 416) && str_eq(r->method, STR("GET")) &&
           r->down->request->no_body && !r->upload.replaced &&
           module_conditions_ignores_range(
               r, http_head_value(&r->headers, STR("Range")),
               head->status == 416 ? STR("multipart/byteranges")
                                   : http_head_value(&head->headers, STR("Content-Type")));
}

enum proxy_action proxy_response_head(struct proxy_request *r)
{
    struct proxy_attempt *a = &r->attempt;
    const struct http_head *head = a->head;
    if (head->status == 101 &&
        !is_offered(proxy_headers_upgrade(r->down->request), head->upgrade)) {
        proxy_attempt_cancel(r);
        return proxy_error_raise(
            r, PROXY_CODE_UPSTREAM_PROTOCOL_ERROR,
            "upstream failed: it switched to a protocol that the client did not offer", no_detail);
    }
    if (head->status == 101 && !proxy_upload_may_switch(r)) {
        proxy_attempt_cancel(r);
        return proxy_error_raise(
            r, PROXY_CODE_UPSTREAM_PROTOCOL_ERROR,
            "upstream failed: it switched protocols before the end of the request body", no_detail);
    }
    if (is_unwanted_part(r, head)) {
        (void)http_head_remove(&r->headers, STR("Range"));
        (void)http_head_remove(&r->headers, STR("If-Range"));
        return proxy_attempt_repeat(r);
    }
    const int64_t max = r->service_model->max_response_body;
    if (max > 0 && !head->no_body && head->content_length > max) {
        (void)!proxy_attempt_receive(r, (size_t)head->content_length);
        proxy_request_count(r, PROXY_COUNTER_UPSTREAM_ERRORS);
        return proxy_attempt_raise(r);
    }
    if (!proxy_request_has_function(r, SCRIPT_RESPONSE_MODIFIER)) {
        r->response.head = *head;
        return proxy_location_rewrite(r, &r->response.head) ? PROXY_NEXT
                                                            : proxy_error_out_of_memory(r);
    }
    /* Copy the head: the upstream exchange may end before the modules do. */
    if (!http_head_copy(&r->down->arena, head, &r->response.head) ||
        !proxy_location_rewrite(r, &r->response.head))
        return proxy_error_out_of_memory(r);
    a->head = &r->response.head;
    return PROXY_NEXT;
}

static void open_tunnel(struct proxy_request *r)
{
    struct proxy_response *response = &r->response;
    if (str_eq_nocase(response->head.upgrade, STR("websocket")) && !r->is_inner)
        proxy_request_count(r, PROXY_COUNTER_WEBSOCKETS);
    response->tunnel = true;
    r->times.tunnel_ns = proxy_request_now(r) - r->times.begin_ns;
    proxy_request_deadline_clear(r);
    proxy_tunnel_touch(r);
    proxy_upload_tunnel(r);
    if (r->flow.is_websocket)
        module_websocket_open(r);
}

/* Sends 100 Continue before the response head if the module streams the request body and the client
 * still withholds it. */
static void send_continue(struct proxy_request *r)
{
    static const struct http_head interim = {.status = 100, .no_body = true};
    if (r->response.source != PROXY_SOURCE_MODULE || !r->flow.feeds_request || r->upload.may_send)
        return;
    r->upload.may_send = true;
    exchange_send_info(r->down, &interim);
}

/* Adds the challenge that RFC 9110 section 15.5.2 requires in a 401. Some clients fail without
 * it. */
static bool add_challenge(struct proxy_request *r, uint16_t status, struct http_headers *headers)
{
    const struct str name = STR("WWW-Authenticate");
    return status != 401 || http_head_find_name(headers, name) != NULL ||
           http_head_add(headers, &r->down->arena, name, STR("Bearer realm=\"dgate\""));
}

static bool complete_headers(struct proxy_request *r, const struct http_headers *received)
{
    struct http_head *head = &r->response.head;
    if (r->response.responder != PROXY_RESPONDER_MODULE) {
        return proxy_headers_response(r, received, head->version, &head->headers) &&
               proxy_grpc_rewrite_response(r, head);
    }
    struct http_headers own = *received;
    send_continue(r);
    return add_challenge(r, head->status, &own) &&
           (r->script->response_sent /* then own has those of ctx.response() */
                ? proxy_headers_local_response(r, head->status, &own, &head->headers)
                : proxy_headers_response(r, &own, head->version, &head->headers));
}

enum proxy_action proxy_response_send_head(struct proxy_request *r)
{
    struct proxy_response *response = &r->response;
    if (r->modules != NULL)
        module_conditions_evaluate(r);
    const struct http_headers received = response->head.headers;
    if (!complete_headers(r, &received) ||
        !(r->modules != NULL ? module_sticky_add_cookies(r) : proxy_sticky_add_cookie(r)) ||
        !proxy_policy_send_head(r, &response->head))
        return proxy_error_out_of_memory(r);
    response->status = r->segment != NULL ? module_next_status(r) : response->head.status;
    module_breaker_on_response(r);
    if (r->canary != NULL && response->responder == PROXY_RESPONDER_MODULE)
        module_canary_on_response(r);
    if (r->service_model != NULL &&
        (r->service_model->buffering & MODEL_BUFFERING_RESPONSES) != 0 && !r->has_inner &&
        response->responder == PROXY_RESPONDER_UPSTREAM)
        response_spool_begin(r, &received);
    if (response->status == 101)
        open_tunnel(r);
    return PROXY_NEXT;
}

enum proxy_action proxy_response_begin(struct proxy_request *r, enum proxy_responder responder,
                                       enum proxy_source source)
{
    r->response.responder = responder;
    r->response.source = source;
    if (responder != PROXY_RESPONDER_MODULE && module_response_is_awaited(r))
        return module_response_offer(r);
    if (source == PROXY_SOURCE_FILE)
        return proxy_response_send_head(r);
    const bool may_be_replaced =
        responder == PROXY_RESPONDER_UPSTREAM && policy_has(r->policy, POLICY_FINAL_RESPONSE);
    return proxy_request_jump(r, may_be_replaced ? PROXY_FINAL_RESPONSE : PROXY_SEND_HEAD);
}

static void set_head(struct proxy_request *r, uint16_t status, const struct http_headers *own,
                     struct str body)
{
    r->response.head = (struct http_head){.status = status,
                                          .reason = http_head_reason(status),
                                          .version = HTTP_1_1,
                                          .headers = *own,
                                          .content_length = (int64_t)body.len,
                                          .no_body = http_head_is_bodiless(r->method, status)};
    r->response.body = body;
}

enum proxy_action proxy_response_from_gateway(struct proxy_request *r, uint16_t status,
                                              const struct http_headers *own, struct str body)
{
    struct http_headers all;
    if (module_response_is_awaited(r)) {
        set_head(r, status, own, body);
        return proxy_response_begin(r, PROXY_RESPONDER_GATEWAY, PROXY_SOURCE_MEMORY);
    }
    r->response.head.status = status;
    r->response.responder = PROXY_RESPONDER_GATEWAY;
    if (r->script != NULL ? !proxy_headers_response(r, own, HTTP_1_1, &all)
                          : !proxy_headers_local_response(r, status, own, &all))
        return proxy_error_out_of_memory(r);
    return proxy_response_send_local(r, status, &all, (struct str){0}, body);
}

enum proxy_action proxy_response_relay(struct proxy_request *r)
{
    struct proxy_attempt *a = &r->attempt;
    if (r->flow.is_watched)
        return module_events_relay(r);
    if (r->flow.is_websocket)
        return module_websocket_relay(r);
    /* A module with pending work may still read the request body. */
    if (r->upload.buffered && r->upload.buffer.len > BODY_BUDGET_FREE && !r->response.tunnel &&
        (r->run == NULL || script_run_is_idle(r->run))) {
        module_buffer_release_request(r);
    }
    if (r->response.tunnel && r->timer_fired)
        return proxy_tunnel_expire(r);
    if (a->failed)
        return proxy_attempt_abort_response(r);
    if (!a->ended)
        proxy_attempt_pull(r);
    else if (!r->down->end_sent)
        proxy_grpc_end(r, a->trailers);
    return PROXY_SUSPEND;
}

enum proxy_action proxy_response_from_module(struct proxy_request *r)
{
    struct script_exchange *x = &r->modules->x;
    proxy_request_timer_clear(r);
    proxy_attempt_cancel(r);
    r->attempt.trailers = NULL;
    r->response.file = NULL;
    r->response.file_source = NULL;
    r->response.variants = NULL;
    if (module_response_is_passed_up(r))
        return module_response_offer_own(r);
    if (x->response_status == 101 && module_websocket_has_client(r)) {
        const enum proxy_action action = module_websocket_accept(r, x->response_headers);
        if (action != PROXY_NEXT)
            return action;
        r->response.source = PROXY_SOURCE_UPSTREAM; /* step RELAY serves the connection */
    } else if (!proxy_modules_build_response(r)) {
        const struct proxy_failure f = {.code = PROXY_CODE_MODULE_INVALID_RESPONSE,
                                        .message = "module produced an invalid response",
                                        .skip_error_handler = true};
        return module_error_fail(r, &f);
    }
    x->response_sent = true;
    return proxy_response_begin(r, PROXY_RESPONDER_MODULE, r->response.source);
}

enum proxy_action proxy_response_send_file(struct proxy_request *r)
{
    return r->response.file_source->send(r, r->response.file_source);
}

enum proxy_action proxy_response_send_body(struct proxy_request *r)
{
    struct proxy_response *response = &r->response;
    while (response->sent < response->body.len && !response->head.no_body) {
        response->sent +=
            proxy_policy_send_file(r, response->file, str_skip(response->body, response->sent));
        if (response->sent == response->body.len)
            break;
        size_t space = exchange_send_space(r->down);
        size_t left = response->body.len - response->sent;
        size_t n = left < space ? left : space;
        if (n == 0)
            return PROXY_SUSPEND;
        proxy_grpc_send(r, str_slice(response->body, response->sent, response->sent + n));
        response->sent += n;
    }
    proxy_grpc_end(r, r->attempt.trailers);
    return PROXY_NEXT;
}

enum proxy_action proxy_response_send_local(struct proxy_request *r, uint16_t status,
                                            struct http_headers *headers, struct str type,
                                            struct str body)
{
    struct exchange *x = r->down;
    const bool typed = type.len == 0 || http_head_find(headers, HTTP_HEADER_CONTENT_TYPE) != NULL ||
                       http_head_add(headers, &x->arena, STR("Content-Type"), type);
    const struct http_head head = {
        .status = status,
        .reason = http_head_reason(status),
        .content_length = (int64_t)body.len,
        .no_body = status == 204,
        .headers = *headers,
    };
    r->response.status = status;
    if (r->observer != NULL)
        r->observer->response_headers(r, NULL, headers);
    if (headers->n == 0 || !typed) {
        exchange_respond(x, status, NULL, type, body);
    } else if (!x->reset_done) {
        exchange_send_head(x, &head);
        exchange_send_data(x, body);
        exchange_send_end(x, NULL);
    }
    return proxy_request_jump(r, PROXY_CLOSED);
}

static bool add_failure_headers(struct proxy_request *r, struct http_headers *own)
{
    const struct proxy_failure *f = &r->failure;
    struct arena *a = &r->down->arena;
    struct str seconds = {0};
    return (f->allow.len == 0 || http_head_add(own, a, STR("Allow"), f->allow)) &&
           (f->challenge.len == 0 ||
            http_head_add(own, a, STR("WWW-Authenticate"), f->challenge)) &&
           (f->retry_after_s == 0 || (arena_printf(a, &seconds, "%u", (unsigned)f->retry_after_s) &&
                                      http_head_add(own, a, STR("Retry-After"), seconds)));
}

/* Some Gateway API clients parse the empty body of a response to HEAD if its type is JSON. */
static struct str error_type(const struct proxy_request *r)
{
    const struct catalog_listener *l =
        str_eq(r->down->request->method, STR("HEAD")) ? proxy_listener_of(r) : NULL;
    return l != NULL && catalog_listeners_model(l)->strict_methods
               ? STR("application/json; charset=utf-8")
               : STR("application/json");
}

bool proxy_response_error_headers(struct proxy_request *r, struct http_headers *ret)
{
    *ret = (struct http_headers){0};
    return (r->failure.rejection == NULL || module_reject_complete(r, ret, NULL)) &&
           add_failure_headers(r, ret);
}

/* Messages come from the gateway and the ID is a token, so nothing needs escaping. */
static struct str format_error(const struct proxy_request *r, char body[ERROR_MAX])
{
    const struct proxy_failure *f = &r->failure;
    int n = snprintf(body, ERROR_MAX,
                     "{\"error\":\"%s\",%s%s%s\"status\":%u,\"request_id\":\"%.*s\","
                     "\"code\":\"%s\"}",
                     f->message, f->limit != NULL ? "\"limit\":\"" : "",
                     f->limit != NULL ? f->limit : "", f->limit != NULL ? "\"," : "",
                     (unsigned)f->status, STR_ARG(r->id), proxy_code_name(f->code));
    assert(n > 0 && n < ERROR_MAX);
    return (struct str){body, (size_t)n};
}

enum proxy_action proxy_response_error(struct proxy_request *r)
{
    const struct proxy_failure *f = &r->failure;
    assert(f->status >= 400 && proxy_error_code(f)[0] != '\0' && f->message != NULL);
    proxy_request_timer_clear(r);
    proxy_attempt_cancel(r);
    r->response.file_source = NULL;
    if (r->down->head_sent)
        return proxy_request_abort(r, EXCHANGE_CANCELED);
    module_next_on_failure(r);
    if (module_state_is_awaited(r)) {
        if (f->code == PROXY_CODE_CREDENTIAL_REVOKED) /* no further call may have that caller */
            r->modules->next->is_awaited = false;
        /* Middleware that has stopped waiting needs no page. */
        return f->code == PROXY_CODE_UPSTREAM_CANCELED ? proxy_request_jump(r, PROXY_SEND_ERROR)
                                                       : PROXY_NEXT;
    }
    if (r->is_continuation && module_continuation_rejects(r))
        return proxy_request_abort(r,
                                   r->attempt.failed ? r->attempt.reset.code : EXCHANGE_CANCELED);
    proxy_policy_find(r);
    return PROXY_NEXT;
}

/* Middleware gets a failure as a response. */
static enum proxy_action begin_error(struct proxy_request *r, const struct http_headers *own,
                                     struct str body)
{
    struct http_head *head = &r->response.head;
    const bool is_grpc = r->grpc.kind != GRPC_NONE;
    set_head(r, r->failure.status, own, is_grpc ? (struct str){0} : body);
    const bool ok = is_grpc ? proxy_grpc_describe_failure(r, head)
                            : http_head_find(own, HTTP_HEADER_CONTENT_TYPE) != NULL ||
                                  http_head_add(&head->headers, &r->down->arena,
                                                STR("Content-Type"), error_type(r));
    r->modules->x.is_own_error = true;
    if (ok)
        return proxy_response_begin(r, PROXY_RESPONDER_GATEWAY, PROXY_SOURCE_MEMORY);
    r->modules->next->is_awaited = false;
    return proxy_error_out_of_memory(r);
}

enum proxy_action proxy_response_send_error(struct proxy_request *r)
{
    const struct proxy_failure *f = &r->failure;
    struct http_headers headers;
    struct http_headers own = {0};
    struct str body;
    char plain[ERROR_MAX];
    const bool is_formatted = module_error_format_render(r, &own, &body);
    const bool is_plain = !is_formatted && f->rejection == NULL;
    if (is_plain)
        body = format_error(r, plain);
    if (f->rejection != NULL && !module_reject_complete(r, &own, is_formatted ? NULL : &body))
        return proxy_error_out_of_memory(r);
    const bool has_headers = add_failure_headers(r, &own);
    if (module_state_is_awaited(r))
        return begin_error(r, &own, body);
    module_subrequest_mark_own_error(r);
    /* Policies and global headers may replace any of them. */
    if (!has_headers || !proxy_headers_local_response(r, f->status, &own, &headers))
        headers = (struct http_headers){0};
    if (proxy_grpc_fail(r, &headers))
        return proxy_request_jump(r, PROXY_CLOSED);
    return proxy_response_send_local(r, f->status, &headers,
                                     is_plain ? error_type(r) : STR("application/json"), body);
}
