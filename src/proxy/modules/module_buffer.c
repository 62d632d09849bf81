#include "proxy/modules/module_buffer.h"

#include "proxy/forward/proxy_attempt.h"
#include "proxy/forward/proxy_upload.h"
#include "proxy/modules/module_call.h"
#include "proxy/proxy_error.h"

enum { RESERVE_MAX = 512 * 1024 };

/* Fails with 413 for a request body, or 502 for a response body. Only the latter calls
 * errorHandler. */
static enum proxy_action fail_too_large(struct proxy_request *r, enum proxy_code code,
                                        const char *text)
{
    script_program_count_body_limit(r->program);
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

bool module_buffer_wants_request(const struct proxy_request *r)
{
    return !r->down->request->no_body && script_program_reads_request_body(r->program);
}

enum proxy_action module_buffer_request(struct proxy_request *r)
{
    struct proxy_upload *u = &r->upload;
    const size_t max = script_program_body_max(r->program);
    const int64_t length = r->down->request->content_length;
    if (u->over_limit || (length > 0 && (uint64_t)length > max))
        return fail_too_large(r, PROXY_CODE_MODULE_BODY_TOO_LARGE,
                              "request body exceeds the size limit for modules");
    if (r->timer_fired)
        return proxy_error_reject(r, PROXY_CODE_BODY_TIMEOUT, "timed out reading the request body",
                                  (struct str){0});
    if (u->ended) {
        u->buffering = false;
        u->buffered = true;
        proxy_request_timer_clear(r);
        return PROXY_NEXT;
    }
    if (!u->buffering) {
        u->buffering = true;
        u->may_send = true;
        if (u->buffer.max < max + PROXY_WINDOW)
            u->buffer.max = max + PROXY_WINDOW;
        if (length > 0 && length <= RESERVE_MAX) /* growing would copy the body once more */
            (void)!buf_reserve(&u->buffer, (size_t)length);
        restart_body_timer(r);
    }
    /* Grant one byte more than the limit, to detect an oversized body. */
    proxy_upload_grant(r, max - u->buffer.len + 1);
    return PROXY_SUSPEND;
}

void module_buffer_request_data(struct proxy_request *r, struct str data)
{
    struct proxy_upload *u = &r->upload;
    if (data.len > script_program_body_max(r->program) - u->buffer.len ||
        !buf_add(&u->buffer, data))
        u->over_limit = true;
    else
        restart_body_timer(r);
}

void module_buffer_release_request(struct proxy_request *r)
{
    struct proxy_upload *u = &r->upload;
    struct proxy_modules *m = r->modules;
    if (!u->buffered || !u->end_sent)
        return;
    buf_finish(&u->buffer);
    buf_finish(&m->sent_bodies[SCRIPT_REQUEST_BODY]);
    buf_finish(&m->x.request_body.written);
    m->x.request_body = (struct script_body){0};
    u->replacement = (struct str){0};
    u->replayable = false;
    u->sent = 0;
}

bool module_buffer_wants_response(const struct proxy_request *r)
{
    const struct http_head *head = &r->response.head;
    return proxy_request_has_function(r, SCRIPT_RESPONSE_MODIFIER) && head->status != 101 &&
           !head->no_body && script_program_reads_response_body(r->program);
}

enum proxy_action module_buffer_response(struct proxy_request *r)
{
    struct proxy_response *response = &r->response;
    const struct proxy_attempt *a = &r->attempt;
    const size_t max = script_program_body_max(r->program);
    if (!response->buffering) {
        response->buffering = true;
        buf_init(&response->buffer, max);
        response->over_limit =
            response->head.content_length > 0 && (uint64_t)response->head.content_length > max;
    }
    if (response->over_limit) {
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
        return PROXY_NEXT;
    }
    proxy_attempt_grant(r, max - response->buffer.len + 1);
    return PROXY_SUSPEND;
}

void module_buffer_response_data(struct proxy_request *r, struct str data)
{
    struct proxy_response *response = &r->response;
    response->over_limit = response->over_limit || !buf_add(&response->buffer, data);
}
