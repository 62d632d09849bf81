#include "script/leak_guard.h"

#include <sys/resource.h>

#include "base/log.h"
#include "script/jsc/jsc_private.h"
#include "script/realm.h"
#include "script/script_program.h"
#include "script/script_run.h"
#include "script/script_vm.h"

enum {
    SAMPLE_NS = 250000, /* JavaScript time between two readings of the page faults */
    DRAIN_MS = 5000,
    MISSES_MAX = 3,
};

/* A run that allocates much takes longer than the interval, so it gets its own faults. Short runs
 * get them in proportion to their time. */
void leak_guard_charge(struct realm *r, uint64_t took_ns)
{
    struct leak_guard *g = &r->vm->leaks;
    struct rusage usage;
    r->ran_ns += took_ns;
    g->unsampled_ns += took_ns;
    if (g->unsampled_ns < SAMPLE_NS)
        return;
    g->unsampled_ns = 0;
    r->faults++; /* a kernel that reports no faults leaves the time as the weight */
    if (getrusage(RUSAGE_THREAD, &usage) != 0)
        return;
    r->faults += (uint64_t)usage.ru_minflt - g->faults;
    g->faults = (uint64_t)usage.ru_minflt;
}

/* Only growth above the previous peak is credited, so short-lived garbage does not count. */
void leak_guard_update(struct script_vm *vm)
{
    struct leak_guard *g = &vm->leaks;
    if (vm->current == NULL || vm->retired_bytes > 0 || g->suspect != NULL)
        return;
    const size_t growth = script_vm_growth(vm);
    const bool has_shrunk = growth < g->high_bytes / 2;
    const double kept = has_shrunk ? (double)growth / (double)g->high_bytes : 1;
    const double added = growth > g->high_bytes ? (double)(growth - g->high_bytes) : 0;
    uint64_t faults = 0;
    hmap_for_each (n, &vm->current->realms) {
        faults += container_of(n, struct realm, node)->faults;
    }
    hmap_for_each (n, &vm->current->realms) {
        struct realm *r = container_of(n, struct realm, node);
        const double share = faults > 0 ? (double)r->faults / (double)faults : 0;
        r->credited_bytes = (size_t)(((double)r->credited_bytes * kept) + (added * share));
        r->faults = 0;
    }
    if (has_shrunk || growth > g->high_bytes)
        g->high_bytes = growth;
    if (growth < script_vm_budget(vm) - (vm->limits.heap_bytes / 4))
        g->misses = 0;
}

/* Collects garbage, returns the memory to the kernel, and returns the growth that is left. */
static size_t collect(struct script_vm *vm)
{
    js_engine_collect(vm->current);
    if (jsc_release_free_memory != NULL)
        jsc_release_free_memory();
    return script_vm_growth(vm);
}

/* The heap may hold as much garbage as live data, so a busy realm is credited with as much as the
 * one that leaks. Takes the garbage back from the realms, in proportion to their run time. */
static void debit_garbage(struct script_vm *vm)
{
    struct leak_guard *g = &vm->leaks;
    const size_t left = collect(vm);
    const double garbage = g->high_bytes > left ? (double)(g->high_bytes - left) : 0;
    uint64_t ran_ns = 1;
    hmap_for_each (n, &vm->current->realms) {
        ran_ns += container_of(n, struct realm, node)->ran_ns;
    }
    hmap_for_each (n, &vm->current->realms) {
        struct realm *r = container_of(n, struct realm, node);
        const size_t debit = (size_t)(garbage * (double)r->ran_ns / (double)ran_ns);
        r->credited_bytes -= debit < r->credited_bytes ? debit : r->credited_bytes;
        r->ran_ns = 0;
    }
    g->high_bytes = left;
}

static struct realm *find_suspect(const struct js_engine *engine)
{
    struct realm *suspect = NULL;
    hmap_for_each (n, &engine->realms) {
        struct realm *r = container_of(n, struct realm, node);
        if (suspect == NULL || r->credited_bytes > suspect->credited_bytes)
            suspect = r;
    }
    return suspect;
}

static void end_drain(struct script_vm *vm)
{
    vm->leaks.is_overdue = true;
    loop_schedule(vm->loop, &vm->leaks.task);
}

bool leak_guard_release(struct script_vm *vm)
{
    struct leak_guard *g = &vm->leaks;
    if (g->suspect != NULL) {
        end_drain(vm);
        return true;
    }
    leak_guard_update(vm);
    /* A single realm leaves no state to save, and a recycle frees memory on another thread. */
    if (vm->current->realms.count < 2 || g->misses >= MISSES_MAX) {
        g->misses = 0;
        g->high_bytes = 0;
        return false;
    }
    debit_garbage(vm);
    vm->oversize_checks = 0;
    if (g->high_bytes < script_vm_budget(vm) - (vm->limits.heap_bytes / 8))
        return true;
    g->misses++;
    g->suspect = find_suspect(vm->current);
    g->ceiling_bytes = script_vm_growth(vm) + (vm->limits.heap_bytes / 2);
    log_warn("script",
             "modules exceed limits.module_heap_mb: reloading those of namespace %s, which grew by "
             "about %zu MiB",
             g->suspect->ns, g->suspect->credited_bytes >> 20);
    vm->resets[SCRIPT_RESET_RELEASED]++;
    timeout_set(&g->drain, DRAIN_MS);
    realm_retire(g->suspect);
    return true;
}

void leak_guard_drained(struct script_vm *vm)
{
    loop_schedule(vm->loop, &vm->leaks.task);
}

/* The remaining realms cannot hold more than is left. Otherwise the memory that a leak used would
 * be credited to a busy realm again after each release. */
static void cap_credits(const struct js_engine *engine, size_t left)
{
    size_t sum = 0;
    hmap_for_each (n, &engine->realms) {
        sum += container_of(n, struct realm, node)->credited_bytes;
    }
    if (sum <= left)
        return;
    hmap_for_each (n, &engine->realms) {
        struct realm *r = container_of(n, struct realm, node);
        r->credited_bytes = (size_t)((double)r->credited_bytes * (double)left / (double)sum);
    }
}

static void on_task(struct loop_task *t)
{
    struct script_vm *vm = container_of(t, struct script_vm, leaks.task);
    struct leak_guard *g = &vm->leaks;
    struct realm *r = g->suspect;
    if (r == NULL || (r->programs > 0 && !g->is_overdue))
        return;
    realm_abandon(r);
    realm_destroy(r);
    g->suspect = NULL;
    g->ceiling_bytes = 0;
    g->is_overdue = false;
    timeout_clear(&g->drain);
    g->high_bytes = collect(vm);
    cap_credits(vm->current, g->high_bytes);
    leak_guard_update(vm);
    vm->oversize_checks = 0;
    vm->recycle_requested = false; /* it was about the memory that is now free */
    js_engine_schedule_memory_check(vm);
    script_run_report(vm);
}

static void on_drain_timeout(struct timeout *t)
{
    end_drain(container_of(t, struct script_vm, leaks.drain));
}

void leak_guard_init(struct script_vm *vm)
{
    vm->leaks.task.run = on_task;
    timeout_init(&vm->leaks.drain, vm->loop, on_drain_timeout);
}

void leak_guard_finish(struct script_vm *vm)
{
    loop_unschedule(&vm->leaks.task);
    timeout_finish(&vm->leaks.drain);
}
