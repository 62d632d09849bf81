/* Each message is a VM entry of its own, so it has its own CPU limit and takes its turn in the fair
 * queue. A message that cannot be delivered yet stays unparsed in its connection. */
#include "script/host/host_websocket.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "http/websocket.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/runs/script_job.h"
#include "script/runs/script_pending.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

enum { TEXT_MAX = 256, REASON_MAX = 4 * WEBSOCKET_CONTROL_MAX };

struct host_websocket {
    struct script_pending pending;
    struct script_run *run; /* NULL: destroyed during pump() */
    struct script_module *module;
    struct websocket *ws;
    double id;
    struct loop_task task;
    struct timeout pause; /* bounds is_paused */
    bool is_paused;       /* by JavaScript */
    bool is_blocked;      /* by must_block() */
    bool is_pumping;
    bool is_queued;   /* in the fair queue */
    bool is_upstream; /* its peer is the request's upstream */
};

static void drop(struct script_pending *p);

static const struct script_pending_kind kind = {.drop = drop};

static struct host_websocket *socket_of(struct ilist_node *n)
{
    struct script_pending *p = container_of(n, struct script_pending, node);
    return p->kind == &kind ? container_of(p, struct host_websocket, pending) : NULL;
}

/* A background may move to another program, which frees the modules of the previous one. */
static struct script_module *module_of(const struct host_websocket *h)
{
    return h->run->is_background ? h->run->module : h->module;
}

static struct host_websocket *find(const struct script_run *r, double id)
{
    if (r == NULL)
        return NULL;
    ilist_for_each (n, &r->pending) {
        struct host_websocket *h = socket_of(n);
        if (h != NULL && !(h->id < id) && !(h->id > id))
            return h;
    }
    return NULL;
}

struct websocket *host_websocket_find(const struct script_run *r, double id)
{
    const struct host_websocket *h = find(r, id);
    return h != NULL ? h->ws : NULL;
}

static void wake_blocked(const struct script_run *r)
{
    ilist_for_each (n, &r->pending) {
        struct host_websocket *h = socket_of(n);
        if (h != NULL && h->is_blocked)
            loop_schedule(r->vm->loop, &h->task);
    }
}

static void destroy(struct host_websocket *h)
{
    ilist_remove(&h->pending.node);
    loop_unschedule(&h->task);
    timeout_finish(&h->pause);
    websocket_release(h->ws);
    h->run->program->realm->websocket_count--;
    wake_blocked(h->run);
    h->run = NULL;
    if (!h->is_pumping)
        free(h);
}

static void drop(struct script_pending *p)
{
    destroy(container_of(p, struct host_websocket, pending));
}

/* --- receiving --- */

/* Backpressure. A request with several connections probably relays between them, so each waits for
 * the send queues of the others. A single one probably replies, and waits for its own. */
static bool must_block(const struct host_websocket *h)
{
    bool is_single = true;
    ilist_for_each (n, &h->run->pending) {
        const struct host_websocket *other = socket_of(n);
        if (other == NULL || other == h || websocket_is_closing(other->ws))
            continue;
        is_single = false;
        if (websocket_is_connecting(other->ws) ? h->is_upstream : websocket_queued(other->ws) > 0)
            return true;
    }
    return is_single && websocket_queued(h->ws) > module_of(h)->limits.body_max / 2;
}

static bool may_deliver(struct host_websocket *h)
{
    h->is_blocked = false;
    if (!websocket_has_input(h->ws) || (h->is_paused && !websocket_has_closed(h->ws)))
        return false;
    h->is_blocked = !websocket_has_closed(h->ws) && must_block(h);
    return !h->is_blocked;
}

/* The format is "code ending reason". */
static JSValueRef close_value(JSContextRef ctx, const struct websocket_message *m)
{
    char text[TEXT_MAX];
    const size_t n = (size_t)snprintf(text, sizeof(text), "%u %u ", (unsigned)m->code, m->ending);
    memcpy(text + n, m->data.p, m->data.len);
    return jsvalue_text(ctx, (struct str){text, n + m->data.len});
}

static void deliver(struct host_websocket *h)
{
    struct script_run *r = h->run;
    JSContextRef ctx = script_run_context(r);
    const double id = h->id;
    struct websocket_message m;
    if (!websocket_receive(h->ws, &m))
        return;
    if (!r->calling) {
        r->module = module_of(h);
        r->fetch_counts[r->layer] = 0;
    }
    if (m.opcode == WEBSOCKET_CLOSE) {
        const JSValueRef value = close_value(ctx, &m);
        destroy(h);
        script_run_settle_now(r, id, SCRIPT_RUN_REJECT, value);
        return;
    }
    JSValueRef exception = NULL;
    const JSValueRef value = m.opcode == WEBSOCKET_TEXT
                                 ? jsvalue_text(ctx, m.data)
                                 : jsvalue_array_buffer(ctx, m.data, &exception);
    websocket_end_message(h->ws);
    if (value != NULL && exception == NULL)
        script_run_settle_now(r, id, SCRIPT_RUN_AGAIN, value);
    else
        websocket_close(h->ws, WEBSOCKET_TRY_LATER, STR("no memory for messages"));
}

static void on_turn(struct script_run *r, double id);

/* has_turn: the fair queue has admitted the first message. May free h. */
static void pump(struct host_websocket *h, bool has_turn)
{
    h->is_pumping = true;
    for (; h->run != NULL && !h->is_queued && may_deliver(h); has_turn = false) {
        h->is_queued = !has_turn && script_job_must_wait(h->run->program->realm);
        if (h->is_queued)
            script_job_turn(h->run, h->id, on_turn);
        else
            deliver(h);
    }
    h->is_pumping = false;
    if (h->run == NULL)
        free(h);
}

static void on_turn(struct script_run *r, double id)
{
    struct host_websocket *h = find(r, id);
    if (h == NULL)
        return;
    h->is_queued = false;
    pump(h, true);
}

static void on_task(struct loop_task *t)
{
    pump(container_of(t, struct host_websocket, task), false);
}

static void on_readable(void *user)
{
    pump(user, false);
}

static void on_drained(void *user)
{
    const struct host_websocket *h = user;
    wake_blocked(h->run);
}

/* --- limits --- */

static void report(const struct script_run *r, const char *error)
{
    const struct script_stream_ops *ops = r->x != NULL ? r->x->stream_ops : NULL;
    if (ops != NULL && ops->report_websocket != NULL)
        ops->report_websocket(r->x->stream_user, error);
}

static void on_pause_timeout(struct timeout *t)
{
    const struct host_websocket *h = container_of(t, struct host_websocket, pause);
    char text[TEXT_MAX];
    if (websocket_has_closed(h->ws))
        return;
    (void)snprintf(text, sizeof(text),
                   "%s: a WebSocket waited %llu ms for accept(), or for the promise of a "
                   "watchMessages() callback (limit wall)",
                   module_of(h)->name, (unsigned long long)module_of(h)->limits.wall_ms);
    h->run->vm->limit_hits[SCRIPT_LIMIT_WALL]++;
    report(h->run, text);
    websocket_close(h->ws, WEBSOCKET_INTERNAL_ERROR, STR("module timed out"));
}

void host_websocket_stop(struct script_run *r, enum script_status status, const char *error)
{
    const bool is_cpu = status == SCRIPT_CPU;
    bool was_open = false;
    ilist_for_each (n, &r->pending) {
        const struct host_websocket *h = socket_of(n);
        if (h == NULL || websocket_is_closing(h->ws))
            continue;
        was_open = true;
        websocket_close(h->ws, is_cpu ? WEBSOCKET_INTERNAL_ERROR : WEBSOCKET_RESTART,
                        is_cpu ? STR("module exceeded its CPU time limit") : STR("restarting"));
    }
    if (was_open && is_cpu)
        report(r, error);
}

static void set_paused(struct host_websocket *h, bool is_paused)
{
    h->is_paused = is_paused;
    if (is_paused) {
        timeout_set(&h->pause, module_of(h)->limits.wall_ms);
        return;
    }
    timeout_clear(&h->pause);
    if (!h->is_pumping && websocket_has_input(h->ws))
        loop_schedule(h->run->vm->loop, &h->task);
}

static enum err_code check_count(const struct script_run *r, struct err *e)
{
    enum { OF_THE_REQUEST = 2 }; /* to its client and its upstream */
    const uint32_t max = r->vm->limits.websockets_max;
    uint32_t own = 0;
    ilist_for_each (n, &r->pending) {
        own += socket_of(n) != NULL;
    }
    if (own >= r->module->limits.fetches + OF_THE_REQUEST) {
        return err_set(e, ERR_UNAVAILABLE,
                       "a request may have at most %u open WebSockets (limit fetches)", own);
    }
    if (r->program->realm->websocket_count < max)
        return ERR_OK;
    if (r->x != NULL)
        r->x->shortage = SCRIPT_SHORTAGE_WEBSOCKETS;
    return err_set(e, ERR_UNAVAILABLE,
                   "the namespace has %u open WebSockets in this worker (limits.module_websockets)",
                   max);
}

struct websocket *host_websocket_create(struct script_run *r, double id, bool is_client,
                                        struct err *e)
{
    static const struct websocket_events events = {on_readable, on_drained};
    if (check_count(r, e) != ERR_OK)
        return NULL;
    const struct websocket_options options = {
        .is_client = is_client,
        .message_max = r->module->limits.body_max,
        .queue_max = r->module->limits.body_max,
        .budget = r->vm->host.bodies,
        .tenant = r->program->site.ns,
        .stats = &r->vm->websockets,
    };
    struct host_websocket *h = mem_alloc(sizeof(*h));
    h->pending.kind = &kind;
    h->run = r;
    h->module = r->module;
    h->id = id;
    h->task.run = on_task;
    h->ws = websocket_create(r->vm->loop, &options, &events, h);
    timeout_init(&h->pause, r->vm->loop, on_pause_timeout);
    set_paused(h, true);
    ilist_push_front(&r->pending, &h->pending.node);
    r->program->realm->websocket_count++;
    r->has_websocket = true;
    return h->ws;
}

/* --- host functions --- */

/* webSocketConnect(handle, id, isUpstream): to the request's client or upstream */
static JSValueRef connect_side(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const struct script_stream_ops *ops = r->x->stream_ops;
    if (ops == NULL || ops->connect_websocket == NULL)
        return jsvalue_throw(ctx, exception, "a WebSocket is not available here");
    const double id = host_number(ctx, argc, argv, 1);
    const bool is_upstream = host_flag(ctx, argc, argv, 2);
    struct err e;
    struct websocket *ws = host_websocket_create(r, id, is_upstream, &e);
    if (ws == NULL)
        return jsvalue_throw(ctx, exception, "%s", e.msg);
    struct host_websocket *h = find(r, id);
    h->is_upstream = is_upstream;
    const char *problem = ops->connect_websocket(
        r->x->stream_user, is_upstream ? SCRIPT_UPSTREAM_BODY : SCRIPT_REQUEST_BODY, ws);
    if (problem == NULL)
        return JSValueMakeUndefined(ctx);
    destroy(h);
    return jsvalue_throw(ctx, exception, "%s", problem);
}

/* Any request of the namespace may use a connection. */
static struct host_websocket *socket_in(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    return find(vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0)),
                host_number(ctx, argc, argv, 1));
}

/* webSocketSend(handle, id, data) */
static JSValueRef send_message(HOST_PARAMETERS)
{
    const struct host_websocket *h = socket_in(ctx, argc, argv);
    if (h == NULL || argc < 3)
        return JSValueMakeUndefined(ctx);
    const size_t max = module_of(h)->limits.body_max;
    const bool is_text = JSValueIsString(ctx, argv[2]);
    struct str data = {0};
    struct buf text;
    buf_init(&text, max);
    const bool fits = is_text ? jsvalue_add_text(ctx, argv[2], &text, NULL)
                              : jsvalue_bytes(ctx, argv[2], &data) && data.len <= max;
    if (fits) {
        (void)websocket_send(h->ws, is_text ? WEBSOCKET_TEXT : WEBSOCKET_BINARY,
                             is_text ? buf_str(&text) : data);
    }
    buf_finish(&text);
    if (fits)
        return JSValueMakeUndefined(ctx);
    script_run_limit_exceeded(h->run, SCRIPT_LIMIT_BODY);
    return jsvalue_throw(ctx, exception, "a message may have at most %zu bytes (limit body)", max);
}

/* webSocketClose(handle, id, code, reason) */
static JSValueRef close_socket(HOST_PARAMETERS)
{
    const struct host_websocket *h = socket_in(ctx, argc, argv);
    const double number = host_number(ctx, argc, argv, 2);
    const uint16_t code = number >= 0 && number <= UINT16_MAX ? (uint16_t)number : 0;
    char bytes[REASON_MAX];
    struct str reason = STR("");
    if (h == NULL)
        return JSValueMakeUndefined(ctx);
    if (argc < 4 || !JSValueIsString(ctx, argv[3]) ||
        !jsvalue_into(ctx, argv[3], bytes, sizeof(bytes), &reason))
        reason = STR("");
    websocket_close(h->ws, websocket_frame_is_close_code(code) ? code : WEBSOCKET_NO_CODE, reason);
    return JSValueMakeUndefined(ctx);
}

/* webSocketPause(handle, id, isPaused) */
static JSValueRef pause_socket(HOST_PARAMETERS)
{
    struct host_websocket *h = socket_in(ctx, argc, argv);
    if (h != NULL)
        set_paused(h, host_flag(ctx, argc, argv, 2));
    return JSValueMakeUndefined(ctx);
}

/* webSocketQueued(handle, id) */
static JSValueRef queued(HOST_PARAMETERS)
{
    const struct host_websocket *h = socket_in(ctx, argc, argv);
    return JSValueMakeNumber(ctx, h != NULL ? (double)websocket_queued(h->ws) : 0);
}

/* webSocketRelease(handle, id) */
static JSValueRef release(HOST_PARAMETERS)
{
    struct host_websocket *h = socket_in(ctx, argc, argv);
    if (h != NULL)
        destroy(h);
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_websocket_functions[] = {
    {"webSocketConnect", connect_side},
    {"webSocketSend", send_message},
    {"webSocketClose", close_socket},
    {"webSocketPause", pause_socket},
    {"webSocketQueued", queued},
    {"webSocketRelease", release},
    {NULL, NULL},
};
