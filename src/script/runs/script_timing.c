#include "script/runs/script_timing.h"

#include "core/base/now.h"
#include "script/modules/route_modules.h"
#include "script/modules/script_module.h"
#include "script/runs/script_run.h"
#include "script/vm/script_vm.h"

void script_timing_begin(struct script_run *r)
{
    r->meter.began_ns = now_mono_ns();
    r->meter.resumed_ns = r->meter.began_ns;
    r->meter.used_ns = 0;
}

void script_timing_resume(struct script_run *r)
{
    r->meter.resumed_ns = now_mono_ns();
}

static uint64_t accumulate(struct script_run *r)
{
    const uint64_t now = now_mono_ns();
    const uint64_t ran = now - r->meter.resumed_ns;
    r->meter.resumed_ns = now;
    r->meter.used_ns += ran;
    r->meter.all_ns += ran;
    return now;
}

void script_timing_pause(struct script_run *r)
{
    r->vm->last_exit_ns = accumulate(r);
}

static void report(struct script_run *r, uint64_t now, bool failed)
{
    const struct script_vm *vm = r->vm;
    struct script_module *module = r->module;
    if (vm->host.called == NULL || r->function >= SCRIPT_FUNCTION_COUNT)
        return;
    const struct script_call call = {
        .ns = r->program->site.ns,
        .module = script_module_name(module),
        .function = r->function,
        .duration_ns = now > r->meter.began_ns ? now - r->meter.began_ns : 0,
        .cpu_ns = r->meter.used_ns,
        .failed = failed,
        .scratch = module->memory[r->function],
    };
    vm->host.called(vm->host.user, &call);
}

void script_timing_next(struct script_run *r)
{
    const uint64_t now = accumulate(r);
    if (r->calling && !r->ended)
        report(r, now, false);
    r->meter.began_ns = now;
    r->meter.used_ns = 0;
}

/* The call may have ended during the VM entry of another run, or outside JavaScript. */
void script_timing_end(struct script_run *r, bool failed)
{
    report(r, r->vm->last_exit_ns, failed);
    r->meter.used_ns = 0;
}
