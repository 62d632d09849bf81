#include "config/model/fields/fields.h"
#include "core/base/container.h"
#include "testing.h"

static void test_tables_are_consistent(void **state)
{
    (void)state;
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        struct fields_table t = fields_of(kind);
        assert_true(t.n > 0 && t.n <= FIELDS_COUNT_MAX);
        for (size_t i = 0; i < t.n; i++) {
            const struct fields_field *f = &t.v[i];
            assert_non_null(f->doc);
            bool text = f->type == FIELDS_STRING || f->type == FIELDS_STRINGS ||
                        f->type == FIELDS_SOURCE || f->type == FIELDS_RAW_SOURCE;
            if (text && f->max <= 0)
                fail_msg("%s.%s has no limit", model_kind_name(kind), f->name);
            assert_int_equal(f->choices != NULL, f->type == FIELDS_ENUM);
            if (f->type == FIELDS_INTS || f->type == FIELDS_INT || f->type == FIELDS_DURATION)
                assert_true(f->min <= f->max);
            if (f->type == FIELDS_REJECTED)
                assert_non_null(f->reject_reason);
            else
                assert_true(f->offset > 0);
            assert_ptr_equal(fields_find(kind, str_of(f->name), MODEL_FROM_STORE),
                             (f->flags & FIELDS_CONFIG_ONLY) != 0 ? NULL : f);
            for (size_t j = 0; j < i; j++) {
                assert_string_not_equal(f->name, t.v[j].name);
                if (f->alias != NULL && t.v[j].alias != NULL)
                    assert_string_not_equal(f->alias, t.v[j].alias);
            }
        }
    }
}

/* The fields that are stored even when they are empty. */
static const char *const ALWAYS_STORED[] = {
    [MODEL_NAMESPACE] = " name tags ",
    [MODEL_DOMAIN] = " name namespace patterns priority certFile keyFile tags ",
    [MODEL_SERVICE] = " name urls namespace balance hashOn weights maxFails failTimeout"
                      " failStatuses healthPath healthInterval healthTimeout healthyThreshold"
                      " unhealthyThreshold healthStatuses retries retryTimeout connectTimeout"
                      " requestTimeout totalTimeout idleTimeout"
                      " hideDGateHeaders disableQueryParams maxRequestBody tags ",
    [MODEL_ROUTE] = " name paths methods preserveHost stripPath service namespace modules"
                    " rateLimit ratePeriod rateBurst maxConcurrent limitBy maxRequestBody"
                    " tags ",
    [MODEL_MODULE] = " name namespace payload payloadRaw payloadFile moduleType moduleApi"
                     " limits.cpu limits.wall limits.body limits.fetches limits.timers"
                     " limits.logRate compiled tags ",
    [MODEL_COLLECTION] = " name namespace schema visibility type tags ",
    [MODEL_DOCUMENT] = " id createdAt updatedAt namespace collection data ",
    [MODEL_SECRET] = " name namespace data createdAt updatedAt tags ",
    [MODEL_LISTENER] = " name tags ",
};

/* Any other field would change the stored bytes and the fingerprints of resources that do not use
 * it, and the last release could not decode them. */
static void test_other_fields_are_stored_only_if_set(void **state)
{
    (void)state;
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        const struct fields_table t = fields_of(kind);
        for (size_t i = 0; i < t.n; i++) {
            const struct fields_field *f = &t.v[i];
            char name[80];
            (void)snprintf(name, sizeof(name), " %s ", f->name);
            if (f->output != FIELDS_INPUT_ONLY && f->output != FIELDS_OMIT_EMPTY &&
                f->output != FIELDS_INTERNAL &&
                (f->flags & (FIELDS_OMIT_UNSET | FIELDS_STORED_IF_SET)) == 0 &&
                strstr(ALWAYS_STORED[kind], name) == NULL)
                fail_msg("%s.%s needs FIELDS_OMIT_EMPTY", model_kind_name(kind), f->name);
        }
    }
}

/* The last release drops a resource with an unknown field. A new field therefore declares its store
 * format, so that the release rejects the whole store instead. */
static void test_new_fields_need_a_newer_store(void **state)
{
    (void)state;
    enum { FIELDS_OF_THE_FLOOR = 205 };
    size_t count = 0;
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        const struct fields_table t = fields_of(kind);
        for (size_t i = 0; i < t.n; i++)
            count += t.v[i].output != FIELDS_INPUT_ONLY && t.v[i].since == 0;
    }
    if (count != FIELDS_OF_THE_FLOOR)
        fail_msg("%zu fields have no .since: a new one needs its release's STORE_FORMAT", count);
}

static void test_names_by_source(void **state)
{
    (void)state;
    assert_non_null(fields_find(MODEL_ROUTE, STR("strip_path"), MODEL_FROM_API));
    assert_null(fields_find(MODEL_ROUTE, STR("STRIPPATH"), MODEL_FROM_STORE));
    assert_null(fields_find(MODEL_MODULE, STR("compiled"), MODEL_FROM_API));
    assert_null(fields_find(MODEL_MODULE, STR("compiled"), MODEL_FROM_CONFIG));
    assert_non_null(fields_find(MODEL_MODULE, STR("compiled"), MODEL_FROM_STORE));
    assert_null(fields_find(MODEL_DOMAIN, STR("cert_file"), MODEL_FROM_API));
    assert_non_null(fields_find(MODEL_DOMAIN, STR("cert_file"), MODEL_FROM_CONFIG));
    assert_null(fields_find(MODEL_SECRET, STR("namespacename"), MODEL_FROM_API));
    assert_non_null(fields_find(MODEL_SECRET, STR("namespacename"), MODEL_FROM_CONFIG));
}

/* Names have several spellings. A duration's unit depends on which name is matched. */
static void test_spellings(void **state)
{
    (void)state;
    static const struct {
        enum model_kind kind;
        const char *written;
        const char *name;
        bool is_alias;
    } rows[] = {
        {MODEL_ROUTE, "stripPath", "stripPath", false},
        {MODEL_ROUTE, "strip_path", "stripPath", false},
        {MODEL_ROUTE, "StripPath", "stripPath", false},
        {MODEL_ROUTE, "STRIP-PATH", "stripPath", false},
        {MODEL_ROUTE, "Name", "name", false},
        {MODEL_SERVICE, "RetryTimeout", "retryTimeout", false},
        {MODEL_SERVICE, "retry_timeout", "retryTimeout", false},
        {MODEL_SERVICE, "retry_timeout_ms", "retryTimeout", true},
        {MODEL_SERVICE, "retryTimeoutMs", "retryTimeout", true},
        {MODEL_MODULE, "Limits.CPU_MS", "limits.cpu", true},
        {MODEL_ROUTE, "stripPaths", NULL, false},
        {MODEL_ROUTE, "strip", NULL, false},
        {MODEL_ROUTE, "", NULL, false},
        {MODEL_ROUTE, "_", NULL, false},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct str written = str_of(rows[i].written);
        const struct fields_field *f = fields_find(rows[i].kind, written, MODEL_FROM_API);
        assert_true((f == NULL) == (rows[i].name == NULL));
        if (f != NULL) {
            assert_string_equal(f->name, rows[i].name);
            assert_true(fields_is_alias(f, written) == rows[i].is_alias);
        }
    }
}

static void test_enum_choices(void **state)
{
    (void)state;
    const struct fields_field *f = fields_find(MODEL_MODULE, STR("moduleType"), MODEL_FROM_API);
    assert_string_equal(fields_choice_text(f, MODEL_MODULE_TYPESCRIPT), "typescript");
    assert_string_equal(fields_choice_text(f, MODEL_MODULE_JAVASCRIPT), "javascript");
    assert_string_equal(fields_choice_text(f, 99), "");
}

static void assert_role(const json_t *expected, enum model_kind kind, unsigned roles)
{
    json_t *names = fields_names(kind, roles);
    assert_true(json_equal(names, expected));
    json_decref(names);
}

static void test_roles(void **state)
{
    (void)state;
    static const enum model_kind kinds[] = {MODEL_ROUTE, MODEL_NAMESPACE, MODEL_DOMAIN,
                                            MODEL_LISTENER};
    for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
        const struct fields_table t = fields_of(kinds[k]);
        for (size_t i = 0; i < t.n; i++) {
            if (t.v[i].role == 0)
                fail_msg("%s.%s has no role", model_kind_name(kinds[k]), t.v[i].name);
        }
    }
    json_t *file = json_load_file("tests/vectors/field_roles.json", 0, NULL);
    assert_role(json_object_get(file, "matches"), MODEL_ROUTE, FIELDS_MATCHES);
    assert_role(json_object_get(file, "limits"), MODEL_ROUTE, FIELDS_LIMITS);
    assert_role(json_object_get(file, "trusts"), MODEL_LISTENER, FIELDS_TRUSTS);
    json_decref(file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tables_are_consistent),
        cmocka_unit_test(test_other_fields_are_stored_only_if_set),
        cmocka_unit_test(test_new_fields_need_a_newer_store),
        cmocka_unit_test(test_names_by_source),
        cmocka_unit_test(test_spellings),
        cmocka_unit_test(test_roles),
        cmocka_unit_test(test_enum_choices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
