#include "script/vm/script_vm.h"

#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/body_budget.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "http/fetch/fetch.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/heap_memory.h"
#include "script/jsc/jsc_library.h"
#include "script/jsc/jsc_private.h"
#include "script/jsc/mmap.h"
#include "script/jsc/polling_traps.h"
#include "script/jsc/process_memory.h"
#include "script/jsc/wasm_engine.h"
#include "script/limits/regexp_watch.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_background.h"
#include "script/runs/script_job.h"
#include "script/runs/script_pending.h"
#include "script/runs/script_run.h"
#include "script/runs/script_wait_until.h"
#include "script/vm/realm.h"
#include "script/vm/realm_eviction.h"
#include "script/vm/vm_entry.h"

enum {
    HOUSEKEEPING_MS = 1000,
    SLOT_MAX = 65536,
};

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

void script_vm_prepare_process(void)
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
    heap_collector_prepare_process();
    wasm_engine_prepare_process();
    start_jsc_quietly();
    heap_memory_start();
}

size_t script_vm_growth(const struct script_vm *vm)
{
    const size_t now = heap_memory_bytes();
    return now > vm->base_bytes ? now - vm->base_bytes : 0;
}

bool script_vm_has_grown_by(const struct script_vm *vm, size_t bytes)
{
    return heap_memory_exceeds(vm->base_bytes + bytes);
}

size_t script_vm_budget(const struct script_vm *vm)
{
    const size_t realms = vm->current != NULL ? vm->current->realms.count : 0;
    return vm->limits.heap_bytes + (realms * REALM_ALLOWANCE);
}

bool script_vm_exceeds_heap(const struct script_vm *vm)
{
    const size_t budget = script_vm_budget(vm) + vm->retired_bytes;
    const size_t ceiling = vm->leaks.ceiling_bytes;
    return script_vm_has_grown_by(vm, budget > ceiling ? budget : ceiling);
}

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
        vm->heap_bytes = script_vm_growth(vm);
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
    timeout_set(&vm->housekeeping, HOUSEKEEPING_MS);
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
    js_engine_init(vm);
    return vm;
}

void script_vm_start(struct script_vm *vm)
{
    if (vm->has_started)
        return;
    vm->has_started = true;
    script_vm_prepare_process();
    regexp_watch_start(vm);
    vm->base_bytes = heap_memory_bytes();
    heap_ledger_limit_buffers(vm->limits.buffers_max);
    timeout_set(&vm->housekeeping, HOUSEKEEPING_MS);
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
    js_engine_finish(vm);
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

/* A handle is slot + generation * SLOT_MAX: exact in a double for 2^37 uses of each slot. */
static double handle_of(uint32_t slot, uint64_t generation)
{
    return (double)(slot + (generation * SLOT_MAX));
}

struct script_run *script_vm_find(const struct script_vm *vm, double handle)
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

double script_vm_add(struct script_vm *vm, struct script_run *r)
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

uint32_t script_vm_slot(double handle)
{
    return (uint32_t)((uint64_t)handle % SLOT_MAX);
}

void script_vm_remove(struct script_vm *vm, double handle)
{
    if (handle < 0)
        return;
    const uint32_t slot = script_vm_slot(handle);
    struct script_slot *s = &vm->slots[slot];
    s->run = NULL;
    s->generation++;
    s->next_free = vm->free_slot;
    vm->free_slot = slot;
}
