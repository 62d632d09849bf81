/* JavaScript reads the stream and adds each chunk, so decoders and clones need no special case. It
 * does not read while its collector waits for memory.
 *
 * If the request body gets no memory, the proxy fails the request: frameworks would turn an
 * exception into a 500. For any other body the read throws. */
#include "script/host/host_collector.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/body_budget.h"
#include "core/base/body_growth.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "script/host/host_body.h"
#include "script/host/host_groups.h"
#include "script/host/host_long_numbers.h"
#include "script/host/host_message.h"
#include "script/host/host_stream.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/jsvalue.h"
#include "script/limits/script_values.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_pending.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

enum { TEXT_MAX = 96 };

enum failure { NO_FAILURE, NO_MEMORY, TOO_SLOW, ENDED };

static const char *const failure_texts[] = {
    [NO_MEMORY] = HOST_BODY_NO_MEMORY,
    [TOO_SLOW] = "the body is too slow, and others wait for its memory (limits.body_memory)",
    [ENDED] = "the request has ended",
};

struct host_collector {
    struct script_pending pending;
    struct script_run *run;
    double id;
    struct buf data;
    struct body_growth body;
    size_t copies; /* with those that clones keep */
    bool is_upload;
    struct body_claim *claim; /* may be NULL */
    size_t reserved;          /* for data */
    enum failure failure;
    double ticket; /* of the collectorAdd() that waits; 0: none */
    struct loop_task task;
    struct timeout wait;
    struct body_wait waited;
};

static void destroy(struct host_collector *c)
{
    ilist_remove(&c->pending.node);
    body_budget_release(&c->claim);
    loop_unschedule(&c->task);
    timeout_finish(&c->wait);
    buf_finish(&c->data);
    free(c);
}

static void drop(struct script_pending *p)
{
    destroy(container_of(p, struct host_collector, pending));
}

static const struct script_pending_kind kind = {.drop = drop};

static void wake(void *user)
{
    struct host_collector *c = user;
    loop_schedule(c->run->vm->loop, &c->task);
}

static void fail(struct host_collector *c, enum failure failure)
{
    c->failure = failure;
    timeout_clear(&c->wait);
    body_budget_release(&c->claim);
    buf_finish(&c->data);
    wake(c);
}

/* Returns true if the proxy fails the request. */
static bool report_failure(const struct host_collector *c)
{
    struct script_exchange *x = c->run->x;
    if (x == NULL || c->failure == ENDED)
        return false;
    if (c->is_upload && x->stream_ops != NULL && x->stream_ops->reject_body != NULL) {
        x->stream_ops->reject_body(x->stream_user, c->failure == TOO_SLOW);
        return true;
    }
    x->shortage = SCRIPT_SHORTAGE_BODY_MEMORY;
    return false;
}

static void on_task(struct loop_task *t)
{
    struct host_collector *c = container_of(t, struct host_collector, task);
    struct script_run *r = c->run;
    const enum body_budget_state state = body_budget_state(c->claim);
    if (state == BODY_BUDGET_EVICTED) {
        fail(c, TOO_SLOW);
        return;
    }
    const double ticket = c->ticket;
    if (state == BODY_BUDGET_WAITING || (c->failure != NO_FAILURE && report_failure(c)) ||
        !(ticket > 0))
        return;
    c->ticket = 0;
    timeout_clear(&c->wait);
    body_growth_end_wait(&c->waited, loop_now_ms(r->vm->loop));
    if (c->failure == NO_FAILURE) {
        script_run_settle(r, ticket, SCRIPT_RUN_RESOLVE, NULL);
        return;
    }
    script_run_settle(r, ticket, SCRIPT_RUN_REJECT,
                      jsvalue_text(script_run_context(r), str_of(failure_texts[c->failure])));
}

static void on_wait_timeout(struct timeout *t)
{
    struct host_collector *c = container_of(t, struct host_collector, wait);
    if (body_budget_state(c->claim) != BODY_BUDGET_WAITING)
        return;
    body_budget_give_up(c->claim);
    fail(c, NO_MEMORY);
}

static size_t claim_size(const struct host_collector *c, size_t size)
{
    const size_t capacity = body_budget_capacity(c->run->vm->host.bodies);
    const size_t total = size * c->copies + body_growth_backlog(&c->body);
    return total < capacity ? total : capacity;
}

/* A request must not wait for memory that it holds itself, or that its parent holds. Nor may it
 * once it holds values: the bodies that wait for those hold that memory. */
static bool may_wait(const struct script_run *r)
{
    return r->received.claim == NULL && r->values.size == 0 && (r->x == NULL || r->x->depth == 0);
}

static bool is_admitted(const struct script_exchange *x)
{
    return x != NULL && x->stream_ops != NULL && x->stream_ops->is_body_admitted != NULL &&
           x->stream_ops->is_body_admitted(x->stream_user);
}

static void begin_wait(struct host_collector *c)
{
    const struct script_vm *vm = c->run->vm;
    timeout_set_from_now(
        &c->wait, body_growth_begin_wait(&c->waited, loop_now_ms(vm->loop), vm->host.body_wait_ms));
}

static enum body_budget_state grow(struct host_collector *c)
{
    const struct script_run *r = c->run;
    const struct script_host *host = &r->vm->host;
    c->reserved = body_growth_next(&c->body);
    const size_t later = c->is_upload
                             ? body_growth_after_wait(&c->body, body_budget_capacity(host->bodies))
                             : c->reserved;
    const struct body_budget_request q = {
        .ns = r->program->site.ns,
        .size = claim_size(c, c->reserved),
        .size_after_wait = host->body_wait_ms > 0 ? claim_size(c, later) : 0,
        .is_large = body_growth_is_large(&c->body),
        .is_upload = c->is_upload,
        .is_admitted = is_admitted(r->x),
        .wake = wake,
        .user = c,
    };
    if (!may_wait(r)) {
        return body_budget_take(host->bodies, &c->claim, q.ns, q.size) ? BODY_BUDGET_GRANTED
                                                                       : BODY_BUDGET_REJECTED;
    }
    const enum body_budget_state state = body_budget_reserve(host->bodies, &c->claim, &q);
    if (state == BODY_BUDGET_WAITING) {
        c->reserved = later;
        begin_wait(c);
    }
    return state;
}

/* Returns true if JavaScript may read on. Otherwise the task will run. */
static bool reserve(struct host_collector *c)
{
    if (body_budget_state(c->claim) != BODY_BUDGET_GRANTED)
        return false;
    c->body.len = c->data.len;
    if (c->body.len <= c->reserved && c->body.length <= (int64_t)c->reserved)
        return true;
    const enum body_budget_state state = grow(c);
    if (state == BODY_BUDGET_REJECTED)
        fail(c, NO_MEMORY);
    return state == BODY_BUDGET_GRANTED;
}

/* Returns true if the complete body may be parsed as JSON now. Otherwise the ticket is settled. */
static bool reserve_values(struct host_collector *c, double ticket)
{
    struct script_run *r = c->run;
    const struct script_vm *vm = r->vm;
    const struct script_values_request q = {
        .text = buf_str(&c->data),
        .is_request = c->is_upload,
        .ticket = ticket,
        .wait_ms = body_growth_begin_wait(&c->waited, loop_now_ms(vm->loop), vm->host.body_wait_ms),
    };
    body_budget_set(vm->host.bodies, &c->claim, r->program->site.ns, c->data.len * c->copies);
    return script_values_reserve(r, &q);
}

void host_collector_end_waits(struct script_run *r)
{
    ilist_for_each (n, &r->pending) {
        struct host_collector *c = container_of(n, struct host_collector, pending.node);
        if (c->pending.kind != &kind || body_budget_state(c->claim) != BODY_BUDGET_WAITING)
            continue;
        body_budget_set(r->vm->host.bodies, &c->claim, r->program->site.ns, c->data.len);
        if (grow(c) == BODY_BUDGET_GRANTED)
            wake(c);
        else
            fail(c, NO_MEMORY);
    }
}

void host_collector_detach(struct script_run *r)
{
    const bool is_cut_off = r->body_stream.in[SCRIPT_REQUEST_BODY] != NULL;
    ilist_for_each (n, &r->pending) {
        struct host_collector *c = container_of(n, struct host_collector, pending.node);
        if (c->pending.kind == &kind && c->is_upload && (is_cut_off || c->failure != NO_FAILURE))
            fail(c, ENDED);
    }
}

/* Returns the collector for (handle, id); NULL: it has ended with its request. */
static struct host_collector *find(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    const struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    const double id = host_number(ctx, argc, argv, 1);
    if (r == NULL)
        return NULL;
    ilist_for_each (n, &r->pending) {
        struct host_collector *c = container_of(n, struct host_collector, pending.node);
        if (c->pending.kind == &kind && !(c->id < id) && !(c->id > id))
            return c;
    }
    return NULL;
}

static bool is_in_memory(const struct script_exchange *x, bool is_request)
{
    const struct script_body *b = is_request ? &x->request_body : &x->upstream_body;
    return !b->streamed && (b->buffered || b->replaced);
}

/* collectorOpen(handle, side, length, max, copies): an ID, or undefined if the proxy has counted
 * the body already. side is undefined for the response of a fetch(). */
static JSValueRef open_collector(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const bool has_side = r->x != NULL && JSValueIsNumber(ctx, host_argument(ctx, argc, argv, 1));
    const bool is_upload = has_side && (int)host_number(ctx, argc, argv, 1) == HOST_MESSAGE_REQUEST;
    if (has_side && is_in_memory(r->x, is_upload))
        return JSValueMakeUndefined(ctx);
    const size_t capacity = body_budget_capacity(r->vm->host.bodies);
    const double length = host_number(ctx, argc, argv, 2);
    const size_t limit = (size_t)host_number(ctx, argc, argv, 3);
    const size_t max = limit < capacity ? limit : capacity;
    struct host_collector *c = mem_alloc(sizeof(*c));
    c->pending.kind = &kind;
    c->run = r;
    c->id = ++r->stream_count;
    buf_init(&c->data, max);
    c->body = (struct body_growth){
        .length = length < (double)max ? (int64_t)length : (int64_t)max,
        .max = max,
        .is_http2 = is_upload &&
                    (str_eq(r->x->proto, STR("HTTP/2.0")) || str_eq(r->x->proto, STR("HTTP/3.0"))),
    };
    c->copies = (size_t)host_number(ctx, argc, argv, 4);
    c->is_upload = is_upload;
    c->task.run = on_task;
    timeout_init(&c->wait, r->vm->loop, on_wait_timeout);
    ilist_push_front(&r->pending, &c->pending.node);
    return JSValueMakeNumber(ctx, c->id);
}

static bool append(JSContextRef ctx, struct host_collector *c, JSValueRef chunk)
{
    struct str bytes = {0};
    if (JSValueIsNumber(ctx, chunk))
        return host_stream_move(c->run, jsvalue_number(ctx, chunk), &c->data);
    return !jsvalue_bytes(ctx, chunk, &bytes) || buf_add(&c->data, bytes);
}

static JSValueRef too_large_text(JSContextRef ctx, const struct host_collector *c)
{
    char text[TEXT_MAX];
    const bool is_budget = c->data.max == body_budget_capacity(c->run->vm->host.bodies);
    (void)snprintf(text, sizeof(text), "the body is larger than %zu bytes (limits.%s)", c->data.max,
                   is_budget ? "body_memory" : "module_body_max");
    return jsvalue_text(ctx, str_of(text));
}

/* collectorAdd(handle, id, chunk, ticket): true to read on, false to wait for the ticket, or the
 * text of an error. chunk is bytes, or the ID of a stream whose buffered data need not pass through the heap.
 * null ends a body that will be parsed as JSON. */
static JSValueRef add(HOST_PARAMETERS)
{
    struct host_collector *c = find(ctx, argc, argv);
    if (c == NULL)
        return jsvalue_throw(ctx, exception, "%s", failure_texts[ENDED]);
    const double ticket = host_number(ctx, argc, argv, 3);
    const size_t before = c->data.len;
    const JSValueRef chunk = host_argument(ctx, argc, argv, 2);
    const bool is_end = JSValueIsNull(ctx, chunk);
    if (c->failure != NO_FAILURE) {
        wake(c);
    } else if (!is_end && !append(ctx, c, chunk)) {
        return too_large_text(ctx, c);
    }
    body_budget_progress(c->claim, c->data.len - before);
    if (is_end && c->failure == NO_FAILURE)
        return JSValueMakeBoolean(ctx, reserve_values(c, ticket));
    const bool may_read = c->failure == NO_FAILURE && reserve(c);
    c->ticket = may_read ? 0 : ticket;
    return JSValueMakeBoolean(ctx, may_read);
}

/* The request body stays counted until the call ends, which bounds how many of them modules process
 * at once. Returns true if the run has also taken the data, to start over with. */
static bool pass_to_run(struct host_collector *c)
{
    struct script_run *r = c->run;
    struct script_received *received = &r->received;
    if (!c->is_upload || !r->calling || received->claim != NULL)
        return false;
    body_budget_set(r->vm->host.bodies, &c->claim, r->program->site.ns, c->data.len * c->copies);
    received->claim = c->claim;
    c->claim = NULL;
    if (r->has_effects || received->len != c->data.len)
        return false;
    buf_finish(&received->copy);
    received->copy = c->data;
    buf_init(&c->data, 0);
    return true;
}

/* collectorTake(handle, id, form): the whole body. Call collectorClose() afterwards. */
static JSValueRef take(HOST_PARAMETERS)
{
    struct host_collector *c = find(ctx, argc, argv);
    if (c == NULL || c->failure != NO_FAILURE)
        return jsvalue_throw(ctx, exception, "%s", failure_texts[c != NULL ? c->failure : ENDED]);
    const struct buf *data = pass_to_run(c) ? &c->run->received.copy : &c->data;
    const int form = (int)host_number(ctx, argc, argv, 2);
    if (form == HOST_STREAM_JSON)
        return host_long_numbers_decode(ctx, buf_str(data), false);
    if (form == HOST_STREAM_TEXT)
        return jsvalue_decode(ctx, buf_str(data), false);
    if (data != &c->data)
        return jsvalue_array_buffer(ctx, buf_str(data), exception);
    size_t len = 0;
    char *bytes = buf_take(&c->data, &len);
    return heap_ledger_array_buffer(ctx, bytes, len, exception);
}

/* collectorClose(handle, id) */
static JSValueRef close_collector(HOST_PARAMETERS)
{
    struct host_collector *c = find(ctx, argc, argv);
    if (c != NULL)
        destroy(c);
    return JSValueMakeUndefined(ctx);
}

/* valuesReserve(handle, bytes, side, ticket): as collectorAdd() with null, for a body that no
 * collector has read */
static JSValueRef reserve_bytes(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    struct script_values_request q = {
        .is_request = JSValueIsNumber(ctx, host_argument(ctx, argc, argv, 2)) &&
                      (int)host_number(ctx, argc, argv, 2) == HOST_MESSAGE_REQUEST,
        .ticket = host_number(ctx, argc, argv, 3),
        .wait_ms = r->vm->host.body_wait_ms,
    };
    const bool has_bytes = jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 1), &q.text);
    return JSValueMakeBoolean(ctx, !has_bytes || script_values_reserve(r, &q));
}

const struct host_function host_collector_functions[] = {
    {"valuesReserve", reserve_bytes}, {"collectorOpen", open_collector},   {"collectorAdd", add},
    {"collectorTake", take},          {"collectorClose", close_collector}, {NULL, NULL},
};
