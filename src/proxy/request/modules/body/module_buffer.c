#include "proxy/request/modules/body/module_buffer.h"

#include "config/model/model.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/base/json_body.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/modules/body/module_memory.h"
#include "proxy/request/proxy_error.h"

enum { RESERVE_MAX = 512 * 1024 };

/* Fails with 413 for a request body, or 502 for a response body. Only the latter calls
 * errorHandler. */
static enum proxy_action fail_too_large(struct proxy_request *r, enum proxy_code code,
                                        const char *text)
{
    route_modules_count_body_limit(r->program);
    return proxy_error_fail(
        r, &(struct proxy_failure){.code = code,
                                   .message = text,
                                   .limit = script_limit_name(SCRIPT_LIMIT_BODY),
                                   .skip_error_handler = code == PROXY_CODE_MODULE_BODY_TOO_LARGE});
}

static void restart_body_timer(struct proxy_request *r)
{
    if (r->proxy->options.request_body_timeout_ms > 0)
        proxy_request_timer_set(r, r->proxy->options.request_body_timeout_ms);
}

/* A body that the modules can do without is buffered only if that cannot fail the request. A stream
 * of another type, such as gRPC, may not end before the upstream has responded. */
static bool wants_optional(const struct proxy_request *r, enum script_body_need need)
{
    const int64_t length = r->down->request->content_length;
    return (length == 0 || json_body_may_be_json(&r->headers)) &&
           (length >= 0 || need == SCRIPT_BODY_OPTIONAL);
}

/* Returns true if the modules have that need, and no policy asks for the request body. */
static bool needs_only(const struct proxy_request *r, enum script_body_need need)
{
    if (route_modules_body_need(r->program) != need)
        return false;
    const json_t *unread = route_modules_unread_types(r->program);
    return unread == NULL ||
           !json_body_is_read(&r->headers, r->down->request->content_length, unread);
}

bool module_buffer_wants_request(const struct proxy_request *r)
{
    const struct http_head *head = r->down->request;
    if (head->no_body || (r->segment != NULL && !r->segment->has_ctx_functions))
        return false;
    const json_t *unread = route_modules_unread_types(r->program);
    if (route_modules_reads_request_body(r->program))
        return true;
    if (unread == NULL)
        return false;
    const enum script_body_need need = route_modules_body_need(r->program);
    return need == SCRIPT_BODY_REQUIRED
               ? json_body_is_read(&r->headers, head->content_length, unread)
               : wants_optional(r, need);
}

static bool may_skip_request(const struct proxy_request *r)
{
    const enum script_body_need need = route_modules_body_need(r->program);
    return need == SCRIPT_BODY_OPTIONAL || (need == SCRIPT_BODY_OPTIONAL_IF_UNREAD &&
                                            r->upload.received == 0 && r->upload.credit == 0);
}

/* Lets the body stream after all. The part that has arrived becomes the retry buffer, which is
 * sent first. */
static enum proxy_action skip_request(struct proxy_request *r)
{
    struct proxy_upload *u = &r->upload;
    u->buffering = false;
    module_memory_settle(r);
    body_budget_set(r->proxy->options.bodies, &u->claim, str_of(r->route->model->ns),
                    u->buffer.len);
    proxy_request_timer_clear(r);
    return PROXY_NEXT;
}

/* Growing would copy the body once more. */
static void reserve_known_length(struct buf *buffer, const struct body_growth *body)
{
    if (body->length > (int64_t)buffer->len && body->length <= RESERVE_MAX)
        (void)!buf_reserve(buffer, (size_t)body->length - buffer->len);
}

static enum proxy_action read_request(struct proxy_request *r, const struct body_growth *body)
{
    struct proxy_upload *u = &r->upload;
    const bool is_starting = !u->buffering || r->modules->awaits_memory;
    u->buffering = true;
    const enum body_budget_state state = module_memory_reserve(r, body);
    if (state != BODY_BUDGET_GRANTED && may_skip_request(r))
        return skip_request(r);
    if (state == BODY_BUDGET_REJECTED)
        return module_memory_reject(r);
    if (state == BODY_BUDGET_EVICTED)
        return module_memory_reject_slow(r);
    if (state == BODY_BUDGET_WAITING)
        return PROXY_SUSPEND;
    if (is_starting) {
        u->may_send = true;
        if (u->buffer.max < body->max + PROXY_WINDOW)
            u->buffer.max = body->max + PROXY_WINDOW;
        reserve_known_length(&u->buffer, body);
        restart_body_timer(r);
    }
    proxy_upload_grant(r, module_memory_window(r, body));
    return PROXY_SUSPEND;
}

/* Describes a body of which buffer has the start. */
static struct body_growth describe(const struct proxy_request *r, const struct buf *buffer,
                                   const struct http_head *head)
{
    const size_t max = module_memory_limit(r, buffer->len, route_modules_body_max(r->program));
    return (struct body_growth){.len = buffer->len,
                                .length = head->content_length,
                                .max = max,
                                .is_http2 = head->version >= HTTP_2};
}

static bool is_too_large(const struct body_growth *body)
{
    return body->len > body->max || body->length > (int64_t)body->max;
}

enum proxy_action module_buffer_request(struct proxy_request *r)
{
    struct proxy_upload *u = &r->upload;
    const struct body_growth body = describe(r, &u->buffer, r->down->request);
    if (!u->over_limit && is_too_large(&body) &&
        (may_skip_request(r) || needs_only(r, SCRIPT_BODY_UNLESS_LARGE)))
        return skip_request(r);
    if (u->over_limit || is_too_large(&body))
        return fail_too_large(r, PROXY_CODE_MODULE_BODY_TOO_LARGE,
                              "request body exceeds the size limit for modules");
    if (r->timer_fired && !r->modules->awaits_memory)
        return proxy_error_reject(r, PROXY_CODE_BODY_TIMEOUT, "timed out reading the request body",
                                  (struct str){0});
    if (!u->ended)
        return read_request(r, &body);
    u->buffering = false;
    u->buffered = true;
    module_memory_settle(r);
    proxy_request_timer_clear(r);
    return PROXY_NEXT;
}

void module_buffer_request_data(struct proxy_request *r, struct str data)
{
    struct proxy_upload *u = &r->upload;
    if (r->step != PROXY_BUFFER_REQUEST) { /* a policy reads the body, and checks its size */
        u->over_limit = u->over_limit || !buf_add(&u->buffer, data);
        return;
    }
    body_budget_progress(r->modules->claim, data.len);
    if (!buf_add(&u->buffer,
                 data)) /* it has space for more than the limit, which the step checks */
        u->over_limit = true;
    else if (!r->modules->awaits_memory)
        restart_body_timer(r);
}

void module_buffer_release_request(struct proxy_request *r)
{
    struct proxy_upload *u = &r->upload;
    struct proxy_modules *m = r->modules;
    if (m == NULL || !u->buffered || !u->end_sent)
        return;
    buf_finish(&u->buffer);
    buf_finish(&m->sent_bodies[SCRIPT_REQUEST_BODY]);
    buf_finish(&m->x.request_body.written);
    m->x.request_body = (struct script_body){0};
    u->replacement = (struct str){0};
    u->replayable = false;
    u->sent = 0;
    module_memory_settle(r);
}

bool module_buffer_wants_response(const struct proxy_request *r)
{
    const struct http_head *head = &r->response.head;
    return proxy_request_has_function(r, SCRIPT_RESPONSE_MODIFIER) && head->status != 101 &&
           !head->no_body && route_modules_needs_whole_response(r->program) &&
           !proxy_request_has_middleware(r);
}

/* Where no read was expected, the client's range and conditional headers have reached the upstream. */
static bool can_buffer_response(const struct proxy_request *r)
{
    const struct script_exchange *x = &r->modules->x;
    const struct script_body *b = &x->upstream_body;
    return x->has_upstream && !b->buffered && !b->replaced && !b->streamed && !b->bodiless &&
           proxy_request_reads_response(r);
}

bool module_buffer_wants_failed_response(const struct proxy_request *r)
{
    const struct proxy_modules *m = r->modules;
    if (m->pending || (m->outcome.status != SCRIPT_THREW && m->outcome.status != SCRIPT_WALL) ||
        !proxy_request_has_function(r, SCRIPT_ERROR_HANDLER) || !can_buffer_response(r))
        return false;
    const struct http_header *type =
        http_head_find(&m->x.upstream_headers, HTTP_HEADER_CONTENT_TYPE);
    return r->grpc.kind == GRPC_NONE &&
           (type == NULL || !str_starts_nocase(type->value, STR("text/event-stream")));
}

bool module_buffer_on_read(void *request)
{
    struct proxy_request *r = request;
    struct script_exchange *x = &r->modules->x;
    if (!r->modules->pending || x->awaits_body || !can_buffer_response(r))
        return false;
    x->awaits_body = true;
    if (!r->running)
        loop_schedule(r->proxy->loop, &r->wake);
    return true;
}

bool module_buffer_awaits_response(const struct proxy_request *r)
{
    return r->step == PROXY_BUFFER_RESPONSE ||
           (r->step == PROXY_RESPONSE_MODIFIED && r->modules->x.awaits_body);
}

enum proxy_action module_buffer_response(struct proxy_request *r)
{
    struct proxy_response *response = &r->response;
    const struct proxy_attempt *a = &r->attempt;
    if (!response->buffering) {
        response->buffering = true;
        buf_init(&response->buffer, route_modules_body_max(r->program));
    }
    const struct body_growth body = describe(r, &response->buffer, &response->head);
    if (response->over_limit || is_too_large(&body)) {
        proxy_attempt_cancel(r);
        return fail_too_large(r, PROXY_CODE_UPSTREAM_RESPONSE_TOO_LARGE,
                              "upstream failed: response body exceeds the size limit for modules");
    }
    if (a->failed) {
        proxy_request_count(r, PROXY_COUNTER_UPSTREAM_ERRORS);
        return proxy_attempt_raise(r);
    }
    if (a->ended) {
        response->buffering = false;
        module_memory_settle(r);
        return PROXY_NEXT;
    }
    const enum body_budget_state state = module_memory_reserve(r, &body);
    if (state == BODY_BUDGET_REJECTED)
        return module_memory_reject(r);
    if (state == BODY_BUDGET_GRANTED) {
        reserve_known_length(&response->buffer, &body);
        proxy_attempt_grant(r, module_memory_window(r, &body));
    }
    return PROXY_SUSPEND;
}

void module_buffer_response_data(struct proxy_request *r, struct str data)
{
    struct proxy_response *response = &r->response;
    response->over_limit = response->over_limit || !buf_add(&response->buffer, data);
}
