#include "core/base/container.h"
#include "core/codec/text_encoding.h"
#include "testing.h"

#define TEXT(literal)                                                                              \
    {                                                                                              \
        (literal), sizeof(literal) - 1                                                             \
    }

static void reports_other_encodings(void **state)
{
    (void)state;
    static const struct {
        struct str bytes;
        const char *problem; /* NULL: none */
    } rows[] = {
        {{NULL, 0}, NULL},
        {TEXT("a"), NULL},
        {TEXT("\xef\xbb\xbf"), NULL},
        {TEXT("\xef\xbb\xbfGr\xc3\xbc\xc3\x9f"), NULL},
        {TEXT("\0"), "line 1 column 1: not UTF-8; save it as UTF-8"},
        {TEXT("\xff\xfe"), "line 1 column 1: not UTF-8; save it as UTF-8"},
        {TEXT("a\0b\0"), "line 1 column 2: not UTF-8; save it as UTF-8"},
        {TEXT("\xef\xbb\xbf\xfc"), "line 1 column 1: not UTF-8; save it as UTF-8"},
        {TEXT("a\n\xc3\xbc\xfc"), "line 2 column 2: not UTF-8; save it as UTF-8"},
        {TEXT("a\xe2\x82"), "line 1 column 2: not UTF-8; save it as UTF-8"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct err e = {0};
        const enum err_code rc = text_encoding_check(rows[i].bytes, &e);
        assert_int_equal(rc, rows[i].problem == NULL ? ERR_OK : ERR_INVALID);
        if (rows[i].problem != NULL)
            assert_string_equal(e.msg, rows[i].problem);
    }
}

static void strips_byte_order_mark(void **state)
{
    (void)state;
    assert_str(text_encoding_strip_bom(STR("\xef\xbb\xbf"
                                           "a")),
               "a");
    assert_str(text_encoding_strip_bom(STR("a\xef\xbb\xbf")), "a\xef\xbb\xbf");
    assert_str(text_encoding_strip_bom(STR("\xef\xbb")), "\xef\xbb");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_other_encodings),
        cmocka_unit_test(strips_byte_order_mark),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
