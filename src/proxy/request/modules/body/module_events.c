/* An event is held until it is complete and, if it is selected, until onEvent has decided on it.
 * The upstream gets credit only when everything before that event was sent, so the client's
 * backpressure applies. */
#include "proxy/request/modules/body/module_events.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/base/log.h"
#include "core/base/time_units.h"
#include "core/codec/content_coding.h"
#include "core/codec/json/json_digest.h"
#include "core/codec/json/json_members.h"
#include "core/codec/secret_mask.h"
#include "core/codec/sse_frame.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/modules/base/module_bodies.h"
#include "proxy/request/modules/base/module_error.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/modules/body/module_buffer.h"
#include "proxy/request/modules/body/module_memory.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"

enum {
    DECODE_CHUNK = 16 * 1024,
    DECODE_CHUNKS_PER_TURN = 16, /* a highly compressed body must not occupy the event loop */
    LAST_EVENT_MAX = 2048,
    IDLE_BUFFER_MAX = 32 * 1024, /* a larger buffer is freed when it is empty */
};

struct module_events {
    struct script_watch watch;
    struct sse_frame framer;
    struct content_coding *decoder; /* NULL: the body is not decoded */
    struct buf coded;               /* received, and not yet decoded */
    struct buf held;                /* decoded, and not yet sent */
    struct buf joined;              /* the data lines of an event */
    struct buf text;                /* the argument of onEvent */
    struct buf last;                /* see module_events_last() */
    struct json_digest digest;      /* of a JSON body above event_max */
    size_t called_len;              /* of the event at the start of held that onEvent got; or 0 */
    size_t partial_len;             /* of the end of held that may begin watch.secret */
    bool is_stream;
    bool has_last;
    bool is_digested;  /* the body passes as it arrives, and onEvent gets its digest */
    bool is_unseen;    /* the current event passes as it arrives */
    bool is_in_memory; /* the whole body was there at the start */
    bool has_more;     /* the decoder may have more output */
    bool is_calling;
    bool is_dropped;
    bool has_failed;
    uint64_t events;
    uint64_t bytes;
    uint64_t unseen;
    uint64_t first_event_ns; /* since the request began */
};

static struct str media_type(const struct http_headers *headers)
{
    const struct http_header *f = http_head_find(headers, HTTP_HEADER_CONTENT_TYPE);
    return f != NULL ? str_trim(str_slice(f->value, 0, str_index(f->value, ';', 0))) : STR("");
}

static void count_event(const struct proxy_request *r, struct module_events *w, bool is_unseen)
{
    if (w->events++ == 0)
        w->first_event_ns = proxy_request_now(r) - r->times.begin_ns;
    w->unseen += is_unseen ? 1 : 0;
}

/* The client gets other bytes than the upstream has sent. */
static void remove_body_headers(struct http_head *head)
{
    static const char *const names[] = {"Content-Encoding", "Content-Digest", "Repr-Digest",
                                        "Digest",           "Content-MD5",    "ETag"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        (void)http_head_remove(&head->headers, str_of(names[i]));
    head->content_length = HTTP_LENGTH_UNKNOWN;
}

static void choose_format(const struct proxy_request *r, struct module_events *w,
                          struct http_head *head)
{
    const struct str type = media_type(&head->headers);
    const struct str coding = module_bodies_coding(&head->headers);
    const bool is_stream = str_eq_nocase(type, STR("text/event-stream"));
    bool is_readable =
        is_stream || str_ends_nocase(type, STR("/json")) || str_ends_nocase(type, STR("+json"));
    if ((is_readable || w->watch.secret.len > 0) && coding.len > 0 &&
        !str_eq_nocase(coding, STR("identity"))) {
        w->decoder = content_coding_create(coding);
        is_readable = is_readable && w->decoder != NULL;
    }
    w->is_stream = is_stream && is_readable;
    w->is_unseen = !is_readable;
    if (w->is_unseen)
        count_event(r, w, true);
    if (w->is_stream || w->decoder != NULL)
        remove_body_headers(head);
}

static void redact_headers(const struct http_headers *headers, struct str secret)
{
    for (uint32_t i = 0; secret.len > 0 && i < headers->n; i++) {
        if (secret_mask_is_in(headers->v[i].value, secret))
            headers->v[i].value = STR("***");
    }
}

/* Overwrites each secret that ends in the last added bytes of held. The length stays. */
static void redact_held(struct module_events *w, size_t added)
{
    struct buf *held = &w->held;
    if (added == 0)
        return;
    const size_t len = added + w->partial_len;
    w->partial_len =
        secret_mask_apply(held->base + held->head + held->len - len, len, w->watch.secret);
}

bool module_events_begin(struct proxy_request *r)
{
    struct proxy_response *response = &r->response;
    struct module_events *w = arena_alloc(&r->down->arena, sizeof(*w));
    if (w == NULL)
        return false;
    r->modules->events = w;
    r->modules->held_events = &w->held;
    w->watch = r->modules->x.watch;
    redact_headers(&response->head.headers, w->watch.secret);
    if (response->head.no_body || response->head.ends_message || response->head.status == 101)
        return true;
    /* first_event_await() may have read the start. */
    const struct str body =
        response->source == PROXY_SOURCE_MEMORY ? response->body : buf_str(&response->buffer);
    const size_t max = w->watch.event_max + SECRET_MASK_ESCAPE_MAX * w->watch.secret.len +
                       body.len + 2 * (size_t)PROXY_WINDOW;
    buf_init(&w->coded, max);
    buf_init(&w->held, max);
    buf_init(&w->joined, max);
    buf_init(&w->text, max);
    buf_init(&w->last, LAST_EVENT_MAX);
    choose_format(r, w, &response->head);
    w->is_in_memory = response->source == PROXY_SOURCE_MEMORY;
    response->source = PROXY_SOURCE_UPSTREAM;
    r->flow.is_watched = true;
    module_buffer_release_request(r);
    module_events_data(r, body);
    if (!w->is_in_memory)
        buf_finish(&response->buffer);
    module_memory_settle(r);
    return true;
}

/* Servers send whitespace before a JSON body to keep the connection open. It does not count. */
static void count_bytes(struct module_events *w, struct str data)
{
    const bool is_leading = w->bytes == 0 && !w->is_stream;
    const struct str blanks = STR(" \t\r\n");
    while (is_leading && data.len > 0 && str_index(blanks, data.p[0], 0) < blanks.len)
        data = str_skip(data, 1);
    w->bytes += data.len;
}

void module_events_data(struct proxy_request *r, struct str data)
{
    struct module_events *w = r->modules->events;
    const bool fits = buf_add(w->decoder != NULL ? &w->coded : &w->held, data);
    assert(fits); /* at most one window arrives beyond event_max */
    if (w->decoder != NULL)
        return;
    count_bytes(w, data);
    redact_held(w, data.len);
}

/* Decodes one chunk. Returns false if the data is invalid. */
static bool decode(struct module_events *w)
{
    struct str in = buf_str(&w->coded);
    size_t produced = 0;
    char *out = buf_reserve(&w->held, DECODE_CHUNK);
    assert(out != NULL);
    const enum content_coding_result result =
        content_coding_run(w->decoder, &in, out, DECODE_CHUNK, &produced);
    buf_added(&w->held, produced);
    buf_consume(&w->coded, w->coded.len - in.len);
    count_bytes(w, (struct str){out, produced});
    redact_held(w, produced);
    w->has_more = result == CONTENT_CODING_FULL;
    return result != CONTENT_CODING_BAD;
}

static void release_held(struct proxy_request *r, struct module_events *w, size_t n, bool is_sent)
{
    if (n == 0)
        return;
    if (is_sent)
        proxy_grpc_send(r, str_slice(buf_str(&w->held), 0, n));
    buf_consume(&w->held, n);
    if (w->partial_len > w->held.len)
        w->partial_len = w->held.len;
    if (w->held.len == 0 && w->held.cap > IDLE_BUFFER_MAX)
        buf_finish(&w->held);
    if (w->joined.cap > IDLE_BUFFER_MAX)
        buf_finish(&w->joined);
    if (w->held.len <= BODY_BUDGET_FREE)
        module_memory_settle(r);
}

static void fail(struct proxy_request *r, const struct script_outcome *outcome)
{
    const struct proxy_failure f = {.detail = outcome->text,
                                    .message = "onEvent failed",
                                    .module = outcome->module,
                                    .function = outcome->function,
                                    .skip_error_handler = true};
    r->modules->events->has_failed = true;
    module_error_record(r, &f);
    if (!proxy_error_report(r, outcome->text)) {
        log_warn("proxy", "request %.*s: aborted: onEvent of route %s failed: %.*s", STR_ARG(r->id),
                 r->route->model->name, STR_ARG(outcome->text));
    }
}

static void on_event_done(void *user, const struct script_outcome *outcome)
{
    struct proxy_request *r = user;
    struct module_events *w = r->modules->events;
    w->is_calling = false;
    w->is_dropped = w->is_stream && outcome->text.len > 0;
    if (outcome->status != SCRIPT_OK)
        fail(r, outcome);
    if (!r->running)
        loop_schedule(r->proxy->loop, &r->wake);
}

static void keep_last(struct module_events *w, struct str data)
{
    if (!w->is_stream || !str_starts(data, STR("{")))
        return;
    w->has_last = true;
    buf_clear(&w->last);
    (void)!buf_add(&w->last, data);
}

/* Returns true if onEvent must see the data, and sets w->text. */
static bool select_data(struct module_events *w, struct str data)
{
    if (!json_members_has_object(data, w->watch.members)) {
        keep_last(w, data);
        return false;
    }
    if (w->watch.only.len == 0)
        return buf_add(&w->text, data);
    if (json_members_pick(data, w->watch.only, &w->text) == JSON_MEMBERS_OK)
        return true;
    buf_finish(&w->text);
    w->unseen++;
    return false;
}

/* Counts a complete frame. Returns true if onEvent must see it, and sets w->text. */
static bool select_frame(const struct proxy_request *r, struct module_events *w, struct str frame)
{
    struct str data = frame;
    if (w->is_unseen) { /* the rest of an event that was counted */
        w->is_unseen = false;
        return false;
    }
    const bool is_too_large = frame.len > w->watch.event_max;
    if (!is_too_large && w->is_stream && !sse_frame_data(frame, &w->joined, &data))
        return false;
    count_event(r, w, is_too_large);
    return !is_too_large && select_data(w, data);
}

static void call_on_event(struct proxy_request *r, struct module_events *w, size_t len)
{
    w->called_len = len;
    w->is_calling = true;
    script_run_call(r->run, SCRIPT_EVENT, buf_str(&w->text), on_event_done, r);
}

/* Like scan(), for a JSON body that is too large to hold. Its last chunk waits for onEvent. */
static bool scan_large_body(struct proxy_request *r, struct module_events *w, struct str chunk)
{
    if (!w->is_digested) {
        w->is_digested = true;
        json_digest_init(&w->digest);
        count_event(r, w, true);
    }
    if (json_digest_feed(&w->digest, chunk) && select_data(w, buf_str(&w->digest.out))) {
        w->unseen--;
        call_on_event(r, w, chunk.len);
        return true;
    }
    release_held(r, w, chunk.len, true);
    return false;
}

/* Sends the held events up to the next selected one. Returns true if it has called onEvent. */
static bool scan(struct proxy_request *r, struct module_events *w, bool is_complete)
{
    const struct str all =
        str_slice(buf_str(&w->held), 0, w->held.len - (is_complete ? 0 : w->partial_len));
    size_t ready = 0;
    if (!w->is_stream && !w->is_unseen && w->watch.only.len > 0 &&
        (w->is_digested || all.len > w->watch.event_max))
        return scan_large_body(r, w, all);
    while (ready < all.len) {
        const struct str rest = str_skip(all, ready);
        size_t len = w->is_stream ? sse_frame_next(&w->framer, rest) : 0;
        if (len == 0 && !is_complete)
            break;
        if (len == 0) {
            len = rest.len;
            sse_frame_release(&w->framer);
        }
        if (select_frame(r, w, str_slice(rest, 0, len))) {
            release_held(r, w, ready, true);
            call_on_event(r, w, len);
            return true;
        }
        ready += len;
    }
    if (!w->is_unseen && all.len - ready > w->watch.event_max) {
        w->is_unseen = true;
        count_event(r, w, true);
    }
    if (w->is_unseen) {
        ready = all.len;
        sse_frame_release(&w->framer);
    }
    release_held(r, w, ready, true);
    return false;
}

static bool has_ended(const struct proxy_request *r, const struct module_events *w)
{
    return w->is_in_memory || r->attempt.ended;
}

static bool has_coded_data(const struct module_events *w)
{
    return w->coded.len > 0 || w->has_more;
}

static enum proxy_action abort_undecodable(struct proxy_request *r)
{
    r->attempt.reset = (struct exchange_reset){.code = EXCHANGE_PROTOCOL};
    return proxy_attempt_abort_response(r);
}

/* Everything that can be sent was sent. */
static enum proxy_action await_upstream(struct proxy_request *r, const struct module_events *w)
{
    if (r->attempt.failed)
        return proxy_attempt_abort_response(r);
    if (has_coded_data(w))
        return PROXY_SUSPEND; /* until the client reads */
    if (r->attempt.trailers != NULL)
        redact_headers(r->attempt.trailers, w->watch.secret);
    if (!has_ended(r, w))
        proxy_attempt_pull(r);
    else if (w->decoder != NULL && !content_coding_is_complete(w->decoder))
        return abort_undecodable(r);
    else
        proxy_grpc_end(r, r->attempt.trailers);
    return PROXY_SUSPEND;
}

/* Reserves memory before an incomplete event grows. It must not pass unseen for lack of memory,
 * because modules count usage from it. */
static enum body_budget_state reserve(struct proxy_request *r, const struct module_events *w)
{
    if (r->attempt.failed || (has_ended(r, w) && !has_coded_data(w)))
        return BODY_BUDGET_GRANTED;
    const struct body_growth event = {.len = w->held.len,
                                      .length = HTTP_LENGTH_UNKNOWN,
                                      .max = w->watch.event_max,
                                      .is_http2 = r->response.head.version == HTTP_2};
    return module_memory_reserve(r, &event);
}

enum proxy_action module_events_relay(struct proxy_request *r)
{
    struct module_events *w = r->modules->events;
    unsigned chunks = 0;
    while (!w->is_calling && !r->down->end_sent) {
        if (w->has_failed)
            return proxy_request_abort(r, EXCHANGE_CANCELED);
        release_held(r, w, w->called_len, !w->is_dropped);
        w->called_len = 0;
        buf_finish(&w->text);
        if (scan(r, w, has_ended(r, w) && !has_coded_data(w)))
            continue;
        const enum body_budget_state state = reserve(r, w);
        if (state != BODY_BUDGET_GRANTED)
            return state == BODY_BUDGET_WAITING ? PROXY_SUSPEND : module_memory_reject(r);
        if (!has_coded_data(w) || proxy_policy_send_space(r) == 0)
            return await_upstream(r, w);
        if (chunks++ == DECODE_CHUNKS_PER_TURN) {
            loop_schedule(r->proxy->loop, &r->wake);
            break;
        }
        if (!decode(w))
            return abort_undecodable(r);
    }
    return PROXY_SUSPEND;
}

const struct buf *module_events_last(const struct module_events *w)
{
    return w != NULL && w->has_last ? &w->last : NULL;
}

void module_events_report(const struct module_events *w, char out[MODULE_EVENTS_REPORT_SIZE])
{
    if (w == NULL) {
        memcpy(out, "null", sizeof("null"));
        return;
    }
    (void)snprintf(out, MODULE_EVENTS_REPORT_SIZE, "[%llu,%llu,%llu,%llu]",
                   (unsigned long long)w->events, (unsigned long long)w->bytes,
                   (unsigned long long)w->unseen,
                   (unsigned long long)(w->first_event_ns / NS_PER_US));
}

void module_events_finish(struct module_events *w)
{
    if (w == NULL)
        return;
    content_coding_destroy(w->decoder);
    buf_finish(&w->coded);
    buf_finish(&w->held);
    buf_finish(&w->joined);
    buf_finish(&w->text);
    buf_finish(&w->last);
    json_digest_finish(&w->digest);
}
