#include "config/file/load/env_expand.h"
#include "core/base/container.h"
#include "testing.h"

static const char *lookup(void *user, const char *name, bool is_required)
{
    (void)is_required;
    (void)user;
    if (strcmp(name, "A") == 0)
        return "alpha";
    if (strcmp(name, "B_2") == 0)
        return "${A}";
    return strcmp(name, "EMPTY") == 0 ? "" : NULL;
}

static void variables(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *expanded;
    } rows[] = {
        {"", ""},
        {"plain", "plain"},
        {"${A}", "alpha"},
        {"<${A}-${A}>", "<alpha-alpha>"},
        {"${A:-x}", "alpha"},
        {"${UNSET:-x y}", "x y"},
        {"${UNSET:-}", ""},
        {"${EMPTY:-x}", "x"},
        {"${EMPTY}", ""},
        /* values are not expanded again */
        {"${B_2}", "${A}"},
        {"${UNSET:-a:-b}", "a:-b"},
        {"${UNSET:-{caller}}", "{caller}"},
        {"${A:-{caller}}", "alpha"},
        {"${UNSET-x}", "x"},
        {"${EMPTY-x}", ""},
        {"${A:?needed}", "alpha"},
        {"${EMPTY?needed}", ""},
        {"${A:+<${A}>}", "<alpha>"},
        {"${EMPTY:+x}${UNSET+x}", ""},
        {"${EMPTY+x}", "x"},
        {"${UNSET:-${EMPTY:-${A}}}", "alpha"},
        {"${A:-${UNSET}}", "alpha"},
        /* other forms are unchanged */
        {"$A", "$A"},
        {"$", "$"},
        {"$$", "$$"},
        {"$(echo x)", "$(echo x)"},
        {"^a$|^b$", "^a$|^b$"},
        /* escaped */
        {"$${A}", "${A}"},
        {"$${UNSET}", "${UNSET}"},
        {"$$${A}", "$${A}"},
        {"$$(date)", "$(date)"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct buf out;
        struct err e = {0};
        buf_init(&out, 100);
        if (env_expand_text(str_of(rows[i].text), lookup, NULL, &out, &e) != ERR_OK)
            fail_msg("%s: %s", rows[i].text, e.msg);
        assert_string_equal(buf_cstr(&out), rows[i].expanded);
        buf_finish(&out);
    }
}

static void what_does_not_expand_is_an_error(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *error;
    } rows[] = {
        {"a ${UNSET} b", "environment variable UNSET is not set"},
        {"${UNSET:-${OTHER}}", "OTHER is not set"},
        {"${UNSET?set it}", "UNSET is not set: set it"},
        {"${EMPTY:?}", "EMPTY is empty"},
        {"${", "no variable"},
        {"${A", "no variable"},
        {"${}", "no variable"},
        {"${A:}", "no variable"},
        {"${A:x}", "no variable"},
        {"${ A }", "no variable"},
        {"${:-x}", "no variable"},
        {"${A:-${a.b}}", "no variable"},
        {"${A-${A-${A-${A-${A-${A-${A-${A-${A-x}}}}}}}}}", "at most 8 deep"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct buf out;
        struct err e = {0};
        buf_init(&out, 100);
        assert_int_equal(env_expand_text(str_of(rows[i].text), lookup, NULL, &out, &e),
                         ERR_INVALID);
        if (strstr(e.msg, rows[i].error) == NULL)
            fail_msg("%s: %s", rows[i].text, e.msg);
        buf_finish(&out);
    }
}

static void escaped_text_comes_back(void **state)
{
    (void)state;
    const char *text = "${A} $${A} $(date) $$(date) ${";
    struct buf escaped;
    struct buf out;
    buf_init(&escaped, 100);
    buf_init(&out, 100);
    assert_true(env_expand_has_command(str_of(text)));
    assert_true(env_expand_escape(str_of(text), &escaped));
    assert_false(env_expand_has_command(buf_str(&escaped)));
    assert_int_equal(env_expand_text(buf_str(&escaped), lookup, NULL, &out, NULL), ERR_OK);
    assert_string_equal(buf_cstr(&out), text);
    buf_finish(&escaped);
    buf_finish(&out);
}

static void the_result_is_bounded(void **state)
{
    (void)state;
    struct buf out;
    struct err e = {0};
    buf_init(&out, 4);
    assert_int_equal(env_expand_text(STR("${A}"), lookup, NULL, &out, &e), ERR_TOO_LARGE);
    buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(variables),
        cmocka_unit_test(what_does_not_expand_is_an_error),
        cmocka_unit_test(escaped_text_comes_back),
        cmocka_unit_test(the_result_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
