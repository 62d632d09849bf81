#include "http/quic/quic_token.h"
#include "testing.h"

static const uint8_t secret[QUIC_SERVER_SECRET_SIZE] = {1};
static const uint8_t other_secret[QUIC_SERVER_SECRET_SIZE] = {2};
static const ngtcp2_cid id = {QUIC_SERVER_ID_SIZE, {1}};
static const ngtcp2_cid other_id = {QUIC_SERVER_ID_SIZE, {2}};
static const ngtcp2_cid original = {NGTCP2_MAX_CIDLEN, {3}};
static const struct quic_token_scope issued = {secret, {{1}}, &id, 5000};

static void a_retry_token_is_bound_to_its_scope(void **state)
{
    (void)state;
    const struct {
        struct quic_token_scope scope;
        enum quic_token_result result;
    } rows[] = {
        {{secret, {{1}}, &id, 4999}, QUIC_TOKEN_VALID}, /* another process's clock is cached */
        {{secret, {{1}}, &id, 5000 + QUIC_TOKEN_RETRY_MS}, QUIC_TOKEN_VALID},
        {{secret, {{1}}, &id, 5001 + QUIC_TOKEN_RETRY_MS}, QUIC_TOKEN_INVALID},
        {{other_secret, {{1}}, &id, 5000}, QUIC_TOKEN_INVALID},
        {{secret, {{2}}, &id, 5000}, QUIC_TOKEN_INVALID},
        {{secret, {{1}}, &other_id, 5000}, QUIC_TOKEN_INVALID},
    };
    uint8_t token[QUIC_TOKEN_RETRY_MAX];
    const size_t len = quic_token_write_retry(&issued, &original, token);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        ngtcp2_cid found = {0};
        assert_int_equal(quic_token_read_retry(&rows[i].scope, token, len, &found), rows[i].result);
        assert_int_equal(ngtcp2_cid_eq(&found, &original) != 0, rows[i].result == QUIC_TOKEN_VALID);
    }
}

static void a_changed_retry_token_is_not_valid(void **state)
{
    (void)state;
    uint8_t token[QUIC_TOKEN_RETRY_MAX];
    ngtcp2_cid found;
    const size_t len = quic_token_write_retry(&issued, &original, token);
    for (size_t i = 0; i < len; i++) {
        assert_int_not_equal(quic_token_read_retry(&issued, token, i, &found), QUIC_TOKEN_VALID);
        token[i] ^= 1;
        assert_int_equal(quic_token_read_retry(&issued, token, len, &found),
                         i < 4 ? QUIC_TOKEN_NONE : QUIC_TOKEN_INVALID);
        token[i] ^= 1;
    }
}

static void a_reset_token_depends_on_secret_and_id(void **state)
{
    (void)state;
    uint8_t first[NGTCP2_STATELESS_RESET_TOKENLEN];
    uint8_t second[NGTCP2_STATELESS_RESET_TOKENLEN];
    quic_token_for_reset(secret, id.data, first);
    quic_token_for_reset(secret, id.data, second);
    assert_memory_equal(first, second, sizeof(first));
    quic_token_for_reset(secret, other_id.data, second);
    assert_memory_not_equal(first, second, sizeof(first));
    quic_token_for_reset(other_secret, id.data, second);
    assert_memory_not_equal(first, second, sizeof(first));
}

static const struct CMUnitTest tests[] = {
    cmocka_unit_test(a_retry_token_is_bound_to_its_scope),
    cmocka_unit_test(a_changed_retry_token_is_not_valid),
    cmocka_unit_test(a_reset_token_depends_on_secret_and_id),
};

int main(void)
{
    return cmocka_run_group_tests(tests, NULL, NULL);
}
