#include "core/base/container.h"
#include "core/codec/json/json.h"
#include "core/codec/yaml/yaml.h"
#include "core/codec/yaml/yaml_write.h"
#include "testing.h"

enum { TEXT_MAX = 1024 * 1024 };

static void check(const char *json, const char *yaml)
{
    struct err e = {0};
    struct buf b;
    buf_init(&b, TEXT_MAX);
    json_t *value = json_text_parse(str_of(json), &e);
    assert_non_null(value);
    assert_true(yaml_write(&b, value));
    if (yaml != NULL)
        assert_str(buf_str(&b), yaml);
    json_t *back = yaml_parse(buf_str(&b), NULL, NULL, NULL, &e);
    if (!json_equal(value, back))
        fail_msg("%s became %s (%s)", json, buf_cstr(&b), e.msg);
    json_decref(value);
    json_decref(back);
    buf_finish(&b);
}

static void writes_block_style_in_order(void **state)
{
    (void)state;
    check("{\"name\":\"users\",\"paths\":[\"/a\",\"/"
          "b\"],\"retries\":3,\"half\":0.5,\"on\":true,\"none\":null,\"tags\":[],"
          "\"limits\":{}}",
          "name: users\npaths:\n- /a\n- /b\nretries: 3\nhalf: 0.5\n\"on\": true\nnone: null\ntags: "
          "[]\nlimits: {}\n");
    check("[\"10s\",\"1.5s\",\"0.1.0\",\"12\",\"1e3\",\"2026-01-01\",\"1_000\",\".inf\",\"-.INF\","
          "\".NaN\"]",
          "- 10s\n- 1.5s\n- \"0.1.0\"\n- \"12\"\n- \"1e3\"\n- \"2026-01-01\"\n- \"1_000\"\n- "
          "\".inf\"\n- \"-.INF\"\n- \".NaN\"\n");
    check("{\"payloadRaw\":\"let a = 1;\\n  b();\\n\"}", "payloadRaw: |\n  let a = 1;\n    b();\n");
}

static void strings_round_trip(void **state)
{
    (void)state;
    static const char *const texts[] = {"",
                                        "123",
                                        "0x1f",
                                        "1.5",
                                        "1e3",
                                        "-1",
                                        "+1",
                                        ".5",
                                        "true",
                                        "False",
                                        "null",
                                        "~",
                                        "yes",
                                        "No",
                                        "on",
                                        "2026-01-01",
                                        "1:20",
                                        "=",
                                        "<<",
                                        "*",
                                        "&a",
                                        "!x",
                                        "%a",
                                        "@a",
                                        "`a",
                                        "a: b",
                                        "a #b",
                                        "#a",
                                        "- a",
                                        "?",
                                        ": a",
                                        "[a]",
                                        "{a}",
                                        "a,b",
                                        " a ",
                                        "'a'",
                                        "\\\"a\\\"",
                                        "a\\\\b",
                                        "a\\tb",
                                        "a\\nb",
                                        "a\\n",
                                        "\\na\\n",
                                        " a\\nb\\n",
                                        "a \\nb\\n",
                                        "a\\r\\nb\\r\\n",
                                        "\\u0007",
                                        "\\u001b[31m",
                                        "\\u0085",
                                        "\\u009b",
                                        "\\u2028",
                                        "\\u00fc",
                                        "\\ud83d\\ude00",
                                        "a\\n\\n\\nb\\n\\n"};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        char json[256];
        (void)snprintf(json, sizeof(json), "{\"a\":[\"%s\"],\"x%s\":\"%s\"}", texts[i], texts[i],
                       texts[i]);
        check(json, NULL);
    }
}

static void escapes_control_characters(void **state)
{
    (void)state;
    check("[\"a\\u001b[2Jb\\u009bc\"]", "- \"a\\e[2Jb\\x9Bc\"\n");
}

static void fails_when_buffer_is_full(void **state)
{
    (void)state;
    struct buf b;
    buf_init(&b, 8);
    json_t *value = json_string("a text that is longer than that");
    assert_false(yaml_write(&b, value));
    json_decref(value);
    buf_finish(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_block_style_in_order),
        cmocka_unit_test(strings_round_trip),
        cmocka_unit_test(escapes_control_characters),
        cmocka_unit_test(fails_when_buffer_is_full),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
