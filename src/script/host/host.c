#include "script/host/host.h"

#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

JSValueRef host_argument(JSContextRef ctx, size_t argc, const JSValueRef argv[], size_t i)
{
    return i < argc ? argv[i] : JSValueMakeUndefined(ctx);
}

double host_number(JSContextRef ctx, size_t argc, const JSValueRef argv[], size_t i)
{
    return i < argc ? jsvalue_number(ctx, argv[i]) : 0;
}

bool host_flag(JSContextRef ctx, size_t argc, const JSValueRef argv[], size_t i)
{
    return i < argc && argv[i] == JSValueMakeBoolean(ctx, true);
}

struct script_run *host_run_or_detached(JSContextRef ctx, size_t argc, const JSValueRef argv[],
                                        JSValueRef *exception)
{
    struct script_vm *vm = vm_entry_vm();
    script_vm_drain_outbox(vm);
    vm->outbox->summary_handle = 0;
    struct script_run *r = vm_state_find(vm, host_number(ctx, argc, argv, 0));
    if (r == NULL)
        (void)jsvalue_throw(ctx, exception, "the request has ended");
    return r;
}

struct script_run *host_run(JSContextRef ctx, size_t argc, const JSValueRef argv[],
                            JSValueRef *exception)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return NULL;
    if (r->x == NULL)
        (void)jsvalue_throw(ctx, exception, "the request has ended");
    else if (r != r->vm->entry->run && r->program->is_tracked) {
        (void)jsvalue_throw(ctx, exception,
                            "the ctx, Request or Response belongs to another request");
    } else {
        return r;
    }
    return NULL;
}

void host_trace_step(const char *type, const char *phase, struct str name, const char *outcome)
{
    const struct script_run *r = vm_entry_vm()->entry->run;
    const struct script_exchange *x = r != NULL ? r->x : NULL;
    if (x != NULL && x->fetch_observer != NULL)
        x->fetch_observer->step(x->stream_user, type, phase, name, outcome);
}
