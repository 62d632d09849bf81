#include "script/host/host_body_stream.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/body_budget.h"
#include "script/host/host_collector.h"
#include "script/host/host_groups.h"
#include "script/host/host_message.h"
#include "script/host/host_stream.h"
#include "script/jsc/jsvalue.h"
#include "script/runs/script_job.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"

enum { TEXT_MAX = 160 };

static uint64_t idle_ms_of(const struct script_run *r)
{
    const uint64_t own = r->module->own_wall_ms;
    return own > r->vm->limits.idle_ms ? own : r->vm->limits.idle_ms;
}

static void update_idle_timeout(struct script_run *r)
{
    struct script_body_stream *f = &r->body_stream;
    if (f->left > 0 && !f->finished && r->vm->limits.idle_ms > 0)
        timeout_set(&f->idle, idle_ms_of(r));
    else
        timeout_clear(&f->idle);
}

static void finish(struct script_run *r, const char *error)
{
    struct script_body_stream *f = &r->body_stream;
    if (f->finished)
        return;
    f->finished = true;
    timeout_clear(&f->idle);
    if (error == NULL && !host_stream_count(&f->unwritten, 0, true))
        error = HOST_STREAM_WRONG_LENGTH;
    r->x->stream_ops->finish(r->x->stream_user, error);
}

void host_body_stream_on_idle(struct timeout *t)
{
    struct script_run *r = container_of(container_of(t, struct script_body_stream, idle),
                                        struct script_run, body_stream);
    if (script_run_awaits_route(r)) {
        update_idle_timeout(r);
        return;
    }
    char text[TEXT_MAX];
    (void)snprintf(text, sizeof(text),
                   "the body stream of %.*s was idle for %llu ms (limits.module_idle_ms)",
                   STR_ARG(script_function_name(r->function)), (unsigned long long)idle_ms_of(r));
    finish(r, text);
}

void host_body_stream_pull(struct script_run *r, size_t window)
{
    struct script_body_stream *f = &r->body_stream;
    if (!(f->ticket > 0) || f->finished)
        return;
    f->left = window;
    if (f->producer != NULL) {
        f->producer->pull(f->producer);
        return;
    }
    update_idle_timeout(r);
    script_run_settle(r, f->ticket, SCRIPT_RUN_AGAIN,
                      JSValueMakeNumber(script_run_context(r), (double)window));
}

static bool is_open(const struct script_run *r)
{
    return r->body_stream.ticket > 0 && !r->body_stream.finished && r->x != NULL;
}

size_t host_body_stream_space(const struct script_run *r)
{
    return is_open(r) ? r->body_stream.left : 0;
}

void host_body_stream_write(struct script_run *r, struct str data)
{
    struct script_body_stream *f = &r->body_stream;
    f->left -= data.len < f->left ? data.len : f->left;
    if (host_stream_count(&f->unwritten, data.len, false))
        r->x->stream_ops->write(r->x->stream_user, data);
    else
        finish(r, HOST_STREAM_WRONG_LENGTH);
}

void host_body_stream_disconnect(struct script_run *r)
{
    if (!is_open(r))
        return;
    r->body_stream.finished = true;
    r->x->stream_ops->disconnect(r->x->stream_user);
}

void host_body_stream_fail(struct script_run *r, const char *error)
{
    if (!(r->body_stream.ticket > 0))
        return;
    r->body_stream.ticket = 0;
    finish(r, error);
}

void host_body_stream_drop(struct script_run *r)
{
    struct script_body_stream *f = &r->body_stream;
    const double ticket = f->ticket;
    if (!(ticket > 0))
        return;
    f->ticket = 0;
    f->finished = true;
    timeout_clear(&f->idle);
    const JSValueRef text = jsvalue_text(script_run_context(r), STR("the client disconnected"));
    script_run_settle_now(r, ticket, SCRIPT_RUN_REJECT, text); /* the run is about to end */
}

void host_body_stream_detach(struct script_run *r, const struct script_exchange *x)
{
    struct script_body_stream *f = &r->body_stream;
    host_collector_detach(r);
    for (int side = 0; side < SCRIPT_SIDE_COUNT; side++) {
        if (f->in[side] == NULL)
            continue;
        x->stream_ops->cancel(x->stream_user, (enum script_side)side);
        host_stream_end_later(f->in[side], "the request has ended");
        f->in[side] = NULL;
    }
}

static void set_window(struct script_run *r, enum script_side side, size_t window)
{
    r->x->stream_ops->set_window(r->x->stream_user, side, window);
}

static void cancel(struct script_run *r, enum script_side side)
{
    r->body_stream.in[side] = NULL;
    r->x->stream_ops->cancel(r->x->stream_user, side);
}

static void set_request_window(void *user, size_t window)
{
    set_window(user, SCRIPT_REQUEST_BODY, window);
}

static void cancel_request(void *user)
{
    cancel(user, SCRIPT_REQUEST_BODY);
}

static void set_upstream_window(void *user, size_t window)
{
    set_window(user, SCRIPT_UPSTREAM_BODY, window);
}

static void cancel_upstream(void *user)
{
    cancel(user, SCRIPT_UPSTREAM_BODY);
}

static const struct host_stream_source sources[SCRIPT_SIDE_COUNT] = {
    [SCRIPT_REQUEST_BODY] = {set_request_window, cancel_request, NULL},
    [SCRIPT_UPSTREAM_BODY] = {set_upstream_window, cancel_upstream, NULL},
};

/* Keeps a small request body, so that the request can start over. A collector keeps a larger one. */
static void record(struct script_run *r, struct str data)
{
    struct script_received *received = &r->received;
    if (received->len == 0)
        buf_init(&received->copy, BODY_BUDGET_FREE);
    received->len += data.len;
    if (received->len > BODY_BUDGET_FREE || !r->calling || !buf_add(&received->copy, data))
        buf_finish(&received->copy);
}

bool host_body_stream_awaits_client(const struct script_run *r)
{
    const struct host_stream *s = r->body_stream.in[SCRIPT_REQUEST_BODY];
    return s != NULL && host_stream_is_awaited(s);
}

/* The time that the client has taken does not count for the module. */
static void restart_wall(struct script_run *r)
{
    if (r->calling && timeout_is_set(&r->wall) && host_body_stream_awaits_client(r))
        timeout_set_from_now(&r->wall, r->module->limits.wall_ms);
}

void host_body_stream_feed(struct script_run *r, enum script_side side, struct str data)
{
    if (r->body_stream.in[side] == NULL)
        return;
    if (side == SCRIPT_REQUEST_BODY && data.len > 0) {
        record(r, data);
        restart_wall(r);
    }
    host_stream_push(r->body_stream.in[side], data);
}

/* The wait does not count for the wall limit. If the call has not awaited its read, nothing holds
 * the response back any longer, so the reader cannot wait for its turn. */
static void resume_reader(struct script_run *r, struct host_stream *s)
{
    if (!r->calling) {
        host_stream_end_now(s);
        return;
    }
    timeout_set_from_now(&r->wall, r->module->limits.wall_ms);
    host_stream_end(s, NULL);
}

void host_body_stream_feed_end(struct script_run *r, enum script_side side, const char *error)
{
    struct host_stream *s = r->body_stream.in[side];
    if (s == NULL)
        return;
    if (side == SCRIPT_REQUEST_BODY)
        restart_wall(r);
    r->body_stream.in[side] = NULL;
    if (side == SCRIPT_REQUEST_BODY)
        r->received.is_complete = error == NULL;
    if (side == SCRIPT_UPSTREAM_BODY && error == NULL && r->x->upstream_body.buffered)
        resume_reader(r, s);
    else
        host_stream_end(s, error);
}

static JSValueRef open_body(JSContextRef ctx, struct script_run *r, bool is_request,
                            JSValueRef *exception)
{
    struct script_exchange *x = r->x;
    const enum script_side side = is_request ? SCRIPT_REQUEST_BODY : SCRIPT_UPSTREAM_BODY;
    struct script_body *b = is_request ? &x->request_body : &x->upstream_body;
    if (b->buffered || b->replaced)
        return JSValueMakeUndefined(ctx);
    if (b->streamed || (!is_request && x->awaits_body))
        return jsvalue_throw(ctx, exception, "the body was already read");
    if (x->stream_ops == NULL || !x->stream_ops->open(x->stream_user, side))
        return jsvalue_throw(ctx, exception, "the %s body is not available here",
                             is_request ? "request" : "response");
    b->streamed = true;
    b->was_read = true;
    r->body_stream.in[side] = host_stream_open(r, &sources[side], r);
    return JSValueMakeNumber(ctx, host_stream_id(r->body_stream.in[side]));
}

/* bodyStream(handle, side): a stream ID, or undefined if the body is buffered */
static JSValueRef body_stream(HOST_PARAMETERS)
{
    const bool is_request = (int)host_number(ctx, argc, argv, 1) == HOST_MESSAGE_REQUEST;
    struct script_run *r = host_run(ctx, argc, argv, exception);
    return r != NULL ? open_body(ctx, r, is_request, exception) : JSValueMakeUndefined(ctx);
}

/* bodyBuffer(handle): the ID of an empty stream that ends once the upstream's body is buffered, or
 * undefined if there is nothing to wait for */
static JSValueRef body_buffer(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    const struct script_stream_ops *ops = r != NULL ? r->x->stream_ops : NULL;
    if (ops == NULL || ops->buffer == NULL || !ops->buffer(r->x->stream_user))
        return JSValueMakeUndefined(ctx);
    struct host_stream *s = host_stream_open(r, &sources[SCRIPT_UPSTREAM_BODY], r);
    r->body_stream.in[SCRIPT_UPSTREAM_BODY] = s;
    return JSValueMakeNumber(ctx, host_stream_id(s));
}

/* streamOut(handle, ticket, length or -1): JavaScript streams the response body. The ticket is
 * settled repeatedly with the current window, and rejected when the body is cancelled. */
static JSValueRef stream_out(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (r->x->stream_ops == NULL)
        return jsvalue_throw(ctx, exception, "a body cannot be streamed here");
    r->body_stream.ticket = host_number(ctx, argc, argv, 1);
    r->body_stream.finished = false;
    r->body_stream.left = 0;
    r->body_stream.producer = NULL;
    r->x->streams_body = true;
    const double length = host_number(ctx, argc, argv, 2);
    r->x->stream_length = length >= 0 && length < (double)INT64_MAX ? (int64_t)length : -1;
    r->body_stream.unwritten = r->x->stream_length;
    return JSValueMakeUndefined(ctx);
}

/* Returns the run if it is streaming a response body, else NULL. */
static struct script_run *producing_run(JSContextRef ctx, size_t argc, const JSValueRef argv[],
                                        JSValueRef *exception)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    return r != NULL && r->body_stream.ticket > 0 && !r->body_stream.finished ? r : NULL;
}

/* streamWrite(handle, data): true if the stream must yield. Its ticket is then settled with the
 * rest of the window. */
static JSValueRef stream_write(HOST_PARAMETERS)
{
    struct script_run *r = producing_run(ctx, argc, argv, exception);
    struct str data = {NULL, 0};
    if (r == NULL || !jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 1), &data) || data.len == 0)
        return JSValueMakeUndefined(ctx);
    struct script_body_stream *f = &r->body_stream;
    host_body_stream_write(r, data);
    update_idle_timeout(r);
    const bool yields = f->left > 0 && script_job_has_run_for(r->vm, SCRIPT_JOB_STREAM_NS);
    if (yields)
        script_job_settle(r, f->ticket, SCRIPT_RUN_AGAIN, JSValueMakeNumber(ctx, (double)f->left));
    return JSValueMakeBoolean(ctx, yields);
}

/* streamEnd(handle, error): error is undefined if the body is complete */
static JSValueRef stream_end(HOST_PARAMETERS)
{
    struct script_run *r = producing_run(ctx, argc, argv, exception);
    if (r == NULL || r->vm->entry->stopped != SCRIPT_OK)
        return JSValueMakeUndefined(ctx); /* the exceeded limit aborts the body */
    r->body_stream.ticket = 0;
    const JSValueRef error = host_argument(ctx, argc, argv, 1);
    if (!JSValueIsString(ctx, error)) {
        finish(r, NULL);
        return JSValueMakeUndefined(ctx);
    }
    size_t len = 0;
    char *text = jsvalue_copy(ctx, error, &len);
    finish(r, text != NULL ? text : "the body stream was aborted");
    free(text);
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_body_stream_functions[] = {
    {"bodyStream", body_stream},   {"bodyBuffer", body_buffer}, {"streamOut", stream_out},
    {"streamWrite", stream_write}, {"streamEnd", stream_end},   {NULL, NULL},
};
