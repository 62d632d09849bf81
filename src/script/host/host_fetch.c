/* fetch() binding. Each JavaScriptCore API call takes its lock, and each string costs several
 * calls, so a request or response head crosses as one string. The layouts must match
 * js/runtime/builtins/http.ts and js/runtime/web/response.ts. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/body_budget.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/codec/http/accept_encoding.h"
#include "http/exchange.h"
#include "http/fetch/fetch.h"
#include "http/fetch/fetch_depth.h"
#include "http/websocket.h"
#include "script/host/host_body.h"
#include "script/host/host_groups.h"
#include "script/host/host_stream.h"
#include "script/host/host_websocket.h"
#include "script/jsc/clock_gettime.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/modules/script_module.h"
#include "script/runs/script_job.h"
#include "script/runs/script_pending.h"
#include "script/vm/script_vm.h"

enum {
    HEADER_COUNT_MAX = 256,
    REQUEST_BYTES_MAX = 256 * 1024,
    HEAD_MAX = 4 * 1024 * 1024, /* exceeds the largest serialized head (limits.fetch_header_max) */
    LENGTH_TEXT = 24,
    CODING_SIZE = 16,
    ENCODED_MAX = 2 * HOST_STREAM_WINDOW,
};

struct host_fetch {
    struct script_pending pending;
    struct script_run *run;
    struct fetch *fetch;
    struct body_claim *claim; /* for the request body; may be NULL */
    double ticket;
    double websocket_id;     /* for the connection, if it is a handshake; otherwise 0 */
    void *traced;            /* for script_fetch_observer.end; NULL: nothing to report */
    double write_ticket;     /* of a fetchWrite() that waits; 0: none */
    uint64_t first_write_ns; /* thread CPU clock; 0: no chunk yet */
    int64_t unwritten;       /* of a streamed request body with a length; -1: it has none */
    bool has_yielded;        /* see must_yield() */
    bool is_writing;         /* the request body is streamed, and has not ended */
    bool is_continuation;    /* it goes to the rest of the route */
    struct loop_task task;   /* delivers a response whose body did not arrive with its head */
    size_t requested;        /* body bytes requested but not yet received */
    /* The response, set by on_head(). */
    struct buf head;
    struct buf body;
    struct host_stream *stream; /* receives the body; NULL: the response is not yet delivered */
    /* The body as it was received, in case the module returns it unread
     * (docs/internals/design/module-isolation.md). */
    struct buf encoded; /* moves into the stream; a maximum of 0: it is not kept */
    char coding[CODING_SIZE];
    int64_t encoded_length;
};

/* The time that the rest of the route has taken does not count for the program. */
static void restart_wall(const struct host_fetch *h)
{
    struct script_run *r = h->run;
    if (h->is_continuation && r->calling && timeout_is_set(&r->wall))
        timeout_set_from_now(&r->wall, r->module->limits.wall_ms);
}

static void destroy(struct host_fetch *h)
{
    restart_wall(h);
    ilist_remove(&h->pending.node);
    loop_unschedule(&h->task);
    body_budget_release(&h->claim);
    buf_finish(&h->head);
    buf_finish(&h->body);
    buf_finish(&h->encoded);
    free(h);
}

static void trace_end(struct host_fetch *h, uint16_t status, const char *error)
{
    const struct script_exchange *x = h->run->x;
    if (h->traced != NULL && x != NULL && x->fetch_observer != NULL)
        x->fetch_observer->end(x->stream_user, h->traced, status, str_of(error));
    h->traced = NULL;
}

static bool add_line(struct buf *b, struct str s)
{
    return buf_add(b, s) && buf_add(b, STR("\n"));
}

/* Serializes the head: "status redirected length url\n", "reason\n", then length bytes of headers,
 * with a line for each name and each value. */
static bool put_head(struct buf *b, const struct fetch_response *r)
{
    char length[LENGTH_TEXT] = "";
    size_t size = 0;
    if (r->content_length != HTTP_LENGTH_UNKNOWN) {
        (void)snprintf(length, sizeof(length), "%lld", (long long)r->content_length);
        size = sizeof("content-length\n\n") - 1 + strlen(length);
    }
    for (uint32_t i = 0; i < r->fields.n; i++)
        size += r->fields.v[i].name.len + r->fields.v[i].value.len + 2;
    bool ok = buf_addf(b, "%u %d %zu ", (unsigned)r->status, r->redirected, size) &&
              add_line(b, r->url) && add_line(b, r->reason);
    for (uint32_t i = 0; i < r->fields.n; i++)
        ok = ok && add_line(b, r->fields.v[i].name) && add_line(b, r->fields.v[i].value);
    if (length[0] != '\0')
        ok = ok && add_line(b, STR("content-length")) && add_line(b, str_of(length));
    return ok;
}

static struct buf *encoded_of(struct host_fetch *h)
{
    return h->stream != NULL ? host_stream_encoded(h->stream) : &h->encoded;
}

/* Starts to keep the encoded body if the request's client could decode it. */
static void keep_encoded(struct host_fetch *h, const struct http_head *head)
{
    const struct script_exchange *x = h->run->x;
    const struct str coding = http_head_find_name(&head->headers, STR("content-encoding"))->value;
    if (x == NULL || x->client_headers == NULL || coding.len >= sizeof(h->coding) ||
        !accept_encoding_allows(x->client_headers, &head->headers))
        return;
    memcpy(h->coding, coding.p, coding.len);
    h->encoded_length = head->content_length;
    buf_init(&h->encoded, ENCODED_MAX);
}

static void on_encoded(void *user, struct str data)
{
    struct buf *encoded = encoded_of(user);
    if (buf_add(encoded, data))
        return;
    buf_finish(encoded);
    encoded->max = 0;
}

/* Returns head and body as one string if both are ASCII, else [head, body or stream ID]. If the
 * encoded body is kept, its coding follows, and its bytes or the length of its stream. */
static JSValueRef response_value(JSContextRef ctx, struct host_fetch *h)
{
    const struct str body = buf_str(&h->body);
    const bool has_encoded = encoded_of(h)->max > 0;
    if (h->stream == NULL && !has_encoded && utf8_is_ascii(buf_str(&h->head)) &&
        utf8_is_ascii(body)) {
        if (!buf_add(&h->head, body))
            abort();
        return jsvalue_text(ctx, buf_str(&h->head));
    }
    JSValueRef parts[4] = {
        jsvalue_latin1(ctx, buf_str(&h->head)),
        h->stream != NULL ? JSValueMakeNumber(ctx, host_stream_id(h->stream))
                          : jsvalue_array_buffer(ctx, body, NULL),
    };
    if (has_encoded) {
        parts[2] = jsvalue_text(ctx, str_of(h->coding));
        parts[3] = h->stream != NULL ? JSValueMakeNumber(ctx, (double)h->encoded_length)
                                     : jsvalue_array_buffer(ctx, buf_str(&h->encoded), NULL);
    }
    return JSObjectMakeArray(ctx, has_encoded ? ARRAY_LEN(parts) : 2, parts, NULL);
}

/* Destroys h and settles its ticket. */
static void settle(struct host_fetch *h, enum script_run_settlement how, JSValueRef value)
{
    struct script_run *r = h->run;
    const double ticket = h->ticket;
    destroy(h);
    script_run_settle(r, ticket, how, value);
}

static void on_window(void *user, size_t window)
{
    struct host_fetch *h = user;
    if (window <= h->requested)
        return;
    const size_t more = window - h->requested;
    h->requested = window;
    fetch_read(h->fetch, more);
}

static void on_cancelled(void *user)
{
    struct host_fetch *h = user;
    fetch_cancel(h->fetch);
    destroy(h);
}

static void on_stop_decoding(void *user)
{
    struct host_fetch *h = user;
    h->requested = fetch_stop_decoding(h->fetch);
}

/* Delivers the response with a stream for the buffered and remaining body. May destroy h. */
static void stream(struct host_fetch *h)
{
    static const struct host_stream_source source = {on_window, on_cancelled, on_stop_decoding};
    h->stream = host_stream_open(h->run, &source, h);
    *host_stream_encoded(h->stream) = h->encoded;
    h->encoded = (struct buf){0};
    host_stream_push(h->stream, buf_str(&h->body));
    buf_finish(&h->body);
    loop_unschedule(&h->task);
    script_run_settle(h->run, h->ticket, SCRIPT_RUN_RESOLVE,
                      response_value(script_run_context(h->run), h));
}

static void on_task(struct loop_task *t)
{
    stream(container_of(t, struct host_fetch, task));
}

static void on_head(void *user, const struct fetch_response *r)
{
    struct host_fetch *h = user;
    trace_end(h, r->status, NULL);
    if (!put_head(&h->head, r))
        abort();
    if (r->encoded != NULL)
        keep_encoded(h, r->encoded);
    h->requested = HOST_STREAM_WINDOW;
    fetch_read(h->fetch, h->requested);
    loop_schedule(h->run->vm->loop, &h->task);
}

static void on_data(void *user, struct str data)
{
    struct host_fetch *h = user;
    restart_wall(h);
    h->requested -= data.len;
    if (h->stream != NULL) {
        host_stream_push(h->stream, data); /* may destroy h */
        return;
    }
    if (!buf_add(&h->body, data))
        abort();
    if (h->requested == 0)
        stream(h);
}

static void on_end(void *user)
{
    struct host_fetch *h = user;
    struct host_stream *s = h->stream;
    if (s == NULL) {
        settle(h, SCRIPT_RUN_RESOLVE, response_value(script_run_context(h->run), h));
        return;
    }
    destroy(h);
    host_stream_end(s, NULL);
}

static void note_shortage(const struct script_run *r, enum fetch_failure why, const char *text)
{
    const struct script_host *host = &r->vm->host;
    if (why == FETCH_POOL_FULL && host->fetch_shed != NULL)
        host->fetch_shed(host->user, r->program->site.ns, text);
    if ((why == FETCH_POOL_FULL || why == FETCH_NO_DESCRIPTOR) && r->x != NULL) {
        r->x->shortage =
            why == FETCH_POOL_FULL ? SCRIPT_SHORTAGE_FETCH_POOL : SCRIPT_SHORTAGE_DESCRIPTORS;
    }
}

/* Returns the text, or [text, Node's code for it]. */
static JSValueRef failure_value(JSContextRef ctx, enum fetch_failure why, const char *text)
{
    static const char *const codes[] = {[FETCH_NOT_RESOLVED] = "ENOTFOUND",
                                        [FETCH_REFUSED] = "ECONNREFUSED",
                                        [FETCH_TIMED_OUT] = "ETIMEDOUT",
                                        [FETCH_RESET] = "ECONNRESET"};
    const JSValueRef message = jsvalue_text(ctx, str_of(text));
    if ((size_t)why >= ARRAY_LEN(codes) || codes[why] == NULL)
        return message;
    const JSValueRef both[] = {message, jsvalue_text(ctx, str_of(codes[why]))};
    return JSObjectMakeArray(ctx, ARRAY_LEN(both), both, NULL);
}

static void on_failed(void *user, enum fetch_failure why, const char *text)
{
    struct host_fetch *h = user;
    struct host_stream *s = h->stream;
    trace_end(h, 0, text);
    note_shortage(h->run, why, text);
    if (s == NULL) {
        settle(h, SCRIPT_RUN_REJECT, failure_value(script_run_context(h->run), why, text));
        return;
    }
    destroy(h);
    host_stream_end(s, text);
}

static void on_websocket(void *user, const struct fetch_response *r, struct exchange *x)
{
    struct host_fetch *h = user;
    JSContextRef ctx = script_run_context(h->run);
    struct err e;
    struct websocket *ws = host_websocket_create(h->run, h->websocket_id, true, &e);
    trace_end(h, r->status, NULL);
    if (ws == NULL) {
        exchange_reset(x, EXCHANGE_CANCELED);
        settle(h, SCRIPT_RUN_REJECT, jsvalue_text(ctx, str_of(e.msg)));
        return;
    }
    websocket_adopt(ws, x);
    if (!put_head(&h->head, r))
        abort();
    settle(h, SCRIPT_RUN_RESOLVE, response_value(ctx, h));
}

static void on_writable(void *user)
{
    struct host_fetch *h = user;
    const double ticket = h->write_ticket;
    h->write_ticket = 0;
    if (ticket > 0)
        script_run_settle(h->run, ticket, SCRIPT_RUN_RESOLVE, NULL);
}

static const struct fetch_events events = {on_head, on_data, on_end, on_failed, on_writable};

/* The body stream is newer, so it was dropped first, and destroyed h: h has no stream here. */
static void drop(struct script_pending *p)
{
    struct host_fetch *h = container_of(p, struct host_fetch, pending);
    assert(h->stream == NULL);
    fetch_cancel(h->fetch);
    destroy(h);
}

static bool awaits_route(struct script_pending *p)
{
    const struct host_fetch *h = container_of(p, struct host_fetch, pending);
    return h->is_continuation && (h->stream == NULL || h->requested > 0);
}

static const struct script_pending_kind kind = {.drop = drop, .awaits_route = awaits_route};

static struct str next_line(struct str *rest)
{
    const size_t end = str_index(*rest, '\n', 0);
    const struct str line = str_slice(*rest, 0, end);
    *rest = str_skip(*rest, end < rest->len ? end + 1 : end);
    return line;
}

/* Parses the request head: one line each for the method, the URL, and every header name and
 * value. */
static bool parse_head(JSContextRef ctx, JSValueRef v, struct arena *a, struct fetch_request *q)
{
    struct str rest;
    if (!jsvalue_take_header(ctx, v, a, REQUEST_BYTES_MAX, &rest))
        return false;
    q->method = next_line(&rest);
    const struct str line = next_line(&rest); /* the URL, then optionally a space and rawTarget */
    q->url = str_slice(line, 0, str_index(line, ' ', 0));
    if (q->url.len < line.len)
        q->raw_target = str_skip(line, q->url.len + 1);
    while (rest.len > 0) {
        const struct str name = next_line(&rest);
        const struct str value = next_line(&rest);
        if (q->fields.n == HEADER_COUNT_MAX || !http_head_add(&q->fields, a, name, value))
            return false;
    }
    return true;
}

static bool add_copy(struct fetch_request *q, struct arena *a, struct str name, struct str value)
{
    struct str copy = {0};
    return value.len == 0 || http_head_find_name(&q->fields, name) != NULL ||
           (arena_copy(a, value, &copy) && http_head_add(&q->fields, a, name, copy));
}

/* Continues the request's trace, unless the module has set its own traceparent. */
static bool add_trace_headers(const struct script_run *r, struct arena *a, struct fetch_request *q)
{
    const struct str parent = r->x != NULL ? r->x->traceparent : str_of(r->traceparent);
    const struct str state = r->x != NULL ? r->x->tracestate : str_of(r->tracestate);
    /* A further next() continues the trace by itself. Here, the header would enter the cache key. */
    if (q->omits_defaults && r->x != NULL && r->x->segment != NULL && !r->x->segment->has_program &&
        r->x->segment->layers > 0)
        return true;
    return parent.len == 0 || http_head_find_name(&q->fields, STR("traceparent")) != NULL ||
           (add_copy(q, a, STR("traceparent"), parent) && add_copy(q, a, STR("tracestate"), state));
}

/* A subrequest of ctx.fetchRoute() inherits CDN-Loop, and has a depth limit of its own. */
static bool add_depth(const struct script_exchange *x, struct arena *a, struct fetch_request *q)
{
    if (x == NULL || q->client != NULL ||
        !(fetch_depth_is_needed(q->url, &q->fields, x->host) ||
          fetch_depth_is_needed(q->url, &q->fields, x->client_host)))
        return true;
    const struct http_headers *received =
        x->client_headers != NULL ? x->client_headers : &x->request_headers;
    return fetch_depth_add(&q->fields, a, fetch_depth_of(received) + 1);
}

/* The body exists twice: for redirects and retries, and in the connection's send buffer. */
static bool hold_body(struct host_fetch *h)
{
    const struct script_run *r = h->run;
    const size_t len = fetch_body(h->fetch)->len;
    if (len <= BODY_BUDGET_FREE ||
        body_budget_take(r->vm->host.bodies, &h->claim, r->program->site.ns, 2 * len))
        return true;
    if (r->x != NULL)
        r->x->shortage = SCRIPT_SHORTAGE_BODY_MEMORY;
    return false;
}

static void on_request(void *user, struct str url, struct http_headers *headers)
{
    const struct host_fetch *h = user;
    if (h->run->fetch_filter != NULL)
        h->run->fetch_filter->apply(h->run->fetch_filter, url, headers);
}

/* Starts the fetch that the arguments describe. */
static enum err_code begin(struct host_fetch *h, JSContextRef ctx, const JSValueRef argv[],
                           struct http_client *client, struct err *e)
{
    struct arena *a = fetch_arena(h->fetch);
    struct fetch_request q = {
        .client = client,
        .omits_defaults = h->is_continuation,
        .redirect = (enum fetch_redirect)jsvalue_number(ctx, argv[3]),
        .has_body = !JSValueIsUndefined(ctx, argv[4]),
        .on_websocket = h->websocket_id > 0 ? on_websocket : NULL,
        .on_encoded = on_encoded,
        .on_request = client == NULL ? on_request : NULL,
        .idle_timeout_ms = h->run->module->own_wall_ms,
    };
    h->is_writing = q.streams_body = q.has_body && JSValueIsNumber(ctx, argv[4]);
    if (q.streams_body)
        h->unwritten = q.stream_length = (int64_t)jsvalue_number(ctx, argv[4]);
    if (!arena_copy(a, h->run->program->site.ns, &q.tenant) || !parse_head(ctx, argv[2], a, &q) ||
        !add_trace_headers(h->run, a, &q) || !add_depth(h->run->x, a, &q)) {
        return err_set(e, ERR_TOO_LARGE,
                       "the URL and the headers are too large: at most %d headers, %d bytes",
                       HEADER_COUNT_MAX, REQUEST_BYTES_MAX);
    }
    const struct script_exchange *x = h->run->x;
    if (x != NULL && x->fetch_observer != NULL)
        h->traced = x->fetch_observer->begin(x->stream_user, q.method, q.url);
    JSValueRef conversion_error = NULL;
    if (q.has_body && !q.streams_body &&
        !jsvalue_add_data(ctx, argv[4], fetch_body(h->fetch), &conversion_error)) {
        return conversion_error != NULL
                   ? err_set(e, ERR_INVALID, "the request body cannot be converted to a string")
                   : err_set(e, ERR_TOO_LARGE, "the request body is too large");
    }
    h->run->has_effects |=
        h->is_continuation || (!str_eq(q.method, STR("GET")) && !str_eq(q.method, STR("HEAD")));
    return hold_body(h) ? fetch_start(h->fetch, &q, e)
                        : err_set(e, ERR_UNAVAILABLE, HOST_BODY_NO_MEMORY);
}

/* Returns the transport of a continuation, or for position 0 of ctx.fetchRoute(). NULL: none. */
static struct http_client *route_client(struct script_routes *routes, uint32_t position)
{
    if (routes == NULL || routes->is_closed)
        return NULL;
    return position != 0 ? routes->find(routes, position) : routes->client;
}

/* fetch(handle, ticket, head, redirect, body, isRoute, webSocketId, position). A number as the body
 * is the length of one that fetchWrite() sends; -1: unknown. */
static JSValueRef fetch(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL || argc < 5)
        return JSValueMakeUndefined(ctx);
    struct fetch_pool *pool = r->vm->fetches;
    if (pool == NULL)
        return jsvalue_throw(ctx, exception, "fetch() is not available here");
    const bool is_route = host_flag(ctx, argc, argv, 5);
    const uint32_t position = is_route ? (uint32_t)host_number(ctx, argc, argv, 7) : 0;
    struct http_client *client = is_route ? route_client(r->routes, position) : NULL;
    if (is_route && client == NULL) {
        return jsvalue_throw(ctx, exception, "%s is not available here",
                             position != 0 ? "the rest of the route" : "ctx.fetchRoute()");
    }
    const uint32_t max = r->module->limits.fetches;
    if (r->fetch_counts[r->layer] >= max) {
        script_run_limit_exceeded(r, SCRIPT_LIMIT_FETCHES);
        return jsvalue_throw(ctx, exception,
                             "%s may call fetch() at most %u times%s (limit fetches)",
                             r->is_background ? "the background of a module" : "a request", max,
                             r->is_background ? " per second" : "");
    }
    struct host_fetch *h = mem_alloc(sizeof(*h));
    h->pending.kind = &kind;
    h->run = r;
    h->is_continuation = position != 0;
    h->ticket = jsvalue_number(ctx, argv[1]);
    h->websocket_id = host_number(ctx, argc, argv, 6);
    h->fetch = fetch_create(pool, r->module->limits.body_max, &events, h);
    h->task.run = on_task;
    buf_init(&h->head, HEAD_MAX);
    buf_init(&h->body, HOST_STREAM_WINDOW);
    struct err e = {0};
    if (begin(h, ctx, argv, client, &e) != ERR_OK) {
        trace_end(h, 0, e.msg);
        fetch_cancel(h->fetch);
        destroy(h);
        return jsvalue_throw(ctx, exception, "%s", e.msg);
    }
    r->fetch_counts[r->layer]++;
    ilist_push_front(&r->pending, &h->pending.node);
    return JSValueMakeUndefined(ctx);
}

/* fetchCancel(handle, ticket): no effect once the response was delivered */
static JSValueRef cancel(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const double ticket = host_number(ctx, argc, argv, 1);
    ilist_for_each_safe (n, next, &r->pending) {
        struct host_fetch *h = container_of(n, struct host_fetch, pending.node);
        if (h->pending.kind != &kind || h->stream != NULL || h->ticket < ticket ||
            h->ticket > ticket)
            continue;
        trace_end(h, 0, "the module aborted it");
        fetch_cancel(h->fetch);
        destroy(h);
    }
    return JSValueMakeUndefined(ctx);
}

/* Returns the fetch of that ticket if it accepts more of its request body. */
static struct host_fetch *find_writable(const struct script_run *r, double ticket)
{
    ilist_for_each (n, &r->pending) {
        struct host_fetch *h = container_of(n, struct host_fetch, pending.node);
        if (h->pending.kind == &kind && !(h->ticket < ticket) && !(h->ticket > ticket))
            return h->is_writing && !(h->write_ticket > 0) ? h : NULL;
    }
    return NULL;
}

/* The first yield starts the request without a Content-Length. So it comes late, and by CPU time,
 * which a busy machine does not stretch. */
static bool must_yield(struct host_fetch *h)
{
    if (h->has_yielded)
        return script_job_has_run_for(h->run->vm, SCRIPT_JOB_STREAM_NS);
    const uint64_t now = clock_gettime_thread_ns();
    if (h->first_write_ns == 0)
        h->first_write_ns = now;
    h->has_yielded = now - h->first_write_ns > h->run->module->limits.cpu_ms * NS_PER_MS / 2;
    return h->has_yielded;
}

/* fetchWrite(handle, ticket, chunk, writeTicket): sends a chunk of the request body, or its end for
 * undefined. Returns true to continue, false to wait for writeTicket, and undefined if the fetch
 * has ended. */
static JSValueRef write_body(HOST_PARAMETERS)
{
    const struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    struct host_fetch *h = r != NULL ? find_writable(r, host_number(ctx, argc, argv, 1)) : NULL;
    const double write_ticket = host_number(ctx, argc, argv, 3);
    struct str chunk = {0};
    if (h == NULL)
        return JSValueMakeUndefined(ctx);
    const bool is_end = !jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 2), &chunk);
    if (!host_stream_count(&h->unwritten, chunk.len, is_end))
        return jsvalue_throw(ctx, exception, HOST_STREAM_WRONG_LENGTH);
    if (is_end) {
        h->is_writing = false;
        fetch_write_end(h->fetch);
    } else if (chunk.len > FETCH_WRITE_MAX) {
        return jsvalue_throw(ctx, exception, "a chunk of the request body is too large");
    } else if (!fetch_write(h->fetch, chunk)) {
        h->write_ticket = write_ticket;
    } else if (must_yield(h)) {
        script_job_settle(h->run, write_ticket, SCRIPT_RUN_RESOLVE, NULL);
        return JSValueMakeBoolean(ctx, false);
    }
    return JSValueMakeBoolean(ctx, !(h->write_ticket > 0));
}

const struct host_function host_fetch_functions[] = {
    {"fetchWrite", write_body}, {"fetch", fetch}, {"fetchCancel", cancel}, {NULL, NULL}};
