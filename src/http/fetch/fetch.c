/* A fetch is a sequence of exchanges: one more for each redirect and each retry. The last one
 * supplies the response. Its body is passed through as it arrives, or buffered in raw in small
 * steps and decoded from there. */
#include "http/fetch/fetch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/offline.h"
#include "core/codec/content_coding.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "http/buf_pool.h"
#include "http/client/http_client.h"
#include "http/fetch/fetch_curl.h"
#include "http/fetch/fetch_proxy.h"
#include "http/fetch/fetch_redirect.h"
#include "http/fetch/fetch_url.h"
#include "http/fetch/fetch_websocket.h"
#include "http/tls/tls_client_config.h"

enum {
    REDIRECTS_MAX = 20,
    STALE_RETRIES_MAX = 3, /* retries after a stale keep-alive connection */
    MEMORY_MAX = 1024 * 1024,
    RESPONSE_MEMORY = 128 * 1024, /* plus twice the head limit */
    BUFFER = 64 * 1024,
    REPLAY_MAX = 1024 * 1024, /* bytes of a streamed request body that can be sent again */
    RAW_STEP = 16 * 1024,
    DECODED_STEP = 8 * 1024,
    DRAIN_MAX = 16 * 1024, /* redirect body bytes to drain, so that the connection can be reused */
    SPARES_MAX = 64,
    HTTP_STATUS_SWITCH = 101,
    HTTP_STATUS_PARTIAL = 206,
};

struct fetch_pool {
    struct loop *loop;
    struct fetch_options options;
    struct http_client *direct;
    struct http_client *curl; /* NULL until first needed */
    bool proxied[2];          /* the environment configures a proxy for http, for https */
    struct ilist spares;      /* free list of fetches */
    size_t spare_count;
};

struct fetch {
    struct fetch_pool *pool;
    struct ilist_node node; /* in the free list */
    struct timeout timer;   /* response head timeout */
    struct loop_task task;
    struct arena arena;
    const struct fetch_events *events;
    void *user;
    struct fetch_request request; /* changed by redirects */
    struct buf body;
    struct fetch_url url;
    struct exchange *x; /* the current exchange; NULL: none */
    uint8_t redirects;
    uint8_t retries;
    uint32_t goaway_retries;
    bool body_ended;   /* body is complete */
    bool body_dropped; /* a streamed body has outgrown body, so it cannot be sent again */
    bool has_response;
    bool in_callback; /* an owner callback may be running */
    bool canceled;    /* canceled during that callback */
    struct content_coding *coding;
    struct buf raw; /* encoded bytes */
    size_t granted; /* encoded bytes granted but not yet received */
    size_t credit;  /* decoded bytes that the owner allows */
    bool full;      /* the decoder has more output */
    bool raw_ended;
};

static void pump(struct fetch *f);
static void begin_exchange(struct fetch *f);

/* Teardown */

static void detach_exchange(struct fetch *f)
{
    struct exchange *x = f->x;
    if (x == NULL)
        return;
    f->x = NULL;
    exchange_detach(x);
    if (!x->end_received)
        exchange_reset(x, EXCHANGE_CANCELED);
}

static void free_memory(struct fetch *f)
{
    timeout_finish(&f->timer);
    free(f);
}

static void release(struct fetch *f)
{
    struct fetch_pool *p = f->pool;
    detach_exchange(f);
    timeout_clear(&f->timer);
    loop_unschedule(&f->task);
    content_coding_destroy(f->coding);
    f->coding = NULL;
    buf_finish(&f->raw);
    buf_finish(&f->body);
    arena_finish(&f->arena);
    if (!MEM_RECYCLE || p->spare_count >= SPARES_MAX) {
        free_memory(f);
        return;
    }
    p->spare_count++;
    ilist_push_front(&p->spares, &f->node);
}

void fetch_cancel(struct fetch *f)
{
    assert(!f->canceled);
    f->canceled = true;
    if (!f->in_callback)
        release(f);
}

/* Owner callbacks. These return false if the owner canceled the fetch, which is then freed. */

static bool after_callback(struct fetch *f)
{
    const bool canceled = f->canceled;
    f->in_callback = false;
    if (canceled)
        release(f);
    return !canceled;
}

static bool emit_head(struct fetch *f, const struct fetch_response *r)
{
    f->in_callback = true;
    f->has_response = true;
    f->events->on_head(f->user, r);
    return after_callback(f);
}

static bool emit_data(struct fetch *f, struct str data)
{
    f->in_callback = true;
    f->credit -= data.len;
    f->events->on_data(f->user, data);
    return after_callback(f);
}

static void end(struct fetch *f)
{
    const struct fetch_events *events = f->events;
    void *user = f->user;
    release(f);
    events->on_end(user);
}

static void fail_as(struct fetch *f, enum fetch_failure why, const char *what, const char *detail)
{
    const struct fetch_events *events = f->events;
    void *user = f->user;
    struct err e;
    (void)err_set(&e, ERR_IO, "%s://%.*s: %s%s%s%s", f->url.secure ? "https" : "http",
                  STR_ARG(f->url.authority), what, detail != NULL ? " (" : "",
                  detail != NULL ? detail : "", detail != NULL ? ")" : "");
    release(f);
    events->on_failed(user, why, e.msg);
}

static void fail(struct fetch *f, const char *what, const char *detail)
{
    fail_as(f, FETCH_FAILED, what, detail);
}

/* Redirects. */

/* Discards the rest of an unwanted response, if it is short. */
static void on_drained(struct exchange *x, struct str data)
{
    size_t *left = x->user;
    if (data.len < *left) {
        *left -= data.len;
        return;
    }
    exchange_detach(x);
    exchange_reset(x, EXCHANGE_CANCELED);
}

static void drain(struct exchange *x)
{
    static const struct exchange_events events = {.on_data = on_drained};
    size_t *left = arena_alloc(&x->arena, sizeof(*left));
    if (left == NULL) {
        exchange_detach(x);
        exchange_reset(x, EXCHANGE_CANCELED);
        return;
    }
    *left = DRAIN_MAX;
    x->events = &events;
    x->user = left;
    exchange_grant(x, DRAIN_MAX);
}

static void follow(struct fetch *f, uint16_t status, struct str location)
{
    struct fetch_url next;
    struct err e;
    struct exchange *x = f->x;
    if (f->redirects >= REDIRECTS_MAX) {
        fail(f, "too many redirects", NULL);
        return;
    }
    if (fetch_url_resolve(&f->arena, &f->url, location, &next, &e) != ERR_OK) {
        fail(f, "the redirect location is invalid", e.msg);
        return;
    }
    if (f->request.forbids_downgrade && f->url.secure && !next.secure) {
        fail(f, "a redirect from https to http is not allowed", NULL);
        return;
    }
    f->redirects++;
    fetch_redirect_rewrite(&f->request, status, &f->url, &next);
    if (!f->request.has_body)
        buf_finish(&f->body);
    if (f->request.has_body && f->body_dropped) {
        fail(f, "a redirect needs the request body again", "a streamed body is kept up to 1 MiB");
        return;
    }
    f->url = next;
    if (f->request.on_request != NULL)
        f->request.on_request(f->user, f->url.text, &f->request.fields);
    f->retries = 0;
    f->x = NULL;
    drain(x);
    loop_schedule(f->pool->loop, &f->task);
}

/* Exchange events */

/* A strong ETag does not describe the decoded body (RFC 9110 section 8.8.3.3). */
static bool weaken_etag(struct arena *a, struct http_headers *fields)
{
    const struct http_header *tag = http_head_find_name(fields, STR("etag"));
    struct str weak = {0};
    if (tag == NULL || tag->value.len == 0 || tag->value.p[0] != '"')
        return true;
    return arena_printf(a, &weak, "W/%.*s", STR_ARG(tag->value)) &&
           http_head_set(fields, a, tag->name, weak);
}

/* Sets up decoding if we support the coding, and adjusts the head to the decoded body. A range of
 * an encoded body cannot be decoded. Returns false if the arena is full. */
static bool choose_coding(struct fetch *f, struct http_head *head)
{
    const struct str name = STR("content-encoding");
    const struct http_header *coding = http_head_find_name(&head->headers, name);
    if (coding != NULL && head->status != HTTP_STATUS_PARTIAL && !head->no_body)
        f->coding = content_coding_create(coding->value);
    if (f->coding == NULL)
        return true;
    buf_init(&f->raw, RAW_STEP);
    if (!http_head_copy(&f->arena, head, head))
        return false;
    (void)http_head_remove(&head->headers, name);
    head->content_length = HTTP_LENGTH_UNKNOWN;
    return weaken_etag(&f->arena, &head->headers);
}

static void open_websocket(struct fetch *f, const struct http_head *head)
{
    struct exchange *x = f->x;
    if (!fetch_websocket_is_accepted(&f->request.fields, head)) {
        fail(f, "the server's WebSocket handshake is invalid", NULL);
        return;
    }
    const struct fetch_response response = {
        .status = head->status,
        .reason = head->reason,
        .url = f->url.text,
        .redirected = f->redirects > 0,
        .empty = true,
        .fields = head->headers,
        .content_length = HTTP_LENGTH_UNKNOWN,
    };
    f->x = NULL;
    exchange_detach(x);
    f->request.on_websocket(f->user, &response, x);
    release(f);
}

static void on_head(struct exchange *x, const struct http_head *head)
{
    struct fetch *f = x->user;
    timeout_clear(&f->timer);
    if (head->status == HTTP_STATUS_SWITCH && f->request.on_websocket != NULL) {
        open_websocket(f, head);
        return;
    }
    if (head->status == HTTP_STATUS_SWITCH) {
        fail(f, "the server sent an unexpected 101 (Switching Protocols)", NULL);
        return;
    }
    if (fetch_redirect_is_status(head->status) && f->request.redirect != FETCH_MANUAL) {
        const struct http_header *location = http_head_find(&head->headers, HTTP_HEADER_LOCATION);
        if (f->request.redirect == FETCH_ERROR) {
            fail(f, "redirects not allowed", NULL);
            return;
        }
        if (location != NULL) {
            follow(f, head->status, location->value);
            return;
        }
    }
    struct http_head adjusted = *head;
    if (!choose_coding(f, &adjusted)) {
        fail(f, "the response headers are too large", NULL);
        return;
    }
    const struct fetch_response response = {
        .status = adjusted.status,
        .reason = adjusted.reason,
        .url = f->url.text,
        .redirected = f->redirects > 0,
        .empty = adjusted.no_body,
        .fields = adjusted.headers,
        .content_length = adjusted.status == 204 ? HTTP_LENGTH_UNKNOWN : adjusted.content_length,
        .encoded = f->coding != NULL ? head : NULL,
    };
    if (emit_head(f, &response))
        pump(f);
}

static void on_data(struct exchange *x, struct str data)
{
    struct fetch *f = x->user;
    if (f->coding == NULL) {
        (void)emit_data(f, data);
        return;
    }
    assert(data.len <= f->granted);
    f->granted -= data.len;
    if (f->request.on_encoded != NULL)
        f->request.on_encoded(f->user, data);
    if (!buf_add(&f->raw, data))
        abort();
    pump(f);
}

static void on_end(struct exchange *x, const struct http_headers *trailers)
{
    struct fetch *f = x->user;
    (void)trailers;
    f->x = NULL;
    exchange_detach(x);
    f->raw_ended = true;
    pump(f);
}

static bool may_retry(const struct fetch *f, const struct exchange_reset *why)
{
    if (f->has_response || f->body_dropped || !why->stale || f->retries >= STALE_RETRIES_MAX)
        return false;
    return why->unsent || (!f->request.has_body && http_head_method_idempotent(f->request.method));
}

static enum fetch_failure failure_of(enum exchange_reset_code code)
{
    if (code == EXCHANGE_DESCRIPTORS)
        return FETCH_NO_DESCRIPTOR;
    if (code == EXCHANGE_RESOLVE)
        return FETCH_NOT_RESOLVED;
    if (code == EXCHANGE_CONNECT || code == EXCHANGE_REFUSED)
        return FETCH_REFUSED;
    if (code == EXCHANGE_TIMEOUT || code == EXCHANGE_CONNECT_TIMEOUT)
        return FETCH_TIMED_OUT;
    return code == EXCHANGE_PEER_CLOSED || code == EXCHANGE_PEER_RESET ? FETCH_RESET : FETCH_FAILED;
}

static void on_reset(struct exchange *x, const struct exchange_reset *why)
{
    struct fetch *f = x->user;
    f->x = NULL;
    exchange_detach(x);
    timeout_clear(&f->timer);
    const bool was_left_out =
        why->left_out && !f->body_dropped && f->goaway_retries++ < EXCHANGE_LEFT_OUT_MAX;
    if (was_left_out || may_retry(f, why)) {
        f->retries = (uint8_t)(f->retries + !was_left_out);
        loop_schedule(f->pool->loop, &f->task);
        return;
    }
    const char *what = exchange_reset_text(why->code);
    if (why->code == EXCHANGE_OVERLOADED)
        fail_as(f, FETCH_POOL_FULL, what, why->detail != NULL ? why->detail : "limits.fetch_queue");
    else
        fail_as(f, failure_of(why->code), what, why->detail);
}

/* Requests more of a streamed body. May free f. */
static void emit_writable(struct fetch *f)
{
    if (f->body_ended || !f->request.has_body)
        return;
    f->in_callback = true;
    f->events->on_writable(f->user);
    (void)after_callback(f);
}

/* A subrequest has the timeouts of its route instead. */
static void await_head(struct fetch *f, uint64_t ms)
{
    if (f->request.client == NULL)
        timeout_set(&f->timer, ms);
}

/* A large upload made progress: restart the timeout. */
static void on_writable(struct exchange *x)
{
    struct fetch *f = x->user;
    if (!f->has_response)
        await_head(f, f->request.idle_timeout_ms);
    emit_writable(f);
}

static void on_timer(struct timeout *t)
{
    fail_as(container_of(t, struct fetch, timer), FETCH_TIMED_OUT,
            "timed out waiting for the response", NULL);
}

/* Decodes buffered bytes, up to the owner's credit. Returns false if the fetch was freed. */
static bool decode(struct fetch *f)
{
    char out[DECODED_STEP];
    while ((f->raw.len > 0 || f->full) && f->credit > 0) {
        struct str in = buf_str(&f->raw);
        size_t produced = 0;
        const size_t space = f->credit < sizeof(out) ? f->credit : sizeof(out);
        const enum content_coding_result result =
            content_coding_run(f->coding, &in, out, space, &produced);
        buf_consume(&f->raw, f->raw.len - in.len);
        f->full = result == CONTENT_CODING_FULL;
        if (result == CONTENT_CODING_BAD) {
            fail(f, "the compressed response body is corrupt", NULL);
            return false;
        }
        if (produced > 0 && !emit_data(f, (struct str){out, produced}))
            return false;
    }
    return true;
}

/* Makes progress up to the owner's credit. May free f. */
static void pump(struct fetch *f)
{
    if (f->coding != NULL && !decode(f))
        return;
    if (f->raw_ended && f->raw.len == 0 && !f->full) {
        if (f->coding == NULL || content_coding_is_complete(f->coding))
            end(f);
        else
            fail(f, "the compressed response body is incomplete", NULL);
        return;
    }
    if (f->coding != NULL && f->x != NULL && f->credit > 0 && f->granted == 0) {
        f->granted = RAW_STEP - f->raw.len;
        exchange_grant(f->x, f->granted);
    }
}

static void on_task(struct loop_task *t)
{
    struct fetch *f = container_of(t, struct fetch, task);
    if (f->x != NULL || f->has_response) {
        pump(f);
        return;
    }
    begin_exchange(f);
    if (!f->body_ended && exchange_send_space(f->x) >= BUFFER / 2)
        emit_writable(f);
}

bool fetch_write(struct fetch *f, struct str data)
{
    assert(!f->body_ended && data.len <= FETCH_WRITE_MAX);
    if (!f->request.has_body || (f->x == NULL && f->has_response))
        return false; /* a redirect or an early response: the rest is not needed */
    if (!f->body_dropped && !buf_add(&f->body, data))
        abort(); /* the owner did not wait */
    if (f->x == NULL)
        return f->body.len <= REPLAY_MAX;
    if (f->body.len > REPLAY_MAX) {
        f->body_dropped = true;
        buf_finish(&f->body);
    }
    if (!f->has_response)
        await_head(f, f->pool->options.connect_timeout_ms + f->request.idle_timeout_ms);
    exchange_send_data(f->x, data);
    return exchange_send_space(f->x) >= BUFFER / 2;
}

void fetch_write_end(struct fetch *f)
{
    f->body_ended = true;
    if (f->request.has_body && f->x != NULL)
        exchange_send_end(f->x, NULL);
}

void fetch_read(struct fetch *f, size_t n)
{
    f->credit = n > SIZE_MAX - f->credit ? SIZE_MAX : f->credit + n;
    if (f->coding != NULL)
        loop_schedule(f->pool->loop, &f->task);
    else if (f->x != NULL)
        exchange_grant(f->x, n);
}

size_t fetch_stop_decoding(struct fetch *f)
{
    content_coding_destroy(f->coding);
    f->coding = NULL;
    buf_finish(&f->raw);
    f->full = false;
    f->credit = f->granted;
    loop_schedule(f->pool->loop, &f->task); /* the body may have ended */
    return f->credit;
}

/* Starting a fetch */

static struct http_client *client_for(struct fetch_pool *p, const struct fetch_url *url)
{
    if (!p->proxied[url->secure] || offline_is_on || fetch_proxy_bypasses(url->host))
        return p->direct;
    if (p->curl == NULL) {
        const struct fetch_curl_options options = {
            .limits = p->options.limits,
            .descriptors = p->options.descriptors,
            .idle_timeout_ms = p->options.idle_timeout_ms,
            .keepalive_ms = p->options.keepalive_ms,
            .buffer = BUFFER,
            .request_memory = RESPONSE_MEMORY + 2 * (size_t)p->options.limits.head_max,
            .connections_max = p->options.connections_max,
            .queue_max = p->options.queue_max,
            .streams_max = p->options.streams_max,
            .idle_max = p->options.idle_max,
            .resolver = p->options.resolver,
        };
        p->curl = fetch_curl_create(p->loop, &options);
    }
    return p->curl;
}

static void begin_exchange(struct fetch *f)
{
    static const struct exchange_events events = {
        .on_head = on_head,
        .on_data = on_data,
        .on_end = on_end,
        .on_writable = on_writable,
        .on_reset = on_reset,
    };
    const struct fetch_options *o = &f->pool->options;
    const struct fetch_request *q = &f->request;
    const struct http_header *host = http_head_find(&q->fields, HTTP_HEADER_HOST);
    const struct http_head head = {
        .method = q->method,
        .scheme = f->url.secure ? STR("https") : STR("http"),
        .authority = host != NULL ? host->value : f->url.authority,
        .target = f->url.target,
        .headers = q->fields,
        .content_length = f->body_ended || !q->has_body ? (int64_t)f->body.len : q->stream_length,
        .no_body = !q->has_body,
        .upgrade = q->on_websocket != NULL ? STR("websocket") : STR(""),
    };
    const struct tls_client_config_source tls = {.ca_pem = q->ca_pem};
    const struct http_client_request request = {
        .host = f->url.host,
        .port = f->url.port,
        .tenant = q->tenant,
        .security = f->url.secure ? HTTP_CLIENT_VERIFIED : HTTP_CLIENT_PLAIN,
        .tls_config = f->url.secure ? tls_client_config_create(&tls) : NULL,
        .protocol = HTTP_CLIENT_EITHER,
        .head = &head,
        .connect_timeout_ms = o->connect_timeout_ms,
        .idle_timeout_ms = q->idle_timeout_ms,
        .events = &events,
        .user = f,
    };
    f->x = http_client_open(q->client != NULL ? q->client : client_for(f->pool, &f->url), &request);
    tls_client_config_release(request.tls_config);
    if (q->has_body && f->body.len > 0)
        exchange_send_data(f->x, buf_str(&f->body));
    if (q->has_body && f->body_ended)
        exchange_send_end(f->x, NULL);
    await_head(f, o->connect_timeout_ms + q->idle_timeout_ms);
}

static bool add_default(struct fetch *f, struct str name, struct str value)
{
    struct http_headers *fields = &f->request.fields;
    return f->request.omits_defaults || http_head_find_name(fields, name) != NULL ||
           http_head_add(fields, &f->arena, name, value);
}

static enum err_code prepare_websocket(struct fetch *f, struct err *e)
{
    if (f->request.client == NULL && f->pool->proxied[f->url.secure] &&
        !fetch_proxy_bypasses(f->url.host)) {
        return err_set(e, ERR_INVALID,
                       "a WebSocket cannot use the environment's HTTP proxy: add %.*s to NO_PROXY",
                       STR_ARG(f->url.host));
    }
    if (!fetch_websocket_offer(&f->request.fields, &f->arena))
        return err_set(e, ERR_TOO_LARGE, "the headers are too large");
    return ERR_OK;
}

enum err_code fetch_start(struct fetch *f, const struct fetch_request *request, struct err *e)
{
    static const struct str forbidden[] = {{"CONNECT", 7}, {"TRACE", 5}, {"TRACK", 5}};
    for (size_t i = 0; i < ARRAY_LEN(forbidden); i++) {
        if (str_eq_nocase(request->method, forbidden[i]))
            return err_set(e, ERR_INVALID, "the method %.*s is not allowed",
                           STR_ARG(request->method));
    }
    f->request = *request;
    if (request->idle_timeout_ms < f->pool->options.idle_timeout_ms)
        f->request.idle_timeout_ms = f->pool->options.idle_timeout_ms;
    enum err_code rc = fetch_url_parse(&f->arena, request->url, &f->url, e);
    if (rc == ERR_OK && request->raw_target.len > 0)
        rc = fetch_url_set_target(&f->arena, &f->url, request->raw_target, e);
    if (rc == ERR_OK && request->on_websocket != NULL)
        rc = prepare_websocket(f, e);
    if (rc != ERR_OK)
        return rc;
    if (f->request.on_request != NULL)
        f->request.on_request(f->user, f->url.text, &f->request.fields);
    if (!add_default(f, STR("User-Agent"), STR("DGate-Client/1.0")) ||
        !add_default(f, STR("Accept"), STR("*/*")) ||
        (request->client == NULL &&
         !add_default(f, STR("Accept-Encoding"), str_of(content_coding_accepted))))
        return err_set(e, ERR_TOO_LARGE, "the headers are too large");
    f->body_ended = !request->streams_body;
    if (f->body_ended) {
        begin_exchange(f);
        return ERR_OK;
    }
    buf_init(&f->body, REPLAY_MAX + 3 * FETCH_WRITE_MAX);
    loop_schedule(f->pool->loop, &f->task);
    return ERR_OK;
}

struct arena *fetch_arena(struct fetch *f)
{
    return &f->arena;
}

struct buf *fetch_body(struct fetch *f)
{
    return &f->body;
}

struct fetch *fetch_create(struct fetch_pool *p, size_t body_max, const struct fetch_events *events,
                           void *user)
{
    struct ilist_node *n = ilist_pop(&p->spares);
    struct fetch *f = NULL;
    if (n == NULL) {
        f = mem_alloc(sizeof(*f));
        timeout_init(&f->timer, p->loop, on_timer);
    } else {
        p->spare_count--;
        f = container_of(n, struct fetch, node);
        const struct timeout timer = f->timer;
        memset(f, 0, sizeof(*f));
        f->timer = timer;
    }
    f->pool = p;
    f->task.run = on_task;
    f->events = events;
    f->user = user;
    arena_init(&f->arena, MEMORY_MAX);
    buf_init(&f->body, body_max);
    return f;
}

/* The pool */

struct fetch_pool *fetch_pool_create(struct loop *loop, const struct fetch_options *options)
{
    struct fetch_pool *p = mem_alloc(sizeof(*p));
    const struct http_client_options client = {
        .limits = options->limits,
        .idle_timeout_ms = options->idle_timeout_ms,
        .keepalive_ms = options->keepalive_ms,
        .buffer = BUFFER,
        .request_memory = RESPONSE_MEMORY + 2 * (size_t)options->limits.head_max,
        .connections_max = options->connections_max,
        .queue_max = options->queue_max,
        .streams_max = options->streams_max,
        .long_request_ms = options->long_request_ms,
        .descriptors = options->descriptors,
        .use = DESCRIPTORS_FETCH,
        .sized_streams = true,
        .idle_max = options->idle_max,
        .deny_private = options->deny_private,
        .deny_link_local = options->deny_link_local,
        .deny_listeners = options->deny_listeners,
        .resolver = options->resolver,
    };
    p->loop = loop;
    p->options = *options;
    p->direct = http_client_create(loop, &client);
    p->proxied[false] = !options->deny_private && fetch_proxy_is_set(false);
    p->proxied[true] = !options->deny_private && fetch_proxy_is_set(true);
    ilist_init(&p->spares);
    return p;
}

void fetch_pool_destroy(struct fetch_pool *p)
{
    if (p == NULL)
        return;
    http_client_destroy(p->direct);
    http_client_destroy(p->curl);
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&p->spares)) != NULL)
        free_memory(container_of(n, struct fetch, node));
    free(p);
}
