#include "core/base/container.h"
#include "core/codec/html/html_splice.h"
#include "testing.h"

static char *splice_two(const struct html_splice_copy copies[2], size_t *ret_len)
{
    return html_splice(STR("abcdef"), (struct str){(const char *)copies, 2 * sizeof(*copies)},
                       STR("123"), ret_len);
}

static void test_copies_alternate_with_inserted_bytes(void **state)
{
    (void)state;
    size_t len = 0;
    char *output = splice_two((const struct html_splice_copy[]){{1, 0, 2}, {2, 4, 6}}, &len);
    assert_str(((struct str){output, len}), "1ab2ef3");
    free(output);
}

static void test_malformed_copies_are_rejected(void **state)
{
    (void)state;
    static const struct html_splice_copy seconds[] = {
        {0, 2, 3}, {4, 2, 3}, {1, 1, 3}, {1, 3, 2}, {1, 2, 7}};
    for (size_t i = 0; i < ARRAY_LEN(seconds); i++) {
        size_t len = 0;
        assert_null(splice_two((const struct html_splice_copy[]){{1, 0, 2}, seconds[i]}, &len));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_copies_alternate_with_inserted_bytes),
        cmocka_unit_test(test_malformed_copies_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
