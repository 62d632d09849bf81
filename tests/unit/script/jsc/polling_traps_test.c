#include "script/jsc/jsc_library.h"
#include "script/jsc/jsc_private.h"
#include "script/script.h"
#include "testing.h"

enum { TRAPS_OFFSET = 0x40, WATCHDOG_EVENT = 4 }; /* of JavaScriptCore 2.50 */
enum { SLICES = 20 };

static const double SLICE_SECONDS = 0.001;

/* Does what the watchdog's thread does if it is preempted until JavaScript has handled its trap. */
static void request_stop_late(JSContextGroupRef group)
{
    void (*request)(const void *traps, unsigned event) = NULL;
    *(void **)&request = dlsym(RTLD_DEFAULT, "_ZN3JSC7VMTraps25requestThreadStopIfNeededEj");
    if (jsc_library_has(JSC_LIBRARY_TRAP_RACE, NULL))
        request((const char *)group + TRAPS_OFFSET, WATCHDOG_EVENT);
}

static bool on_slice(JSContextRef ctx, void *user)
{
    int *slices = user;
    JSContextGroupRef group = JSContextGetGroup(ctx);
    request_stop_late(group);
    JSContextGroupSetExecutionTimeLimit(group, SLICE_SECONDS, on_slice, slices);
    return ++*slices >= SLICES;
}

static void a_late_watchdog_thread_does_not_abort_the_process(void **state)
{
    (void)state;
    vm_state_prepare_process();
    JSGlobalContextRef ctx = JSGlobalContextCreate(NULL);
    JSStringRef source = JSStringCreateWithUTF8CString("for (;;) {}");
    int slices = 0;
    JSContextGroupSetExecutionTimeLimit(JSContextGetGroup(ctx), SLICE_SECONDS, on_slice, &slices);
    assert_null(JSEvaluateScript(ctx, source, NULL, NULL, 1, NULL));
    assert_int_equal(slices, SLICES);
    JSStringRelease(source);
    JSGlobalContextRelease(ctx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_late_watchdog_thread_does_not_abort_the_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
