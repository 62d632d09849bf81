#include "core/base/container.h"
#include "core/base/now.h"
#include "testing.h"

static void test_rfc3339(void **state)
{
    (void)state;
    static const struct {
        int64_t ms;
        const char *text;
    } cases[] = {
        {0, "1970-01-01T00:00:00.000Z"},
        {1, "1970-01-01T00:00:00.001Z"},
        {999, "1970-01-01T00:00:00.999Z"},
        {-1, "1969-12-31T23:59:59.999Z"},
        {-1000, "1969-12-31T23:59:59.000Z"},
        {-1001, "1969-12-31T23:59:58.999Z"},
        {951782400000, "2000-02-29T00:00:00.000Z"},
        {1795487205123, "2026-11-24T02:26:45.123Z"},
        {4107542400000, "2100-03-01T00:00:00.000Z"}, /* 2100 has no 29 February */
        {253402300799999, "9999-12-31T23:59:59.999Z"},
        {INT64_MAX, "292278994-08-17T07:12:55.807Z"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char out[NOW_RFC3339_SIZE];
        now_rfc3339(cases[i].ms, out);
        assert_string_equal(out, cases[i].text);
    }
    char out[NOW_RFC3339_SIZE];
    now_rfc3339(INT64_MIN, out);
    assert_int_equal(out[strlen(out) - 1], 'Z');
}

static void test_parse(void **state)
{
    (void)state;
    enum { BAD = -7 };
    static const struct {
        const char *text;
        unsigned flags;
        int64_t ms;
    } cases[] = {
        {"1970-01-01T00:00:10Z", 0, 10000},
        {"1970-01-01T00:00:10.5Z", 0, 10500},
        {"1970-01-01T00:00:10.123999999Z", 0, 10123},
        {"1970-01-01T01:30:10+01:30", 0, 10000},
        {"1969-12-31T16:00:10-08:00", 0, 10000},
        {"1969-12-31T23:59:59.999Z", 0, -1},
        {"2000-02-29T00:00:00Z", 0, 951782400000},
        {"2016-12-31T23:59:60Z", 0, 1483228800000}, /* a leap second */
        {"9999-12-31T23:59:59.999Z", 0, 253402300799999},
        {"2000-02-29", NOW_PARSE_DATE, 951782400000},
        {"2000-02-29T00:00:01Z", NOW_PARSE_DATE, 951782401000},
        {"2100-02-29T00:00:00Z", NOW_PARSE_STORED, 4107542400000},
        {"2100-02-29", NOW_PARSE_DATE | NOW_PARSE_STORED, 4107542400000},
        {"2100-02-29T00:00:00Z", 0, BAD},
        {"2027-04-31", NOW_PARSE_DATE, BAD},
        {"2027-13-01", NOW_PARSE_DATE | NOW_PARSE_STORED, BAD},
        {"2027-01-00T00:00:00Z", 0, BAD},
        {"1970-01-02T01:00:00+25:00", 0, BAD},
        {"1970-01-02T01:00:00+25:00", NOW_PARSE_STORED, 0},
        {"2027-01-31T24:00:00Z", 0, BAD},
        {"2027-01-31", 0, BAD},
        {"2027-01-31T12:00:00", NOW_PARSE_DATE, BAD},
        {"2027-01-31 12:00:00Z", 0, BAD},
        {"2027-01-31T12:00:00+1", 0, BAD},
        {"2027-01-31T12:00:00Zx", 0, BAD},
        {"2027-01-31T12:00:00.0000000000000000000000000000000000000000000Z", 0, BAD},
        {"", NOW_PARSE_DATE, BAD},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        int64_t ms = BAD;
        assert_int_equal(now_parse_rfc3339(str_of(cases[i].text), cases[i].flags, &ms),
                         cases[i].ms != BAD);
        assert_int_equal(ms, cases[i].ms);
    }
    int64_t ms = 0;
    assert_false(now_parse_rfc3339(STR("2027-01-31\0x"), NOW_PARSE_DATE, &ms));
}

static void test_clocks(void **state)
{
    (void)state;
    uint64_t last = now_mono_ns();
    for (int i = 0; i < 1000; i++) {
        uint64_t next = now_mono_ns();
        assert_true(next >= last);
        last = next;
    }
    assert_true(now_wall_ms() > INT64_C(1700000000000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_rfc3339), cmocka_unit_test(test_parse),
                                       cmocka_unit_test(test_clocks)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
