#include "script/vm/js_engine.h"

#include "core/base/mem.h"
#include "script/jsc/mmap.h"
#include "script/vm/engine_state.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

/* The memory of earlier instances does not count, up to one budget. Otherwise each in a series of
 * quick recycles would raise the limit. */
void js_engine_set_hard_limit(const struct script_vm *vm)
{
    const size_t budget = vm->limits.heap_bytes + ENGINE_STATE_RESERVE;
    const size_t growth = vm_state_growth(vm);
    mmap_limit(vm->base_bytes + (growth < budget ? growth : budget), budget);
}

static struct js_engine *create(struct script_vm *vm)
{
    struct js_engine *e = mem_alloc(sizeof(*e));
    *e = (struct js_engine){.vm = vm};
    hmap_init(&e->realms);
    ilist_init(&e->retired);
    ilist_init(&e->programs);
    js_shards_init(&e->shards, vm);
    js_engine_set_hard_limit(vm);
    mmap_hold_ballast();
    return e;
}

struct js_engine *js_engine_current(struct script_vm *vm)
{
    if (vm->current == NULL)
        vm->current = create(vm);
    return vm->current;
}

void js_engine_collect(struct js_engine *e)
{
    if (e != NULL)
        js_shards_collect(&e->shards);
}

void js_engine_reclaim_memory(struct script_vm *vm)
{
    if (vm->old != NULL)
        engine_state_schedule_end_old(vm);
    else if (vm->leaks.draining > 0 || engine_state_is_far_above(vm) ||
             heap_collector_has_failed(vm))
        engine_state_schedule_recycle(vm);
    else
        heap_collector_check(vm);
}
