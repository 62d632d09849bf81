#include "core/codec/http/front_proxy.c" /* NOLINT(bugprone-suspicious-include) */
#include "testing.h"

static void test_classify(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        enum front_proxy_kind kind;
    } names[] = {
        {"", FRONT_PROXY_NONE},
        {"Accept", FRONT_PROXY_NONE},
        {"Remote", FRONT_PROXY_NONE},
        {"cf-aig-cache-ttl", FRONT_PROXY_NONE},
        {"CF-Ray", FRONT_PROXY_NETWORK},
        {"Cf-Access-Authenticated-User-Email", FRONT_PROXY_USER},
        {"REMOTE_USER", FRONT_PROXY_USER},
        {"X-User-Id", FRONT_PROXY_USER},
        {"X-Userinfo", FRONT_PROXY_USER},
        {"X-User-Agent", FRONT_PROXY_NONE},
        {"X.Forwarded.Email", FRONT_PROXY_USER},
        {"X-Forwarded-Server", FRONT_PROXY_NETWORK},
        {"X-Forwarded-Prefix", FRONT_PROXY_URL},
        {"X-Original-Forwarded-For", FRONT_PROXY_NETWORK},
        {"X-Goog-Authenticated-User-Email", FRONT_PROXY_USER},
    };
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        assert_int_equal(front_proxy_classify(str_of(names[i].name)), names[i].kind);
}

static void test_each_row_is_found(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_true(rows[i].prefix.len >= PREFIX_MIN);
        assert_true(i == 0 || strcmp(rows[i - 1].prefix.p, rows[i].prefix.p) < 0);
        assert_int_equal(front_proxy_classify(rows[i].prefix), rows[i].kind);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_classify),
        cmocka_unit_test(test_each_row_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
