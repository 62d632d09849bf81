#include "script/vm/js_recycle.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>

#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "script/jsc/jsc_private.h"
#include "script/jsc/mmap.h"
#include "script/jsc/process_memory.h"
#include "script/limits/leak_meter.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_run.h"
#include "script/vm/engine_state.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

enum {
    RETIRE_MS = 5000,  /* drain timeout of an old instance */
    RECLAIM_MS = 3000, /* maximum time until its memory returns to the kernel */
    RECLAIM_CHECK_MS = 100,
    RETRY_MS = 20, /* retry interval while an older instance is being released */
    FAILED_RECYCLES_MAX = 10,
};

static void on_unlock(struct loop_task *t)
{
    (void)t;
    engine_state_unlock();
}

static void release_groups(struct js_engine *e)
{
    for (size_t i = 0; i < e->shards.count; i++)
        JSContextGroupRelease(e->shards.v[i].group);
    free(e);
}

static void *release(void *user)
{
    struct js_engine *e = user;
    struct script_vm *vm = e->vm;
    release_groups(e);
    if (jsc_release_free_memory != NULL)
        jsc_release_free_memory();
    vm->has_released = true;
    return NULL;
}

static void join(struct script_vm *vm)
{
    if (vm->releasing)
        (void)pthread_join(vm->releaser, NULL);
    vm->releasing = false;
}

/* Frees e and its context groups on a helper thread, because freeing millions of objects can take
 * most of a second. The thread blocks all signals except that of the garbage collector. */
static void release_in_thread(struct js_engine *e)
{
    struct script_vm *vm = e->vm;
    sigset_t all;
    sigset_t before;
    join(vm);
    (void)sigfillset(&all);
    (void)sigdelset(&all, SIGPWR);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    vm->has_released = false;
    vm->release_began_ms = now_mono_ns() / NS_PER_MS;
    vm->releasing = pthread_create(&vm->releaser, NULL, release, e) == 0;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (!vm->releasing)
        release_groups(e);
}

static void destroy(struct js_engine *e)
{
    struct hmap_node *n = NULL;
    if (e == NULL)
        return;
    engine_state_unlock();
    while ((n = hmap_any(&e->realms)) != NULL)
        realm_destroy(container_of(n, struct realm, node));
    ilist_for_each_safe (retired, next, &e->retired) {
        realm_destroy(container_of(retired, struct realm, retired_node));
    }
    hmap_finish(&e->realms);
    js_shards_finish(&e->shards);
    release_in_thread(e);
}

static void begin_reclaim(struct script_vm *vm)
{
    vm->reclaim_checks = RECLAIM_MS / RECLAIM_CHECK_MS;
    timeout_set(&vm->reclaim, RECLAIM_CHECK_MS);
}

/* Destroys the old instance and abandons its remaining programs. */
static void end_old(struct script_vm *vm)
{
    struct js_engine *old = vm->old;
    if (old == NULL)
        return;
    while (!ilist_empty(&old->programs)) /* abandoning one program can free others */
        route_modules_abandon(container_of(old->programs.head.next, struct route_modules, node));
    timeout_clear(&vm->retire);
    vm->end_old = false;
    vm->old = NULL;
    destroy(old);
    begin_reclaim(vm);
    script_run_report(vm);
}

static void on_retired(struct timeout *t)
{
    engine_state_schedule_end_old(container_of(t, struct script_vm, retire));
}

static void on_retry(struct timeout *t)
{
    struct script_vm *vm = container_of(t, struct script_vm, retry);
    loop_schedule(vm->loop, &vm->recycle_task);
}

/* Ends the wait for the old instance's memory. If the process is still too large, modules may have
 * allocated as much again, so a restart is requested only after repeated failures. */
static void end_reclaim(struct script_vm *vm)
{
    vm->retired_bytes = 0;
    if (!vm_state_exceeds_heap(vm))
        vm->failed_recycles = 0;
    else if (++vm->failed_recycles < FAILED_RECYCLES_MAX)
        engine_state_schedule_recycle(vm);
    else
        vm->wants_restart = true;
}

/* Returns the growth that may still belong to an old instance. */
static size_t remainder_of(const struct script_vm *vm)
{
    const size_t growth = vm_state_growth(vm);
    if (vm->current == NULL || vm->old != NULL || engine_state_is_releasing(vm))
        return growth;
    const size_t own = js_shards_capacity(&vm->current->shards);
    return growth > own ? growth - own : 0;
}

/* Lowers the allowance as memory returns to the kernel. Otherwise each instance in a series of
 * quick recycles could grow larger than the previous one. */
static void on_reclaim_check(struct timeout *t)
{
    struct script_vm *vm = container_of(t, struct script_vm, reclaim);
    const size_t remainder = remainder_of(vm);
    if (remainder < vm->retired_bytes)
        vm->retired_bytes = remainder;
    if (vm->old == NULL && --vm->reclaim_checks == 0)
        end_reclaim(vm);
    else
        timeout_set(&vm->reclaim, RECLAIM_CHECK_MS);
}

static void recycle(struct script_vm *vm)
{
    end_old(vm);
    begin_reclaim(vm);
    vm->retired_bytes = vm_state_growth(vm);
    vm->resets[SCRIPT_RESET_RECYCLED] += vm->current->realms.count;
    vm->old = vm->current;
    vm->current = NULL;
    heap_collector_reset(vm);
    js_engine_set_hard_limit(vm); /* the old instance may still grow a little */
    log_warn("script",
             "modules exceed limits.module_heap_mb: reloading them in a new JavaScript engine");
    if (vm->host.recycled != NULL)
        vm->host.recycled(vm->host.user);
    timeout_set(&vm->retire, RETIRE_MS);
    if (ilist_empty(&vm->old->programs))
        end_old(vm);
}

/* An old instance may finish its work, but must not keep growing. */
static bool old_grows(const struct script_vm *vm)
{
    return vm->old != NULL && vm_state_growth(vm) > vm->retired_bytes + (vm->limits.heap_bytes / 2);
}

/* Calls that were queued before a recycle are innocent, unless their realm still leaks. The old
 * instance waits for them, but briefly. */
static bool awaits_queue(struct script_vm *vm)
{
    enum { WAIT_MS = 500 };
    bool is_queued = false;
    if (vm->old == NULL)
        return false;
    hmap_for_each (n, &vm->old->realms) {
        const struct realm *r = container_of(n, struct realm, node);
        is_queued = is_queued || (r->share.count > 0 && !leak_meter_still_leaks(r));
    }
    return is_queued && vm->old->queue_waits++ < WAIT_MS / RETRY_MS;
}

/* Stops those of one realm (NULL: of all) that have added at least late_bytes to an old instance.
 * Stopping one run can free other runs and programs, so the runs are collected first. */
static void stop_waiting_runs(const struct js_engine *e, const struct realm *realm,
                              size_t late_bytes)
{
    struct ilist runs;
    struct ilist_node *n = NULL;
    if (e == NULL)
        return;
    ilist_init(&runs);
    ilist_for_each (p, &e->programs) {
        while ((n = ilist_pop(&container_of(p, struct route_modules, node)->runs)) != NULL)
            ilist_push(&runs, n);
    }
    while ((n = ilist_pop(&runs)) != NULL) {
        struct script_run *r = container_of(n, struct script_run, node);
        ilist_push(&r->program->runs, n);
        if ((realm == NULL || r->program->realm == realm) && r->late_bytes >= late_bytes)
            script_run_stop_if_waiting(r);
    }
}

/* A release can take seconds. Runs that keep allocating meanwhile would reach the hard limit, where
 * the JavaScript engine may abort. */
static void limit_growth_while_waiting(struct script_vm *vm)
{
    enum { CENSUS_INTERVAL_MS = 250 };
    if (old_grows(vm)) { /* it stays for the queued calls, not for those that make it grow */
        stop_waiting_runs(vm->old, NULL, leak_meter_late_max(vm));
        script_run_report(vm);
    }
    if (!vm_state_has_grown_by(vm, vm_state_budget(vm) + vm->retired_bytes +
                                       (ENGINE_STATE_RESERVE / 4)))
        return;
    stop_waiting_runs(vm->old, NULL, 0);
    if (vm->current != NULL && now_mono_ns() / NS_PER_MS >= vm->next_census_ms) {
        const struct realm *cause = leak_guard_find_cause(vm);
        if (cause != NULL)
            stop_waiting_runs(vm->current, cause, 0);
        if (vm->current->realms.count > 1)
            vm->next_census_ms = (now_mono_ns() / NS_PER_MS) + CENSUS_INTERVAL_MS;
    }
    script_run_report(vm);
}

/* At the hard limit, a few more runs would abort the process, so they wait for the memory of a
 * release. A very slow release is worse than that risk. */
static void hold_queue_if_full(struct script_vm *vm)
{
    enum { HOLD_MS = 5000 };
    const bool must_hold = engine_state_is_releasing(vm) &&
                           now_mono_ns() / NS_PER_MS < vm->release_began_ms + HOLD_MS &&
                           mmap_is_in_reserve();
    script_queue_hold(&vm->queue, must_hold);
    if (must_hold)
        timeout_set(&vm->retry, RETRY_MS);
}

static void on_recycle_task(struct loop_task *t)
{
    struct script_vm *vm = container_of(t, struct script_vm, recycle_task);
    const bool old_is_done = vm->old != NULL && (vm->end_old || ilist_empty(&vm->old->programs));
    if ((vm->recycle_requested || old_is_done) &&
        (engine_state_is_releasing(vm) || awaits_queue(vm))) {
        timeout_set(&vm->retry, RETRY_MS);
        limit_growth_while_waiting(vm);
    } else {
        if (vm->recycle_requested && vm->current != NULL && !leak_guard_release(vm))
            recycle(vm);
        else if (old_is_done)
            end_old(vm);
        vm->recycle_requested = false;
        vm->end_old = false;
    }
    hold_queue_if_full(vm);
}

static void on_memory_check(struct timeout *t)
{
    struct script_vm *vm = container_of(t, struct script_vm, memory_check);
    vm->checked_bytes = process_memory_anonymous();
    if (old_grows(vm)) {
        engine_state_schedule_end_old(vm);
    } else if (vm_state_exceeds_heap(vm)) {
        js_engine_reclaim_memory(vm);
    } else {
        heap_collector_check(vm);
        return;
    }
    engine_state_schedule_memory_check(vm);
}

void js_recycle_init(struct script_vm *vm)
{
    vm->recycle_task.run = on_recycle_task;
    vm->unlock_task.run = on_unlock;
    timeout_init(&vm->retire, vm->loop, on_retired);
    timeout_init(&vm->retry, vm->loop, on_retry);
    timeout_init(&vm->memory_check, vm->loop, on_memory_check);
    timeout_init(&vm->reclaim, vm->loop, on_reclaim_check);
}

void js_recycle_finish(struct script_vm *vm)
{
    loop_unschedule(&vm->recycle_task);
    loop_unschedule(&vm->unlock_task);
    timeout_finish(&vm->retire);
    timeout_finish(&vm->retry);
    timeout_finish(&vm->memory_check);
    timeout_finish(&vm->reclaim);
    destroy(vm->old);
    destroy(vm->current);
    join(vm);
}
