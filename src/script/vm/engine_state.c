#include "script/vm/engine_state.h"

#include "core/base/time_units.h"
#include "script/jsc/jsc_private.h"
#include "script/jsc/process_memory.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

enum {
    MEMORY_CHECK_MS = 100, /* interval of memory checks while modules run */
    SIZE_SAMPLE_MS = 10,   /* JavaScript time between two readings of the process's size */
};

/* The lock that engine_state_lock() took. Only one shard is locked at a time: locking installs its
 * string table for the thread, and unlocking restores the previous table. */
static _Thread_local struct {
    const struct js_shard *shard; /* NULL: none */
    void *lock[JSC_LOCK_WORDS];
} held;

void engine_state_lock(const struct js_shard *shard)
{
    if (held.shard == shard || !jsc_has_lock())
        return;
    engine_state_unlock();
    jsc_lock(held.lock, shard->group);
    held.shard = shard;
    loop_schedule(shard->vm->loop, &shard->vm->unlock_task);
}

void engine_state_unlock(void)
{
    if (held.shard != NULL)
        jsc_unlock(held.lock);
    held.shard = NULL;
}

void engine_state_drain_microtasks(const struct js_shard *shard)
{
    if (held.shard == shard)
        jsc_drain_microtasks(shard->group);
}

/* Only one instance is released at a time, so that they cannot pile up. */
bool engine_state_is_releasing(const struct script_vm *vm)
{
    return vm->releasing && !vm->has_released;
}

void engine_state_schedule_end_old(struct script_vm *vm)
{
    vm->end_old = true;
    loop_schedule(vm->loop, &vm->recycle_task);
}

void engine_state_schedule_recycle(struct script_vm *vm)
{
    vm->recycle_requested = true;
    loop_schedule(vm->loop, &vm->recycle_task);
}

size_t engine_state_margin(const struct script_vm *vm)
{
    return vm->limits.heap_bytes < ENGINE_STATE_RESERVE / 2 ? vm->limits.heap_bytes / 2
                                                            : ENGINE_STATE_RESERVE / 4;
}

bool engine_state_is_far_above(const struct script_vm *vm)
{
    return vm_state_has_grown_by(vm,
                                 vm_state_budget(vm) + vm->retired_bytes + engine_state_margin(vm));
}

void engine_state_schedule_memory_check(struct script_vm *vm)
{
    timeout_set(&vm->memory_check, MEMORY_CHECK_MS);
}

/* Modules can allocate 1 GB per second, so a timer alone would let them pass each threshold by
 * 100 MB. The size of the process is much cheaper to read than that of the heap. */
void engine_state_charge(struct script_vm *vm, uint64_t took_ns)
{
    vm->unsampled_ns += took_ns;
    if (vm->unsampled_ns < SIZE_SAMPLE_MS * NS_PER_MS)
        return;
    vm->unsampled_ns = 0;
    if (process_memory_anonymous() > vm->checked_bytes + (vm->limits.heap_bytes / 16))
        timeout_set(&vm->memory_check, 0);
}

void engine_state_program_removed(struct js_engine *e)
{
    e->vm->collector.has_dropped = true;
    if (e == e->vm->old && ilist_empty(&e->programs))
        loop_schedule(e->vm->loop, &e->vm->recycle_task);
}
