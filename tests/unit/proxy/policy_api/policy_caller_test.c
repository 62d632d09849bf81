#include "config/model/routes/rate.h"
#include "core/base/container.h"
#include "core/codec/json/json.h"
#include "core/codec/json/json_view.h"
#include "proxy/policy_api/policy_caller.h"
#include "testing.h"

enum { NOW_MS = 1000 };

static struct policy_caller *from_document(struct str by, struct str id, const char *document)
{
    return policy_caller_from_credential(by, id, json_view_find(str_of(document), STR("data")),
                                         STR(""), NOW_MS);
}

static void test_caller_from_document(void **state)
{
    (void)state;
    static const struct {
        const char *document;
        const char *json; /* NULL: rejected */
    } rows[] = {
        {"{\"data\":{\"caller\":\"a\",\"groups\":[\"g\"],\"password\":\"$y$\"}}",
         "{\"id\":\"user:ada\",\"by\":\"basic\",\"name\":\"a\",\"groups\":[\"g\"],"
         "\"claims\":{\"caller\":\"a\",\"groups\":[\"g\"]}}"},
        {"{\"data\":{}}",
         "{\"id\":\"user:ada\",\"by\":\"basic\",\"name\":\"ada\",\"groups\":[],\"claims\":{}}"},
        {"{\"data\":{\"expires\":\"1970-01-01T00:00:00Z\"}}", NULL},
        {"{\"data\":{\"expires\":\"soon\"}}", NULL},
        {"{\"data\":{\"expires\":\"90d\"}}", NULL},
        {"{\"data\":{\"expires\":\"\"}}", NULL},
        {"{\"data\":{\"expires\":1}}", NULL},
        {"{\"data\":{\"expires\":\"1970-01-02\"}}",
         "{\"id\":\"user:ada\",\"by\":\"basic\",\"name\":\"ada\",\"groups\":[],"
         "\"claims\":{\"expires\":\"1970-01-02\"}}"},
        {"{\"data\":{\"expires\":\"1970-02-30\"}}", /* stored, so it counts as March 2 */
         "{\"id\":\"user:ada\",\"by\":\"basic\",\"name\":\"ada\",\"groups\":[],"
         "\"claims\":{\"expires\":\"1970-02-30\"}}"},
        {"{\"data\":{\"expires\":null}}",
         "{\"id\":\"user:ada\",\"by\":\"basic\",\"name\":\"ada\",\"groups\":[],"
         "\"claims\":{\"expires\":null}}"},
        {"{\"data\":[]}", NULL},
        {"{\"data\"", NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct arena memory;
        arena_init(&memory, 4096);
        struct policy_caller *c = from_document(STR("basic"), STR("user:ada"), rows[i].document);
        assert_int_equal(c == NULL, rows[i].json == NULL);
        if (c != NULL)
            assert_str(policy_caller_to_json(c, &memory), rows[i].json);
        policy_caller_unref(c);
        arena_finish(&memory);
    }
}

/* Modules can write unvalidated documents: the limit is clamped to what the proxy can count. */
static void test_rate_limits(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t limit;
    } rows[] = {{"5", 5}, {"2000000", RATE_REQUESTS_MAX}, {"-1", 0}, {"\"5\"", 0}, {"1.5", 0}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char text[64];
        (void)snprintf(text, sizeof(text), "{\"data\":{\"rateLimit\":%s}}", rows[i].text);
        struct policy_caller *c = from_document(STR("key"), STR("key:a"), text);
        assert_int_equal(c->rate_limit, rows[i].limit);
        policy_caller_unref(c);
    }
}

/* Groups are sent as one comma-separated string, so no group may look like two. */
static void test_groups_and_claims(void **state)
{
    (void)state;
    struct arena memory;
    arena_init(&memory, 4096);
    struct json_view claims;
    assert_true(
        json_view_open(&claims, STR("{\"iss\":\"https://i\",\"sub\":\"s\",\"scope\":\"read "
                                    "write\",\"roles\":[\"a\",\"b,admin\",7,\"c\"],\"n\":7}")));
    struct policy_caller *c = policy_caller_from_claims(STR("jwt"), &claims, "roles", false);
    json_t *wanted = json_pack("[s, s]", "x", "c");
    json_t *others = json_pack("[s]", "admin");
    assert_str(c->id, "jwt:https://i#s"); /* distinct from another issuer's "s" */
    assert_str(policy_caller_groups(c, &memory), "a,b%2Cadmin,c");
    assert_true(policy_caller_in_groups(c, wanted));
    assert_false(policy_caller_in_groups(c, others));
    assert_true(policy_caller_in_groups(c, NULL));
    assert_str(policy_caller_claim(c, STR("n"), &memory), "7");
    assert_str(policy_caller_claim(c, STR("name"), &memory), "s");
    assert_str(policy_caller_claim(c, STR("none"), &memory), "");
    policy_caller_unref(c);
    c = policy_caller_from_claims(STR("jwt"), &claims, "scope", false);
    assert_str(policy_caller_groups(c, &memory), "read,write");
    policy_caller_unref(c);
    json_decref(wanted);
    json_decref(others);
    arena_finish(&memory);
}

/* Escapes in a name do not get a claim past the rules for it. */
static void test_withheld_claims(void **state)
{
    (void)state;
    struct arena memory;
    struct json_view claims;
    arena_init(&memory, 4096);
    assert_true(json_view_open(
        &claims,
        STR(" { \"em\\u0061il\" : \"a@b\", \"sub\":\"\\u00e9\", \"a\\/b\":{\"c\":[1, 2]} }")));
    struct policy_caller *c = policy_caller_from_claims(STR("jwt"), &claims, "email", true);
    assert_str(c->id, "jwt:#\xc3\xa9");
    assert_str(c->claims, "{\"sub\":\"\\u00e9\",\"a\\/b\":{\"c\":[1, 2]}}");
    assert_str(policy_caller_groups(c, &memory), "");
    assert_str(policy_caller_claim(c, STR("email"), &memory), "");
    assert_str(policy_caller_claim(c, STR("a/b.c"), &memory), "[1,2]");
    policy_caller_unref(c);
    c = policy_caller_from_credential(STR("jwt"), STR("jwt:a"),
                                      STR("{\"token\":1,\"x\":2,\"password\":\"p\"}"),
                                      STR("{\"x\":3}"), NOW_MS);
    assert_str(c->claims, "{\"x\":2,\"token\":{\"x\":3}}");
    policy_caller_unref(c);
    arena_finish(&memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_caller_from_document),
        cmocka_unit_test(test_rate_limits),
        cmocka_unit_test(test_groups_and_claims),
        cmocka_unit_test(test_withheld_claims),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
