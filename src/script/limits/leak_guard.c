#include "script/limits/leak_guard.h"

#include <stdlib.h>
#include <unistd.h>

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "script/limits/leak_meter.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_run.h"
#include "script/vm/engine_state.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

enum {
    MIB = 1 << 20,
    DRAIN_MS = 5000,
    MISSES_MAX = 3,
    REPEATS_MAX = 2,
    OVERSHOOT_MAX = 192 * MIB, /* while realms drain; well below the hard limit */
};

/* The realms of the current instance, the largest first. */
struct ranking {
    struct heap_owner **owners;
    size_t count;
    size_t sum;   /* of their bytes */
    size_t level; /* the growth after the census, without free space that will be reused */
};

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

static size_t level_of(const struct script_vm *vm)
{
    const size_t growth = vm_state_growth(vm);
    const size_t reusable =
        smaller(js_shards_free_bytes(&vm->current->shards), engine_state_margin(vm) / 2);
    return growth - smaller(growth, reusable + vm->retired_bytes);
}

/* The release of several realms leaves an eighth of the limit free, or the next one would follow at once. */
static size_t target_of(const struct script_vm *vm)
{
    return vm_state_budget(vm) - (vm->limits.heap_bytes / 8);
}

static void collect(struct script_vm *vm)
{
    const uint64_t began_ns = now_mono_ns();
    js_engine_collect(vm->current);
    heap_collector_collected(vm, began_ns);
}

/* The caller frees the owners. */
static struct ranking rank_realms(struct script_vm *vm)
{
    struct js_engine *engine = vm->current;
    const uint64_t began_ns = now_mono_ns();
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    struct ranking k = {.owners =
                            (struct heap_owner **)mem_calloc(engine->realms.count, sizeof(void *))};
    hmap_for_each (n, &engine->realms) {
        k.owners[k.count++] = &container_of(n, struct realm, node)->memory;
    }
    js_shards_run_census(&engine->shards, k.owners, k.count, vm_state_growth(vm));
    heap_collector_collected(vm, began_ns);
    k.level = level_of(vm);
    for (size_t i = 0; i < k.count; i++) {
        k.sum += k.owners[i]->bytes;
        k.owners[i]->weight = k.owners[i]->bytes / page;
    }
    return k;
}

static void release(struct realm *r)
{
    struct script_vm *vm = r->vm;
    log_warn("script",
             "modules exceed limits.module_heap_mb: reloading those of namespace %s, which retain "
             "about %zu MiB",
             r->ns, (r->memory.bytes + (MIB / 2)) / MIB);
    vm->resets[SCRIPT_RESET_RELEASED]++;
    vm->leaks.draining++;
    r->is_released = true;
    if (vm->host.over_heap != NULL)
        vm->host.over_heap(vm->host.user, str_of(r->ns), r->memory.bytes);
    realm_retire(r);
}

/* Releases the largest realm, and more of a similar size if that is not enough. */
static void release_largest(struct script_vm *vm, const struct ranking *k)
{
    struct leak_guard *g = &vm->leaks;
    const size_t largest = k->owners[0]->bytes;
    const double scale =
        (double)k->level / (double)(k->sum + 1); /* adds the allocator's overhead */
    double left = (double)k->level;
    g->ceiling_bytes = smaller(vm_state_growth(vm) + (vm->limits.heap_bytes / 2),
                               vm_state_budget(vm) + vm->retired_bytes + OVERSHOOT_MAX);
    timeout_set_from_now(&g->drain, DRAIN_MS);
    for (size_t i = 0; i < k->count; i++) {
        const size_t bytes = k->owners[i]->bytes;
        if (i > 0 && (left <= (double)target_of(vm) || bytes < largest / 2 ||
                      !js_shards_have_census(&vm->current->shards)))
            break;
        left -= (double)bytes * scale;
        release(container_of(k->owners[i], struct realm, memory));
    }
}

/* Returns true if realms that were measured together may hide the largest one. Their weights have
 * risen, so the next census measures them alone. */
static bool is_ambiguous(const struct ranking *k)
{
    for (size_t i = 0; i < k->count; i++)
        if (k->owners[i]->shared_bytes > k->owners[0]->bytes)
            return true;
    return false;
}

/* Returns the only realm, if it has touched enough memory to be the cause. */
static struct realm *single_cause(struct script_vm *vm)
{
    struct hmap_node *n = hmap_any(&vm->current->realms);
    struct realm *r = n != NULL ? container_of(n, struct realm, node) : NULL;
    const uint64_t pages = vm->limits.heap_bytes / 2 / (uint64_t)sysconf(_SC_PAGESIZE);
    return r != NULL && r->memory.weight > pages ? r : NULL;
}

struct realm *leak_guard_find_cause(struct script_vm *vm)
{
    if (vm->current->realms.count < 2)
        return single_cause(vm);
    const struct ranking k = rank_realms(vm);
    struct heap_owner *largest = k.owners[0];
    free((void *)k.owners);
    return largest->bytes > vm->limits.heap_bytes / 2 ? container_of(largest, struct realm, memory)
                                                      : NULL;
}

/* A single realm has no neighbor to protect, and a recycle frees its memory on another thread. So
 * it gets no collection if that would take long. */
static bool saves_single_realm(struct script_vm *vm, bool has_stopped_run)
{
    const bool is_hopeless =
        vm->current->realms_created < 2 && (has_stopped_run || engine_state_is_far_above(vm));
    if (!is_hopeless)
        collect(vm);
    if (!is_hopeless && level_of(vm) <= vm_state_budget(vm))
        return true;
    struct hmap_node *n = hmap_any(&vm->current->realms);
    if (n != NULL && vm->host.over_heap != NULL)
        vm->host.over_heap(vm->host.user, n->key, level_of(vm));
    return false;
}

/* Handles a heap that is too large without its garbage. Returns false if releases cannot help. */
static bool relieve(struct script_vm *vm, const struct ranking *k)
{
    struct leak_guard *g = &vm->leaks;
    const bool has_census = js_shards_have_census(&vm->current->shards);
    const bool is_explained = has_census && k->sum > k->level / 4;
    if (is_explained && is_ambiguous(k) && g->repeats++ < REPEATS_MAX)
        return true;
    g->repeats = 0;
    g->misses = is_explained ? 0 : (g->misses + 1) % (MISSES_MAX + 1);
    if (!is_explained && g->misses == 0)
        return false;
    if (is_explained || !has_census)
        release_largest(vm, k);
    return true;
}

static void end_drain(struct script_vm *vm)
{
    vm->leaks.is_overdue = true;
    leak_meter_drained(vm);
}

bool leak_guard_release(struct script_vm *vm)
{
    struct leak_guard *g = &vm->leaks;
    const bool has_stopped_run = g->has_stopped_run;
    g->has_stopped_run = false;
    if (g->draining > 0) {
        end_drain(vm);
        return true;
    }
    if (vm->current->realms.count < 2)
        return saves_single_realm(vm, has_stopped_run);
    const struct ranking k = rank_realms(vm);
    const bool is_over = k.level > vm_state_budget(vm);
    if (!is_over)
        g->misses = g->repeats = 0;
    const bool is_handled = !is_over || relieve(vm, &k);
    free((void *)k.owners);
    return is_handled;
}

/* Removes all programs from a realm. Their runs fail with SCRIPT_HEAP; the caller must report
 * them. */
static void abandon(struct realm *r)
{
    /* Abandoning a program runs JavaScript, which may end requests and so free other programs. */
    const struct ilist *programs = &r->engine->programs;
    while (r->programs > 0) {
        struct ilist_node *n = programs->head.next;
        while (container_of(n, struct route_modules, node)->realm != r)
            n = n->next;
        route_modules_abandon(container_of(n, struct route_modules, node));
    }
}

/* Returns true if a realm was destroyed. */
static bool destroy_released(struct script_vm *vm)
{
    struct leak_guard *g = &vm->leaks;
    const uint32_t before = g->draining;
    ilist_for_each_safe (n, next, &vm->current->retired) {
        struct realm *r = container_of(n, struct realm, retired_node);
        if (!r->is_released || (r->programs > 0 && !g->is_overdue))
            continue;
        abandon(r);
        realm_destroy(r);
        g->draining--;
    }
    return g->draining < before;
}

static void on_reap(struct timeout *t)
{
    struct script_vm *vm = container_of(t, struct script_vm, leaks.reap);
    struct leak_guard *g = &vm->leaks;
    if (g->draining == 0 || !destroy_released(vm))
        return;
    if (g->draining == 0) {
        g->ceiling_bytes = 0;
        g->is_overdue = false;
        timeout_clear(&g->drain);
        collect(vm);
        if (!js_shards_have_census(&vm->current->shards) &&
            level_of(vm) < target_of(vm) - (target_of(vm) / 8))
            g->misses = 0;
        vm->recycle_requested = false; /* it was about the memory that is now free */
        engine_state_schedule_memory_check(vm);
    }
    script_run_report(vm);
}

static void on_drain_timeout(struct timeout *t)
{
    end_drain(container_of(t, struct script_vm, leaks.drain));
}

void leak_guard_init(struct script_vm *vm)
{
    timeout_init(&vm->leaks.reap, vm->loop, on_reap);
    timeout_init(&vm->leaks.drain, vm->loop, on_drain_timeout);
}

void leak_guard_finish(struct script_vm *vm)
{
    timeout_finish(&vm->leaks.reap);
    timeout_finish(&vm->leaks.drain);
}
