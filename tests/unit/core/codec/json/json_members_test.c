#include "core/codec/json/json_index.h"
#include "core/codec/json/json_members.h"
#include "testing.h"

static void test_pick(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        enum json_members_result result;
        const char *picked;
    } cases[] = {
        {" {} ", JSON_MEMBERS_OK, "{}"},
        {"{\"x\":{\"task\":1},\"t\\u0061sk\" : [1, {\"a\":\"]\\\\\"}] ,\"n\":-0.1e+2}",
         JSON_MEMBERS_OK, "{\"t\\u0061sk\":[1, {\"a\":\"]\\\\\"}],\"n\":-0.1e+2}"},
        {"{\"x\":1,\"X\":2}", JSON_MEMBERS_OK, "{}"},
        {"{\"x\":1,\"\\u0078\":2}", JSON_MEMBERS_REPEATED, NULL},
        {"{\"\\ud83d\\ude00\":1,\"\xf0\x9f\x98\x80\":2}", JSON_MEMBERS_REPEATED, NULL},
        {"{\"Task\":1}", JSON_MEMBERS_CASE, NULL},
        {"{\"ta\xc5\xbf\\u212a\":1}", JSON_MEMBERS_CASE, NULL},
        {"{\"task\\u0000\":1}", JSON_MEMBERS_INVALID, NULL},
        {"{\"task\\ud800\":1}", JSON_MEMBERS_INVALID, NULL},
        {"{\"task\xff\":1}", JSON_MEMBERS_INVALID, NULL},
        {"", JSON_MEMBERS_INVALID, NULL},
        {"[]", JSON_MEMBERS_INVALID, NULL},
        {"{}{}", JSON_MEMBERS_INVALID, NULL},
        {"{\"a\":1,}", JSON_MEMBERS_INVALID, NULL},
        {"{\"a\":[1,]}", JSON_MEMBERS_INVALID, NULL},
        {"{\"a\":[}]}", JSON_MEMBERS_INVALID, NULL},
        {"{\"a\":01}", JSON_MEMBERS_INVALID, NULL},
        {"{\"a\":['\"']}", JSON_MEMBERS_INVALID, NULL},
        {"{\"a\":{1}}", JSON_MEMBERS_INVALID, NULL},
        {"{\"a\":1/**/}", JSON_MEMBERS_INVALID, NULL},
        {"{\"a\":\"\\\"}", JSON_MEMBERS_INVALID, NULL},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct buf out;
        buf_init(&out, 256);
        assert_int_equal(json_members_pick(str_of(cases[i].text), STR("[\"task\",\"n\"]"), &out),
                         cases[i].result);
        if (cases[i].picked != NULL)
            assert_string_equal(buf_cstr(&out), cases[i].picked);
        buf_finish(&out);
    }
}

static void test_patch(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{ }", "{\"a\":2 }"},
        {" { \"a\" : 1.0 , \"b\":1.0 }\n", " { \"a\" : 2 , \"b\":1.0 }\n"},
        {"{\"x\":\",\" , \"b\":1}", "{ \"b\":1,\"a\":2}"},
        {"{\"b\":1,\"x\":1,\"a\":{}}", "{\"b\":1,\"a\":2}"},
        {"{\"x\":1}", "{\"a\":2}"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct buf out;
        buf_init(&out, 256);
        assert_int_equal(json_members_patch(str_of(cases[i][0]), STR(""), STR("{\"a\":2}"),
                                            STR("[\"x\"]"), &out),
                         JSON_MEMBERS_OK);
        assert_string_equal(buf_cstr(&out), cases[i][1]);
        buf_finish(&out);
    }
}

static enum json_members_result pick_and_clear(struct buf *text, size_t out_max)
{
    struct buf out;
    buf_init(&out, out_max);
    const enum json_members_result result = json_members_pick(buf_str(text), STR("[]"), &out);
    buf_finish(&out);
    buf_finish(text);
    return result;
}

static void test_limits(void **state)
{
    (void)state;
    struct buf text;
    buf_init(&text, 65536);
    for (int excess = 0; excess < 2; excess++) {
        for (int i = 0; i < JSON_MEMBERS_MAX + excess; i++)
            assert_true(buf_addf(&text, "%c\"%d\":0", i == 0 ? '{' : ',', i));
        assert_true(buf_addf(&text, "}"));
        assert_int_equal(pick_and_clear(&text, 2),
                         excess ? JSON_MEMBERS_TOO_MANY : JSON_MEMBERS_OK);

        const int depth = JSON_INDEX_SKIP_DEPTH_MAX + excess;
        assert_true(buf_addf(&text, "{\"a\":"));
        for (int i = 0; i < 2 * depth; i++)
            assert_true(buf_addf(&text, "%c", i < depth ? '[' : ']'));
        assert_true(buf_addf(&text, "}"));
        assert_int_equal(pick_and_clear(&text, 1),
                         excess ? JSON_MEMBERS_INVALID : JSON_MEMBERS_FULL);
    }
}

static void test_has_object(void **state)
{
    (void)state;
    const struct str names = STR("[\"a\",\"b\"]");
    assert_true(json_members_has_object(STR("{\"a\":null,\"b\": {}}"), names));
    assert_false(json_members_has_object(STR("{\"a\":[{}],\"c\":{\"b\":{}}}"), names));
    assert_false(json_members_has_object(STR("{\"a\":{}"), names));
    assert_true(json_members_has_object(STR("{\"c\":[{},{\"d\":{}}],\"\\u0062\":{}}"), names));
    assert_true(json_members_has_object(STR("{\"c\\\"d\":{}}"), STR("[\"c\\\"d\"]")));
    assert_false(json_members_has_object(STR("{\"c\":{},\"d\":\"\\\"a\\\":{}\"}"), names));
    assert_false(json_members_has_object(STR("[DONE]"), names));
}

static void test_filter(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        enum json_members_result result;
        const char *picked;
    } cases[] = {
        {"{\"l\":[1,{},{\"x\":{\"id\":1}},[{\"id\":2}],{\"i\\u0064\":3},{\"x\":0,\"id\":4}],\"n\":"
         "5}",
         JSON_MEMBERS_OK, "{\"l\":[{\"i\\u0064\":3},{\"x\":0,\"id\":4}],\"n\":5}"},
        {"{\"l\":\"text\"}", JSON_MEMBERS_OK, "{\"l\":[]}"},
        {"{\"l\":[ ]}", JSON_MEMBERS_OK, "{\"l\":[]}"},
        {"{\"l\":{\"id\":1}}", JSON_MEMBERS_OK, "{\"l\":[{\"id\":1}]}"},
        {"{\"l\":[{\"id\":1,\"id\":2}]}", JSON_MEMBERS_REPEATED, NULL},
        {"{\"l\":[{\"Id\":1}]}", JSON_MEMBERS_CASE, NULL},
        {"{\"L\":[]}", JSON_MEMBERS_CASE, NULL},
        {"{\"l\":[{\"id\":1},]}", JSON_MEMBERS_INVALID, NULL},
        {"{\"l\":[{\"id\":1]}", JSON_MEMBERS_INVALID, NULL},
        {"{\"l\":[1}", JSON_MEMBERS_INVALID, NULL},
    };
    const struct json_members_filter filter = {STR("[\"l\"]"), STR("[\"id\"]"), NULL};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct buf out;
        buf_init(&out, 256);
        assert_int_equal(
            json_members_pick_filtered(str_of(cases[i].text), STR("[\"n\"]"), filter, &out),
            cases[i].result);
        if (cases[i].picked != NULL)
            assert_string_equal(buf_cstr(&out), cases[i].picked);
        buf_finish(&out);
    }
}

/* Strings are scanned in blocks after an escaped quote. */
static void test_string_ends_at_every_offset(void **state)
{
    (void)state;
    static const char *const ends[] = {"", "\\\"", "\\\\", "\\\\\\\"", "\\\"\\\\"};
    for (size_t i = 0; i < 50 * sizeof(ends) / sizeof(ends[0]); i++) {
        struct buf text;
        struct buf out;
        buf_init(&text, 256);
        buf_init(&out, 256);
        assert_true(buf_add(&text, STR("{\"a\":\"\\\"")));
        for (size_t k = 0; k < i % 50; k++)
            assert_true(buf_add(&text, k == 20 ? STR("\\\"") : STR("x")));
        assert_true(buf_add(&text, str_of(ends[i / 50])));
        assert_true(buf_add(&text, STR("\"                    ,\"n\":1}")));
        assert_int_equal(json_members_pick(buf_str(&text), STR("[\"n\"]"), &out), JSON_MEMBERS_OK);
        assert_string_equal(buf_cstr(&out), "{\"n\":1}");
        buf_finish(&text);
        buf_finish(&out);
    }
}

static void test_patch_skips_the_checked_value(void **state)
{
    (void)state;
    const struct str text = STR("{\"a\":1,\"b\": [{\"c\":\"]\"}] ,\"x\":2}");
    struct str largest = {0};
    const struct json_members_filter filter = {.ret_largest = &largest};
    struct buf out;
    buf_init(&out, 100);
    assert_int_equal(json_members_pick_filtered(text, STR("[]"), filter, &out), JSON_MEMBERS_OK);
    assert_true(str_eq(largest, STR("[{\"c\":\"]\"}]")));
    buf_clear(&out);
    assert_int_equal(json_members_patch(text, largest, STR("{\"x\":3}"), STR("[]"), &out),
                     JSON_MEMBERS_OK);
    assert_true(str_eq(buf_str(&out), STR("{\"a\":1,\"b\": [{\"c\":\"]\"}] ,\"x\":3}")));
    buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_patch_skips_the_checked_value),
        cmocka_unit_test(test_pick),
        cmocka_unit_test(test_filter),
        cmocka_unit_test(test_string_ends_at_every_offset),
        cmocka_unit_test(test_patch),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_has_object),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
