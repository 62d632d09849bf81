/* Trial bindings (script/modules/script_trial.h). */
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/vm/vm_entry.h"

/* inconclusive(): top-level code has reached for something that a trial does not have */
static JSValueRef inconclusive(HOST_PARAMETERS)
{
    vm_entry_vm()->is_trial_inconclusive = true;
    return JSValueMakeUndefined(ctx);
}

/* unusable(why, isCertain, lacksValue) */
static JSValueRef unusable(HOST_PARAMETERS)
{
    struct script_vm *vm = vm_entry_vm();
    size_t length = 0;
    if (argc >= 2 && vm->trial != NULL && vm->trial_unusable == NULL) {
        vm->trial_unusable = jsvalue_copy(ctx, argv[0], &length);
        vm->is_trial_certain = JSValueToBoolean(ctx, argv[1]);
        vm->is_trial_undefined = argc > 2 && JSValueToBoolean(ctx, argv[2]);
    }
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_trial_functions[] = {
    {"inconclusive", inconclusive},
    {"unusable", unusable},
    {NULL, NULL},
};
