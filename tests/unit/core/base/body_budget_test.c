#include "core/base/body_budget.h"
#include "core/base/container.h"
#include "testing.h"

static const size_t MIB = 1 << 20;

struct holder {
    struct body_claim *claim;
    unsigned wakes;
};

static struct body_budget *budget;
static struct holder holders[64];

static int create(void **state)
{
    (void)state;
    budget = body_budget_create(16 * MIB);
    memset(holders, 0, sizeof(holders));
    return 0;
}

static int destroy(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(holders); i++)
        body_budget_release(&holders[i].claim);
    body_budget_destroy(budget); /* asserts that nothing is left */
    return 0;
}

static void wake(void *user)
{
    ((struct holder *)user)->wakes++;
}

static enum body_budget_state reserve(size_t i, const char *ns, size_t size)
{
    const struct body_budget_request q = {.ns = str_of(ns),
                                          .size = size,
                                          .is_upload = true,
                                          .size_after_wait = size,
                                          .wake = wake,
                                          .user = &holders[i]};
    return body_budget_reserve(budget, &holders[i].claim, &q);
}

static enum body_budget_state state_of(size_t i)
{
    return body_budget_state(holders[i].claim);
}

/* Holders 0 to 3 take the share of namespace a. */
static void fill(void)
{
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(reserve(i, "a", 2 * MIB), BODY_BUDGET_GRANTED);
}

static void test_shares_and_queue(void **state)
{
    (void)state;
    fill();
    for (size_t i = 4; i < 36; i++)
        assert_int_equal(reserve(i, "a", 2 * MIB), BODY_BUDGET_WAITING);
    assert_int_equal(reserve(36, "a", 2 * MIB), BODY_BUDGET_REJECTED);
    assert_null(holders[36].claim);
    body_budget_release(&holders[4].claim);
    body_budget_release(&holders[0].claim);
    assert_int_equal(holders[5].wakes, 1);
    assert_int_equal(state_of(5), BODY_BUDGET_GRANTED);
    assert_int_equal(state_of(6), BODY_BUDGET_WAITING);
    assert_int_equal(reserve(37, "a", MIB), BODY_BUDGET_GRANTED);
    assert_int_equal(reserve(38, "b", 7 * MIB), BODY_BUDGET_GRANTED);
    assert_int_equal(reserve(39, "c", BODY_BUDGET_FREE), BODY_BUDGET_GRANTED);
    assert_int_equal(reserve(39, "c", BODY_BUDGET_FREE + 1), BODY_BUDGET_WAITING);
}

static void test_admitted_claim_does_not_wait(void **state)
{
    (void)state;
    const struct body_budget_request q = {
        .ns = STR("a"), .size = 4 * MIB, .size_after_wait = 4 * MIB, .is_admitted = true};
    fill();
    assert_int_equal(reserve(4, "a", 2 * MIB), BODY_BUDGET_WAITING);
    assert_int_equal(body_budget_reserve(budget, &holders[5].claim, &q), BODY_BUDGET_GRANTED);
    assert_int_equal(body_budget_reserve(budget, &holders[6].claim, &q), BODY_BUDGET_REJECTED);
    assert_int_equal(body_budget_stats(budget).used, 12 * MIB);
    assert_int_equal(body_budget_stats(budget).rejected, 1);
}

static void test_one_claim_finishes(void **state)
{
    (void)state;
    fill();
    assert_int_equal(reserve(4, "a", 2 * MIB), BODY_BUDGET_WAITING);
    assert_int_equal(reserve(0, "a", 4 * MIB), BODY_BUDGET_GRANTED);
    assert_int_equal(reserve(1, "a", 4 * MIB), BODY_BUDGET_WAITING);
    assert_int_equal(reserve(0, "a", 8 * MIB), BODY_BUDGET_GRANTED);
    body_budget_release(&holders[0].claim);
    assert_int_equal(state_of(1), BODY_BUDGET_GRANTED);
    assert_int_equal(state_of(4), BODY_BUDGET_WAITING);
}

static void test_slow_uploads(void **state)
{
    (void)state;
    uint64_t now = 0;
    fill();
    body_budget_set(budget, &holders[0].claim, STR("a"), 2 * MIB);
    assert_int_equal(reserve(5, "b", MIB), BODY_BUDGET_GRANTED);
    for (int i = 0; i < 3; i++)
        body_budget_sweep(budget, now += BODY_BUDGET_SWEEP_MS);
    assert_int_equal(reserve(4, "a", 2 * MIB), BODY_BUDGET_WAITING);
    body_budget_sweep(budget, now += (uint64_t)2 * BODY_BUDGET_SWEEP_MS); /* a pause */
    assert_int_equal(body_budget_stats(budget).evicted, 0);
    body_budget_progress(holders[1].claim, BODY_BUDGET_SWEEP_BYTES);
    body_budget_sweep(budget, now + BODY_BUDGET_SWEEP_MS);
    assert_int_equal(state_of(2), BODY_BUDGET_EVICTED);
    assert_int_equal(state_of(3), BODY_BUDGET_EVICTED);
    assert_int_equal(body_budget_stats(budget).evicted, 2);
}

static void test_random_use_stays_within_capacity(void **state)
{
    (void)state;
    static const char *const names[] = {"a", "b", "c"};
    uint32_t seed = 1;
    for (uint64_t step = 0; step < 100000; step++) {
        seed = seed * 1103515245 + 12345;
        const size_t i = (seed >> 8) % ARRAY_LEN(holders);
        const size_t size = (size_t)(seed >> 16) << (seed >> 14) % 8;
        const char *ns = names[i % ARRAY_LEN(names)];
        if (step % 3 == 0 || state_of(i) == BODY_BUDGET_EVICTED)
            body_budget_release(&holders[i].claim);
        else if (i % 8 == 0)
            (void)!body_budget_keep(budget, &holders[i].claim, str_of(ns), size);
        else if (step % 5 == 0)
            (void)!body_budget_take(budget, &holders[i].claim, str_of(ns), size);
        else if (state_of(i) == BODY_BUDGET_WAITING)
            body_budget_give_up(holders[i].claim);
        else
            (void)reserve(i, ns, size);
        body_budget_sweep(budget, step * 100);
        assert_true(body_budget_stats(budget).used <= 16 * MIB);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_shares_and_queue, create, destroy),
        cmocka_unit_test_setup_teardown(test_admitted_claim_does_not_wait, create, destroy),
        cmocka_unit_test_setup_teardown(test_one_claim_finishes, create, destroy),
        cmocka_unit_test_setup_teardown(test_slow_uploads, create, destroy),
        cmocka_unit_test_setup_teardown(test_random_use_stays_within_capacity, create, destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
