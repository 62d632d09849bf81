#include "core/base/buf.h"
#include "core/base/container.h"
#include "core/codec/json/json.h"
#include "core/codec/text/line_diff.h"
#include "testing.h"

enum { TEXT_MAX = 1024 * 1024 };

static void assert_diff(struct str before, struct str after, enum line_diff_style style, size_t max,
                        const char *expected)
{
    struct buf text;
    json_t *lines = line_diff_create(before, after, style, max);
    buf_init(&text, TEXT_MAX);
    for (size_t i = 0; i < json_array_size(lines); i++)
        assert_true(buf_addf(&text, "%s|", json_string_value(json_array_get(lines, i))));
    assert_string_equal(buf_cstr(&text), expected);
    buf_finish(&text);
    json_decref(lines);
}

static void writes_hunks(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"", "", ""},
        {"a\n", "a\n", ""},
        {"", "a\n", "@@ -0,0 +1,1 @@|+a|"},
        {"a\nb\n", "", "@@ -1,2 +0,0 @@|-a|-b|"},
        {"a\nb\nc\n", "a\nx\nc\n", "@@ -1,3 +1,3 @@| a|-b|+x| c|"},
        {"a\n", "a", "@@ -1,1 +1,1 @@|-a|+a (no line feed)|"},
        {"x\n1\n2\n3\n4\n5\n6\n7\n", "1\n2\n3\n4\n5\n6\n7\ny\n",
         "@@ -1,4 +1,3 @@|-x| 1| 2| 3|@@ -6,3 +5,4 @@| 5| 6| 7|+y|"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_diff(str_of(rows[i][0]), str_of(rows[i][1]), LINE_DIFF_UNIFIED, 100, rows[i][2]);
}

static void shows_enclosing_lines(void **state)
{
    (void)state;
    assert_diff(STR("a:\n  b: 1\nc:\n  d: 1\n  e:\n  - 1\n  - 2\nf: 1\n"),
                STR("a:\n  b: 1\nc:\n  d: 1\n  e:\n  - 1\n  - 3\nf: 1\n"), LINE_DIFF_OUTLINE, 100,
                " c:|   e:|-  - 2|+  - 3|");
}

static void counts_lines_past_the_limit(void **state)
{
    (void)state;
    struct buf before;
    struct buf after;
    buf_init(&before, TEXT_MAX);
    buf_init(&after, TEXT_MAX);
    for (int i = 0; i < 5000; i++)
        assert_true(buf_addf(&before, "a%d\n", i) && buf_addf(&after, "b%d\n", i));
    assert_diff(buf_str(&before), buf_str(&after), LINE_DIFF_UNIFIED, 2,
                "@@ -1,5000 +1,5000 @@|-a0|… 9999 more changed lines|");
    buf_finish(&before);
    buf_finish(&after);
}

/* Writes a line for each of the low bits of n, below its highest. */
static void write_bits(struct buf *text, unsigned n)
{
    buf_clear(text);
    for (; n > 1; n /= 2)
        assert_true(buf_addf(text, "%u\n", n % 2));
}

/* Texts of up to three lines are shown whole, so both can be rebuilt. */
static void rebuilds_both_texts(void **state)
{
    (void)state;
    struct buf texts[4];
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        buf_init(&texts[i], TEXT_MAX);
    for (unsigned pair = 0; pair < 16 * 16; pair++) {
        write_bits(&texts[0], pair / 16);
        write_bits(&texts[1], pair % 16);
        write_bits(&texts[2], 0);
        write_bits(&texts[3], 0);
        json_t *lines =
            line_diff_create(buf_str(&texts[0]), buf_str(&texts[1]), LINE_DIFF_UNIFIED, 100);
        for (size_t i = 1; i < json_array_size(lines); i++) {
            const char *line = json_string_value(json_array_get(lines, i));
            assert_true(*line == '+' || buf_addf(&texts[2], "%s\n", line + 1));
            assert_true(*line == '-' || buf_addf(&texts[3], "%s\n", line + 1));
        }
        const bool is_same = str_eq(buf_str(&texts[0]), buf_str(&texts[1]));
        assert_string_equal(buf_cstr(&texts[2]), is_same ? "" : buf_cstr(&texts[0]));
        assert_string_equal(buf_cstr(&texts[3]), is_same ? "" : buf_cstr(&texts[1]));
        json_decref(lines);
    }
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        buf_finish(&texts[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_hunks),
        cmocka_unit_test(shows_enclosing_lines),
        cmocka_unit_test(counts_lines_past_the_limit),
        cmocka_unit_test(rebuilds_both_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
