#include "http/server/h2_window.h"
#include "testing.h"

enum { MIB = 1 << 20, CHUNK = 16384 };

struct upload {
    struct h2_window window;
    struct h2_window_view view;
    int64_t allowed; /* what the client may still send */
};

static struct upload start(size_t budget)
{
    struct upload u = {
        .view = {.remaining = UINT64_MAX,
                 .may_raise = true,
                 .size_max = 16 * MIB,
                 .budget = budget},
        .allowed = H2_WINDOW_INITIAL,
    };
    h2_window_init(&u.window, 0);
    return u;
}

/* The client never has more than the window's size, and never runs out of it. */
static void transfer(struct upload *u, int bytes, uint64_t ms_per_chunk)
{
    for (; bytes > 0; bytes -= CHUNK) {
        u->view.now_ms += ms_per_chunk;
        const size_t total = u->view.budget + h2_window_cost(&u->window);
        u->allowed += (int64_t)h2_window_consume(&u->window, CHUNK, &u->view) - CHUNK;
        assert_true(h2_window_cost(&u->window) <= total);
        u->view.budget = total - h2_window_cost(&u->window);
        assert_true(u->allowed > 0 && u->allowed <= (int64_t)u->window.size);
    }
}

static void test_fast_upload_grows(void **state)
{
    (void)state;
    struct upload u = start((size_t)128 * MIB);
    transfer(&u, 2 * CHUNK, 0);
    assert_int_equal(u.window.size, 8 * MIB);
    transfer(&u, 40 * MIB, 0);
    assert_int_equal(u.window.size, 16 * MIB);
}

static void test_limits(void **state)
{
    (void)state;
    struct upload u = start(0);
    transfer(&u, 4 * MIB, 0);
    assert_int_equal(u.window.size, H2_WINDOW_BASE);

    u = start((size_t)2 * MIB);
    transfer(&u, 40 * MIB, 0);
    assert_in_range(u.window.size, MIB, 2 * MIB + H2_WINDOW_BASE);

    u = start((size_t)128 * MIB);
    u.view.remaining = MIB;
    transfer(&u, MIB, 0);
    assert_int_equal(u.window.size, MIB);

    u = start((size_t)128 * MIB);
    u.view.may_raise = false;
    transfer(&u, MIB, 0);
    assert_int_equal(u.window.size, H2_WINDOW_INITIAL);
}

static void test_slow_client_returns_budget(void **state)
{
    (void)state;
    struct upload u = start((size_t)128 * MIB);
    transfer(&u, 2 * CHUNK, 0);
    transfer(&u, 16 * MIB, 100);
    assert_int_equal(u.window.size, H2_WINDOW_BASE);
    assert_int_equal(u.view.budget, 128 * MIB);
}

static void test_slow_owner_returns_budget(void **state)
{
    (void)state;
    struct upload u = start((size_t)128 * MIB);
    transfer(&u, 2 * CHUNK, 0);
    u.view.backlog = (size_t)8 * MIB;
    transfer(&u, 16 * MIB, 0);
    assert_int_equal(u.window.size, H2_WINDOW_BASE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_fast_upload_grows),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_slow_client_returns_budget),
        cmocka_unit_test(test_slow_owner_returns_budget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
