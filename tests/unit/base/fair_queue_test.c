#include "base/fair_queue.h"
#include "testing.h"

static void test_admission_rule(void **state)
{
    static const struct {
        size_t limit, used, held, weight;
        bool allowed;
    } rows[] = {
        {64, 63, 63, 1, true},                          /* one owner may fill the limit */
        {64, 64, 64, 1, false},                         /* and no more */
        {64, 64, 0, 1, true},                           /* others use the reserve */
        {64, 71, 7, 1, true},                           /* up to an eighth each */
        {64, 72, 8, 1, false},  {64, 64, 0, 64, true},  /* a first item may be larger than that */
        {64, 127, 0, 1, true},  {64, 128, 0, 1, false}, /* the reserve has an end */
        {1, 1, 0, 1, true},     {1, 1, 1, 1, false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (fair_queue_allows(rows[i].limit, rows[i].used, rows[i].held, rows[i].weight) !=
            rows[i].allowed)
            fail_msg("row %zu", i);
    }
}

static void test_owners_take_turns(void **state)
{
    static const char owners[] = "aaaabbc";
    static const size_t order[] = {0, 4, 6, 1, 5, 2, 3};
    struct fair_queue q;
    struct fair_queue_item items[ARRAY_LEN(order)] = {0};
    (void)state;
    fair_queue_init(&q);
    for (size_t i = 0; i < ARRAY_LEN(items); i++)
        fair_queue_push(&q, &items[i], (struct str){&owners[i], 1}, 1);
    for (size_t i = 0; i < ARRAY_LEN(order); i++)
        assert_ptr_equal(fair_queue_pop(&q), &items[order[i]]);
    assert_null(fair_queue_pop(&q));
    assert_int_equal(q.used, 0);
    fair_queue_finish(&q);
}

static void test_weights_and_victims(void **state)
{
    struct fair_queue q;
    struct fair_queue_item items[3] = {0};
    (void)state;
    fair_queue_init(&q);
    assert_null(fair_queue_victim(&q, STR("a")));
    fair_queue_push(&q, &items[0], STR(""), 10);
    fair_queue_push(&q, &items[1], STR("b"), 4);
    fair_queue_push(&q, &items[2], STR("b"), 6);
    assert_int_equal(fair_queue_held(&q, STR("b")), 10);
    assert_false(fair_queue_admits(&q, STR("b"), 1, 20));
    assert_true(fair_queue_admits(&q, STR("c"), 1, 20));
    assert_ptr_equal(fair_queue_victim(&q, STR("c")), &items[0]);
    assert_ptr_equal(fair_queue_victim(&q, STR("b")), &items[1]);
    fair_queue_remove(&items[1]);
    assert_ptr_equal(fair_queue_victim(&q, STR("b")), &items[0]);
    assert_str(fair_queue_owner_of(&items[2]), "b");
    fair_queue_finish(&q);
    fair_queue_remove(&items[2]); /* it is in no queue any more */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_admission_rule),
        cmocka_unit_test(test_owners_take_turns),
        cmocka_unit_test(test_weights_and_victims),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
