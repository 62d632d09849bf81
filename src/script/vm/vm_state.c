#include "script/vm/vm_state.h"

#include <fcntl.h>
#include <glib.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/heap_memory.h"
#include "script/jsc/jsc_library.h"
#include "script/jsc/jsc_private.h"
#include "script/jsc/polling_traps.h"
#include "script/jsc/wasm_engine.h"
#include "script/limits/regexp_watch.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_run.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"

enum { SLOT_MAX = 65536 };

/* Memory of a realm itself, which does not count against the heap limit. */
static const size_t REALM_ALLOWANCE = (size_t)1 << 20;

/* Suppresses the notice about GIGACAGE_ENABLED that JavaScriptCore prints to stderr on first
 * use. */
static void start_jsc_quietly(void)
{
    const int saved = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
    const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    const bool quiet = saved >= 0 && null >= 0 && dup2(null, STDERR_FILENO) >= 0;
    JSContextGroupRelease(JSContextGroupCreate());
    if (quiet)
        (void)dup2(saved, STDERR_FILENO);
    if (null >= 0)
        (void)close(null);
    if (saved >= 0)
        (void)close(saved);
}

/* JavaScriptCore attaches its timers to the GLib context that is the thread's default when it
 * starts, or else to one that no other code can run. Only the sweeper's timer is wanted: without
 * it, dead objects keep their memory until others of the same size need it. */
static void prepare_timers(void)
{
    GMainContext *context = g_main_context_new();
    g_main_context_push_thread_default(context);
    g_main_context_unref(context);
    if (jsc_disable_collection_timers != NULL)
        jsc_disable_collection_timers();
}

void vm_state_prepare_process(void)
{
    static bool prepared;
    if (prepared || !jsc_library_runs_modules(NULL))
        return;
    prepared = true;
    /* Without the Gigacage, typed arrays are allocated at their actual size. */
    (void)setenv("GIGACAGE_ENABLED", "0", 1);
    /* The FTL tier takes most of the compilation time and memory, and code that is running when the
     * watchdog fires is recompiled. Reserve it for long computations, not ordinary request
     * handlers. */
    (void)setenv("JSC_thresholdForFTLOptimizeAfterWarmUp", "5000000", 0);
    /* All contexts count calls together, and baseline code takes memory in each of them. By
     * default, code that runs once per context is compiled from the 34th on, at 160 KiB each. */
    (void)setenv("JSC_thresholdForJITAfterWarmUp", "10000", 0);
    /* Collect when the heap has doubled, not tripled. */
    (void)setenv("JSC_heapGrowthMaxIncrease", "2", 0);
    /* Without these maps, the profiler blames the wrong function in code that is already optimized. */
    (void)setenv("JSC_alwaysGeneratePCToCodeOriginMap", "1", 0);
    (void)JSConfigureSignalForGC(SIGPWR);
    polling_traps_prepare_process();
    prepare_timers();
    wasm_engine_prepare_process();
    start_jsc_quietly();
    heap_memory_start();
}

void vm_state_start(struct script_vm *vm)
{
    if (vm->has_started)
        return;
    vm->has_started = true;
    vm_state_prepare_process();
    regexp_watch_start(vm);
    vm->base_bytes = heap_memory_bytes();
    heap_ledger_limit_buffers(vm->limits.buffers_max);
    timeout_set(&vm->housekeeping, VM_STATE_HOUSEKEEPING_MS);
}

size_t vm_state_growth(const struct script_vm *vm)
{
    const size_t now = heap_memory_bytes();
    return now > vm->base_bytes ? now - vm->base_bytes : 0;
}

bool vm_state_has_grown_by(const struct script_vm *vm, size_t bytes)
{
    return heap_memory_exceeds(vm->base_bytes + bytes);
}

size_t vm_state_budget(const struct script_vm *vm)
{
    const size_t realms = vm->current != NULL ? vm->current->realms.count : 0;
    return vm->limits.heap_bytes + (realms * REALM_ALLOWANCE);
}

bool vm_state_exceeds_heap(const struct script_vm *vm)
{
    const size_t budget = vm_state_budget(vm) + vm->retired_bytes;
    const size_t ceiling = vm->leaks.ceiling_bytes;
    return vm_state_has_grown_by(vm, budget > ceiling ? budget : ceiling);
}

/* A handle is slot + generation * SLOT_MAX: exact in a double for 2^37 uses of each slot. */
static double handle_of(uint32_t slot, uint64_t generation)
{
    return (double)(slot + (generation * SLOT_MAX));
}

struct script_run *vm_state_find(const struct script_vm *vm, double handle)
{
    if (!(handle >= SLOT_MAX && handle < 9007199254740992.0))
        return NULL;
    const uint64_t h = (uint64_t)handle;
    const uint64_t slot = h % SLOT_MAX;
    if (slot >= vm->slot_count || vm->slots[slot].generation != h / SLOT_MAX)
        return NULL;
    struct script_run *r = vm->slots[slot].run;
    return r != NULL && vm->entry != NULL && r->program->realm != vm->entry->realm ? NULL : r;
}

static void grow_slots(struct script_vm *vm)
{
    const uint32_t count = vm->slot_count == 0 ? 64 : vm->slot_count * 2;
    vm->slots = mem_resize(vm->slots, count, sizeof(vm->slots[0]));
    for (uint32_t i = vm->slot_count; i < count; i++)
        vm->slots[i] = (struct script_slot){.generation = 1, .next_free = i + 1};
    vm->free_slot = vm->slot_count;
    vm->slot_count = count;
}

double vm_state_add(struct script_vm *vm, struct script_run *r)
{
    if (vm->free_slot == vm->slot_count) {
        if (vm->slot_count >= SLOT_MAX)
            return -1;
        grow_slots(vm);
    }
    const uint32_t slot = vm->free_slot;
    struct script_slot *s = &vm->slots[slot];
    vm->free_slot = s->next_free;
    s->run = r;
    return handle_of(slot, s->generation);
}

void vm_state_remove(struct script_vm *vm, double handle)
{
    if (handle < 0)
        return;
    const uint32_t slot = vm_state_slot(handle);
    struct script_slot *s = &vm->slots[slot];
    s->run = NULL;
    s->generation++;
    s->next_free = vm->free_slot;
    vm->free_slot = slot;
}

uint32_t vm_state_slot(double handle)
{
    return (uint32_t)((uint64_t)handle % SLOT_MAX);
}
