#include <stdio.h>

#include "core/codec/json/json_draft.h"
#include "testing.h"

/* opened may be NULL. */
static void check(const char *text, const char *opened, const char *printed, const char *expected)
{
    struct json_index x = {0};
    struct json_draft d = {.index = &x, .mark = STR("~m"), .key = {1, 2}};
    struct json_draft_part part;
    struct buf scratch;
    struct buf out;
    buf_init(&scratch, 1000);
    buf_init(&out, 1000);
    json_index_begin(&x, str_of(text));
    assert_int_equal(json_index_advance(&x, SIZE_MAX), JSON_INDEX_DONE);
    assert_true(json_draft_open(&d, 0, &scratch, &part));
    assert_str(part.text, opened != NULL ? opened : text);
    assert_int_equal(json_draft_write(&d, 0, str_of(printed), &out), JSON_INDEX_DONE);
    assert_str(buf_str(&out), expected);
    buf_finish(&scratch);
    buf_finish(&out);
    json_index_finish(&x);
}

static void test_numbers_keep_their_digits(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {"[75.00,1E2,-0,0.00000010,0.10000000000000001]", "[75,100,0,1e-7,0.1]",
         "[75.00,1E2,-0,0.00000010,0.10000000000000001]"},
        {"{\"a\":1.0,\"b\":2.0,\"c\":3.0}", "{\"b\":2,\"c\":4,\"d\":1}",
         "{\"b\":2.0,\"c\":4,\"d\":1}"},
        {"[{\"p\":1.0},{\"p\":2.50}]", "{\"data\":[{\"p\":2.5}]}", "{\"data\":[{\"p\":2.50}]}"},
        {"[{\"p\":1.0},{\"p\":1}]", "[{\"p\":1},{\"p\":1},{\"p\":1}]",
         "[{\"p\":1.0},{\"p\":1},{\"p\":1}]"},
        {"{\"\\u00e9\":1.0}", "{\"é\":1}", "{\"é\":1.0}"},
        {"[4.9999999999999999,1e-400,1e18]", "[5,0,1000000000000000001]",
         "[5,0,1000000000000000001]"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        check(cases[i][0], NULL, cases[i][1], cases[i][2]);
}

static void test_integer_names_keep_their_order(void **state)
{
    (void)state;
    const char *text = "[{\"9\":1,\"a\":2,\"3\":3.0}]";
    const char *opened = "[{\"~m\":1,\"9\":1,\"a\":2,\"3\":3.0}]";
    check(text, opened, "[0,{\"1\":0,\"3\":3,\"9\":1,\"~m\":1}]",
          "[0,{\"9\":1,\"3\":3.0,\"1\":0}]");
    check(text, opened, "[{\"3\":3,\"9\":1,\"a\":2}]", text);
}

static void test_large_members_are_holes(void **state)
{
    (void)state;
    char text[600];
    char expected[600];
    (void)snprintf(text, sizeof(text), "{\"a\":[%510s],\"b\":1}", "1.0");
    (void)snprintf(expected, sizeof(expected), "{\"c\":[%510s]}", "1.0");
    check(text, "{\"a\":\"~m5,517,1\",\"b\":1}", "{\"c\":\"~m5,517,1\"}", expected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_numbers_keep_their_digits),
        cmocka_unit_test(test_integer_names_keep_their_order),
        cmocka_unit_test(test_large_members_are_holes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
