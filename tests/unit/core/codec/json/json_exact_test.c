#include <string.h>

#include "core/base/container.h"
#include "core/codec/json/json_exact.h"
#include "testing.h"

static void test_kept(void **state)
{
    static const char *const texts[] = {
        "[0.1, -0.0, 0e5, 1.10, 100.0, 1E+2, 1.5e300, true, false]",
        "[0.30000000000000004, 1234567890.1234567, 1.7976931348623157e308]",
        "[9007199254740993, 0.50000000000000000000, 0.00000000000000000012]",
        "{\"0.123456789123456789\": \"\\\" 0.123456789123456789\"}",
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        assert_int_equal(json_exact_check(str_of(texts[i]), NULL), ERR_OK);
}

static void test_altered(void **state)
{
    static const char *const rows[][2] = {
        {"1234567890.123456789", "line 1 column 1:"},
        {"[1,\n -1e-400]", "line 2 column 2:"},
        {"[\"\\\\\", 9007199254740993.0]", "line 1 column 8:"},
        {"9007199254740993e0", "line 1 column 1:"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct err e = {0};
        assert_int_equal(json_exact_check(str_of(rows[i][0]), &e), ERR_INVALID);
        assert_non_null(strstr(e.msg, rows[i][1]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_kept), cmocka_unit_test(test_altered)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
