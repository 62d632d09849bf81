#include <math.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/script_module.h"
#include "script/runs/script_background.h"
#include "script/runs/script_pending.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"

struct host_timer {
    struct script_pending pending;
    struct timeout timeout;
    struct script_alarm alarm; /* replaces timeout while the clock is stopped */
    struct script_run *run;
    double ticket;
    uint64_t interval_ms; /* 0: fires once */
};

static void destroy(struct host_timer *t)
{
    ilist_remove(&t->pending.node);
    t->run->timer_count--;
    timeout_finish(&t->timeout);
    ilist_remove(&t->alarm.node);
    free(t);
}

/* Fires a due timer. An interval timer is already rearmed; any other is destroyed. */
static void fire(struct host_timer *t)
{
    struct script_run *r = t->run;
    const double ticket = t->ticket;
    const bool again = t->interval_ms > 0;
    if (!again)
        destroy(t);
    script_run_settle(r, ticket, again ? SCRIPT_RUN_AGAIN : SCRIPT_RUN_RESOLVE, NULL);
}

static void on_timeout(struct timeout *timeout)
{
    struct host_timer *t = container_of(timeout, struct host_timer, timeout);
    if (t->interval_ms > 0)
        timeout_set(timeout, t->interval_ms);
    fire(t);
}

static void on_alarm(struct script_alarm *a)
{
    struct host_timer *t = container_of(a, struct host_timer, alarm);
    if (t->interval_ms > 0)
        script_clock_add(&t->run->vm->clock, a, (double)t->interval_ms);
    fire(t);
}

static void drop(struct script_pending *p)
{
    destroy(container_of(p, struct host_timer, pending));
}

static bool is_busy(struct script_pending *p, uint64_t deadline_ms)
{
    const struct host_timer *t = container_of(p, struct host_timer, pending);
    return t->interval_ms == 0 && timeout_is_set(&t->timeout) && t->timeout.due_ms < deadline_ms;
}

static const struct script_pending_kind kind = {.drop = drop, .is_busy = is_busy};

/* timerStart(handle, ticket, ms, repeat, isAwaited, isOptional). An optional timer gets only half of
 * a background's limit, and returns false beyond that. With infinite ms, it never fires. */
static JSValueRef start(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const uint32_t max =
        r->module->limits.timers * (r->is_background ? SCRIPT_BACKGROUND_TIMER_FACTOR : 1);
    if (r->timer_count >= max / 2 && host_flag(ctx, argc, argv, 5)) {
        script_run_limit_exceeded(r, SCRIPT_LIMIT_TIMERS);
        return JSValueMakeBoolean(ctx, false);
    }
    if (r->timer_count >= max) {
        script_run_limit_exceeded(r, SCRIPT_LIMIT_TIMERS);
        return jsvalue_throw(ctx, exception, "%s may have at most %u active timers (limit timers)",
                             r->is_background ? "the background of a module" : "a request", max);
    }
    const double delay = host_number(ctx, argc, argv, 2);
    const bool fires = isfinite(delay);
    const uint64_t ms = fires ? (uint64_t)delay : 0;
    struct host_timer *t = mem_alloc(sizeof(*t));
    t->pending.kind = &kind;
    t->pending.is_unawaited = !host_flag(ctx, argc, argv, 4);
    t->run = r;
    t->ticket = host_number(ctx, argc, argv, 1);
    t->interval_ms = host_flag(ctx, argc, argv, 3) ? ms : 0;
    timeout_init(&t->timeout, r->vm->loop, on_timeout);
    t->alarm.fire = on_alarm;
    if (fires && r->vm->clock.stopped)
        script_clock_add(&r->vm->clock, &t->alarm, (double)ms);
    else if (fires)
        timeout_set_from_now(&t->timeout, ms);
    ilist_push_front(&r->pending, &t->pending.node);
    r->timer_count++;
    return JSValueMakeUndefined(ctx);
}

/* timerStop(handle, ticket) */
static JSValueRef stop(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const double ticket = host_number(ctx, argc, argv, 1);
    ilist_for_each_safe (n, next, &r->pending) {
        struct host_timer *t = container_of(n, struct host_timer, pending.node);
        if (t->pending.kind == &kind && !(t->ticket < ticket) && !(t->ticket > ticket)) {
            destroy(t);
            break;
        }
    }
    return JSValueMakeUndefined(ctx);
}

/* clockStop(wall): for tools only */
static JSValueRef clock_stop(HOST_PARAMETERS)
{
    struct script_vm *vm = vm_entry_vm();
    if (vm->host.tool != NULL)
        script_clock_stop(&vm->clock, host_number(ctx, argc, argv, 0));
    return JSValueMakeUndefined(ctx);
}

/* clockResume() */
static JSValueRef clock_resume(HOST_PARAMETERS)
{
    script_clock_resume(&vm_entry_vm()->clock);
    return JSValueMakeUndefined(ctx);
}

/* clockWall(): undefined unless the clock is stopped */
static JSValueRef clock_wall(HOST_PARAMETERS)
{
    const struct script_clock *c = &vm_entry_vm()->clock;
    return c->stopped ? JSValueMakeNumber(ctx, c->wall_ms) : JSValueMakeUndefined(ctx);
}

const struct host_function host_timer_functions[] = {
    {"timerStart", start},         {"timerStop", stop},       {"clockStop", clock_stop},
    {"clockResume", clock_resume}, {"clockWall", clock_wall}, {NULL, NULL}};
