#include "script/vm/script_vm.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/body_budget.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "http/fetch/fetch.h"
#include "script/jsc/mmap.h"
#include "script/jsc/process_memory.h"
#include "script/limits/regexp_watch.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_background.h"
#include "script/runs/script_job.h"
#include "script/runs/script_pending.h"
#include "script/runs/script_run.h"
#include "script/runs/script_wait_until.h"
#include "script/vm/js_recycle.h"
#include "script/vm/realm.h"
#include "script/vm/realm_eviction.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

uint64_t script_vm_resets(const struct script_vm *vm, enum script_reset reason)
{
    return vm->resets[reason];
}

void script_vm_note_contention(struct script_vm *vm)
{
    if (vm != NULL)
        vm->queue.contended_ms = loop_now_ms(vm->loop);
}

const struct websocket_stats *script_vm_websocket_stats(const struct script_vm *vm)
{
    return &vm->websockets;
}

const struct body_budget *script_vm_values(const struct script_vm *vm)
{
    return vm->values;
}

uint64_t script_vm_limit_hits(const struct script_vm *vm, enum script_limit limit)
{
    return vm->limit_hits[limit];
}

size_t script_vm_heap_bytes(const struct script_vm *vm)
{
    return vm->heap_bytes;
}

static void measure_heap(struct script_vm *vm)
{
    const size_t process_bytes = process_memory_anonymous();
    if (process_bytes != vm->process_bytes)
        vm->heap_bytes = vm_state_growth(vm);
    vm->process_bytes = process_bytes;
}

static void on_housekeeping(struct timeout *t)
{
    struct script_vm *vm = container_of(t, struct script_vm, housekeeping);
    realm_eviction_run(vm);
    const bool is_busy = vm->used;
    if (is_busy && vm->current != NULL) {
        route_modules_housekeep(vm->current);
        realm_housekeep(vm->current);
        mmap_hold_ballast();
        vm->used = false;
    }
    measure_heap(vm);
    heap_collector_housekeep(vm, is_busy);
    timeout_set(&vm->housekeeping, VM_STATE_HOUSEKEEPING_MS);
}

static void on_eviction(struct loop_task *t)
{
    realm_eviction_run(container_of(t, struct script_vm, eviction));
}

static void settle_all(struct ilist *ready)
{
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(ready)) != NULL) {
        struct script_pending *p = container_of(n, struct script_pending, ready);
        p->kind->settle(p);
    }
}

static void on_deferred(struct loop_task *t)
{
    struct script_vm *vm = container_of(t, struct script_vm, deferred);
    settle_all(&vm->state_ready);
    settle_all(&vm->streams_ready);
    script_run_report(vm);
    script_wait_until_sweep(vm);
}

struct script_vm *script_vm_create(struct loop *loop, const struct script_limits *limits,
                                   const struct script_host *host,
                                   const struct script_bindings *bindings)
{
    struct script_vm *vm = mem_alloc(sizeof(*vm));
    vm->loop = loop;
    vm->limits = *limits;
    vm->host = *host;
    vm->bindings = bindings;
    vm->arm_shard = vm_entry_arm;
    vm->outbox = outbox_create();
    vm->fetches = host->fetch != NULL ? fetch_pool_create(loop, host->fetch) : NULL;
    vm->host.fetch = NULL;
    ilist_init(&vm->parsed_values);
    vm->values = host->bodies != NULL ? body_budget_create(limits->heap_bytes) : NULL;
    vm->deferred.run = on_deferred;
    vm->eviction.run = on_eviction;
    script_clock_init(&vm->clock);
    script_queue_init(&vm->queue, loop);
    vm->queue.yields = script_job_yields;
    vm->queue.excused_max_ns = 2 * limits->queue_ms * NS_PER_MS;
    cpu_burst_init(&vm->burst, limits->burst_ms);
    script_discard_init(vm);
    leak_guard_init(vm);
    heap_collector_init(vm);
    ilist_init(&vm->finished);
    ilist_init(&vm->spare);
    ilist_init(&vm->state_ready);
    ilist_init(&vm->streams_ready);
    ilist_init(&vm->detached);
    timeout_init(&vm->housekeeping, loop, on_housekeeping);
    js_recycle_init(vm);
    return vm;
}

struct script_clock *script_vm_clock(struct script_vm *vm)
{
    return &vm->clock;
}

void script_vm_destroy(struct script_vm *vm)
{
    if (vm == NULL)
        return;
    assert(vm->entry == NULL);
    script_wait_until_drop_all(vm);
    regexp_watch_stop(vm);
    script_discard_finish(vm);
    script_background_finish(vm);
    loop_unschedule(&vm->deferred);
    timeout_finish(&vm->housekeeping);
    fetch_pool_destroy(vm->fetches);
    js_recycle_finish(vm);
    loop_unschedule(&vm->eviction);
    leak_guard_finish(vm);
    heap_collector_finish(vm);
    script_queue_finish(&vm->queue);
    cpu_burst_finish(&vm->burst);
    body_budget_destroy(vm->values);
    free(vm->outbox);
    script_run_free_spare(vm);
    free(vm->slots);
    free(vm);
}

bool script_vm_wants_restart(const struct script_vm *vm)
{
    return vm->wants_restart;
}
