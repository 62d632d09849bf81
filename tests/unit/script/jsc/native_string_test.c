#include "script/jsc/jsvalue.h"
#include "script/jsc/native_string.h"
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

static void assert_text(JSContextRef ctx, JSValueRef v, struct str utf8)
{
    char text[32];
    struct str found = {0};
    assert_non_null(v);
    assert_true(jsvalue_into(ctx, v, text, sizeof(text), &found));
    assert_true(str_eq(found, utf8));
}

/* With an unknown layout, only the first call would return a string. */
static void this_library_is_supported(void **state)
{
    for (int i = 0; i < 100000; i++)
        assert_text(*state, native_string_create(*state, STR("a\0\xE9")), STR("a\0\xC3\xA9"));
}

static void only_ascii_is_taken_for_utf8(void **state)
{
    const struct str texts[] = {STR(""),
                                STR("a"),
                                STR("ab"),
                                STR("a\0b"),
                                STR("caf\xC3\xA9"),
                                STR("\0"),
                                STR("\xC3\xA9"),
                                STR("\xC3\xA9\xE2\x80\x99")};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_text(*state, jsvalue_text(*state, texts[i]), texts[i]);
        assert_text(*state, jsvalue_decode(*state, texts[i], true), texts[i]);
    }
    assert_null(jsvalue_decode(*state, STR("caf\xE9"), true));
    assert_text(*state, jsvalue_text(*state, STR("caf\xE9")), STR("caf\xC3\xA9"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(this_library_is_supported),
        cmocka_unit_test(only_ascii_is_taken_for_utf8),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
