/* A run has one claim, which grows with each body. The budget lets one growing claim per share
 * finish, so runs that hold values do not all wait for each other. A run's own parses take turns. */
#include "script/limits/script_values.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/body_budget.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_heap.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_job.h"
#include "script/runs/script_pending.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

enum {
    /* The largest claim, as a fraction of the heap. Two fill a share. Beside those, one more fits
     * for the claim that finishes, and one for a subrequest or another namespace. */
    CLAIM_MAX_DIVISOR = 4,
    /* Values below this fraction claim nothing. Only a garbage collection shows that a module
     * has dropped them, so claims for ordinary bodies would delay healthy traffic. */
    CLAIM_MIN_DIVISOR = 16,
    VALUES_PER_BYTE_MAX = 32, /* of valid JSON, by json_heap_estimate() */
    SHARE_NAME_SIZE = 320,
    /* Claims end early if the whole heap holds less than this fraction of them, or of a full share.
     * Live values take most of their estimate. */
    DROPPED_DIVISOR = 4,
    CHECK_MS = 50,
    /* Claims know nothing of retained memory and of smaller bodies. So a parse also waits while
     * the heap is really full, if other calls hold this fraction of it and will give it back. */
    CROWD_DIVISOR = 8,
    CROWD_TEXT_MIN = 32 * 1024,
    MARGIN_DIVISOR = 16,       /* of the heap: room for what handlers make of their values */
    VALUES_PER_BYTE_HIGH = 14, /* stands in for the estimate of a text without a claim */
    MEASUREMENT_AGE_MS = 1000,
};

/* The memory for a parse. Both are 0 for a small text. */
struct need {
    size_t claim;
    size_t heap; /* with the text and its strings */
};

struct script_values_wait {
    struct script_pending pending;
    struct script_run *run;
    struct need need;
    bool is_request;
    bool is_crowded; /* it waits for room in the heap, and has not asked for its claim yet */
    bool has_collected;
    bool has_counted_wait;
    bool is_granted; /* but garbage is in the way */
    bool is_rejected;
    double ticket; /* 0: the call itself waits */
    struct loop_task task;
    struct timeout timer;
    struct timeout check;
};

/* A subrequest has another share than its parent, which may hold values while it awaits it. */
static struct str share_of(const struct script_run *r, char name[SHARE_NAME_SIZE])
{
    (void)snprintf(name, SHARE_NAME_SIZE, "%u/%.*s", r->x != NULL ? r->x->depth : 0U,
                   STR_ARG(r->program->site.ns));
    return str_of(name);
}

static size_t claim_size(const struct script_run *r, size_t more)
{
    const size_t max = r->vm->limits.heap_bytes / CLAIM_MAX_DIVISOR;
    return r->values.size + more < max ? r->values.size + more : max;
}

/* Nothing would end the claim of a streamed response, and top-level code must not fail by load. */
static bool is_counted(const struct script_run *r)
{
    return r->calling ? r->function != SCRIPT_TOP_LEVEL : r->x == NULL || r->finish != NULL;
}

static struct need need_of(const struct script_run *r, struct str text, bool is_request)
{
    const size_t min = r->vm->limits.heap_bytes / CLAIM_MIN_DIVISOR;
    const bool may_claim = text.len >= min / VALUES_PER_BYTE_MAX;
    if (r->vm->values == NULL || (!may_claim && text.len < CROWD_TEXT_MIN) || !is_counted(r) ||
        (is_request && r->values.has_request))
        return (struct need){0};
    const size_t size = may_claim ? json_heap_estimate(text) : text.len * VALUES_PER_BYTE_HIGH;
    return (struct need){.claim = size < min ? 0 : size, .heap = size + 2 * text.len};
}

static void hold(struct script_run *r, struct need need, bool is_request)
{
    if (!is_counted(r))
        return;
    r->values.held += need.heap;
    r->values.has_request = r->values.has_request || is_request;
    r->vm->values_held += need.heap;
    r->vm->values_added_ms = loop_now_ms(r->vm->loop);
}

/* A call may be queued between its admission and its parse. The heap does not show it meanwhile. */
static void expect(struct script_run *r, struct need need)
{
    if (r->values.held == 0)
        return;
    r->values.expected += need.heap;
    r->vm->values_expected += need.heap;
}

void script_values_resume(struct script_run *r)
{
    r->vm->values_expected -= r->values.expected;
    r->values.expected = 0;
}

static size_t with_margin(const struct script_vm *vm, struct need need)
{
    return need.heap + vm->values_expected + vm->limits.heap_bytes / MARGIN_DIVISOR;
}

/* A call that holds values, or whose parent may, is never crowded: others may wait for it. */
static bool is_crowded(const struct script_run *r, struct need need)
{
    const struct script_vm *vm = r->vm;
    return vm->values_held >= vm->limits.heap_bytes / CROWD_DIVISOR && r->values.held == 0 &&
           (r->x == NULL || r->x->depth == 0) && is_counted(r) &&
           heap_collector_lacks_room(vm, with_margin(vm, need));
}

/* Returns the live memory with all admitted values, or SIZE_MAX until a collection has found it. */
static size_t measure_live(struct script_vm *vm)
{
    const uint64_t now_ms = loop_now_ms(vm->loop);
    const bool is_recent = now_ms - vm->values_added_ms < MEASUREMENT_AGE_MS;
    return heap_collector_live_since(vm,
                                     is_recent ? vm->values_added_ms : now_ms - MEASUREMENT_AGE_MS);
}

/* is_parsed_now is false for a call that may parse the request at any later time. */
static void add_values(struct script_run *r, size_t size, bool is_request, bool is_parsed_now)
{
    if (is_parsed_now && r->values.size == 0)
        ilist_push(&r->vm->parsed_values, &r->values.node);
    r->vm->values_added_ms = loop_now_ms(r->vm->loop);
    r->values.size += size;
    r->values.has_request = r->values.has_request || is_request;
    r->vm->bindings->body_end_waits(r);
}

/* --- waiting --- */

static void drop(struct script_pending *p);

static const struct script_pending_kind kind = {.drop = drop};

static void wake(void *user)
{
    struct script_values_wait *w = user;
    loop_schedule(w->run->vm->loop, &w->task);
}

static void wake_all(struct script_run *r)
{
    ilist_for_each (n, &r->pending) {
        struct script_pending *p = container_of(n, struct script_pending, node);
        if (p->kind == &kind)
            wake(container_of(p, struct script_values_wait, pending));
    }
}

static void destroy(struct script_values_wait *w)
{
    struct script_run *r = w->run;
    ilist_remove(&w->pending.node);
    loop_unschedule(&w->task);
    timeout_finish(&w->timer);
    timeout_finish(&w->check);
    if (r->values.deferred == w)
        r->values.deferred = NULL;
    if (r->values.asking == w) {
        char name[SHARE_NAME_SIZE];
        r->values.asking = NULL;
        body_budget_set(r->vm->values, &r->values.claim, share_of(r, name), claim_size(r, 0));
        wake_all(r);
    }
    free(w);
}

static void drop(struct script_pending *p)
{
    destroy(container_of(p, struct script_values_wait, pending));
}

static enum body_budget_state ask(struct script_values_wait *w)
{
    struct script_run *r = w->run;
    char name[SHARE_NAME_SIZE];
    if (r->values.asking != NULL)
        return r->values.asking == w ? body_budget_state(r->values.claim) : BODY_BUDGET_WAITING;
    const size_t size = claim_size(r, w->need.claim);
    const struct body_budget_request q = {
        .ns = share_of(r, name),
        .size = size,
        .size_after_wait = r->vm->host.body_wait_ms > 0 ? size : 0,
        .wake = wake,
        .user = w,
    };
    r->values.asking = w;
    return body_budget_reserve(r->vm->values, &r->values.claim, &q);
}

/* Returns true if the values have room. A rejection wakes w. */
static bool advance(struct script_values_wait *w)
{
    if (w->need.claim == 0 || !is_counted(w->run))
        return true;
    const enum body_budget_state state = ask(w);
    if (state == BODY_BUDGET_GRANTED) {
        add_values(w->run, w->need.claim, w->is_request, w->ticket > 0);
    } else if (state == BODY_BUDGET_REJECTED) {
        w->is_rejected = true;
        wake(w);
    }
    return state == BODY_BUDGET_GRANTED;
}

/* The proxy fails a request whose own body has no room: frameworks would make a 500 of an
 * exception. May destroy r. */
static void reject(struct script_run *r, double ticket, bool is_request)
{
    struct script_exchange *x = r->x;
    if (x != NULL)
        x->shortage = SCRIPT_SHORTAGE_HEAP;
    if (!(ticket > 0)) {
        script_run_end(r, SCRIPT_THREW, NULL, 0);
        script_run_report(r->vm);
    } else if (is_request && x != NULL && r->finish == NULL && x->stream_ops != NULL &&
               x->stream_ops->reject_body != NULL) {
        x->stream_ops->reject_body(x->stream_user, false);
    } else {
        script_run_settle(r, ticket, SCRIPT_RUN_REJECT,
                          jsvalue_text(script_run_context(r), STR(SCRIPT_VALUES_NO_ROOM)));
    }
}

static void begin_call(struct script_run *r)
{
    script_timing_resume(r);
    if (script_job_must_wait(r->program->realm))
        script_job_call(r, (struct str){0});
    else
        script_run_enter(r, (struct str){0});
}

/* Only a large parse is worth a synchronous collection, and only one. */
static bool stays_crowded(struct script_values_wait *w)
{
    struct script_vm *vm = w->run->vm;
    if (w->need.claim > 0 && !w->has_collected)
        heap_collector_make_room(vm, with_margin(vm, w->need));
    w->has_collected = true;
    if (!is_crowded(w->run, w->need))
        return false;
    const size_t live = measure_live(vm);
    if (live == SIZE_MAX)
        return true;
    if (live + with_margin(vm, w->need) <= vm_state_budget(vm))
        return false;
    if (!w->has_counted_wait)
        body_budget_count(vm->values, BODY_BUDGET_WAITING);
    w->has_counted_wait = true;
    return true;
}

static void on_task(struct loop_task *t)
{
    struct script_values_wait *w = container_of(t, struct script_values_wait, task);
    struct script_run *r = w->run;
    const double ticket = w->ticket;
    const bool is_request = w->is_request;
    const bool is_rejected = w->is_rejected;
    if (!is_rejected) {
        w->is_crowded = w->is_crowded && stays_crowded(w);
        if (w->is_crowded || (!w->is_granted && !advance(w)))
            return;
        /* A claim ends with its call, and the values only with a collection. */
        if (w->need.claim > 0)
            heap_collector_make_room(r->vm, w->need.claim);
        hold(r, w->need, is_request);
        expect(r, w->need);
    }
    destroy(w);
    if (is_rejected)
        reject(r, ticket, is_request);
    else if (ticket > 0)
        script_run_settle(r, ticket, SCRIPT_RUN_RESOLVE, NULL);
    else
        begin_call(r);
}

static void on_timeout(struct timeout *t)
{
    struct script_values_wait *w = container_of(t, struct script_values_wait, timer);
    const struct script_run *r = w->run;
    if (w->is_crowded) {
        body_budget_count(r->vm->values, BODY_BUDGET_REJECTED);
    } else if (body_budget_state(r->values.claim) != BODY_BUDGET_WAITING) {
        timeout_set(t, 1); /* a task is about to run */
        return;
    } else if (r->values.asking == w) {
        body_budget_give_up(r->values.claim);
    }
    w->is_rejected = true;
    wake(w);
}

/* A run that waits itself gives up its old values, and asks again. */
static void forget_values(struct script_run *r)
{
    ilist_remove(&r->values.node);
    r->values.size = 0;
    r->values.asking = NULL;
    body_budget_release(&r->values.claim);
    wake_all(r);
}

/* Modules often keep only a part of a body, such as one that reads many pages in turn. */
static void on_check(struct timeout *t)
{
    struct script_values_wait *w = container_of(t, struct script_values_wait, check);
    struct script_vm *vm = w->run->vm;
    timeout_set(t, CHECK_MS);
    if (w->is_crowded) {
        wake(w);
        return;
    }
    const size_t used = body_budget_stats(vm->values).used;
    const size_t claimed = used < vm->limits.heap_bytes / 2 ? used : vm->limits.heap_bytes / 2;
    if (ilist_empty(&vm->parsed_values) || measure_live(vm) >= claimed / DROPPED_DIVISOR)
        return;
    ilist_for_each_safe (n, next, &vm->parsed_values)
        forget_values(container_of(n, struct script_run, values.node));
}

/* Returns true if there is room at once. */
static bool reserve_or_wait(struct script_run *r, struct need need,
                            const struct script_values_request *q)
{
    const bool crowded = is_crowded(r, need);
    if (need.claim == 0 && !crowded) {
        hold(r, need, q->is_request);
        return true;
    }
    struct script_values_wait *w = mem_alloc(sizeof(*w));
    w->pending.kind = &kind;
    w->pending.is_unawaited = !(q->ticket > 0);
    w->run = r;
    w->need = need;
    w->is_crowded = crowded;
    w->is_request = q->is_request;
    w->ticket = q->ticket;
    w->task.run = on_task;
    timeout_init(&w->timer, r->vm->loop, on_timeout);
    timeout_init(&w->check, r->vm->loop, on_check);
    ilist_push_front(&r->pending, &w->pending.node);
    w->is_granted = !crowded && advance(w);
    if (w->is_granted && !heap_collector_lacks_room(r->vm, need.claim)) {
        hold(r, need, q->is_request);
        destroy(w);
        return true;
    }
    if (!(q->ticket > 0))
        r->values.deferred = w;
    if (w->is_granted || crowded)
        wake(w);
    if (w->is_granted)
        return false;
    timeout_set_from_now(&w->timer, q->wait_ms);
    timeout_set(&w->check, CHECK_MS);
    return false;
}

/* --- claims --- */

static bool take(struct script_run *r, size_t size, bool is_request)
{
    char name[SHARE_NAME_SIZE];
    if (body_budget_take(r->vm->values, &r->values.claim, share_of(r, name), claim_size(r, size))) {
        add_values(r, size, is_request, true);
        return true;
    }
    if (r->x != NULL)
        r->x->shortage = SCRIPT_SHORTAGE_HEAP;
    return false;
}

bool script_values_reserve(struct script_run *r, const struct script_values_request *q)
{
    const struct need need = need_of(r, q->text, q->is_request);
    if (need.heap == 0)
        return true;
    if (q->ticket > 0)
        return reserve_or_wait(r, need, q);
    if (need.claim > 0 && !take(r, need.claim, q->is_request))
        return false;
    hold(r, need, q->is_request);
    return true;
}

static bool may_parse_request(const struct route_modules *p, enum script_function f)
{
    if (f != SCRIPT_REQUEST_MODIFIER && f != SCRIPT_FETCH_UPSTREAM && f != SCRIPT_REQUEST_HANDLER)
        return false;
    const enum script_function of_fetch =
        p->has_service ? SCRIPT_REQUEST_MODIFIER : SCRIPT_REQUEST_HANDLER;
    return p->may_read_json || (p->has_fetch_handler && f == of_fetch);
}

bool script_values_defer_call(struct script_run *r)
{
    if (!may_parse_request(r->program, r->function) || r->x->request_body.coding.len > 0)
        return false;
    const struct script_values_request q = {.is_request = true,
                                            .wait_ms = r->vm->host.body_wait_ms};
    const struct need need = need_of(r, r->x->request_body.bytes, true);
    if (need.heap > 0 && !reserve_or_wait(r, need, &q))
        return true;
    expect(r, need);
    return false;
}

/* A parse that still waits has outlived the call, and asks again. */
__attribute__((noinline)) static void release_all(struct script_run *r)
{
    struct script_values_wait *w = r->values.deferred;
    script_values_resume(r);
    r->vm->values_held -= r->values.held;
    ilist_remove(&r->values.node);
    body_budget_release(&r->values.claim);
    r->values = (struct script_values){0};
    if (w != NULL)
        destroy(w);
    wake_all(r);
}

void script_values_release(struct script_run *r)
{
    const struct script_values *v = &r->values;
    if (v->deferred != NULL || v->asking != NULL || v->claim != NULL || v->held != 0 ||
        v->has_request)
        release_all(r);
}
