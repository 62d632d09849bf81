/* Function constructor binding (docs/internals/design/module-runtime.md). */
#include "script/host/host_groups.h"
#include "script/jsc/jsc_private.h"
#include "script/modules/route_modules.h"
#include "script/modules/script_module.h"
#include "script/vm/vm_entry.h"

static bool is_allowed(const struct vm_entry *e)
{
    if (e->program == NULL || e->program->startup_ms == 0)
        return false;
    const struct script_module *m = route_modules_find_module(e->program, e->site.module);
    return m == NULL || m->may_use_function;
}

/* makeFunction(parameters, body): undefined unless top-level code runs. Compiling runs no
 * JavaScript, so no module sees eval() enabled. */
static JSValueRef make_function(HOST_PARAMETERS)
{
    const struct vm_entry *e = vm_entry_vm()->entry;
    if (!is_allowed(e) || argc != 2 || !JSValueIsString(ctx, argv[0]) ||
        !JSValueIsString(ctx, argv[1]))
        return JSValueMakeUndefined(ctx);
    JSStringRef parameters = JSValueToStringCopy(ctx, argv[0], exception);
    JSStringRef body = parameters != NULL ? JSValueToStringCopy(ctx, argv[1], exception) : NULL;
    JSObjectRef made = NULL;
    if (body != NULL) {
        JSGlobalContextSetEvalEnabled(e->realm->ctx, true, NULL);
        made = JSObjectMakeFunction(ctx, NULL, 1, &parameters, body, NULL, 1, exception);
        realm_disable_eval(e->realm);
        JSStringRelease(body);
    }
    if (parameters != NULL)
        JSStringRelease(parameters);
    return made != NULL ? made : JSValueMakeUndefined(ctx);
}

const struct host_function host_dynamic_functions[] = {{"makeFunction", make_function},
                                                       {NULL, NULL}};
