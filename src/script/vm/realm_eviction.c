#include "script/vm/realm_eviction.h"

#include "core/base/log.h"
#include "script/modules/route_modules.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"

enum { WARN_INTERVAL_MS = 60000 };

/* A request or a pending start holds a reference to its program, in addition to the host's. */
static void mark_busy(const struct js_engine *engine)
{
    hmap_for_each (n, &engine->realms) {
        container_of(n, struct realm, node)->is_busy = false;
    }
    ilist_for_each (n, &engine->programs) {
        const struct route_modules *p = container_of(n, struct route_modules, node);
        if (p->refs > 1 || !ilist_empty(&p->runs))
            p->realm->is_busy = true;
    }
}

static struct realm *least_recently_used(const struct js_engine *engine)
{
    struct realm *found = NULL;
    hmap_for_each (n, &engine->realms) {
        struct realm *r = container_of(n, struct realm, node);
        if (!r->is_busy && (found == NULL || r->last_use < found->last_use))
            found = r;
    }
    return found;
}

static void evict(struct script_vm *vm, struct realm *r)
{
    const uint64_t now = loop_now_ms(vm->loop);
    if (r->programs > 0 && now >= vm->next_eviction_warning_ms) {
        vm->next_eviction_warning_ms = now + WARN_INTERVAL_MS;
        log_warn(
            "script",
            "more than %u namespaces run modules: evicting idle ones, such as %s, resets their "
            "top-level variables; raise limits.module_contexts to avoid that",
            (unsigned)vm->limits.contexts_max, r->ns);
    }
    if (r->programs > 0)
        vm->resets[SCRIPT_RESET_EVICTED]++;
    realm_retire(r);
}

static void destroy_retired(const struct js_engine *engine)
{
    ilist_for_each_safe (n, next, &engine->retired) {
        struct realm *r = container_of(n, struct realm, retired_node);
        if (r->programs == 0 && !r->is_released)
            realm_destroy(r);
    }
}

void realm_eviction_run(struct script_vm *vm)
{
    struct js_engine *engine = vm->current;
    const uint32_t max = vm->limits.contexts_max;
    if (engine == NULL)
        return;
    if (max > 0 && engine->realms.count > max)
        mark_busy(engine);
    struct realm *r = NULL;
    while (max > 0 && engine->realms.count > max && (r = least_recently_used(engine)) != NULL)
        evict(vm, r);
    destroy_retired(engine);
}
