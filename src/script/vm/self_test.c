#include "script/vm/self_test.h"

#include <unistd.h>

#include "core/base/container.h"
#include "core/codec/json/json.h"
#include "script/jsc/executable_memory.h"
#include "script/jsc/heap_census.h"
#include "script/jsc/heap_handle.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/heap_memory.h"
#include "script/jsc/jsc_library.h"
#include "script/jsc/jsc_private.h"
#include "script/jsc/jsc_sampler.h"
#include "script/jsc/native_function.h"
#include "script/jsc/native_string.h"
#include "script/jsc/process_memory.h"
#include "script/jsc/wasm_engine.h"
#include "script/limits/regexp_watch.h"
#include "script/script.h"
#include "script/vm/vm_entry.h"

enum { POLL_US = 1000, SAMPLE_ROUNDS = 100 };

enum mode { QUICK, FULL };

struct probe {
    struct heap_handle heap;
    JSGlobalContextRef ctx;
    bool was_terminated;
};

/* source is a literal. Returns NULL if it throws. */
static JSValueRef evaluate(const struct probe *t, const char *source)
{
    JSStringRef url = JSStringCreateWithUTF8CString("dgate:self-test");
    JSScriptRef script = JSScriptCreateReferencingImmortalASCIIText(t->heap.group, url, 1, source,
                                                                    strlen(source), NULL, NULL);
    JSStringRelease(url);
    if (script == NULL)
        return NULL;
    const JSValueRef value = JSScriptEvaluate(t->ctx, script, NULL, NULL);
    JSScriptRelease(script);
    return value;
}

static bool is_true(const struct probe *t, const char *source)
{
    const JSValueRef value = evaluate(t, source);
    return value != NULL && JSValueToBoolean(t->ctx, value);
}

static bool disables_eval(struct probe *t)
{
    JSStringRef message = JSStringCreateWithUTF8CString("disabled");
    JSGlobalContextSetEvalEnabled(t->ctx, false, message);
    JSStringRelease(message);
    return is_true(t, "try { eval('!1') } catch (e) { e.message === 'disabled' }");
}

static bool reports_rejections(struct probe *t)
{
    const JSValueRef callback = evaluate(t, "var seen; (promise, reason) => { seen = reason }");
    if (callback == NULL)
        return false;
    JSGlobalContextSetUnhandledRejectionCallback(t->ctx, JSValueToObject(t->ctx, callback, NULL),
                                                 NULL);
    return is_true(t, "Promise.reject(7)") && is_true(t, "seen === 7");
}

static bool drains_microtasks(struct probe *t)
{
    void *lock[JSC_LOCK_WORDS] = {NULL};
    jsc_lock(lock, t->heap.group);
    (void)evaluate(t, "var ran = false; Promise.resolve().then(() => { ran = true })");
    jsc_drain_microtasks(t->heap.group);
    const bool has_run = is_true(t, "ran");
    jsc_unlock(lock);
    return has_run;
}

static bool has_jit(void)
{
    return executable_memory_allowed() && getenv("JSC_useJIT") == NULL;
}

/* Without its JIT compiler, no version has the young collections that a census needs. */
static bool measures_heap(struct probe *t)
{
    heap_census_init(&t->heap);
    return (t->heap.has_census || !has_jit()) &&
           (heap_memory_is_exact() || !PROCESS_MEMORY_LIMITABLE);
}

/* The collector is conservative and may keep any one object, so there are several. */
static bool counts_buffers(struct probe *t)
{
    struct heap_account *account = heap_ledger_open(t->ctx);
    heap_ledger_select(account);
    (void)evaluate(t, "var zeroed = Array.from({ length: 16 }, () => new ArrayBuffer(8192))");
    const size_t zeroed = heap_ledger_bytes(account);
    (void)evaluate(t, "var copies = zeroed.map((b) => new Uint8Array(new Uint8Array(b)))");
    const size_t all = heap_ledger_bytes(account);
    (void)evaluate(t, "zeroed.fill(0); copies.fill(0)");
    heap_handle_collect(&t->heap);
    const size_t left = heap_ledger_bytes(account);
    heap_ledger_close(account);
    return zeroed > 0 && all > zeroed && left < all;
}

static bool maps_wasm_memory(struct probe *t)
{
    if (is_true(t, "typeof WebAssembly === 'undefined'"))
        return true;
    (void)evaluate(
        t,
        "var memories = Array.from({ length: 8 }, () => new WebAssembly.Memory({ initial: 1 }))");
    const size_t mapped = wasm_engine_mappings();
    (void)evaluate(t, "memories.fill(0)");
    heap_handle_collect(&t->heap);
    return wasm_engine_mappings() < mapped;
}

static bool shows_matches(struct probe *t)
{
    return is_true(t, "/(?<=a)b+/.test('abb')") && regexp_watch_has_interpreted() &&
           (!has_jit() || (jsc_code_start() != 0 && jsc_code_start() < jsc_code_end()));
}

static bool shows_cut_offs(struct probe *t)
{
    static struct vm_entry entry;
    static struct script_vm vm = {.entry = &entry};
    bool is_cut_off = false;
    regexp_watch_start(&vm);
    (void)evaluate(t, "/^(a+)+$|b/.test('a'.repeat(40) + 'b')");
    regexp_watch_stop(&vm);
    return regexp_watch_take_ms(&is_cut_off) > 0 && is_cut_off;
}

static bool collects_concurrently(struct probe *t)
{
    if (t->heap.heap == NULL)
        return false;
    heap_handle_start_collection(&t->heap, true);
    while (t->heap.is_collecting) {
        (void)usleep(POLL_US);
        heap_handle_poll(&t->heap);
    }
    jsc_release_free_memory();
    return heap_handle_capacity(&t->heap) > 0;
}

static JSValueRef throw_text(HOST_PARAMETERS)
{
    *exception = native_string_create(ctx, STR("text"));
    return NULL;
}

/* Only the second string shows whether the first had the expected layout. */
static bool has_native_values(struct probe *t)
{
    JSObjectSetPropertyAtIndex(t->ctx, JSContextGetGlobalObject(t->ctx), 0,
                               native_function_create(t->ctx, throw_text), NULL);
    return native_function_is_supported(t->ctx) &&
           native_string_create(t->ctx, STR("first")) != NULL &&
           is_true(t, "try { this[0](); false } catch (e) { e === 'text' }") &&
           is_true(t, "try { new this[0](); false } catch (e) { e instanceof TypeError }");
}

static bool takes_samples(struct probe *t)
{
    bool has_traces = false;
    jsc_sampler_set_running(true);
    for (int i = 0; i < SAMPLE_ROUNDS && !has_traces; i++) {
        json_decref(jsc_sampler_take(t->heap.group, true));
        (void)evaluate(t, "for (const end = Date.now() + 20; Date.now() < end; ) {}");
        json_t *samples = jsc_sampler_take(t->heap.group, false);
        has_traces = json_array_size(json_object_get(samples, "traces")) > 0;
        json_decref(samples);
    }
    return has_traces;
}

static bool terminate(JSContextRef ctx, void *user)
{
    struct probe *t = user;
    (void)ctx;
    t->was_terminated = true;
    return true;
}

static bool terminates_loops(struct probe *t)
{
    JSContextGroupSetExecutionTimeLimit(t->heap.group, 0.001, terminate, t);
    return evaluate(t, "for (;;) {}") == NULL && t->was_terminated;
}

static const struct {
    enum mode mode;
    bool (*passes)(struct probe *t);
    const char *failure;
} TESTS[] = {
    {QUICK, disables_eval, "does not disable eval()"},
    {QUICK, drains_microtasks, "does not run microtasks within the CPU limit"},
    {QUICK, reports_rejections, "does not report unhandled rejections"},
    {QUICK, measures_heap, "does not let DGate measure its heap"},
    {QUICK, counts_buffers, "bypasses the hooks that count array buffers"},
    {QUICK, maps_wasm_memory, "bypasses the hooks that map WebAssembly memory"},
    {QUICK, shows_matches, "bypasses the hooks that watch regular expressions"},
    {FULL, shows_cut_offs, "does not let DGate detect a match that it cuts off"},
    {FULL, collects_concurrently, "does not collect garbage concurrently"},
    {FULL, has_native_values, "does not support native functions or strings"},
    {FULL, takes_samples, "does not take samples for a profile"},
    {QUICK, terminates_loops, "does not enforce the CPU limit"}, /* last, because its limit stays */
};

bool self_test_run(bool is_full, struct err *e)
{
    const enum mode mode = is_full ? FULL : QUICK;
    if (mode == FULL ? !jsc_library_has_all(e) : !jsc_library_is_complete(e))
        return false;
    /* A later version may compile lookbehinds too, and that must not block an upgrade. */
    if (mode == QUICK)
        (void)setenv("JSC_useRegExpJIT", "0", 1);
    vm_state_prepare_process();
    JSContextGroupRef group = JSContextGroupCreate();
    struct probe t = {.ctx = JSGlobalContextCreateInGroup(group, NULL)};
    heap_handle_init(&t.heap, group);
    size_t passed = 0;
    while (passed < ARRAY_LEN(TESTS) && (TESTS[passed].mode > mode || TESTS[passed].passes(&t)))
        passed++;
    if (passed < ARRAY_LEN(TESTS))
        (void)err_set(e, ERR_INTERNAL, "the JavaScriptCore library %s", TESTS[passed].failure);
    heap_handle_finish(&t.heap);
    JSGlobalContextRelease(t.ctx);
    JSContextGroupRelease(group);
    return passed == ARRAY_LEN(TESTS);
}
