#include "script/limits/heap_collector.h"

#include <glib.h>

#include "core/base/now.h"
#include "core/base/time_units.h"
#include "script/jsc/jsc_private.h"
#include "script/vm/engine_state.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

enum {
    MIB = 1 << 20,
    POLL_MS = 50,
    SETTLE_POLLS = 6, /* until the first dead objects are swept and their memory has returned */
    FLOOR_POLLS = 5,  /* between two readings of the growth */
    SWEEP_POLLS = 400,
    GLIB_ITERATIONS = 16,
    BUSY_TICKS_MAX = 5,
    AGING_TICKS = 17,      /* the engine frees most unused code only when it is 15 s old */
    STEP = 3 * MIB,        /* growth that makes a periodic collection due earlier */
    SMALL_HEAP = 32 * MIB, /* a synchronous collection takes milliseconds */
    BUSY_SHARE = 200,      /* periodic collections take at most 1/200 of the time */
    IDLE_SHARE = 20,       /* the same after the last request, or after a program was dropped */
    WAIT_SHARE = 5,        /* the same while a call waits for the result */
};

/* A timer of an instance that is being released would wait for the end of that release. */
static void run_timers(const struct script_vm *vm)
{
    GMainContext *context = g_main_context_get_thread_default();
    if (engine_state_is_releasing(vm) || vm->is_inspected)
        return;
    for (int i = 0; i < GLIB_ITERATIONS && g_main_context_iteration(context, FALSE); i++) {
    }
}

static size_t budget_of(const struct script_vm *vm)
{
    return vm_state_budget(vm) + vm->retired_bytes;
}

static void note_start(struct script_vm *vm, size_t growth, bool is_full, uint64_t cost_us)
{
    struct heap_collector *c = &vm->collector;
    c->was_full = is_full;
    c->floor_bytes = growth;
    c->polls = 0;
    if (!is_full)
        return;
    c->started_ms = loop_now_ms(vm->loop);
    c->cost_us = cost_us;
    c->busy_ticks = 0;
    c->has_dropped = false;
}

static void note_end(struct script_vm *vm, size_t growth)
{
    struct heap_collector *c = &vm->collector;
    const size_t free_bytes = js_shards_free_bytes(&vm->current->shards);
    c->used_bytes = growth > free_bytes ? growth - free_bytes : 0;
    if (c->was_full)
        c->live_bytes = c->used_bytes;
}

/* Also lowers the estimates, which include dead objects that were not swept yet. */
static void note_growth(struct heap_collector *c, size_t growth)
{
    c->floor_bytes = MIN(c->floor_bytes, growth);
    c->used_bytes = MIN(c->used_bytes, growth);
    c->live_bytes = MIN(c->live_bytes, growth);
}

static void note_synchronous(struct script_vm *vm, uint64_t began_ns)
{
    const size_t growth = vm_state_growth(vm);
    note_start(vm, growth, true, (now_mono_ns() - began_ns) / NS_PER_US);
    note_end(vm, growth);
    timeout_clear(&vm->collector.poll);
}

void heap_collector_collected(struct script_vm *vm, uint64_t began_ns)
{
    if (jsc_release_free_memory != NULL)
        jsc_release_free_memory();
    note_synchronous(vm, began_ns);
}

static void collect(struct script_vm *vm, size_t growth, bool is_full)
{
    struct js_shards *shards = &vm->current->shards;
    const uint64_t began_ns = now_mono_ns();
    if (growth <= SMALL_HEAP || !js_shards_are_concurrent(shards)) {
        js_shards_collect(shards);
        note_synchronous(vm, began_ns);
        return;
    }
    note_start(vm, growth, is_full, growth / MIB * US_PER_MS);
    js_shards_start_collection(shards, is_full);
    timeout_set(&vm->collector.poll, POLL_MS);
}

static void on_poll(struct timeout *t)
{
    struct script_vm *vm = container_of(t, struct script_vm, collector.poll);
    struct heap_collector *c = &vm->collector;
    if (vm->current == NULL)
        return;
    const bool is_collecting = js_shards_poll(&vm->current->shards);
    if (c->polls < SWEEP_POLLS)
        timeout_set(t, POLL_MS);
    if (is_collecting)
        return;
    if (c->polls++ == 0) {
        note_end(vm, vm_state_growth(vm));
        return;
    }
    if (c->polls % FLOOR_POLLS == 0)
        note_growth(c, vm_state_growth(vm));
    run_timers(vm);
}

static bool is_settled(const struct script_vm *vm)
{
    return vm->collector.polls >= SETTLE_POLLS || !timeout_is_set(&vm->collector.poll);
}

void heap_collector_add_realm(struct script_vm *vm)
{
    if (vm->current != NULL && vm->current->realms.count > 1)
        vm->collector.aging_ticks = AGING_TICKS;
}

/* Objects that die after surviving a collection, such as those of a request that awaited, need a
 * full collection. */
void heap_collector_housekeep(struct script_vm *vm, bool is_busy)
{
    struct heap_collector *c = &vm->collector;
    run_timers(vm);
    note_growth(c, vm->heap_bytes);
    const bool has_aged = c->aging_ticks > 0 && --c->aging_ticks == 0;
    c->busy_ticks += is_busy || has_aged;
    if (vm->current == NULL || (c->busy_ticks == 0 && !c->has_dropped) || !is_settled(vm))
        return;
    const size_t growth = vm->heap_bytes;
    const bool is_urgent = !is_busy || c->has_dropped;
    const bool is_due =
        is_urgent || c->busy_ticks >= BUSY_TICKS_MAX || growth > c->floor_bytes + STEP;
    const uint64_t rest_ms = c->cost_us * (is_urgent ? IDLE_SHARE : BUSY_SHARE) / US_PER_MS;
    if (!is_due || loop_now_ms(vm->loop) - c->started_ms < rest_ms)
        return;
    collect(vm, growth, true);
    /* The allocator's own scavenger leaves the caches of a thread that has become idle. */
    if (!is_busy && growth <= SMALL_HEAP && jsc_release_free_memory != NULL)
        jsc_release_free_memory();
}

/* Returns the size halfway from there to the limit, but at least a step further. */
static size_t halfway(const struct script_vm *vm, size_t from)
{
    const size_t half = from < budget_of(vm) ? (budget_of(vm) - from) / 2 : 0;
    return from + MAX(half, vm->limits.heap_bytes / 16);
}

/* Growth after the collection started may be garbage, and so does not count. */
static bool has_left_too_much(const struct script_vm *vm)
{
    const struct heap_collector *c = &vm->collector;
    return MIN(c->floor_bytes, c->used_bytes) > budget_of(vm) &&
           vm_state_has_grown_by(vm, budget_of(vm));
}

void heap_collector_check(struct script_vm *vm)
{
    const struct heap_collector *c = &vm->collector;
    if (vm->current == NULL || !is_settled(vm))
        return;
    const bool is_over = has_left_too_much(vm);
    if (is_over ? !c->was_full : vm_state_has_grown_by(vm, halfway(vm, c->floor_bytes)))
        collect(vm, vm_state_growth(vm), is_over || c->used_bytes > halfway(vm, c->live_bytes));
}

size_t heap_collector_live_since(struct script_vm *vm, uint64_t since_ms)
{
    const struct heap_collector *c = &vm->collector;
    if (vm->current == NULL || !is_settled(vm))
        return SIZE_MAX;
    if (c->started_ms > since_ms)
        return c->live_bytes;
    if (loop_now_ms(vm->loop) - c->started_ms >= c->cost_us * WAIT_SHARE / US_PER_MS)
        collect(vm, vm_state_growth(vm), true);
    return SIZE_MAX;
}

bool heap_collector_lacks_room(const struct script_vm *vm, size_t bytes)
{
    const size_t budget = budget_of(vm);
    return vm->current != NULL && vm_state_has_grown_by(vm, budget > bytes ? budget - bytes : 0);
}

void heap_collector_make_room(struct script_vm *vm, size_t bytes)
{
    if (!heap_collector_lacks_room(vm, bytes))
        return;
    const uint64_t began_ns = now_mono_ns();
    js_shards_collect(&vm->current->shards);
    heap_collector_collected(vm, began_ns);
}

bool heap_collector_has_failed(const struct script_vm *vm)
{
    return vm->current != NULL && is_settled(vm) && vm->collector.was_full && has_left_too_much(vm);
}

void heap_collector_reset(struct script_vm *vm)
{
    note_start(vm, 0, true, 0);
    vm->collector.used_bytes = 0;
    vm->collector.live_bytes = 0;
    timeout_clear(&vm->collector.poll);
}

void heap_collector_init(struct script_vm *vm)
{
    timeout_init(&vm->collector.poll, vm->loop, on_poll);
}

void heap_collector_finish(struct script_vm *vm)
{
    timeout_finish(&vm->collector.poll);
}
