#include "core/base/container.h"
#include "core/base/now.h"
#include "core/base/set_clock.h"
#include "state/store/store_clock.h"
#include "state/store/store_temp.h"
#include "testing.h"

enum { MAP = 1024 * 1024, HOUR_S = 3600 };

static char dir[STORE_TEMP_SIZE];
static struct store *store;

static int setup(void **state)
{
    (void)state;
    set_clock_ahead_s = 0;
    store_temp_create(dir);
    return store_open(dir, STORE_READ_WRITE, MAP, &store, NULL) == ERR_OK ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    store_close(store);
    store_temp_remove(dir);
    return 0;
}

/* Simulates a server start, optionally after a reboot. Returns the clock's time. */
static uint64_t start(bool reboot, bool expect_changed)
{
    struct store_write *w = NULL;
    struct store_clock c = {0};
    bool changed = false;
    assert_int_equal(store_write_begin(store, &w, NULL), ERR_OK);
    if (reboot)
        assert_int_equal(store_put(w, STORE_META, STR("clock"), STR("0123456701234567"), NULL),
                         ERR_OK);
    assert_int_equal(store_clock_begin(w, &c, &changed, NULL), ERR_OK);
    assert_int_equal(changed, expect_changed);
    assert_int_equal(store_clock_record(w, &c, NULL), ERR_OK);
    assert_int_equal(store_write_commit(w, NULL), ERR_OK);
    return store_clock_ms(&c);
}

static uint64_t read_clock(void)
{
    struct store_read *r = NULL;
    assert_int_equal(store_read_begin(store, &r, NULL), ERR_OK);
    const struct store_clock c = store_clock_of(r);
    store_read_close(r);
    return store_clock_ms(&c);
}

static void assert_about(uint64_t ms, int64_t expected)
{
    /* The clock is a sum of times that are each rounded down to milliseconds. */
    assert_in_range(ms, (uint64_t)expected - 2, (uint64_t)expected + 60000);
}

static void test_setting_the_wall_clock_changes_nothing(void **state)
{
    (void)state;
    const int64_t now = now_wall_ms();
    assert_about(start(false, true), now);
    static const time_t steps[] = {-HOUR_S, HOUR_S, -1000000, 0};
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        set_clock_ahead_s = steps[i];
        assert_about(read_clock(), now);
        assert_about(start(false, false), now);
    }
}

/* The wall clock measures downtime, but the store clock never goes back. */
static void test_across_reboot(void **state)
{
    (void)state;
    const int64_t now = now_wall_ms();
    assert_about(start(false, true), now);
    set_clock_ahead_s = HOUR_S;
    assert_about(start(true, true), now + HOUR_S * 1000);
    set_clock_ahead_s = -HOUR_S;
    assert_about(start(true, true), now + HOUR_S * 1000);
    assert_about(read_clock(), now + HOUR_S * 1000);
}

static void test_falls_back_to_wall_clock(void **state)
{
    (void)state;
    set_clock_ahead_s = HOUR_S;
    assert_about(read_clock(), now_wall_ms());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        T(test_setting_the_wall_clock_changes_nothing),
        T(test_across_reboot),
        T(test_falls_back_to_wall_clock),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
