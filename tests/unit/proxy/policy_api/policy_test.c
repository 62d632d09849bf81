#include "config/model/model.h"
#include "core/base/container.h"
#include "core/codec/json/json.h"
#include "proxy/policies/access/access_config.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policy_api/policy.h"
#include "testing.h"

static json_t *parse(const char *text)
{
    json_t *json = text != NULL ? json_text_parse(str_of(text), NULL) : NULL;
    assert_true(text == NULL || json != NULL);
    return json;
}

/* A route's section replaces or disables that of its namespace. Those of headers and access add up. */
static void test_section_inheritance(void **state)
{
    (void)state;
    static const struct {
        const char *ns;
        const char *route;
        const char *expected; /* NULL: no policies */
    } rows[] = {
        {NULL, NULL, NULL},
        {"{}", "{}", NULL},
        {"{\"access\":{\"deny\":[\"::1\"]}}", NULL, "{\"access\":{\"deny\":[\"::1\"]}}"},
        {"{\"access\":{\"deny\":[\"::1\"]}}", "{\"access\":false}", NULL},
        {"{\"access\":{\"deny\":[\"::1\"]}}", "{\"access\":{\"allow\":[\"::2\"]}}",
         "{\"access\":{\"allow\":[\"::2\"],\"deny\":[\"::1\"]}}"},
        {"{\"access\":{\"allow\":[\"::3\"],\"deny\":[\"::1\"]}}",
         "{\"access\":{\"deny\":[\"::2\"]}}",
         "{\"access\":{\"allow\":[\"::3\"],\"deny\":[\"::1\",\"::2\"]}}"},
        {"{\"headers\":{\"request\":{\"remove\":[\"A\",\"B\"]}}}",
         "{\"headers\":{\"request\":{\"set\":{\"a\":\"1\"}}}}",
         "{\"headers\":{\"request\":{\"remove\":[\"B\"],\"set\":{\"a\":\"1\"}}}}"},
        {"{\"access\":{\"deny\":[\"::1\"]}}", "{\"headers\":{}}",
         "{\"access\":{\"deny\":[\"::1\"]},\"headers\":{}}"},
        {NULL, "{\"cors\":false}", NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct model_namespace ns = {.policies = parse(rows[i].ns)};
        struct model_route route = {.policies = parse(rows[i].route)};
        json_t *expected = parse(rows[i].expected);
        struct policy *p = policy_create(&policy_table, &ns, &route);
        assert_int_equal(p == NULL, expected == NULL);
        assert_true(p == NULL || json_equal(p->source, expected));
        policy_unref(p);
        json_decref(expected);
        json_decref(ns.policies);
        json_decref(route.policies);
    }
}

static void test_ip_filter(void **state)
{
    (void)state;
    static const struct {
        const char *access;
        const char *client;
        bool admitted;
    } rows[] = {
        {"{\"allow\":[\"10.0.0.0/8\"]}", "10.1.2.3", true},
        {"{\"allow\":[\"10.0.0.0/8\"]}", "::ffff:10.1.2.3", true},
        {"{\"allow\":[\"10.0.0.0/8\"]}", "11.1.2.3", false},
        {"{\"allow\":[\"10.0.0.0/8\"]}", "", false},
        {"{\"deny\":[\"10.0.0.0/8\"]}", "11.1.2.3", true},
        {"{\"deny\":[\"10.0.0.0/8\"]}", "", false},
        {"{\"allow\":[\"10.0.0.0/8\"],\"deny\":[\"10.0.0.1\"]}", "10.0.0.1", false},
        {"{\"allow\":[\"10.0.0.0/8\"],\"deny\":[\"10.0.0.1\"]}", "10.0.0.2", true},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct model_namespace ns = {.policies =
                                         json_pack("{s:o}", "access", parse(rows[i].access))};
        struct policy *p = policy_create(&policy_table, &ns, NULL);
        if ((access_config_check_address(p->configs[POLICY_ID_ACCESS], str_of(rows[i].client)) ==
             ACCESS_CONFIG_ADMIT) != rows[i].admitted)
            fail_msg("%s of %s", rows[i].client, rows[i].access);
        policy_unref(p);
        json_decref(ns.policies);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_section_inheritance),
        cmocka_unit_test(test_ip_filter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
