/* WebSocket subscriber bindings: subscribe() of dgate/pubsub. A module subscribes an end of a
 * WebSocketPair before that has a connection. Its messages wait here until then. */
#include <stdlib.h>

#include "core/base/mem.h"
#include "http/websocket.h"
#include "script/host/host_groups.h"
#include "script/host/host_pubsub.h"
#include "script/host/host_websocket.h"
#include "script/jsc/jsvalue.h"
#include "script/runs/script_pending.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

enum { CLOSE_TRY_AGAIN_LATER = 1013, UNCONNECTED_MAX = 16 };

struct socket_subscriber {
    struct pubsub_subscriber subscriber;
    struct websocket *socket; /* NULL until it is connected */
    size_t backlog_max;
    struct websocket_watcher watcher;
    struct script_pending pending;
    struct pubsub_batch held;
    bool is_drained;
    bool is_disconnected;
    enum pubsub_hub_reason reason;
};

static void destroy(struct socket_subscriber *s)
{
    pubsub_hub_leave(&s->subscriber);
    pubsub_batch_finish(&s->held);
    ilist_remove(&s->watcher.node);
    ilist_remove(&s->pending.node);
    free(s);
}

static void drop(struct script_pending *p)
{
    destroy(container_of(p, struct socket_subscriber, pending));
}

static const struct script_pending_kind kind = {.drop = drop};

static void on_end(struct websocket_watcher *w)
{
    destroy(container_of(w, struct socket_subscriber, watcher));
}

static bool deliver(struct pubsub_subscriber *subscriber, struct pubsub_batch *b)
{
    struct socket_subscriber *s = container_of(subscriber, struct socket_subscriber, subscriber);
    if ((s->socket != NULL ? websocket_queued(s->socket) : s->held.bytes) > s->backlog_max)
        return false;
    for (size_t i = 0; i < b->n; i++) {
        if (b->v[i].message.except == subscriber->number)
            continue;
        if (s->socket == NULL) {
            pubsub_batch_add(&s->held, &b->v[i].message);
        } else if (!websocket_send_frame(s->socket, b->v[i].frame)) { /* it is closing */
            pubsub_hub_leave(subscriber);
            break;
        }
    }
    return true;
}

static void disconnect(struct pubsub_subscriber *subscriber, enum pubsub_hub_reason reason)
{
    struct socket_subscriber *s = container_of(subscriber, struct socket_subscriber, subscriber);
    s->is_disconnected = true;
    s->reason = reason;
    pubsub_batch_finish(&s->held);
    if (s->socket != NULL && reason == PUBSUB_HUB_SLOW)
        websocket_drop_slow(s->socket);
    else if (s->socket != NULL)
        websocket_close(s->socket, CLOSE_TRY_AGAIN_LATER, STR("a published message was lost"));
}

/* Returns the subscriber that the first two arguments name, or NULL. */
static struct socket_subscriber *find(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    const double id = host_number(ctx, argc, argv, 1);
    const struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    if (r == NULL)
        return NULL;
    ilist_for_each (n, &r->pending) {
        if (container_of(n, struct script_pending, node)->kind != &kind)
            continue;
        struct socket_subscriber *s = container_of(n, struct socket_subscriber, pending.node);
        if ((double)s->subscriber.number >= id && (double)s->subscriber.number <= id)
            return s;
    }
    return NULL;
}

static size_t count_unconnected(const struct script_run *r)
{
    size_t count = 0;
    ilist_for_each (n, &r->pending) {
        count += container_of(n, struct script_pending, node)->kind == &kind &&
                 container_of(n, struct socket_subscriber, pending.node)->socket == NULL;
    }
    return count;
}

/* subscriberOpen(handle): the subscriber's number */
static JSValueRef subscriber_open(HOST_PARAMETERS)
{
    static const struct pubsub_subscriber_kind subscriber_kind = {deliver, disconnect};
    struct pubsub_hub *h = host_pubsub_hub(ctx, exception);
    struct script_run *r = h != NULL ? host_run_or_detached(ctx, argc, argv, exception) : NULL;
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (count_unconnected(r) >= UNCONNECTED_MAX) {
        return jsvalue_throw(
            ctx, exception, "a request may subscribe at most %d WebSockets that have no connection",
            UNCONNECTED_MAX);
    }
    struct socket_subscriber *s = mem_alloc(sizeof(*s));
    pubsub_hub_init_subscriber(h, &s->subscriber, &subscriber_kind);
    s->backlog_max = pubsub_hub_options(h)->backlog_max;
    s->watcher.on_end = on_end;
    s->pending = (struct script_pending){.kind = &kind, .is_unawaited = true};
    ilist_push_front(&r->pending, &s->pending.node);
    return JSValueMakeNumber(ctx, (double)s->subscriber.number);
}

/* subscriberConnect(handle, number, socketHandle, socketId): the subscriber moves to the request of
 * the socket */
static JSValueRef subscriber_connect(HOST_PARAMETERS)
{
    const double id = host_number(ctx, argc, argv, 3);
    struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 2));
    struct socket_subscriber *s = find(ctx, argc, argv);
    if (s == NULL || s->socket != NULL)
        return JSValueMakeUndefined(ctx);
    s->socket = r != NULL ? host_websocket_find(r, id) : NULL;
    if (s->socket == NULL) {
        destroy(s);
        return JSValueMakeUndefined(ctx);
    }
    websocket_watch(s->socket, &s->watcher);
    ilist_remove(&s->pending.node);
    ilist_push_front(&r->pending, &s->pending.node);
    if (s->is_disconnected)
        disconnect(&s->subscriber, s->reason);
    for (size_t i = 0; i < s->held.n && websocket_send_frame(s->socket, s->held.v[i].frame); i++)
        ;
    pubsub_batch_finish(&s->held);
    return JSValueMakeUndefined(ctx);
}

/* subscriberSet(handle, number, topic, subscribes): no effect once the socket has ended */
static JSValueRef subscriber_set(HOST_PARAMETERS)
{
    struct socket_subscriber *s = find(ctx, argc, argv);
    if (s != NULL && !s->is_disconnected && !s->is_drained)
        host_pubsub_set_topic(ctx, &s->subscriber, host_argument(ctx, argc, argv, 2),
                              host_flag(ctx, argc, argv, 3), exception);
    return JSValueMakeUndefined(ctx);
}

/* subscriberDrain(handle, number): its socket is about to close */
static JSValueRef subscriber_drain(HOST_PARAMETERS)
{
    struct socket_subscriber *s = find(ctx, argc, argv);
    if (s == NULL)
        return JSValueMakeUndefined(ctx);
    s->is_drained = true;
    pubsub_hub_drain(&s->subscriber, str_of(vm_entry_vm()->entry->realm->ns));
    if (s->socket == NULL && s->held.n == 0 && !s->is_disconnected)
        destroy(s);
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_pubsub_socket_functions[] = {
    {"subscriberOpen", subscriber_open},
    {"subscriberConnect", subscriber_connect},
    {"subscriberSet", subscriber_set},
    {"subscriberDrain", subscriber_drain},
    {NULL, NULL},
};
