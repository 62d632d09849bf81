/* Background bindings (script/runs/script_background.h), for js/runtime/background.ts. */
#include <stdio.h>
#include <stdlib.h>

#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_background.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

/* Returns the module that arguments 0 and 1 name, by program number and name, or NULL. */
static struct script_module *find(JSContextRef ctx, size_t argc, const JSValueRef argv[],
                                  struct route_modules **ret)
{
    const struct realm *realm = vm_entry_vm()->entry->realm;
    const uint64_t number = (uint64_t)host_number(ctx, argc, argv, 0);
    struct script_module *module = NULL;
    size_t len = 0;
    char *name = jsvalue_copy(ctx, host_argument(ctx, argc, argv, 1), &len);
    ilist_for_each (n, &realm->engine->programs) {
        struct route_modules *p = container_of(n, struct route_modules, node);
        if (p->number == number && p->realm == realm) {
            *ret = p;
            module = route_modules_find_module(p, (struct str){name, len});
        }
    }
    free(name);
    return module;
}

/* backgroundOpen(program, module): its handle */
static JSValueRef open_background(HOST_PARAMETERS)
{
    struct route_modules *p = NULL;
    struct script_module *module = find(ctx, argc, argv, &p);
    if (module == NULL)
        return jsvalue_throw(ctx, exception, "the instance of the module has ended");
    const struct script_run *r = script_background_create(p, module);
    if (r == NULL)
        return jsvalue_throw(ctx, exception, "too many concurrent requests in modules");
    return JSValueMakeNumber(ctx, r->handle);
}

/* backgroundMove(program, module, handle) */
static JSValueRef move(HOST_PARAMETERS)
{
    struct route_modules *p = NULL;
    struct script_module *module = find(ctx, argc, argv, &p);
    struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 2));
    if (module != NULL && r != NULL && r->is_background)
        script_background_move(r, p, module);
    return JSValueMakeUndefined(ctx);
}

/* backgroundRunning(): "PROGRAM MODULE" of the running module if it has the field, or undefined */
static JSValueRef running(HOST_PARAMETERS)
{
    const struct vm_entry *e = vm_entry_vm()->entry;
    char text[MODEL_NAME_MAX + STR_DIGITS_MAX + 2];
    const struct script_module *module =
        e->program != NULL ? route_modules_find_module(e->program, e->site.module) : NULL;
    if (module == NULL || !module->has_background)
        return JSValueMakeUndefined(ctx);
    (void)snprintf(text, sizeof(text), "%llu %s", (unsigned long long)e->program->number,
                   module->id);
    return jsvalue_text(ctx, str_of(text));
}

const struct host_function host_background_functions[] = {
    {"backgroundOpen", open_background},
    {"backgroundMove", move},
    {"backgroundRunning", running},
    {NULL, NULL},
};
