#include "config/model/fields/expiry.h"
#include "core/base/container.h"
#include "testing.h"

static void test_read(void **state)
{
    (void)state;
    enum { NOW = 1000 };
    static const struct {
        const char *text;
        int64_t ms; /* -1: invalid */
    } rows[] = {
        {"2027-01-31", 1801353600000},
        {"2027-01-31T12:00:00Z", 1801396800000},
        {"2027-01-31T12:00:00.250Z", 1801396800250},
        {"2027-01-31T12:00:00.2509Z", 1801396800250},
        {"2027-01-31T13:00:00+01:00", 1801396800000},
        {"1d", NOW + 86400000},
        {"36500d", NOW + 36500 * INT64_C(86400000)},
        {"1h30m", NOW + 5400000},
        {"", -1},
        {"0d", -1},
        {"-1d", -1},
        {"36501d", -1},
        {"0s", -1},
        {"soon", -1},
        {"90", -1},
        {"2027-13-01", -1},
        {"2027-01-31T12:00:00", -1},
        {"2027-01-31T12:00:00Zx", -1},
        {"2027-01-31 12:00:00Z", -1},
        {"2027-02-30", -1},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        int64_t ms = -1;
        const bool ok = expiry_read(str_of(rows[i].text), NOW, &ms);
        if (ok != (rows[i].ms >= 0) || ms != rows[i].ms)
            fail_msg("%s is %lld", rows[i].text, (long long)ms);
        assert_int_equal(expiry_check(str_of(rows[i].text), NULL) == ERR_OK, ok);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_read)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
