#include "base/container.h"
#include "policy/policy_refresh.h"
#include "testing.h"

enum { NOW_MS = 1000000, INTERVAL_MS = 600000, UNTIL_MS = NOW_MS + 40000 };

static void test_classify(void **state)
{
    (void)state;
    static const struct {
        const char *error; /* NULL: the body is not JSON */
        uint16_t status;
        enum policy_refresh_outcome outcome;
    } rows[] = {
        {"", 200, POLICY_REFRESH_GRANTED},
        {"bad_refresh_token", 200, POLICY_REFRESH_REJECTED},
        {"invalid_grant", 400, POLICY_REFRESH_REJECTED},
        {"unauthorized_client", 400, POLICY_REFRESH_REJECTED},
        {"invalid_grant", 401, POLICY_REFRESH_REJECTED},
        {"access_denied", 403, POLICY_REFRESH_REJECTED},
        {"not_found", 404, POLICY_REFRESH_REJECTED},
        {NULL, 400, POLICY_REFRESH_REJECTED},
        {NULL, 0, POLICY_REFRESH_OUTAGE},
        {NULL, 200, POLICY_REFRESH_OUTAGE},
        {NULL, 404, POLICY_REFRESH_OUTAGE},
        {"invalid_client", 400, POLICY_REFRESH_OUTAGE},
        {"temporarily_unavailable", 400, POLICY_REFRESH_OUTAGE},
        {"unauthorized_client", 401, POLICY_REFRESH_OUTAGE},
        {"timeout", 408, POLICY_REFRESH_OUTAGE},
        {"invalid_grant", 429, POLICY_REFRESH_OUTAGE},
        {"invalid_grant", 500, POLICY_REFRESH_OUTAGE},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        json_t *body = rows[i].error != NULL ? json_pack("{s:s}", "error", rows[i].error) : NULL;
        if (policy_refresh_classify(rows[i].status, body) != rows[i].outcome)
            fail_msg("row %zu", i);
        json_decref(body);
    }
}

static void test_lease(void **state)
{
    (void)state;
    json_t *session = json_pack("{s:i}", "checkedAt", 1);
    assert_int_equal(policy_refresh_lease_end_ms(session), 0);
    policy_refresh_take_lease(session, "me", UNTIL_MS);
    assert_str(policy_refresh_holder(session), "me");
    assert_int_equal(policy_refresh_lease_end_ms(session), UNTIL_MS);
    assert_true(policy_refresh_due_ms(session, INTERVAL_MS) <= NOW_MS);
    policy_refresh_postpone(session, NOW_MS);
    assert_str(policy_refresh_holder(session), "");
    assert_int_equal(policy_refresh_due_ms(session, INTERVAL_MS), NOW_MS + POLICY_REFRESH_RETRY_MS);
    policy_refresh_succeed(session, NOW_MS);
    assert_int_equal(policy_refresh_due_ms(session, INTERVAL_MS), NOW_MS + INTERVAL_MS);
    json_decref(session);
}

/* Such a node refreshes at checkedAt plus the interval, and then sets only checkedAt. */
static void test_nodes_of_format_4(void **state)
{
    (void)state;
    json_t *session = json_pack("{s:i}", "checkedAt", 1);
    policy_refresh_take_lease(session, "me", UNTIL_MS);
    assert_true(json_integer_value(json_object_get(session, "checkedAt")) + POLICY_REFRESH_MIN_MS >=
                UNTIL_MS);
    (void)json_object_set_new(session, "checkedAt", json_integer(UNTIL_MS));
    assert_str(policy_refresh_holder(session), "");
    assert_int_equal(policy_refresh_due_ms(session, INTERVAL_MS), UNTIL_MS + INTERVAL_MS);
    json_decref(session);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_classify),
        cmocka_unit_test(test_lease),
        cmocka_unit_test(test_nodes_of_format_4),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
