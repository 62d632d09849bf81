#include "script/limits/leak_meter.h"

#include <sys/resource.h>

#include "script/jsc/process_memory.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_run.h"
#include "script/vm/engine_state.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

enum {
    SAMPLE_NS = 250000,         /* JavaScript time between two readings of the page faults */
    RUN_LIVE_MAX = 64 << 20,    /* what one run may add to a heap above its limit */
    RUN_GROWTH_MAX = 128 << 20, /* the same, including garbage */
};

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Page faults are the weights for the census. A run that allocates much takes longer than the
 * interval, so it gets its own faults. Short runs get them in proportion to their time. */
static void sample_faults(struct realm *r, uint64_t took_ns)
{
    struct leak_guard *g = &r->vm->leaks;
    struct rusage usage;
    g->unsampled_ns += took_ns;
    if (g->unsampled_ns < SAMPLE_NS)
        return;
    g->unsampled_ns = 0;
    r->memory.weight++; /* a kernel that reports no faults leaves the time as the weight */
    if (getrusage(RUSAGE_THREAD, &usage) != 0)
        return;
    r->memory.weight += (uint64_t)usage.ru_minflt - g->faults;
    g->faults = (uint64_t)usage.ru_minflt;
}

void leak_meter_charge(struct realm *r, uint64_t began_ns, uint64_t ended_ns)
{
    script_queue_charge(&r->vm->queue, &r->share, began_ns, ended_ns);
    sample_faults(r, ended_ns - began_ns);
    engine_state_charge(r->vm, ended_ns - began_ns);
}

size_t leak_meter_late_max(const struct script_vm *vm)
{
    return vm->limits.heap_bytes / 16;
}

void leak_meter_charge_late(struct script_run *r, size_t process_bytes)
{
    const size_t now = process_memory_anonymous();
    const size_t bytes =
        smaller(now - smaller(now, process_bytes), leak_meter_late_max(r->vm) - r->late_bytes);
    r->late_bytes += bytes;
    r->program->realm->late_bytes += bytes;
}

bool leak_meter_still_leaks(const struct realm *r)
{
    return r->late_bytes >= 2 * leak_meter_late_max(r->vm);
}

/* A young collection costs as much as survives it, so it is cheap for a run that only makes
 * garbage. A realm that is alone has no neighbor to be mistaken for. */
bool leak_meter_stops_run(struct realm *r, struct leak_guard_watch *w)
{
    const struct js_engine *engine = r->engine;
    if (engine->realms.count < 2 && ilist_empty(&engine->retired) && r->vm->old == NULL) {
        const bool was_on = w->is_on;
        w->is_on = true;
        r->vm->leaks.has_stopped_run = was_on;
        JSGarbageCollect(r->ctx);
        return was_on;
    }
    const size_t live = heap_handle_collect_young(&r->shard->heap);
    const size_t growth = vm_state_growth(r->vm);
    if (!w->is_on)
        *w = (struct leak_guard_watch){.is_on = true, .live_bytes = live, .growth = growth};
    w->live_bytes = smaller(w->live_bytes, live);
    return live > w->live_bytes + smaller(r->vm->limits.heap_bytes / 4, RUN_LIVE_MAX) ||
           growth > w->growth + RUN_GROWTH_MAX;
}

/* The event loop runs first, because a census and the next collection may both take long. */
void leak_meter_drained(struct script_vm *vm)
{
    timeout_set_from_now(&vm->leaks.reap, 1);
}
