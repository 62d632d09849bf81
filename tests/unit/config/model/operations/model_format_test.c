/* Store formats, with rows as the next release would write them. */
#include "config/model/fields/fields.h"
#include "config/model/modules/options_schema.h"
#include "config/model/policies/policies.h"
#include "core/base/container.h"
#include "core/codec/json/json.h"
#include "testing.h"

static struct model_resource *route_with(const char *members)
{
    struct model_problems problems = {0};
    json_t *input = json_text_parse(str_of(members), NULL);
    json_t *base = json_pack("{s:s, s:[s], s:[s]}", "name", "r", "paths", "/", "methods", "GET");
    assert_int_equal(json_object_update(input, base), 0);
    struct model_resource *r =
        model_decode(MODEL_ROUTE, input, MODEL_FROM_CONFIG, "default", "", &problems);
    assert_non_null(r);
    json_decref(base);
    json_decref(input);
    model_problems_finish(&problems);
    return r;
}

static void test_only_a_set_field_needs_its_format(void **state)
{
    (void)state;
    static const struct policies_field policy = {.path = "cors.maxAge", .since = 18};
    static const struct {
        const char *members;
        int of_fields;
        int of_policies;
    } rows[] = {
        {"{\"service\":\"s\",\"rawPath\":false}", 0, 0},
        {"{\"service\":\"s\",\"rawPath\":true}", 17, 0},
        {"{\"policies\":{\"cors\":{\"origins\":[\"*\"]}}}", 0, 0},
        {"{\"policies\":{\"cors\":{\"origins\":[\"*\"],\"maxAge\":\"5s\"}}}", 0, 18},
    };
    struct fields_field field = *fields_find(MODEL_ROUTE, STR("rawPath"), MODEL_FROM_STORE);
    field.since = 17;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct model_resource *r = route_with(rows[i].members);
        assert_int_equal(fields_format((struct fields_table){&field, 1}, r), rows[i].of_fields);
        assert_int_equal(policies_format((struct policies_table){&policy, 1}, r),
                         rows[i].of_policies);
        assert_int_equal(model_encode_format(r), 0);
        model_destroy(r);
    }
}

static void test_a_backend_needs_the_format_of_its_policies(void **state)
{
    (void)state;
    static const struct policies_field policy = {.path = "headers.request.set", .since = 17};
    struct model_resource *r =
        route_with("{\"backends\":[{\"service\":\"s\",\"policies\":"
                   "{\"headers\":{\"request\":{\"set\":{\"X-A\":\"b\"}}}}}]}");
    assert_int_equal(policies_format((struct policies_table){&policy, 1}, r), 17);
    model_destroy(r);
}

static void test_only_a_given_option_needs_its_format(void **state)
{
    (void)state;
    json_t *schema =
        json_pack("{s:i, s:{s:{s:i}}}", "x-since", 17, "properties", "a", "x-since", 18);
    json_t *options = json_object();
    assert_int_equal(options_schema_format(schema, options), 17);
    assert_int_equal(json_object_set_new(options, "a", json_true()), 0);
    assert_int_equal(options_schema_format(schema, options), 18);
    json_decref(options);
    json_decref(schema);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_set_field_needs_its_format),
        cmocka_unit_test(test_a_backend_needs_the_format_of_its_policies),
        cmocka_unit_test(test_only_a_given_option_needs_its_format),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
