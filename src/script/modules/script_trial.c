#include "script/modules/script_trial.h"

#include <stdlib.h>

#include "core/codec/json/json.h"
#include "script/runs/script_scheduled.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

/* A VM is replaced once the garbage of its trials exceeds this part of the heap limit. */
enum { GARBAGE_DIVISOR = 4 };

void script_trial_finish(struct script_trial *t)
{
    if (t->vm == NULL)
        return;
    script_vm_destroy(t->vm);
    loop_destroy(t->loop);
    *t = (struct script_trial){0};
}

static enum err_code load(struct script_vm *vm, const struct model_module *m, struct err *e)
{
    struct route_modules *p = NULL;
    struct model_resource *route = script_scheduled_make_route(m->ns, e);
    if (route == NULL)
        return e->code = ERR_INTERNAL;
    enum err_code rc = route_modules_create(vm, &route->route, &m, 1, &p, e);
    if (rc == ERR_OK && script_start_error(p) != NULL) {
        *e = *script_start_error(p);
        rc = e->code;
    }
    route_modules_unref(p);
    model_destroy(route);
    return vm->is_trial_inconclusive ? ERR_OK : rc;
}

static bool is_reusable(const struct script_vm *vm)
{
    for (size_t i = 0; i < SCRIPT_LIMIT_COUNT; i++) {
        if (vm->limit_hits[i] > 0)
            return false;
    }
    return vm->current != NULL && ilist_empty(&vm->current->programs) &&
           ilist_empty(&vm->current->retired) && ilist_empty(&vm->finished) &&
           vm->detached_count == 0 && !vm->recycle_requested &&
           !vm_state_has_grown_by(vm, vm->limits.heap_bytes / GARBAGE_DIVISOR);
}

/* Drops all that the last trial has left. */
static void clear(struct script_trial *t)
{
    struct script_vm *vm = t->vm;
    struct hmap_node *n = NULL;
    if (!is_reusable(vm)) {
        script_trial_finish(t);
        return;
    }
    while ((n = hmap_any(&vm->current->realms)) != NULL)
        realm_destroy(container_of(n, struct realm, node));
    cpu_burst_finish(&vm->burst);
    cpu_burst_init(&vm->burst, vm->limits.burst_ms);
    vm->trial = "null";
    vm->trial_unusable = NULL;
    vm->is_trial_certain = false;
    vm->is_trial_undefined = false;
    vm->is_trial_inconclusive = false;
}

static enum err_code run(struct script_trial *t, const struct script_trial_options *options,
                         const struct model_module *m, struct script_trial_export *ret,
                         struct err *e)
{
    const struct script_host host = {.wasm_namespaces = options->wasm_namespaces};
    char *names = options->environment != NULL ? json_dumps(options->environment, 0) : NULL;
    if (t->vm == NULL) {
        t->loop = loop_create();
        t->vm = script_vm_create(t->loop, &options->limits, &host, options->bindings);
    }
    struct script_vm *vm = t->vm;
    vm->trial = names != NULL ? names : "null";
    const enum err_code rc = load(vm, m, e);
    *ret = (struct script_trial_export){vm->trial_unusable, vm->is_trial_certain,
                                        vm->is_trial_undefined};
    if (rc != ERR_OK || vm->is_trial_inconclusive) {
        free(ret->why);
        ret->why = NULL;
    }
    clear(t);
    free(names);
    return rc;
}

enum err_code script_trial_run(struct script_trial *t, const struct script_trial_options *options,
                               const struct model_module *m, struct script_trial_export *ret,
                               struct err *e)
{
    const bool has_garbage = t->vm != NULL;
    const enum err_code rc = run(t, options, m, ret, e);
    if (rc != ERR_TOO_LARGE || !has_garbage)
        return rc;
    script_trial_finish(t); /* the garbage has counted against the module */
    *e = (struct err){0};
    return run(t, options, m, ret, e);
}
