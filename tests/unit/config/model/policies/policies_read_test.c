#include "config/model/fields/fields.h"
#include "config/model/policies/policies.h"
#include "core/base/container.h"
#include "core/codec/json/json.h"
#include "testing.h"

static void test_table_is_consistent(void **state)
{
    (void)state;
    const struct policies_table t = policies_fields();
    for (size_t i = 0; i < t.n; i++) {
        const struct policies_field *f = &t.v[i];
        const char *point = strrchr(f->path, '.');
        bool has_section = point == NULL;
        assert_non_null(f->doc);
        for (size_t k = 0; k < i; k++) {
            assert_string_not_equal(f->path, t.v[k].path);
            has_section =
                has_section ||
                ((t.v[k].type == POLICIES_SECTION || t.v[k].type == POLICIES_LIST) &&
                 str_eq(str_of(t.v[k].path), (struct str){f->path, (size_t)(point - f->path)}));
        }
        assert_true(has_section);
        assert_true(point != NULL || f->type == POLICIES_SECTION);
        if (f->type == POLICIES_STRING || f->type == POLICIES_STRINGS || f->type == POLICIES_MAP)
            assert_true(f->max > 0);
        if (f->type == POLICIES_INT || f->type == POLICIES_DURATION)
            assert_true(f->min < f->max);
    }
}

/* Each row expects the stored form or the first problem. */
static void test_reading(void **state)
{
    (void)state;
    static const struct {
        const char *given;
        bool loose;
        const char *expected;
    } rows[] = {
        {"{}", false, "{}"},
        {"{\"cors\":null}", false, "{}"},
        {"{\"cors\":false}", false, "{\"cors\":false}"},
        {"{\"CORS\":{\"Origins\":[\"*\"],\"max_age\":\"1m\"}}", false,
         "{\"cors\":{\"origins\":[\"*\"],\"maxAge\":\"1m\"}}"},
        {"{\"cors\":{\"origins\":[\"https://a.b\"],\"credentials\":\"true\"}}", true,
         "{\"cors\":{\"origins\":[\"https://a.b\"],\"credentials\":true}}"},
        {"{\"cors\":{\"origins\":[\"https://a.b\"],\"credentials\":\"true\"}}", false,
         "r.cors.credentials: expected true or false, got a string"},
        {"{\"cors\":{\"origins\":[]}}", false, "r.cors.origins: must have 1 to 256 elements"},
        {"{\"cors\":{\"origins\":[\"\"]}}", false, "r.cors.origins[0]: must not be empty"},
        {"{\"cors\":{\"maxAge\":\"1m\",\"max_age\":\"1m\"}}", false,
         "r.cors.max_age: is given twice, also as maxAge"},
        {"{\"headers\":{\"request\":{\"set\":{\"a b\":\"x\"}}}}", false,
         "r.headers.request.set.a b: must be a header name"},
        {"{\"headers\":{\"request\":{\"set\":[]}}}", false,
         "r.headers.request.set: expected an object, got a list"},
        {"{\"headers\":{\"answer\":{}}}", false,
         "r.headers.answer: unknown field; valid fields: request, response"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct model_problems problems = {0};
        struct buf got;
        json_t *given = json_text_parse(str_of(rows[i].given), NULL);
        const struct policies_input in = {
            .base = "r", .loose = rows[i].loose, .of_route = true, .problems = &problems};
        json_t *result = policies_read(given, &in);
        buf_init(&got, 4096);
        assert_int_equal(result == NULL, problems.n > 0);
        if (result != NULL)
            assert_true(json_text_write(&got, result));
        else
            assert_true(buf_addf(&got, "%s: %s", problems.v[0].path, problems.v[0].text));
        assert_string_equal(buf_cstr(&got), rows[i].expected);
        buf_finish(&got);
        json_decref(result);
        json_decref(given);
        model_problems_finish(&problems);
    }
}

/* A body that is too large for the response is rejected at validation. */
static void test_large_bodies(void **state)
{
    (void)state;
    enum { BYTES = 1024 * 1024 };
    char *text = calloc(1, BYTES);
    memset(text, 'a', BYTES - 1);
    for (size_t len = BYTES - 1; len >= BYTES - 2; len--) { /* plus two quotes */
        struct model_problems problems = {0};
        const struct policies_input in = {.base = "r", .problems = &problems};
        text[len] = '\0';
        json_t *given = json_pack("{s:{s:s}}", "respond", "json", text);
        json_t *result = policies_read(given, &in);
        assert_int_equal(result != NULL, len + 2 <= BYTES);
        if (result == NULL)
            assert_string_equal(problems.v[0].text, "must have at most 1048576 bytes");
        json_decref(result);
        json_decref(given);
        model_problems_finish(&problems);
    }
    free(text);
}

/* In API input, omitted policies differ from empty ones. In the store they are the same. */
static void test_omitted_differs_from_empty(void **state)
{
    (void)state;
    struct model_problems problems = {0};
    json_t *input = json_pack("{s:s}", "name", "n");
    struct model_resource *put =
        model_decode(MODEL_NAMESPACE, input, MODEL_FROM_API, NULL, "", &problems);
    struct model_resource *stored =
        model_decode(MODEL_NAMESPACE, input, MODEL_FROM_STORE, NULL, "", &problems);
    assert_null(put->namespace.policies);
    assert_int_equal(json_object_size(stored->namespace.policies), 0);
    assert_non_null(stored->namespace.policies);
    assert_true(model_equal(put, stored));
    (void)json_object_set_new(stored->namespace.policies, "cors", json_object());
    policies_inherit_omitted(put, stored);
    assert_true(json_equal(put->namespace.policies, stored->namespace.policies));
    model_destroy(put);
    model_destroy(stored);
    json_decref(input);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_table_is_consistent),
        cmocka_unit_test(test_reading),
        cmocka_unit_test(test_large_bodies),
        cmocka_unit_test(test_omitted_differs_from_empty),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
