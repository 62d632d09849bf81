#include "script/limits/script_discard.h"

#include "core/base/backoff.h"
#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "script/modules/route_modules.h"
#include "script/modules/script_code.h"
#include "script/runs/script_background.h"
#include "script/runs/script_run.h"
#include "script/vm/vm_entry.h"

enum {
    POLL_MS = 100,
    IDLE_POLL_MS = 1000, /* while no discarded program has a run */
    PAUSE_MIN_MS = 250,
    PAUSE_MAX_MS = 8000, /* a request may wait this long for a lost promise */
    QUIET_MS = 60000,    /* without a discard, after which the pauses start over */
};

static uint64_t now_ms(void)
{
    return now_mono_ns() / NS_PER_MS;
}

static struct route_modules *program_of(struct ilist_node *n)
{
    return container_of(n, struct route_modules, discard.node);
}

static bool is_due(const struct route_modules *p, uint64_t now)
{
    for (size_t i = 0; i < p->module_count; i++)
        if (now < p->modules[i].code->discarded_ms + p->modules[i].code->pause_ms)
            return false;
    return true;
}

static void start_pause(struct script_code *code, uint64_t now)
{
    const bool was_quiet = code->pause_ms == 0 || now - code->discarded_ms > QUIET_MS;
    code->pause_ms =
        was_quiet ? PAUSE_MIN_MS : (uint32_t)backoff_next(code->pause_ms, PAUSE_MAX_MS);
    code->discarded_ms = now;
}

/* A damaged program keeps its reference, and stays in that list until the next poll. */
static void mark(struct route_modules *p, uint64_t group, uint64_t now)
{
    if (p->discard.group != 0)
        return;
    p->discard.group = group;
    p->discard.since_ms = now;
    if (!ilist_linked(&p->discard.node))
        ilist_push(&p->vm->discard.discarded, &p->discard.node);
}

static void mark_sharers(struct route_modules *p, uint64_t now)
{
    struct vm_entry e;
    JSContextRef ctx = p->realm->ctx;
    const JSValueRef object = p->object;
    vm_entry_begin(&e, p->realm, NULL, NULL, STR("(discard)"));
    const JSValueRef v = vm_entry_call(&e, REALM_DISCARD_PROGRAM, 1, &object);
    JSObjectRef numbers =
        v != NULL && JSValueIsObject(ctx, v) ? JSValueToObject(ctx, v, NULL) : NULL;
    ilist_for_each (n, &p->realm->engine->programs) {
        struct route_modules *other = container_of(n, struct route_modules, node);
        const JSValueRef key = JSValueMakeNumber(ctx, (double)other->number);
        if (numbers != NULL && other->realm == p->realm &&
            JSObjectHasPropertyForKey(ctx, numbers, key, NULL))
            mark(other, p->number, now);
    }
    (void)vm_entry_end(&e);
}

static void discard(struct route_modules *p, uint64_t now)
{
    log_warn("script", "route %s/%s: reloading its modules, because a limit terminated a run",
             p->realm->ns, p->route);
    p->vm->resets[SCRIPT_RESET_TERMINATED]++;
    if (p->vm->host.discarded != NULL)
        p->vm->host.discarded(p->vm->host.user, str_of(p->realm->ns), str_of(p->route));
    for (size_t i = 0; i < p->module_count; i++)
        start_pause(p->modules[i].code, now);
    mark(p, p->number, now);
    mark_sharers(p, now);
}

/* Returns true if the host gives p's realm no new requests. */
static bool is_draining(const struct route_modules *p)
{
    return p->realm->engine != p->vm->current || ilist_linked(&p->realm->retired_node);
}

/* Returns false while p must wait for the end of its pause. */
static bool try_discard(struct route_modules *p, uint64_t now)
{
    if (p->realm == NULL || p->discard.group != 0)
        return true;
    if (is_draining(p))
        mark(p, p->number, now);
    else if (is_due(p, now))
        discard(p, now);
    return p->discard.group != 0;
}

static void discard_due(struct script_discard *d, uint64_t now)
{
    ilist_for_each_safe (n, next, &d->damaged) {
        struct route_modules *p = program_of(n);
        if (!try_discard(p, now))
            continue;
        ilist_remove(n);
        p->discard.is_held = false;
        if (p->realm != NULL)
            ilist_push(&d->discarded, n);
        route_modules_unref(p);
    }
}

/* Returns true if only the code of another request can continue the run's call. */
static bool is_waiting(const struct script_run *r)
{
    return r->calling && !r->ended && r->x != NULL && script_function_decides(r->function) &&
           ilist_empty(&r->pending);
}

/* Returns true if code of the group may run again, and so settle a promise. */
static bool is_active(struct script_discard *d, uint64_t group)
{
    ilist_for_each (n, &d->discarded) {
        const struct route_modules *p = program_of(n);
        if (p->discard.group != group)
            continue;
        if (script_background_is_active(p))
            return true;
        ilist_for_each (m, &p->runs) {
            const struct script_run *r = container_of(m, struct script_run, node);
            if (r->x != NULL ? !is_waiting(r) && !r->ended : !ilist_empty(&r->pending))
                return true;
        }
    }
    return false;
}

/* Whether a promise is lost is known only when no code can run any more. A request that can start
 * over does not wait for that, unless the replacement has failed to load. */
static void strand_waiting(struct script_discard *d, struct route_modules *p)
{
    const bool can_leave = p->reload.failures == 0;
    bool has_others = false;
    ilist_for_each (n, &p->runs) {
        struct script_run *r = container_of(n, struct script_run, node);
        if (can_leave && is_waiting(r) && script_run_is_repeatable(r))
            script_run_strand(r);
        has_others = has_others || is_waiting(r);
    }
    if (!has_others || is_active(d, p->discard.group))
        return;
    ilist_for_each (n, &p->runs) {
        struct script_run *r = container_of(n, struct script_run, node);
        if (is_waiting(r))
            script_run_strand(r);
    }
}

/* Idle routes must not keep one generation each of a shared instance. */
static bool is_unused(const struct route_modules *p, uint64_t now)
{
    if (p->refs > 1 || !ilist_empty(&p->runs))
        return false;
    return script_reload_has_loaded(p) || (now - p->discard.since_ms > QUIET_MS &&
                                           p->reload.next == NULL && p->reload.failures == 0);
}

static void poll_programs(struct script_vm *vm)
{
    struct script_discard *d = &vm->discard;
    const uint64_t now = now_ms();
    discard_due(d, now);
    bool is_busy = !ilist_empty(&d->damaged);
    ilist_for_each_safe (n, next, &d->discarded) {
        is_busy = is_busy || !ilist_empty(&program_of(n)->runs);
        if (is_unused(program_of(n), now))
            route_modules_unload(program_of(n));
        else
            strand_waiting(d, program_of(n));
    }
    if (is_busy || !ilist_empty(&d->discarded))
        timeout_set_from_now(&d->timer, is_busy ? POLL_MS : IDLE_POLL_MS);
    script_run_report(vm);
}

static void on_task(struct loop_task *t)
{
    poll_programs(container_of(t, struct script_vm, discard.task));
}

static void on_timer(struct timeout *t)
{
    poll_programs(container_of(t, struct script_vm, discard.timer));
}

void script_discard_init(struct script_vm *vm)
{
    struct script_discard *d = &vm->discard;
    ilist_init(&d->damaged);
    ilist_init(&d->discarded);
    d->task.run = on_task;
    timeout_init(&d->timer, vm->loop, on_timer);
}

void script_discard_finish(struct script_vm *vm)
{
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&vm->discard.damaged)) != NULL)
        route_modules_unref(program_of(n));
    loop_unschedule(&vm->discard.task);
    timeout_finish(&vm->discard.timer);
}
