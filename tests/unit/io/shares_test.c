#include "io/shares.h"

#include "testing.h"

enum { SIZE = 16 };

static size_t take_all(struct shares *s, struct str tenant, struct share **ret)
{
    size_t n = 0;
    for (struct share *got = NULL; (got = shares_take(s, tenant, SIZE)) != NULL; n++)
        *ret = got;
    return n;
}

static void test_each_tenant_leaves_room(void **state)
{
    struct shares s = {0};
    struct share *a = NULL;
    struct share *b = NULL;
    (void)state;
    assert_int_equal(take_all(&s, STR("a"), &a), 8);
    assert_int_equal(take_all(&s, STR(""), &b), 4);
    assert_int_equal(shares_held_by(&s, STR("a")), 8);
    assert_int_equal(shares_held_by(&s, STR("c")), 0);

    /* A tenant above its share does not get back what it returns. */
    shares_give(&s, a);
    assert_null(shares_take(&s, STR("a"), SIZE));
    assert_int_equal(take_all(&s, STR(""), &b), 1);

    for (int i = 0; i < 7; i++)
        shares_give(&s, a);
    assert_int_equal(take_all(&s, STR(""), &b), 3);
    for (int i = 0; i < 8; i++)
        shares_give(&s, b);
    assert_int_equal(s.used, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_tenant_leaves_room)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
