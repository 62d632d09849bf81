/* CPU limit: JavaScriptCore's watchdog calls on_slice() after SLICE_MS of CPU time in one entry,
 * and is rearmed each time. Code that has exhausted its limit may get one extension, which
 * settle_extension() debits when that code ends.
 *
 * The watchdog restarts for each microtask that runs after the entry's JavaScript has returned, so
 * an endless chain of short microtasks would never trigger it. vm_entry_drain() therefore runs them
 * earlier. For those that still run later, the runtime library calls vm_entry_tick()
 * periodically. */
#include "script/vm/vm_entry.h"

#include <assert.h>

#include "core/base/now.h"
#include "core/base/time_units.h"
#include "script/jsc/clock_gettime.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/jsc_private.h"
#include "script/jsc/mmap.h"
#include "script/jsc/native_function.h"
#include "script/jsc/process_memory.h"
#include "script/limits/leak_meter.h"
#include "script/limits/regexp_watch.h"
#include "script/modules/route_modules.h"
#include "script/runs/run_state.h"
#include "script/runs/script_run.h"
#include "script/vm/engine_state.h"
#include "script/vm/vm_state.h"

/* Slices are long, because at the end of each one JavaScriptCore discards the compiled form of the
 * running code. */
enum { SLICE_MS = 100, LAST_SLICE_US = 500, RECOVER_TRIES = 4, GRACE_DIVISOR = 4 };
/* CPU limit of the runtime library without modules. A higher limits.module_cpu_ms, as an emulator
 * needs, raises it. */
enum { RUNTIME_CPU_MS = 1000 };
enum { BYTES_PER_CPU_LIMIT = 2 * 1024 * 1024 }; /* see vm_entry_allow_for_body() */
enum {
    JSON_BYTES_PER_MS = 8 * 1024
}; /* a text full of long numbers takes two thirds of that time */

static struct script_vm *current;

static bool on_slice(JSContextRef ctx, void *user);

static void set_slice(struct js_shard *shard, uint32_t us)
{
    shard->slice_us = us;
    JSContextGroupSetExecutionTimeLimit(shard->group, us / 1e6, on_slice, shard);
}

/* Returns a slice length that guarantees a check within the CPU limit. */
static uint32_t default_slice(uint64_t cpu_ms)
{
    return (uint32_t)(cpu_ms < SLICE_MS ? cpu_ms : SLICE_MS) * US_PER_MS;
}

/* Returns the remaining CPU time; 0 if the limit is exhausted. */
static uint64_t remaining_ns(const struct vm_entry *e)
{
    const uint64_t limit = e->cpu_ms * NS_PER_MS;
    const uint64_t now = clock_gettime_thread_ns();
    const uint64_t used = now - e->started_ns;
    const uint64_t ceiling_ms = e->vm->limits.cpu_ceiling_ms;
    if (e->shared_ns > 0 && ceiling_ms > 0 && now - e->shared_ns > ceiling_ms * NS_PER_MS &&
        now - e->shared_ns > limit)
        return 0;
    return used < limit + e->extra_ns ? limit + e->extra_ns - used : 0;
}

static struct cpu_burst_user burst_user(const struct vm_entry *e)
{
    const uint64_t client = e->blamed != NULL ? run_state_client(e->blamed) : 0;
    return (struct cpu_burst_user){str_of(e->realm->ns), e->site.program, client};
}

/* Returns the burst allowance that fits below the ceiling of the whole entry. */
static uint64_t burst_ns(const struct vm_entry *e)
{
    const struct cpu_burst_user user = burst_user(e);
    const uint64_t left = cpu_burst_available_ns(&e->vm->burst, &user, now_mono_ns() / NS_PER_MS);
    const uint64_t grant = e->program != NULL ? run_state_take_grant(e->program) : 0;
    const uint64_t available = left > grant ? left : grant;
    const uint64_t ceiling = e->vm->limits.cpu_ceiling_ms * NS_PER_MS;
    if (ceiling == 0)
        return available;
    const uint64_t before = e->started_ns > e->entered_ns ? e->started_ns - e->entered_ns : 0;
    const uint64_t taken = before + (e->cpu_ms * NS_PER_MS);
    const uint64_t room = taken < ceiling ? ceiling - taken : 0;
    return available < room ? available : room;
}

/* A garbage collection is charged to the code that happens to run, and JavaScriptCore does not
 * report its pauses. So beside the large heap of other namespaces, code without a burst allowance
 * still gets a part of its limit after it has exhausted it. */
static uint64_t grace_ns(const struct vm_entry *e)
{
    if (e->realm->engine->realms.count < 2 || vm_state_growth(e->vm) < SCRIPT_VM_LARGE_HEAP)
        return 0;
    const uint64_t limit = e->cpu_ms * NS_PER_MS;
    const uint64_t used = clock_gettime_thread_ns() - e->started_ns;
    return (used > limit ? used - limit : 0) + (limit / GRACE_DIVISOR);
}

/* Like remaining_ns(), but may extend an exhausted limit once. */
static uint64_t remaining_extended_ns(struct vm_entry *e)
{
    const uint64_t left = remaining_ns(e);
    if (left > 0 || e->extra_ns > 0)
        return left;
    e->extra_ns = e->may_burst ? burst_ns(e) : 0;
    if (e->extra_ns == 0)
        e->extra_ns = grace_ns(e);
    return remaining_ns(e);
}

/* Warns before correct calls begin to fail. */
static void debit_burst(const struct vm_entry *e, uint64_t ns)
{
    struct script_vm *vm = e->vm;
    const bool is_low =
        cpu_burst_debit(&vm->burst, str_of(e->realm->ns), ns, now_mono_ns() / NS_PER_MS);
    const struct script_line line = {
        .level = LOG_WARN,
        .text = STR("the namespace has used half of its CPU burst allowance; if this module "
                    "regularly needs more than limits.module_cpu_ms, set its limits.cpu"),
    };
    if (is_low && e->stopped == SCRIPT_OK && vm->host.log != NULL)
        vm->host.log(vm->host.user, &e->site, &line);
}

/* Ends the extension, and debits the part that was used. */
static void settle_extension(struct vm_entry *e)
{
    if (e->extra_ns == 0)
        return;
    const uint64_t now = clock_gettime_thread_ns();
    const uint64_t limit = e->cpu_ms * NS_PER_MS;
    const uint64_t used = now - e->started_ns;
    e->extra_ns = 0;
    if (used <= limit)
        return;
    e->started_ns = now - limit;
    e->vm->queue.has_overrun = true;
    if (e->stopped == SCRIPT_OK && e->program != NULL)
        run_state_note_burst(e->program, used - limit);
    if (e->may_burst)
        debit_burst(e, used - limit);
}

static_assert(REGEXP_WATCH_SUSPECT_MS >= 2 * SLICE_MS, "code that polls must not be suspect");

/* Guards and middleware run as a requestModifier. */
static bool admits_requests(enum script_function f)
{
    return f == SCRIPT_REQUEST_MODIFIER || f == SCRIPT_AUTHENTICATE || f == SCRIPT_FETCH_UPSTREAM ||
           f == SCRIPT_UPSTREAM_MODIFIER;
}

/* Terminates a request's code after a match that the engine may have cut off. A raised limit allows
 * one that is only slow, except in a guard. The burst allowance never does. */
static void check_matches(struct vm_entry *e)
{
    bool is_cut_off = false;
    const uint32_t ms = regexp_watch_take_ms(&is_cut_off);
    struct script_run *r = e->blamed;
    if (ms == 0 || r == NULL || e->stopped != SCRIPT_OK || r->module->bounds_work ||
        r->function == SCRIPT_TOP_LEVEL || r->function == SCRIPT_SCHEDULED)
        return;
    const struct script_vm *vm = e->vm;
    const struct script_line line = {
        .level = LOG_WARN,
        .text = is_cut_off
                    ? STR("a regular expression took 75 million steps or 64 MiB: "
                          "avoid nested quantifiers such as (a+)+, or limit the input's length")
                    : STR("a regular expression took 200 ms: limit the input's length"),
    };
    if (vm->host.log != NULL)
        vm->host.log(vm->host.user, &e->site, &line);
    if (!is_cut_off && ms < r->module->limits.cpu_ms && !admits_requests(r->function))
        return;
    e->stopped = SCRIPT_CPU;
    r->has_long_match = true;
    if (vm->limits.cpu_ceiling_ms > 0 && ms > vm->limits.cpu_ceiling_ms)
        stop_counts_trip(r);
}

static bool on_slice(JSContextRef ctx, void *user)
{
    struct js_shard *shard = user;
    struct script_vm *vm = shard->vm;
    struct vm_entry *e = vm->entry;
    (void)ctx;
    if (e == NULL) {
        set_slice(shard, default_slice(vm->limits.cpu_ms));
        return false;
    }
    e->is_long = true;
    check_matches(e);
    const uint64_t left = remaining_extended_ns(e);
    if (e->stopped == SCRIPT_OK && left == 0)
        e->stopped = SCRIPT_CPU;
    else if (e->stopped == SCRIPT_OK && vm_state_exceeds_heap(vm) &&
             leak_meter_stops_run(e->realm, &e->heap_watch))
        e->stopped = SCRIPT_HEAP;
    if (e->stopped != SCRIPT_OK) {
        set_slice(shard, LAST_SLICE_US); /* remaining microtasks get little time */
        return true;
    }
    if (e->has_body_allowance && vm->host.progressed != NULL)
        vm->host.progressed(vm->host.user);
    const uint64_t left_us = left / NS_PER_US + 1;
    const uint32_t usual = default_slice(e->cpu_ms);
    set_slice(shard, left_us < usual ? (uint32_t)left_us : usual);
    return false;
}

void vm_entry_arm(struct js_shard *shard)
{
    set_slice(shard, default_slice(shard->vm->limits.cpu_ms));
}

bool vm_entry_lacked_memory(const struct vm_entry *e)
{
    return e->denials != mmap_denials();
}

bool vm_entry_tick(void)
{
    struct vm_entry *e = current != NULL ? current->entry : NULL;
    if (e == NULL)
        return false;
    check_matches(e);
    if (e->stopped == SCRIPT_OK && remaining_extended_ns(e) == 0)
        e->stopped = SCRIPT_CPU;
    return e->stopped != SCRIPT_OK;
}

struct script_vm *vm_entry_vm(void)
{
    assert(current != NULL);
    return current;
}

static void report_running(const struct vm_entry *e)
{
    if (e->vm->host.running != NULL)
        e->vm->host.running(e->vm->host.user, &e->site);
}

static void set_module(struct vm_entry *e, const struct script_module *module)
{
    e->site.module = script_module_name(module);
    const bool is_starting = e->program != NULL && e->program->startup_ms > 0;
    e->cpu_ms = is_starting ? e->program->startup_ms : module->limits.cpu_ms;
    e->has_body_allowance = false;
    e->may_burst = !is_starting && !module->has_own_cpu;
    outbox_set_body_max(e->vm->outbox, module->limits.body_max);
}

static void begin(struct vm_entry *e, struct realm *realm, struct route_modules *p,
                  const struct script_module *module, struct str function)
{
    struct script_vm *vm = realm->vm;
    assert(vm->entry == NULL);
    const uint64_t usual_ms = vm->limits.cpu_ms;
    *e = (struct vm_entry){.vm = vm,
                           .realm = realm,
                           .program = p,
                           .cpu_ms = usual_ms > RUNTIME_CPU_MS ? usual_ms : RUNTIME_CPU_MS,
                           .denials = mmap_denials()};
    if (p != NULL) {
        e->site = p->site;
        e->cpu_ms = p->startup_ms > 0 ? p->startup_ms : p->cpu_ms;
    } else {
        e->site.ns = str_of(realm->ns);
    }
    e->site.function = function;
    if (module != NULL)
        set_module(e, module);
    if (realm->engine == vm->old)
        e->process_bytes = process_memory_anonymous();
    vm->entry = e;
    vm->used = true;
    heap_ledger_select(realm->memory.account);
    engine_state_lock(realm->shard);
    if (!timeout_is_set(&vm->memory_check))
        engine_state_schedule_memory_check(vm);
    current = vm;
    if (realm->shard->slice_us != default_slice(e->cpu_ms))
        set_slice(realm->shard, default_slice(e->cpu_ms));
    report_running(e);
}

static void start_clocks(struct vm_entry *e, uint64_t mono_ns)
{
    e->began_ns = mono_ns;
    e->entered_ns = clock_gettime_thread_at_ns(mono_ns);
    e->started_ns = e->entered_ns;
}

void vm_entry_begin(struct vm_entry *e, struct realm *realm, struct route_modules *p,
                    const struct script_module *module, struct str function)
{
    begin(e, realm, p, module, function);
    start_clocks(e, now_mono_ns());
}

void vm_entry_begin_run(struct vm_entry *e, struct script_run *r)
{
    begin(e, r->program->realm, r->program, r->module, script_function_name(r->function));
    start_clocks(e, r->meter.resumed_ns);
    e->site.request = run_state_request_id(r);
    e->site.trace = run_state_trace_id(r);
    e->run = r;
    e->blamed = r;
    e->is_for_request = true;
}

/* Returns the counter of the CPU time that r's code has used in this entry. */
static uint64_t *used_by(struct vm_entry *e, struct script_run *r)
{
    if (r == NULL)
        return &e->ended_used_ns;
    if (r->shared_entry_ns != e->shared_ns)
        r->shared_used_ns = 0;
    r->shared_entry_ns = e->shared_ns;
    return &r->shared_used_ns;
}

static void switch_budget(struct vm_entry *e, struct script_run *r)
{
    settle_extension(e);
    const uint64_t now = clock_gettime_thread_ns();
    if (e->shared_ns == 0)
        e->shared_ns = now;
    *used_by(e, e->blamed) = now - e->started_ns;
    e->started_ns = now - *used_by(e, r);
    e->blamed = r;
}

void vm_entry_switch(struct vm_entry *e, struct script_run *r)
{
    if (e->run != NULL)
        script_timing_pause(e->run);
    if (r != NULL)
        script_timing_resume(r);
    e->run = r;
    if (!e->is_for_request || e->stopped != SCRIPT_OK)
        return;
    switch_budget(e, r);
    if (r == NULL) {
        e->site.request = e->site.trace = (struct str){0};
        return;
    }
    e->program = r->program;
    e->site = r->program->site;
    e->site.function = script_function_name(r->function);
    e->site.request = run_state_request_id(r);
    e->site.trace = run_state_trace_id(r);
    set_module(e, r->module);
    report_running(e);
}

void vm_entry_enter(struct vm_entry *e, const struct script_run *r)
{
    settle_extension(e);
    set_module(e, r->module);
    e->started_ns = clock_gettime_thread_at_ns(r->meter.resumed_ns);
    report_running(e);
}

void vm_entry_allow_for_body(struct vm_entry *e, size_t bytes)
{
    if (e->run == NULL || !e->run->module->bounds_work)
        return;
    e->cpu_ms += e->run->module->limits.cpu_ms * bytes / BYTES_PER_CPU_LIMIT;
    e->has_body_allowance = true;
    if (e->vm->host.progressed != NULL)
        e->vm->host.progressed(e->vm->host.user);
}

void vm_entry_allow_for_json(struct vm_entry *e, size_t bytes)
{
    if (e->run == NULL || e->run->module == NULL)
        return;
    const struct script_limits *limits = &e->run->module->limits;
    const uint64_t ceiling_ms = e->vm->limits.cpu_ceiling_ms;
    uint64_t most_ms = limits->cpu_ms + limits->body_max / JSON_BYTES_PER_MS;
    if (ceiling_ms > 0 && most_ms > ceiling_ms)
        most_ms = ceiling_ms;
    const uint64_t raised_ms = e->cpu_ms + bytes / JSON_BYTES_PER_MS;
    if (e->cpu_ms < most_ms)
        e->cpu_ms = raised_ms < most_ms ? raised_ms : most_ms;
}

void vm_entry_load(struct vm_entry *e, const struct script_module *module)
{
    if (e->stopped != SCRIPT_OK)
        return; /* a limit terminated the previous module */
    e->site.module = script_module_name(module);
    report_running(e);
}

void vm_entry_drain(void)
{
    const struct js_shard *shard = current->entry->realm->shard;
    if (!jsc_has_lock())
        return; /* each microtask then gets the full limit, and vm_entry_tick() applies */
    void *lock[JSC_LOCK_WORDS] = {NULL};
    jsc_lock(lock, shard->group);
    jsc_drain_microtasks(shard->group);
    jsc_unlock(lock);
}

JSValueRef vm_entry_call(struct vm_entry *e, enum realm_function f, size_t argc,
                         const JSValueRef *argv)
{
    e->exception = NULL;
    const JSValueRef result = JSObjectCallAsFunction(e->realm->ctx, e->realm->functions[f], NULL,
                                                     argc, argv, &e->exception);
    engine_state_drain_microtasks(e->realm->shard);
    return result;
}

static JSValueRef noop(HOST_PARAMETERS)
{
    return JSValueMakeUndefined(ctx);
}

/* After a microtask is terminated, JavaScriptCore terminates the next call too, so make an empty
 * call. It must be native: JavaScript may need compiling first, which aborts the process while the
 * exception is pending. */
static void recover(struct realm *r)
{
    JSObjectRef function = JSObjectMakeFunctionWithCallback(r->ctx, NULL, noop);
    for (int i = 0; i < RECOVER_TRIES; i++) {
        JSValueRef exception = NULL;
        (void)JSObjectCallAsFunction(r->ctx, function, NULL, 0, NULL, &exception);
        engine_state_drain_microtasks(r->shard);
        if (exception == NULL)
            return;
    }
}

void vm_entry_resume(struct vm_entry *e)
{
    e->stopped = SCRIPT_OK;
    set_slice(e->realm->shard, default_slice(e->cpu_ms));
    recover(e->realm);
}

/* Collects after a failure. JavaScriptCore collects the garbage of a failed call only after about
 * as much is allocated again. The failing request is likely to repeat, and would soon leave no
 * memory for healthy ones. */
static void collect_after_failure(const struct vm_entry *e)
{
    struct script_vm *vm = e->vm;
    const bool failed = e->stopped == SCRIPT_CPU || e->failed || e->exception != NULL;
    if (mmap_drop_ballast_if_denied())
        js_engine_collect(e->realm->engine);
    if (failed && e->realm->engine == vm->current && vm_state_exceeds_heap(vm))
        js_engine_reclaim_memory(vm);
}

static void end_budget(struct vm_entry *e)
{
    struct script_vm *vm = e->vm;
    settle_extension(e);
    if (e->stopped == SCRIPT_CPU)
        vm->queue.has_overrun = true;
    if (e->stopped == SCRIPT_CPU && e->may_burst) {
        const struct cpu_burst_user user = burst_user(e);
        cpu_burst_exclude(&vm->burst, &user, now_mono_ns() / NS_PER_MS);
    }
    if ((e->is_long || e->stopped != SCRIPT_OK) && vm->host.progressed != NULL)
        vm->host.progressed(vm->host.user);
}

enum script_status vm_entry_end(struct vm_entry *e)
{
    struct script_vm *vm = e->vm;
    assert(vm->entry == e);
    check_matches(e);
    vm->entry = NULL;
    heap_ledger_select(NULL);
    loop_invalidate_clock(vm->loop);
    end_budget(e);
    if (vm->host.running != NULL)
        vm->host.running(vm->host.user, NULL);
    if (e->stopped != SCRIPT_OK)
        recover(e->realm);
    if (e->stopped != SCRIPT_OK && e->program != NULL)
        run_state_damage(e->program);
    if (!e->is_for_request)
        leak_meter_charge(e->realm, e->began_ns, now_mono_ns());
    collect_after_failure(e);
    if (e->stopped == SCRIPT_HEAP && e->realm->engine == vm->current)
        engine_state_schedule_recycle(vm);
    return e->stopped;
}
