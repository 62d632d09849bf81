#include "core/base/container.h"
#include "core/codec/http/front_proxy.h"
#include "testing.h"

static void test_classify(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        enum front_proxy_kind kind;
    } rows[] = {
        {"", FRONT_PROXY_NONE},
        {"Accept", FRONT_PROXY_NONE},
        {"Remote", FRONT_PROXY_NONE},
        {"cf-aig-cache-ttl", FRONT_PROXY_NONE},
        {"CF-Ray", FRONT_PROXY_NETWORK},
        {"Cf-Access-Authenticated-User-Email", FRONT_PROXY_USER},
        {"REMOTE_USER", FRONT_PROXY_USER},
        {"X.Forwarded.Email", FRONT_PROXY_USER},
        {"X-Forwarded-Server", FRONT_PROXY_NETWORK},
        {"X-Forwarded-Prefix", FRONT_PROXY_URL},
        {"X-Original-Forwarded-For", FRONT_PROXY_NETWORK},
        {"X-Goog-Authenticated-User-Email", FRONT_PROXY_USER},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_int_equal(front_proxy_classify(str_of(rows[i].name)), rows[i].kind);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_classify),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
