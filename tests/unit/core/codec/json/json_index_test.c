#include "core/codec/json/json_index.h"
#include "testing.h"

static enum json_index_status index_of(struct json_index *x, struct str text, size_t slice)
{
    enum json_index_status status = JSON_INDEX_PAUSED;
    json_index_begin(x, text);
    while (status == JSON_INDEX_PAUSED)
        status = json_index_advance(x, slice);
    return status;
}

static void test_nodes_are_the_same_for_any_slice(void **state)
{
    (void)state;
    const struct str text = STR("\xEF\xBB\xBF { \"a\" : [1, {}, \"]\"] ,\"\\u0062\":-0.5e+3 } ");
    struct json_index x = {0};
    for (size_t slice = 0; slice <= text.len; slice++) {
        assert_int_equal(index_of(&x, text, slice), JSON_INDEX_DONE);
        assert_int_equal(x.count, 6);
        const struct json_index_node *a = x.nodes + 1;
        assert_str(json_index_name(&x, a), "a");
        assert_str(json_index_value(&x, a), "[1, {}, \"]\"]");
        assert_str(json_index_name(&x, a + 2), "");
        assert_str(json_index_value(&x, a + 2), "{}");
        assert_str(json_index_value(&x, json_index_after(a)), "-0.5e+3");
        assert_true(!a->has_coded_name && json_index_after(a)->has_coded_name);
    }
    json_index_finish(&x);
}

static void test_invalid_texts(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "",
        " ",
        "{",
        "[1,]",
        "[,1]",
        "{\"a\"}",
        "{\"a\":1,}",
        "{1:2}",
        "[}",
        "[]]",
        "1 2",
        "1,2",
        "01",
        "-",
        "1.",
        "1e",
        "+1",
        "tru",
        "nulll",
        "\"",
        "\"\\x\"",
        "\"\\u12g4\"",
        "\"\n\"",
        "\"\xC0\x80\"",
        "\"\xED\xA0\x80\"",
        "\"\xF4\x90\x80\x80\"",
        "\"\xE2\x82\"",
    };
    struct json_index x = {0};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        if (index_of(&x, str_of(texts[i]), 1) != JSON_INDEX_INVALID)
            fail_msg("accepted %s", texts[i]);
    }
    json_index_finish(&x);
}

static void test_strings_are_checked_at_every_offset(void **state)
{
    (void)state;
    char text[50];
    struct json_index x = {0};
    for (size_t at = 1; at + 2 < sizeof(text); at++) {
        memset(text, 'x', sizeof(text));
        text[0] = text[sizeof(text) - 1] = '"';
        memcpy(text + at, "\xC3\xA9", 2);
        assert_int_equal(index_of(&x, (struct str){text, sizeof(text)}, 1), JSON_INDEX_DONE);
        text[at + 1] = 'x';
        assert_int_equal(index_of(&x, (struct str){text, sizeof(text)}, 1), JSON_INDEX_INVALID);
        assert_int_equal(json_index_skip((struct str){text, sizeof(text)}, 0), sizeof(text));
    }
    json_index_finish(&x);
}

static void test_depth_limit(void **state)
{
    (void)state;
    char text[2 * (JSON_INDEX_DEPTH_MAX + 1)];
    struct json_index x = {0};
    memset(text, '[', sizeof(text) / 2);
    memset(text + sizeof(text) / 2, ']', sizeof(text) / 2);
    assert_int_equal(index_of(&x, (struct str){text + 1, sizeof(text) - 2}, 99), JSON_INDEX_DONE);
    assert_int_equal(index_of(&x, (struct str){text, sizeof(text)}, 99), JSON_INDEX_TOO_COMPLEX);
    json_index_finish(&x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nodes_are_the_same_for_any_slice),
        cmocka_unit_test(test_invalid_texts),
        cmocka_unit_test(test_strings_are_checked_at_every_offset),
        cmocka_unit_test(test_depth_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
