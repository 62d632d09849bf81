/* Trial binding (script/script_trial.h). */
#include "script/host/host_groups.h"
#include "script/vm_entry.h"

/* inconclusive(): top-level code has reached for something that a trial does not have */
static JSValueRef inconclusive(JSContextRef ctx, JSObjectRef function, JSObjectRef this,
                               size_t argc, const JSValueRef argv[], JSValueRef *exception)
{
    (void)function;
    (void)this;
    (void)argc;
    (void)argv;
    (void)exception;
    vm_entry_vm()->is_trial_inconclusive = true;
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_trial_functions[] = {{"inconclusive", inconclusive}, {NULL, NULL}};
