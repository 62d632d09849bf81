/* Event stream bindings: eventStream() of dgate/pubsub. A stream that is the response body writes to
 * the client without JavaScript. One that a module reads feeds a host stream. Until one of the two
 * happens, its events wait. */
#include "script/host/host_pubsub_events.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "script/host/host_body_stream.h"
#include "script/host/host_groups.h"
#include "script/host/host_pubsub.h"
#include "script/host/host_stream.h"
#include "script/jsc/jsvalue.h"
#include "script/pubsub/pubsub_stream.h"
#include "script/runs/script_pending.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

struct events {
    struct script_pending pending;
    struct script_run *run;
    struct pubsub_stream *stream;
    struct host_body_stream_producer producer;
    struct host_stream *reader; /* may be NULL */
    const char *error;          /* why the hub has disconnected it; NULL: it has not */
};

static bool is_body(const struct events *s)
{
    return s->run->body_stream.producer == &s->producer;
}

static void destroy(struct events *s)
{
    if (is_body(s))
        s->run->body_stream.producer = NULL;
    if (s->reader != NULL)
        host_stream_end_later(s->reader, "the request has ended");
    ilist_remove(&s->pending.node);
    pubsub_stream_destroy(s->stream);
    free(s);
}

static void drop(struct script_pending *p)
{
    destroy(container_of(p, struct events, pending));
}

static const struct script_pending_kind kind = {.drop = drop};

static size_t space(void *user)
{
    const struct events *s = user;
    if (s->reader != NULL)
        return host_stream_window(s->reader);
    return is_body(s) ? host_body_stream_space(s->run) : 0;
}

static void write_events(void *user, struct str data)
{
    const struct events *s = user;
    if (s->reader != NULL)
        host_stream_push(s->reader, data);
    else
        host_body_stream_write(s->run, data);
}

static void report_error(struct events *s)
{
    if (s->reader != NULL)
        host_stream_end_later(s->reader, s->error);
    else if (is_body(s))
        host_body_stream_disconnect(s->run);
    s->reader = NULL;
}

static void disconnect(void *user, enum pubsub_hub_reason reason)
{
    struct events *s = user;
    s->error = reason == PUBSUB_HUB_SLOW
                   ? "the event stream is read too slowly (limits.pubsub_backlog)"
                   : "the event stream has lost a message, because its worker is overloaded";
    report_error(s);
}

static void resume(struct events *s)
{
    if (s->error != NULL)
        report_error(s);
    else
        pubsub_stream_flush(s->stream);
}

static void on_pull(struct host_body_stream_producer *p)
{
    resume(container_of(p, struct events, producer));
}

static void on_window(void *user, size_t window)
{
    (void)window;
    const struct events *s = user;
    pubsub_stream_flush(s->stream);
}

static void on_cancel(void *user)
{
    struct events *s = user;
    s->reader = NULL;
    destroy(s);
}

static double id_of(const struct events *s)
{
    return (double)pubsub_stream_subscriber(s->stream)->number;
}

/* Returns the stream that the first two arguments name, or NULL. */
static struct events *find(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    const double id = host_number(ctx, argc, argv, 1);
    const struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    if (r == NULL)
        return NULL;
    ilist_for_each (n, &r->pending) {
        struct events *s = container_of(n, struct events, pending.node);
        if (s->pending.kind == &kind && id_of(s) >= id && id_of(s) <= id)
            return s;
    }
    return NULL;
}

/* Like find(), but throws unless the stream exists and has no consumer yet. */
static struct events *find_unused(JSContextRef ctx, size_t argc, const JSValueRef argv[],
                                  JSValueRef *exception)
{
    struct events *s = find(ctx, argc, argv);
    if (s != NULL && s->reader == NULL && !is_body(s))
        return s;
    (void)jsvalue_throw(ctx, exception, "the event stream has ended, or is already being read");
    return NULL;
}

static size_t count_streams(const struct script_run *r)
{
    size_t count = 0;
    ilist_for_each (n, &r->pending)
        count += container_of(n, struct script_pending, node)->kind == &kind;
    return count;
}

bool host_pubsub_events_are_open(const struct script_run *r)
{
    return count_streams(r) > 0;
}

void host_pubsub_events_end(struct script_run *r)
{
    ilist_for_each_safe (n, next, &r->pending) {
        if (container_of(n, struct script_pending, node)->kind == &kind)
            destroy(container_of(n, struct events, pending.node));
    }
}

/* eventsOpen(handle, retryMs): the stream's ID */
static JSValueRef events_open(HOST_PARAMETERS)
{
    enum { STREAMS_MAX = 16 };
    static const struct pubsub_stream_sink sink = {space, write_events, disconnect};
    const double retry_ms = host_number(ctx, argc, argv, 1);
    struct pubsub_hub *h = host_pubsub_hub(ctx, exception);
    struct script_run *r = h != NULL ? host_run_or_detached(ctx, argc, argv, exception) : NULL;
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (count_streams(r) >= STREAMS_MAX)
        return jsvalue_throw(ctx, exception, "a request may have at most %d open event streams",
                             STREAMS_MAX);
    struct events *s = mem_alloc(sizeof(*s));
    s->pending = (struct script_pending){.kind = &kind, .is_unawaited = true};
    s->run = r;
    s->producer.pull = on_pull;
    s->stream = pubsub_stream_create(
        h, str_of(vm_entry_vm()->entry->realm->ns),
        retry_ms >= 0 && retry_ms <= INT32_MAX ? (int64_t)retry_ms : -1, &sink, s);
    ilist_push_front(&r->pending, &s->pending.node);
    return JSValueMakeNumber(ctx, id_of(s));
}

/* eventsSubscribe(handle, id, topic) */
static JSValueRef events_subscribe(HOST_PARAMETERS)
{
    const struct events *s = find_unused(ctx, argc, argv, exception);
    if (s != NULL)
        host_pubsub_set_topic(ctx, pubsub_stream_subscriber(s->stream),
                              host_argument(ctx, argc, argv, 2), true, exception);
    return JSValueMakeUndefined(ctx);
}

/* eventsAdd(handle, id, data, event, eventId) */
static JSValueRef events_add(HOST_PARAMETERS)
{
    const struct events *s = find_unused(ctx, argc, argv, exception);
    if (s == NULL)
        return JSValueMakeUndefined(ctx);
    struct host_pubsub_message m;
    struct err e = {0};
    host_pubsub_read_message(ctx, argc, argv, 2, &m);
    if (pubsub_stream_add(s->stream, &m.message, &e) != ERR_OK)
        (void)jsvalue_throw(ctx, exception, "cannot create the event stream: %s", e.msg);
    host_pubsub_finish_message(&m);
    return JSValueMakeUndefined(ctx);
}

/* eventsSend(handle, id): the stream produces the body that streamOut() has begun */
static JSValueRef events_send(HOST_PARAMETERS)
{
    struct events *s = find_unused(ctx, argc, argv, exception);
    if (s != NULL)
        s->run->body_stream.producer = &s->producer;
    return JSValueMakeUndefined(ctx);
}

/* eventsRead(handle, id): the ID of a host stream with the events */
static JSValueRef events_read(HOST_PARAMETERS)
{
    static const struct host_stream_source source = {on_window, on_cancel, NULL};
    struct events *s = find_unused(ctx, argc, argv, exception);
    if (s == NULL)
        return JSValueMakeUndefined(ctx);
    s->reader = host_stream_open(s->run, &source, s);
    const double id = host_stream_id(s->reader);
    resume(s);
    return JSValueMakeNumber(ctx, id);
}

/* eventsClose(handle, id) */
static JSValueRef events_close(HOST_PARAMETERS)
{
    struct events *s = find(ctx, argc, argv);
    if (s != NULL)
        destroy(s);
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_pubsub_events_functions[] = {
    {"eventsOpen", events_open},
    {"eventsSubscribe", events_subscribe},
    {"eventsAdd", events_add},
    {"eventsSend", events_send},
    {"eventsRead", events_read},
    {"eventsClose", events_close},
    {NULL, NULL},
};
