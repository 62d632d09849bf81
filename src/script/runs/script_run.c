/* A call runs its chain in JavaScript. If the chain completes synchronously, the runtime library
 * returns the outcome. If it awaits a promise, host.done() delivers the outcome in the later VM
 * entry whose microtasks settle the promise. An outcome is reported only after JavaScript has
 * returned, so done may do anything, even destroy the run. */
#include "script/runs/script_run.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/body_budget.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "http/client/http_client.h"
#include "script/jsc/jsvalue.h"
#include "script/limits/leak_meter.h"
#include "script/limits/script_values.h"
#include "script/limits/stop_counts.h"
#include "script/modules/route_modules.h"
#include "script/runs/run_state.h"
#include "script/runs/script_background.h"
#include "script/runs/script_finish.h"
#include "script/runs/script_handover.h"
#include "script/runs/script_job.h"
#include "script/runs/script_pending.h"
#include "script/runs/script_wait_until.h"
#include "script/script_quotas.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

enum { LIMIT_TEXT_MAX = 320, SPARE_MAX = MEM_RECYCLE ? 256 : 0 };

JSContextRef script_run_context(const struct script_run *r)
{
    return r->program->realm->ctx;
}

struct script_routes *script_run_routes(struct script_run *r)
{
    const struct script_stream_ops *ops = r->x != NULL ? r->x->stream_ops : NULL;
    if (r->routes == NULL && ops != NULL && ops->open_routes != NULL)
        r->routes = ops->open_routes(r->x->stream_user);
    return r->routes;
}

const char *script_run_untrusted_origin(struct script_run *r)
{
    const struct script_exchange *x = r->x;
    if (r->untrusted_origin == NULL && x != NULL && x->untrusted_origins != NULL)
        r->untrusted_origin = x->untrusted_origins(x->host_user);
    return r->untrusted_origin != NULL ? r->untrusted_origin : "";
}

static enum script_limit limit_of(enum script_status status)
{
    switch (status) {
    case SCRIPT_CPU:
        return SCRIPT_LIMIT_CPU;
    case SCRIPT_WALL:
        return SCRIPT_LIMIT_WALL;
    case SCRIPT_HEAP:
        return SCRIPT_LIMIT_HEAP;
    case SCRIPT_SHED:
        return SCRIPT_LIMIT_QUEUE;
    case SCRIPT_OK:
    case SCRIPT_THREW:
    case SCRIPT_STRANDED:
    default:
        return SCRIPT_LIMIT_COUNT;
    }
}

char *script_run_limit_text(const char *name, struct str function, enum script_status status,
                            const struct script_limits *l)
{
    char text[LIMIT_TEXT_MAX];
    if (status == SCRIPT_CPU) {
        (void)snprintf(
            text, sizeof(text), "%s: %.*s used more than its %llu ms of CPU time (limit %s)", name,
            STR_ARG(function), (unsigned long long)l->cpu_ms,
            str_eq(function, script_function_name(SCRIPT_TOP_LEVEL)) ? "startup" : "cpu");
    } else if (status == SCRIPT_WALL) {
        (void)snprintf(text, sizeof(text),
                       "%s: the promise of %.*s did not settle within %llu ms (limit wall)", name,
                       STR_ARG(function), (unsigned long long)l->wall_ms);
    } else {
        (void)snprintf(
            text, sizeof(text),
            "%s: %.*s ran while the modules used more than their %llu MB of memory (limit heap)",
            name, STR_ARG(function), (unsigned long long)(l->heap_bytes >> 20));
    }
    return mem_strdup(text);
}

static char *limit_text(const struct script_run *r, enum script_status status)
{
    struct script_limits limits = r->module->limits;
    if (status == SCRIPT_CPU && r->has_long_match) {
        char text[LIMIT_TEXT_MAX];
        (void)snprintf(text, sizeof(text),
                       "%s: a regular expression in %.*s took too long (limit cpu)",
                       r->module->label, STR_ARG(script_function_name(r->function)));
        return mem_strdup(text);
    }
    if (r->program->startup_ms > 0)
        limits.cpu_ms = r->program->startup_ms;
    return script_run_limit_text(r->module->label, script_function_name(r->function), status,
                                 &limits);
}

void script_run_limit_exceeded(struct script_run *r, enum script_limit limit)
{
    const struct script_vm *vm = r->vm;
    r->limit = limit;
    if ((r->hits & (1U << limit)) != 0 || vm->entry == NULL)
        return;
    r->hits |= 1U << limit;
    r->vm->limit_hits[limit]++;
    char text[LIMIT_TEXT_MAX];
    (void)snprintf(text, sizeof(text), "the limit \"%s\" was exceeded", script_limit_name(limit));
    const struct script_line line = {.level = LOG_WARN, .text = str_of(text)};
    if (vm->host.log != NULL)
        vm->host.log(vm->host.user, &vm->entry->site, &line);
}

void script_run_end(struct script_run *r, enum script_status status, char *text, size_t len)
{
    if (!r->calling || r->ended) {
        free(text);
        return;
    }
    const struct vm_entry *e = r->vm->entry;
    if (status == SCRIPT_THREW && e != NULL && vm_entry_lacked_memory(e))
        script_run_limit_exceeded(r, SCRIPT_LIMIT_HEAP);
    r->ended = true;
    r->status = status;
    r->text = text;
    r->text_len = len;
    ilist_push(&r->vm->finished, &r->finished_node);
}

static void end_failed(struct script_run *r, enum script_status status, char *text)
{
    script_run_end(r, status, text, strlen(text));
}

static void stop_detached(struct script_run *r, enum script_status status)
{
    char text[LIMIT_TEXT_MAX];
    if (status == SCRIPT_WALL) {
        (void)snprintf(text, sizeof(text), "%s did not settle within %llu ms (limit wall)",
                       r->program->finisher_count > 0
                           ? "the work of requestFinished or ctx.waitUntil()"
                       : r->is_cancelled ? "the work of a cancelled request"
                                         : "the promise passed to ctx.waitUntil()",
                       (unsigned long long)r->module->limits.wall_ms);
        script_wait_until_end(r, text);
        return;
    }
    char *reason = limit_text(r, status);
    script_wait_until_end(r, reason);
    free(reason);
}

/* An exceeded limit overrides the function's own outcome. */
static void stop(struct script_run *r, enum script_status status)
{
    r->vm->limit_hits[limit_of(status)]++;
    if (r->is_background) {
        char *reason = limit_text(r, status);
        script_background_stop(r, reason);
        free(reason);
        return;
    }
    if (r->x == NULL || (r->finish != NULL && !r->calling && !r->is_cancel_queued)) {
        stop_detached(r, status);
        return;
    }
    r->vm->bindings->socket_stop(r);
    if (!r->calling) {
        char *text = limit_text(r, status);
        r->vm->bindings->body_fail(r, text);
        if (r->has_websocket)
            r->vm->bindings->websocket_stop(r, status, text);
        free(text);
        return;
    }
    if (r->ended) {
        free(r->text);
        r->status = status;
        r->text = limit_text(r, status);
        r->text_len = strlen(r->text);
    } else {
        end_failed(r, status, limit_text(r, status));
    }
}

bool script_run_is_repeatable(const struct script_run *r)
{
    const bool is_early = r->function == SCRIPT_REQUEST_MODIFIER ||
                          r->function == SCRIPT_FETCH_UPSTREAM ||
                          r->function == SCRIPT_REQUEST_HANDLER;
    const bool has_body = !r->x->request_body.streamed ||
                          (r->received.is_complete && r->received.copy.len == r->received.len);
    /* A driver may have sent its query from the background, where no request is known. */
    const bool may_have_sent = r->program->realm != NULL && r->program->realm->has_sockets;
    return is_early && !r->has_effects && !may_have_sent && r->program->may_await && has_body;
}

void script_run_strand(struct script_run *r)
{
    char text[LIMIT_TEXT_MAX];
    (void)snprintf(text, sizeof(text),
                   "%s: the promise of %.*s was lost when a limit terminated another run",
                   r->module->label, STR_ARG(script_function_name(r->function)));
    r->vm->bindings->socket_stop(r);
    end_failed(r, SCRIPT_STRANDED, mem_strdup(text));
}

/* Ends the call's hold on its bodies. Returns the copy of the request's, which the caller finishes. */
static struct buf take_received(struct script_run *r)
{
    const struct buf copy = r->received.copy;
    r->received.copy = (struct buf){0};
    body_budget_release(&r->received.claim);
    script_values_release(r);
    return copy;
}

static void report(struct script_run *r)
{
    char *text = r->text;
    char *log_text = r->log_text;
    const bool is_repeatable = r->status == SCRIPT_STRANDED && script_run_is_repeatable(r);
    struct buf body = take_received(r);
    const struct script_outcome outcome = {
        .status = r->status,
        .is_repeatable = is_repeatable,
        .request_body = is_repeatable && r->x->request_body.streamed ? &body : NULL,
        .responded = r->status == SCRIPT_OK && r->x->response_sent,
        .text = {text, text != NULL ? r->text_len : 0},
        .log_text = str_of(r->status == SCRIPT_THREW ? log_text : NULL),
        .limit = r->status == SCRIPT_THREW ? r->limit : limit_of(r->status),
        .module = r->module != NULL ? script_module_name(r->module) : (struct str){0},
        .function = script_function_name(r->function),
    };
    stop_counts_add_call(r);
    if (r->status != SCRIPT_SHED)
        script_timing_end(r, r->status != SCRIPT_OK);
    r->text = r->log_text = NULL;
    r->calling = false;
    r->ended = false;
    timeout_clear(&r->wall);
    r->done(r->user, &outcome); /* may destroy r */
    buf_finish(&body);
    free(text);
    free(log_text);
}

void script_run_report(struct script_vm *vm)
{
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&vm->finished)) != NULL)
        report(container_of(n, struct script_run, finished_node));
}

void script_run_interrupt(struct script_run *r)
{
    script_run_end(r, SCRIPT_OK, NULL, 0);
    script_run_report(r->vm);
}

bool script_run_awaits_route(const struct script_run *r)
{
    if (r->body_stream.in[SCRIPT_UPSTREAM_BODY] != NULL && r->x->awaits_body)
        return true;
    ilist_for_each (n, &r->pending) {
        struct script_pending *p = container_of(n, struct script_pending, node);
        if (p->kind->awaits_route != NULL && p->kind->awaits_route(p))
            return true;
    }
    return false;
}

static void on_wall_timeout(struct timeout *t)
{
    struct script_run *r = container_of(t, struct script_run, wall);
    struct script_vm *vm = r->vm;
    if (r->calling && (script_run_awaits_route(r) || r->vm->bindings->body_awaits_client(r))) {
        timeout_set_from_now(&r->wall, r->module->limits.wall_ms);
        return;
    }
    vm->last_exit_ns = now_mono_ns();
    stop(r, SCRIPT_WALL);
    script_run_report(vm);
}

/* A run can outlive its request, so it cannot live in the request's arena. */
static struct script_run *allocate(struct script_vm *vm)
{
    struct ilist_node *n = ilist_pop(&vm->spare);
    if (n == NULL)
        return mem_alloc(sizeof(struct script_run));
    vm->spare_count--;
    return memset(container_of(n, struct script_run, node), 0, sizeof(struct script_run));
}

static void release(struct script_run *r)
{
    struct script_vm *vm = r->vm;
    if (vm->spare_count == SPARE_MAX) {
        free(r);
        return;
    }
    vm->spare_count++;
    ilist_push_front(&vm->spare, &r->node);
}

void script_run_free_spare(struct script_vm *vm)
{
    for (; vm->spare_count > 0; vm->spare_count--)
        free(container_of(ilist_pop(&vm->spare), struct script_run, node));
}

struct script_run *script_run_create(struct route_modules *p, struct script_exchange *x)
{
    struct script_run *r = allocate(p->vm);
    r->vm = p->vm;
    r->program = route_modules_ref(p);
    r->x = x;
    r->quotas = script_quotas_ref(x->quotas);
    x->handle = r->handle = vm_state_add(p->vm, r);
    r->limit = SCRIPT_LIMIT_COUNT;
    r->module = &p->modules[0];
    if (p->realm != NULL)
        p->realm->last_use = ++p->vm->uses;
    ilist_push(&p->runs, &r->node);
    ilist_init(&r->pending);
    timeout_init(&r->body_stream.idle, p->vm->loop, p->vm->bindings->body_on_idle);
    timeout_init(&r->wall, p->vm->loop, on_wall_timeout);
    buf_init(&x->response_body, route_modules_body_max(p));
    return r;
}

void script_run_set_fetch_filter(struct script_run *r, struct script_fetch_filter *f)
{
    r->fetch_filter = f;
}

/* Discards the partial response of a failed function, so that error handlers start clean. */
static void discard_response(struct script_run *r)
{
    struct script_exchange *x = r->x;
    r->vm->bindings->body_drop(r);
    x->streams_body = false;
    x->response_status = 0;
    x->response_sent = false;
    x->rejection = NULL;
    x->response_headers.n = 0;
    buf_clear(&x->response_body);
}

static void take_result(struct script_run *r, struct vm_entry *e, JSValueRef v)
{
    JSContextRef ctx = script_run_context(r);
    if (v == jsvalue_uint(ctx, SCRIPT_RUN_DONE)) { /* the common case, and cheap to test */
        script_run_end(r, SCRIPT_OK, NULL, 0);
        return;
    }
    size_t len = 0;
    if (v == NULL) {
        char *text =
            e->stopped == SCRIPT_OK ? realm_format_error(e->realm, e->exception, &len) : NULL;
        script_run_end(r, SCRIPT_THREW, text, len);
        return;
    }
    if (JSValueIsString(ctx, v)) {
        char *text = jsvalue_copy(ctx, v, &len);
        script_run_end(r, SCRIPT_OK, text, len);
        return;
    }
    const int outcome = (int)jsvalue_number(ctx, v);
    if (outcome == SCRIPT_RUN_PARKED && !r->ended)
        timeout_set_from_now(&r->wall, r->module->limits.wall_ms);
}

/* Returns true for a parked call that script_discard.h ends if it has lost its continuation. */
static bool may_continue(const struct script_run *r)
{
    return r->calling && !r->ended && r->x != NULL && script_function_decides(r->function) &&
           timeout_is_set(&r->wall);
}

/* Ends a VM entry that began for r. A limit terminates the request whose code was running. It also
 * terminates r unless r's call has succeeded or may continue, because JavaScriptCore drops the
 * queued microtasks. */
static void end_entry(struct vm_entry *e, struct script_run *r)
{
    const enum script_status stopped = vm_entry_end(e);
    if (e->run != NULL)
        script_timing_pause(e->run);
    leak_meter_charge(e->realm, e->began_ns, e->run != NULL ? r->vm->last_exit_ns : now_mono_ns());
    if (e->process_bytes > 0)
        leak_meter_charge_late(r, e->process_bytes);
    if (stopped == SCRIPT_OK)
        return;
    if (e->blamed != NULL)
        stop_counts_add_stop(e->blamed);
    if (e->blamed != NULL && e->blamed != r)
        stop(e->blamed, stopped);
    if (e->blamed != r && (r->is_background ? e->blamed != NULL : may_continue(r)))
        run_state_damage(r->program);
    else if (e->blamed == r || !r->ended || r->status != SCRIPT_OK)
        stop(r, stopped);
}

void script_run_call(struct script_run *r, enum script_function f, struct str error_text,
                     script_done_fn done, void *user)
{
    assert(!r->calling);
    struct script_vm *vm = r->vm;
    r->calling = true;
    r->call++;
    r->function = f;
    r->done = done;
    r->user = user;
    r->limit = SCRIPT_LIMIT_COUNT;
    const struct script_segment *segment = r->x != NULL ? r->x->segment : NULL;
    r->layer = segment != NULL ? r->x->layer : 0;
    const uint32_t *first = segment != NULL ? segment[r->layer].first : r->program->first;
    r->module = &r->program->modules[f < SCRIPT_FUNCTION_COUNT ? first[f] : 0];
    if (f == SCRIPT_EVENT)
        r->module = r->watcher;
    script_timing_begin(r);
    if (r->program->realm == NULL) {
        stop(r, SCRIPT_HEAP);
        script_run_report(vm);
        return;
    }
    if (r->handle < 0) {
        end_failed(r, SCRIPT_THREW, mem_strdup("too many concurrent requests in modules"));
        script_run_report(vm);
        return;
    }
    if (script_values_defer_call(r))
        return;
    if (script_job_must_wait(r->program->realm))
        script_job_call(r, error_text);
    else
        script_run_enter(r, error_text);
}

void script_run_shed(struct script_run *r)
{
    struct script_vm *vm = r->vm;
    vm->limit_hits[SCRIPT_LIMIT_QUEUE]++;
    script_run_end(r, SCRIPT_SHED, NULL, 0);
    script_run_report(vm);
}

void script_run_enter(struct script_run *r, struct str error_text)
{
    struct script_vm *vm = r->vm;
    const enum script_function f = r->function;
    r->has_entered = true;
    script_values_resume(r);
    if (f == SCRIPT_ERROR_HANDLER)
        discard_response(r);
    script_handover_request(r->x);
    if (r->program->has_fetch_handler)
        outbox_set_summary(vm->outbox, r->handle, r->x);
    const struct script_continuation *c = r->x->continuation;
    r->hides_caller = c != NULL && c->hides_caller;
    JSContextRef ctx = script_run_context(r);
    struct vm_entry e;
    vm_entry_begin_run(&e, r);
    const JSValueRef argv[] = {
        r->program->object,
        JSValueMakeNumber(ctx, r->handle),
        jsvalue_uint(ctx, vm_state_slot(r->handle)),
        jsvalue_uint(ctx, r->call),
        jsvalue_uint(ctx, f),
        f == SCRIPT_ERROR_HANDLER || f > SCRIPT_TOP_LEVEL ? jsvalue_text(ctx, error_text)
                                                          : JSValueMakeUndefined(ctx),
        c != NULL ? JSValueMakeNumber(ctx, c->handle) : NULL,
        c != NULL ? jsvalue_uint(ctx, c->segment) : NULL,
    };
    const JSValueRef result =
        vm_entry_call(&e, REALM_RUN, ARRAY_LEN(argv) - (c != NULL ? 0 : 2), argv);
    script_vm_drain_outbox(vm);
    take_result(r, &e, result);
    end_entry(&e, r);
    script_run_report(vm);
}

void script_run_start(struct script_run *r, struct script_module *module, script_done_fn done,
                      void *user)
{
    struct script_vm *vm = r->vm;
    r->calling = true;
    r->call++;
    r->function = SCRIPT_TOP_LEVEL;
    r->done = done;
    r->user = user;
    r->module = module;
    script_timing_begin(r);
    if (r->handle < 0) {
        end_failed(r, SCRIPT_THREW, mem_strdup("too many concurrent requests in modules"));
        script_run_report(vm);
        return;
    }
    JSContextRef ctx = script_run_context(r);
    struct vm_entry e;
    vm_entry_begin_run(&e, r);
    const JSValueRef argv[] = {
        r->program->object,
        JSValueMakeNumber(ctx, r->handle),
        jsvalue_uint(ctx, r->call),
    };
    if (vm_entry_call(&e, REALM_START_PROGRAM, ARRAY_LEN(argv), argv) == NULL)
        take_result(r, &e, NULL);
    script_vm_drain_outbox(vm);
    end_entry(&e, r);
    if (!r->ended)
        timeout_set_from_now(&r->wall, r->module->limits.wall_ms);
    script_run_report(vm);
}

void script_run_settle(struct script_run *r, double ticket, enum script_run_settlement how,
                       JSValueRef value)
{
    if (script_job_must_wait(r->program->realm))
        script_job_settle(r, ticket, how, value);
    else
        script_run_settle_now(r, ticket, how, value);
}

void script_run_settle_now(struct script_run *r, double ticket, enum script_run_settlement how,
                           JSValueRef value)
{
    struct script_vm *vm = r->vm;
    struct realm *realm = r->program->realm;
    struct vm_entry e;
    if (r->is_background)
        script_background_resume(r);
    script_timing_resume(r);
    script_values_resume(r);
    vm_entry_begin_run(&e, r);
    const JSValueRef argv[] = {
        JSValueMakeNumber(realm->ctx, r->handle),
        JSValueMakeNumber(realm->ctx, ticket),
        JSValueMakeNumber(realm->ctx, (double)how),
        value != NULL ? value : JSValueMakeUndefined(realm->ctx),
    };
    (void)vm_entry_call(&e, REALM_SETTLE, ARRAY_LEN(argv), argv);
    script_vm_drain_outbox(vm);
    end_entry(&e, r);
    script_run_report(vm);
}

void script_run_pull(struct script_run *r, size_t window)
{
    r->vm->bindings->body_pull(r, window);
}

void script_run_feed(struct script_run *r, enum script_side side, struct str data)
{
    r->vm->bindings->body_feed(r, side, data);
}

void script_run_feed_end(struct script_run *r, enum script_side side, const char *error)
{
    r->vm->bindings->body_feed_end(r, side, error);
}

/* Calls REALM_CLIENT_DISCONNECTED or REALM_REQUEST_ENDED. */
static void notify(struct script_run *r, enum realm_function f)
{
    struct script_vm *vm = r->vm;
    if (r->program->realm == NULL || r->handle < 0)
        return;
    struct vm_entry e;
    script_timing_resume(r);
    vm_entry_begin_run(&e, r);
    const JSValueRef handle = JSValueMakeNumber(script_run_context(r), r->handle);
    (void)vm_entry_call(&e, f, 1, &handle);
    script_vm_drain_outbox(vm);
    end_entry(&e, r);
    script_run_report(vm);
}

/* Drops all pending operations. Returns true if a promise awaits any of them. */
static bool drop_pending(struct script_run *r)
{
    bool is_awaited = false;
    r->vm->bindings->body_drop(r);
    while (!ilist_empty(&r->pending)) {
        struct script_pending *p = container_of(r->pending.head.next, struct script_pending, node);
        is_awaited = is_awaited || !p->is_unawaited;
        p->kind->drop(p);
    }
    return is_awaited;
}

void script_run_abandon(struct script_run *r)
{
    r->is_cancel_queued = false;
    stop(r, SCRIPT_HEAP);
    (void)drop_pending(r);
}

void script_run_stop_if_waiting(struct script_run *r)
{
    if (!ilist_empty(&r->pending) && !r->is_dropped && !script_job_awaits_first_turn(r))
        stop(r, SCRIPT_HEAP);
}

static void discard_call(struct script_run *r)
{
    assert(r->vm->entry == NULL);
    struct buf body = take_received(r);
    buf_finish(&body);
    r->calling = false;
    ilist_remove(&r->finished_node);
}

static void free_request_copies(struct script_run *r)
{
    if (r->request_id == NULL) /* it has not outlived its request */
        return;
    free(r->request_id);
    free(r->trace_id);
    free(r->traceparent);
    free(r->tracestate);
    free(r->caller);
    free(r->certificate);
    free(r->host);
    free(r->client_host);
}

void script_run_destroy(struct script_run *r)
{
    if (r == NULL)
        return;
    discard_call(r);
    const bool is_awaited = drop_pending(r) || r->awaits_service || r->has_dropped_awaited;
    if (r->owns_sockets)
        r->vm->bindings->socket_end(r);
    /* Remove the handle before notifying JavaScript, so that it cannot start new operations. */
    vm_state_remove(r->vm, r->handle);
    if (is_awaited)
        notify(r, REALM_REQUEST_ENDED);
    timeout_finish(&r->body_stream.idle);
    timeout_finish(&r->wall);
    if (r->program->realm != NULL)
        r->program->realm->needs_sweep = true;
    ilist_remove(&r->node);
    route_modules_unref(r->program);
    free(r->text);
    free(r->log_text);
    free(r->untrusted_origin);
    free_request_copies(r);
    if (r->fetch_filter != NULL)
        r->fetch_filter->destroy(r->fetch_filter);
    script_quotas_unref(r->quotas);
    if (r->routes != NULL)
        http_client_destroy(r->routes->client);
    if (r->finish != NULL)
        script_finish_destroy(r->finish);
    release(r);
}

bool script_run_defer_end(struct script_run *r)
{
    if (r->is_end_queued)
        return true;
    if ((ilist_empty(&r->pending) && !r->awaits_service) ||
        !script_job_must_wait(r->program->realm))
        return false;
    r->has_dropped_awaited = drop_pending(r);
    if (!r->has_dropped_awaited && !r->awaits_service)
        return false;
    r->is_dropped = true;
    timeout_clear(&r->wall);
    script_job_end(r);
    return true;
}

static bool must_notify(const struct script_run *r)
{
    return r->program->has_fetch_handler || (r->calling && !r->ended) ||
           r->body_stream.ticket > 0 || r->has_websocket;
}

bool script_run_must_queue_cancel(const struct script_run *r, bool is_disconnected)
{
    return (is_disconnected ? r->has_entered && must_notify(r) : r->body_stream.ticket > 0) &&
           script_job_must_wait(r->program->realm);
}

/* Closes the response body without entering JavaScript, and queues the notification. */
static void queue_cancel(struct script_run *r)
{
    struct script_body_stream *body = &r->body_stream;
    script_job_cancel(r, body->ticket);
    body->ticket = 0;
    body->finished = true;
    timeout_clear(&body->idle);
}

void script_run_cancel_now(struct script_run *r, double ticket)
{
    if (r->is_cancelled)
        notify(r, REALM_CLIENT_DISCONNECTED);
    if (r->is_cancel_queued) { /* else the run was abandoned meanwhile */
        r->body_stream.ticket = ticket;
        r->vm->bindings->body_drop(r);
    }
    if (!r->is_cancel_queued)
        return;
    r->is_cancel_queued = false;
    if (r->finish != NULL)
        script_finish_call(r);
}

void script_run_detach(struct script_run *r)
{
    if (r == NULL)
        return;
    if (r->x->successor != NULL && !r->is_cancelled && script_run_must_queue_cancel(r, false))
        queue_cancel(r);
    const struct route_modules *p = r->program;
    discard_call(r);
    r->awaits_service = p->has_fetch_handler && r->has_entered &&
                        (p->has_service || r->x->service != NULL || r->x->segment != NULL) &&
                        !r->x->response_sent && r->function != SCRIPT_RESPONSE_MODIFIER;
    r->vm->bindings->body_drop(r); /* the body's cancel() may call ctx.waitUntil() */
    if (p->may_fetch_route && (r->unsettled > 0 || r->x->successor != NULL))
        (void)script_run_routes(r);
    if (r->unsettled > 0 || r->x->successor != NULL)
        (void)script_run_untrusted_origin(r);
    if (r->x->successor != NULL) {
        timeout_clear(&r->wall);
        r->vm->bindings->body_detach(r, r->x);
        r->x = r->x->successor;
        return;
    }
    const bool continues =
        r->unsettled > 0 && p->realm != NULL && script_wait_until_reserve_slot(r);
    if (!continues && !script_run_defer_end(r)) {
        script_run_destroy(r);
        return;
    }
    r->client = run_state_client(r);
    r->request_id = mem_dup(r->x->id.p, r->x->id.len);
    r->trace_id = mem_dup(r->x->trace.p, r->x->trace.len);
    if (r->x->traceparent.len > 0)
        r->traceparent = mem_dup(r->x->traceparent.p, r->x->traceparent.len);
    if (r->x->tracestate.len > 0)
        r->tracestate = mem_dup(r->x->tracestate.p, r->x->tracestate.len);
    if (r->x->caller.len > 0)
        r->caller = mem_dup(r->x->caller.p, r->x->caller.len);
    r->certificate_len = r->x->certificate.len;
    if (r->certificate_len > 0)
        r->certificate = mem_dup(r->x->certificate.p, r->certificate_len);
    if (r->caller != NULL || r->certificate != NULL || r->hides_caller) {
        r->host = mem_dup(r->x->host.p, r->x->host.len);
        r->client_host = mem_dup(r->x->client_host.p, r->x->client_host.len);
    }
    struct script_exchange *x = r->x;
    r->x = NULL;
    script_wait_until_add(r);
    r->vm->bindings->body_detach(r, x);
}

void script_run_cancel(struct script_run *r)
{
    const bool is_notified = must_notify(r);
    const bool is_queued = r->x->successor != NULL && script_run_must_queue_cancel(r, true);
    r->is_cancelled = true;
    discard_call(r);
    if (is_queued)
        queue_cancel(r);
    else if (is_notified)
        notify(r, REALM_CLIENT_DISCONNECTED);
    script_run_detach(r);
}

bool script_run_is_idle(const struct script_run *r)
{
    return r->unsettled == 0 && ilist_empty(&r->pending) && !r->x->watches_client;
}

bool script_run_holds_body(const struct script_run *r)
{
    return r->received.claim != NULL;
}

uint64_t script_run_cpu_ns(const struct script_run *r)
{
    return r->meter.all_ns;
}
