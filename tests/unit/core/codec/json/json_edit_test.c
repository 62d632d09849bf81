#include "core/codec/json/json_edit.h"
#include "testing.h"

static uint32_t fold(uint32_t c)
{
    return c == 0x17F ? 's' : c;
}

static enum json_index_status edit(struct json_plan *plan, const char *text, struct buf *out)
{
    struct json_index x = {0};
    struct json_edit *e = json_edit_create(plan);
    json_index_begin(&x, str_of(text));
    assert_int_equal(json_index_advance(&x, SIZE_MAX), JSON_INDEX_DONE);
    json_edit_begin(e, &x, out);
    enum json_index_status status = JSON_INDEX_PAUSED;
    while (status == JSON_INDEX_PAUSED)
        status = json_edit_advance(e, 1);
    json_edit_destroy(e);
    json_index_finish(&x);
    json_plan_destroy(plan);
    return status;
}

static void test_edits(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {"[]", " { \"a\" : 1 } ", "{ \"a\" : 1 }"},
        {"[[0,0,\"a\"]]", "{ \"a\" : 1 , \"b\" : [ 1.0 ] , \"\\u0061\":2, \"A\":3}",
         "{\"b\":[ 1.0 ],\"A\":3}"},
        {"[[0,0,\"a\",null,\"k\"]]", "{\"a\":[{\"x\":{\"k\":1}},[{\"k\":{\"k\":2}}],3]}",
         "{\"a\":[{\"x\":{}},[{\"k\":{}}],3]}"},
        {"[[1,\"b\",\"a\"]]", "[{\"b\":1,\"a\":2,\"a\":3},{\"b\":1,\"b\":2}]",
         "[{\"b\":3},{\"b\":1,\"b\":2}]"},
        {"[[1,\"b\",\"a\"],[1,\"c\",\"b\"]]", "{\"a\":1,\"b\":2,\"c\":3}", "{\"c\":1}"},
        {"[[2,{\"x\":1},\"a\"],[2,2,\"a\",\"y\"]]", "{\"a\":0,\"b\":1}",
         "{\"b\":1,\"a\":{\"x\":1,\"y\":2}}"},
        {"[[3,1,\"a\",\"b\"]]", "[{},{\"a\":null},{\"a\":{\"b\":0}}]",
         "[{\"a\":{\"b\":1}},{\"a\":null},{\"a\":{\"b\":0}}]"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct buf out;
        buf_init(&out, 100);
        assert_int_equal(edit(json_plan_create(str_of(cases[i][0]), NULL), cases[i][1], &out),
                         JSON_INDEX_DONE);
        assert_str(buf_str(&out), cases[i][2]);
        buf_finish(&out);
    }
}

static void test_names_may_match_in_any_case(void **state)
{
    (void)state;
    struct buf out;
    buf_init(&out, 100);
    struct json_plan *plan = json_plan_create(STR("[[0,0,\"Pass\"]]"), fold);
    assert_int_equal(edit(plan, "{\"PASS\":1,\"pa\\u017fs\":2,\"pa\\u00df\":3,\"passe\":4}", &out),
                     JSON_INDEX_DONE);
    assert_str(buf_str(&out), "{\"passe\":4}");
    buf_finish(&out);
}

static void test_failures(void **state)
{
    (void)state;
    static const char *const malformed[] = {
        "", "1", "[1]", "[[0,0]]", "[[4,0,\"a\"]]", "[[0,0,null]]", "[[1,2,\"a\"]]", "[[0,0,[]]]"};
    for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]); i++)
        assert_null(json_plan_create(str_of(malformed[i]), NULL));
    struct buf out;
    buf_init(&out, 6);
    assert_int_equal(edit(json_plan_create(STR("[[2,1,\"a\"]]"), NULL), "{}", &out),
                     JSON_INDEX_TOO_LARGE);
    buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_edits),
        cmocka_unit_test(test_names_may_match_in_any_case),
        cmocka_unit_test(test_failures),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
