#include "state/replication/node_formats.h"
#include "testing.h"

static void add(struct node_formats *f, const char *id, const char *description)
{
    assert_true(node_formats_add(f, &(struct shared_log_node){str_of(id), str_of(description)}));
}

static void test_an_old_node_counts_for_a_while_after_it_left(void **state)
{
    (void)state;
    struct node_formats f = {0};
    add(&f, "a", "{\"format\": 8}");
    add(&f, "b", "{\"format\": 1000}");
    assert_int_equal(node_formats_oldest(&f, 1000000), 8);
    node_formats_begin(&f, 1000000);
    node_formats_begin(&f, 1000500); /* a further change does not extend it */
    assert_int_equal(node_formats_oldest(&f, 1000000 + NODE_FORMATS_GRACE_MS - 1), 8);
    assert_int_equal(node_formats_oldest(&f, 1000000 + NODE_FORMATS_GRACE_MS), 0);
    node_formats_finish(&f);
}

static void test_an_upgraded_node_counts_at_once(void **state)
{
    (void)state;
    struct node_formats f = {0};
    add(&f, "a", "{\"format\": 8}");
    node_formats_begin(&f, 1);
    node_formats_begin(&f, 2);
    add(&f, "a", "{\"format\": 1000}");
    assert_int_equal(node_formats_oldest(&f, 2), 0);
    node_formats_finish(&f);
}

static void test_only_the_last_release_and_later_ones_pass(void **state)
{
    (void)state;
    static const struct {
        const char *description;
        enum err_code code;
    } cases[] = {{"{\"format\": 15}", ERR_UNAVAILABLE},
                 {"{}", ERR_UNAVAILABLE},
                 {"", ERR_UNAVAILABLE},
                 {"{\"format\": 16}", ERR_OK},
                 {"{\"format\": 17}", ERR_OK}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct shared_log_node node = {STR("a"), str_of(cases[i].description)};
        assert_int_equal(node_formats_check(&node, NULL), cases[i].code);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_old_node_counts_for_a_while_after_it_left),
        cmocka_unit_test(test_an_upgraded_node_counts_at_once),
        cmocka_unit_test(test_only_the_last_release_and_later_ones_pass),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
