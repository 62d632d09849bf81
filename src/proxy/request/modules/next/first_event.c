#include "proxy/request/modules/next/first_event.h"

#include "core/base/time_units.h"
#include "core/codec/sse_frame.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/modules/base/module_bodies.h"
#include "proxy/request/modules/body/module_memory.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/next/module_retry.h"
#include "proxy/request/proxy_error.h"
#include "script/script.h"

enum {
    COMMENTS_MAX = 4096,      /* so many bytes of comments count as an event */
    OPENING_MAX = 512 * 1024, /* OpenAI repeats the instructions and tools in several events */
    OPENING_EVENTS_MAX = 64,
    OPENING_MS = 5000,    /* without firstEventTimeout */
    JSON_MAX = 32 * 1024, /* errors are small, and onOpening parses the whole body */
    JSON_MS = 60000,      /* the watcher holds such a body anyway, so only the head waits */
    BUFFER_MAX = OPENING_MAX + PROXY_WINDOW,
};

/* See js/runtime/watch_events.ts. */
#define OPENING_MARK "?"
#define END_MARK     "."

struct first_event {
    struct sse_frame framer;
    struct buf joined; /* the data lines of an event */
    struct buf text;   /* the argument of onOpening; empty: no call has an unread outcome */
    size_t offset;     /* of the next frame */
    unsigned events;
    bool is_stream; /* of events, without a content coding */
};

static struct str held(const struct proxy_response *response)
{
    return response->source == PROXY_SOURCE_MEMORY ? response->body : buf_str(&response->buffer);
}

static bool is_bodiless(const struct proxy_request *r)
{
    return r->response.head.no_body || r->response.head.ends_message;
}

static bool is_complete(const struct proxy_request *r)
{
    return r->response.source == PROXY_SOURCE_MEMORY || r->attempt.ended || is_bodiless(r);
}

static size_t size_max(const struct first_event *f)
{
    return f->is_stream ? OPENING_MAX : JSON_MAX;
}

static uint64_t wait_ms(const struct proxy_request *r)
{
    const uint64_t timeout_ms = r->script->first_event_timeout_ms;
    const uint64_t elapsed_ms = (proxy_request_now(r) - r->times.attempt_ns) / NS_PER_MS;
    if (timeout_ms == 0)
        return r->modules->opening->is_stream ? OPENING_MS : JSON_MS;
    return elapsed_ms < timeout_ms ? timeout_ms - elapsed_ms : 1;
}

static bool begin(struct proxy_request *r)
{
    struct first_event *f = arena_alloc(&r->down->arena, sizeof(*f));
    if (f == NULL)
        return false;
    const struct http_headers *headers = &r->response.head.headers;
    const struct http_header *type = http_head_find(headers, HTTP_HEADER_CONTENT_TYPE);
    const struct str coding = module_bodies_coding(headers);
    const bool is_plain =
        type != NULL && (coding.len == 0 || str_eq_nocase(coding, STR("identity")));
    f->is_stream = is_plain && str_starts_nocase(type->value, STR("text/event-stream"));
    if (!f->is_stream && !is_bodiless(r) &&
        !(is_plain && str_starts_nocase(type->value, STR("application/json"))))
        r->modules->x.watch.sees_opening = false;
    buf_init(&f->joined, BUFFER_MAX);
    buf_init(&f->text, BUFFER_MAX);
    first_event_finish(r->modules->opening);
    r->modules->opening = f;
    r->response.buffering = true;
    if (r->response.source != PROXY_SOURCE_MEMORY) {
        buf_finish(&r->response.buffer);
        buf_init(&r->response.buffer, BUFFER_MAX);
    }
    proxy_request_timer_set(r, wait_ms(r));
    return true;
}

static void end(struct proxy_request *r)
{
    r->response.buffering = false;
    r->modules->x.watch.sees_opening = false;
    first_event_finish(r->modules->opening);
    proxy_request_timer_clear(r);
}

/* Servers send comments to keep a waiting stream open. In other bodies, any byte counts. */
static bool lacks_first_event(const struct proxy_request *r)
{
    const struct str text = held(&r->response);
    if (r->script->first_event_timeout_ms == 0)
        return false;
    return text.len == 0 || (r->modules->opening->is_stream && text.len < COMMENTS_MAX &&
                             !str_contains(text, STR("data:")));
}

/* Returns false if no further event is complete. A JSON body is one event. */
static bool next_event(const struct proxy_request *r, struct first_event *f, struct str *ret)
{
    const struct str all = held(&r->response);
    while (f->offset < all.len) {
        const struct str rest = str_skip(all, f->offset);
        size_t len = f->is_stream ? sse_frame_next(&f->framer, rest) : 0;
        if (len == 0 && is_complete(r))
            len = rest.len;
        if (len == 0 || len > size_max(f))
            return false;
        f->offset += len;
        *ret = str_slice(rest, 0, len);
        if (!f->is_stream || sse_frame_data(*ret, &f->joined, ret))
            return true;
    }
    return false;
}

/* Returns true if the body has ended and onOpening has held all of it, other than a JSON text. */
static bool ends_in_opening(const struct proxy_request *r, const struct first_event *f)
{
    return is_complete(r) && f->offset == held(&r->response).len &&
           (f->is_stream || f->offset == 0);
}

/* Spares most responses a call and the parsing of their whole body. */
static bool is_plain_result(const struct first_event *f, struct str data)
{
    return !f->is_stream && str_contains(data, STR("{")) && !str_contains(data, STR("\"error\""));
}

/* Sets f->text, or returns false. */
static bool next_argument(const struct proxy_request *r, struct first_event *f)
{
    struct str data;
    if (next_event(r, f, &data))
        return !is_plain_result(f, data) && buf_add(&f->text, STR(OPENING_MARK)) &&
               buf_add(&f->text, data);
    return ends_in_opening(r, f) && buf_add(&f->text, STR(END_MARK));
}

/* Calls onOpening with each complete event and then the end, until it does not hold one. */
static void show_events(struct proxy_request *r, struct first_event *f)
{
    struct proxy_modules *m = r->modules;
    struct script_watch *watch = &m->x.watch;
    while (!m->pending && watch->sees_opening) {
        if (f->text.len > 0) {
            buf_clear(&f->text);
            watch->sees_opening = m->outcome.status == SCRIPT_OK && m->outcome.text.len > 0 &&
                                  !m->is_retrying && ++f->events < OPENING_EVENTS_MAX;
        } else if (next_argument(r, f)) {
            module_call_event(r, buf_str(&f->text));
        } else {
            return;
        }
    }
}

/* At a limit the response passes: it only loses the chance of a retry. */
static bool holds_opening(struct proxy_request *r)
{
    const size_t len = r->response.buffer.len;
    return r->script->watch.sees_opening && !r->timer_fired &&
           len < size_max(r->modules->opening) &&
           (len <= BODY_BUDGET_FREE || module_memory_hold(r, 0));
}

static bool can_await(const struct proxy_request *r)
{
    return r->response.head.status != 101 && (is_complete(r) || r->attempt.up != NULL);
}

static void time_out(struct proxy_request *r)
{
    proxy_attempt_cancel(r);
    r->attempt.failed = true;
    r->attempt.timed_out = true;
    r->attempt.reset = (struct exchange_reset){.code = EXCHANGE_TIMEOUT};
}

enum proxy_action first_event_await(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    if (!r->response.buffering) {
        if (!can_await(r)) {
            m->x.watch.sees_opening = false;
            return PROXY_NEXT;
        }
        if (!begin(r))
            return proxy_error_out_of_memory(r);
    }
    show_events(r, m->opening);
    if (m->pending)
        return PROXY_SUSPEND;
    const bool is_ready = is_complete(r) || !(lacks_first_event(r) || holds_opening(r));
    if (!is_ready && !r->attempt.failed) {
        if (!r->timer_fired) {
            proxy_attempt_grant(r, PROXY_WINDOW);
            return PROXY_SUSPEND;
        }
        time_out(r);
    }
    end(r);
    if (m->outcome.status != SCRIPT_OK) {
        proxy_attempt_cancel(r);
        return module_call_failed(r, PROXY_CODE_RESPONSE_MODIFIER_FAILED, "onOpening failed");
    }
    if (m->is_retrying)
        return module_retry_restart(r);
    if (is_ready)
        return PROXY_NEXT;
    buf_finish(&r->response.buffer);
    proxy_request_count(r, PROXY_COUNTER_UPSTREAM_ERRORS);
    return proxy_attempt_raise(r);
}

void first_event_finish(struct first_event *f)
{
    if (f == NULL)
        return;
    buf_finish(&f->joined);
    buf_finish(&f->text);
}
