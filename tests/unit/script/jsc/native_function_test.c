#include "script/jsc/native_function.h"
#include "script/script.h"
#include "testing.h"

static int set_up(void **state)
{
    vm_state_prepare_process();
    *state = JSGlobalContextCreate(NULL);
    return 0;
}

static int tear_down(void **state)
{
    JSGlobalContextRelease(*state);
    return 0;
}

/* Returns its last argument, or throws it if it is the only one. */
static JSValueRef last(HOST_PARAMETERS)
{
    if (argc == 1)
        *exception = argv[0];
    return argc > 1 ? argv[argc - 1] : NULL;
}

/* Asserts that source, a function, returns true for that argument. */
static void assert_holds(JSContextRef ctx, const char *source, JSValueRef argument)
{
    JSStringRef text = JSStringCreateWithUTF8CString(source);
    const JSValueRef f = JSEvaluateScript(ctx, text, NULL, NULL, 1, NULL);
    JSStringRelease(text);
    assert_non_null(f);
    assert_ptr_equal(
        JSObjectCallAsFunction(ctx, JSValueToObject(ctx, f, NULL), NULL, 1, &argument, NULL),
        JSValueMakeBoolean(ctx, true));
}

static void this_library_is_supported(void **state)
{
    assert_true(native_function_is_supported(*state));
}

static void arguments_results_and_exceptions_cross_in_every_tier(void **state)
{
    assert_holds(*state,
                 "f => { for (let i = 0; i < 100000; i++) {"
                 "  if (f() !== undefined || f(1, i) !== i || f(1, 2, 3, f) !== f) return false;"
                 "  if (i % 1000 === 0) try { f(i); return false; }"
                 "  catch (e) { if (e !== i) return false; }"
                 "} return true; }",
                 native_function_create(*state, last));
}

static void it_is_no_constructor(void **state)
{
    assert_holds(*state, "f => { try { new f(); } catch (e) { return e instanceof TypeError; } }",
                 native_function_create(*state, last));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(this_library_is_supported),
        cmocka_unit_test(arguments_results_and_exceptions_cross_in_every_tier),
        cmocka_unit_test(it_is_no_constructor),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
