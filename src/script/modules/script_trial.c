#include "script/modules/script_trial.h"

#include <stdlib.h>

#include "core/codec/json/json.h"
#include "script/runs/script_scheduled.h"
#include "script/vm/script_vm.h"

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

enum err_code script_trial_run(const struct script_trial_options *options,
                               const struct model_module *m, struct script_trial_export *ret,
                               struct err *e)
{
    const struct script_host host = {.wasm_namespaces = options->wasm_namespaces};
    char *names = options->environment != NULL ? json_dumps(options->environment, 0) : NULL;
    struct loop *loop = loop_create();
    struct script_vm *vm = script_vm_create(loop, &options->limits, &host, options->bindings);
    vm->trial = names != NULL ? names : "null";
    const enum err_code rc = load(vm, m, e);
    *ret = (struct script_trial_export){vm->trial_unusable, vm->is_trial_certain};
    if (rc != ERR_OK || vm->is_trial_inconclusive) {
        free(ret->why);
        ret->why = NULL;
    }
    script_vm_destroy(vm);
    loop_destroy(loop);
    free(names);
    return rc;
}
