#include "control/module_logs/journal_filter.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "testing.h"

static bool matches(struct journal_filter *f)
{
    const struct node_logs_line line = {.number = 7,
                                        .time_ms = 1000,
                                        .level = LOG_WARN,
                                        .ns = STR("shop"),
                                        .module = STR("greet"),
                                        .route = STR("first"),
                                        .request = STR("abc"),
                                        .text = STR("user 12: Not found")};
    return journal_filter_matches(f, &line);
}

static void test_each_criterion(void **state)
{
    (void)state;
    char shop[] = "shop";
    char other[] = "other";
    char first[] = "first";
    char abc[] = "abc";
    struct journal_filter none = {0};
    assert_true(matches(&none));
    struct {
        struct journal_filter f;
        bool matches;
    } cases[] = {
        {{.ns = shop}, true},
        {{.ns = other}, false},
        {{.route = first}, true},
        {{.route = other}, false},
        {{.request = abc}, true},
        {{.request = other}, false},
        {{.level = LOG_WARN}, true},
        {{.level = LOG_ERROR}, false},
        {{.since_ms = 1000}, true},
        {{.since_ms = 1001}, false},
        {{.after = 6}, true},
        {{.after = 7}, false},
        {{.ns = shop, .route = other}, false},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        assert_int_equal(matches(&cases[i].f), cases[i].matches);
}

static void test_modules(void **state)
{
    (void)state;
    struct journal_filter f = {0};
    vec_push(&f.modules, mem_strdup("other"));
    assert_false(matches(&f));
    vec_push(&f.modules, mem_strdup("greet"));
    assert_true(matches(&f));
    journal_filter_finish(&f);
    assert_true(matches(&f));
}

static void test_grep(void **state)
{
    (void)state;
    struct err e = {0};
    const struct {
        const char *text;
        bool matches;
    } cases[] = {{"not found", true}, {"user [0-9]+:", true}, {"^found", false}, {"a|12", true}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct journal_filter f = {0};
        assert_int_equal(journal_filter_grep(&f, str_of(cases[i].text), &e), ERR_OK);
        assert_int_equal(matches(&f), cases[i].matches);
        journal_filter_finish(&f);
    }
    struct journal_filter f = {0};
    assert_int_equal(journal_filter_grep(&f, STR("(a"), &e), ERR_INVALID);
    assert_non_null(strstr(e.msg, "parenthesis"));
    journal_filter_finish(&f);
}

/* A pattern with catastrophic backtracking matches nothing, and is counted. */
static void test_grep_match_limit(void **state)
{
    (void)state;
    struct journal_filter f = {0};
    struct err e = {0};
    assert_int_equal(journal_filter_grep(&f, STR("^(a|aa)+[bc]"), &e), ERR_OK);
    const struct node_logs_line line = {
        .number = 1, .text = STR("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa")};
    assert_false(journal_filter_matches(&f, &line));
    assert_int_equal(f.limit_hits, 1);
    journal_filter_finish(&f);
}

static void test_since(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t ms;
    } times[] = {
        {"1970-01-01T00:00:10Z", 10000},
        {"1970-01-01T00:00:10.999Z", 10999},
        {"1970-01-01T02:00:10+02:00", 10000},
        {"2026-12-23T01:07:22Z", 1797988042000},
    };
    struct journal_filter f = {0};
    struct err e = {0};
    for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
        assert_int_equal(journal_filter_since(&f, str_of(times[i].text), &e), ERR_OK);
        assert_int_equal(f.since_ms, times[i].ms);
    }
    const int64_t now = now_wall_ms();
    assert_int_equal(journal_filter_since(&f, STR("1h"), &e), ERR_OK);
    assert_true(f.since_ms >= now - 3600000 && f.since_ms < now - 3500000);
    static const char *const invalid[] = {
        "",     "yesterday",           "2026-12-23", "2026-12-23T01:07:22", "2026-12-23T01:07:22Zx",
        "-10m", "2026-02-30T01:07:22Z"};
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++)
        assert_int_equal(journal_filter_since(&f, str_of(invalid[i]), &e), ERR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_criterion), cmocka_unit_test(test_modules),
        cmocka_unit_test(test_grep),           cmocka_unit_test(test_grep_match_limit),
        cmocka_unit_test(test_since),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
