#include "http/tls/tls_tickets.h"
#include "testing.h"

enum { NOON = 1800000000 };

static void keys_derive_from_secret_and_time(void **state)
{
    (void)state;
    struct tls_tickets one = {.secret = "one", .len = 3};
    struct tls_tickets two = {.secret = "two", .len = 3};
    struct tls_ticket_key a;
    struct tls_ticket_key b;
    tls_tickets_current(&one, NOON, &a);
    tls_tickets_current(&one, NOON, &b);
    assert_memory_equal(&a, &b, sizeof(a));
    tls_tickets_current(&two, NOON, &b);
    assert_memory_not_equal(&a, &b, sizeof(a));
    assert_memory_not_equal(a.cipher, a.mac, sizeof(a.mac));
}

static void old_keys_are_accepted_for_a_while(void **state)
{
    (void)state;
    static const struct {
        int periods; /* how far the reader's clock is ahead of the writer's */
        bool accepted;
        bool old;
    } rows[] = {{-2, false, false}, {-1, true, false}, {0, true, false},
                {1, true, true},    {2, true, true},   {3, false, false}};
    struct tls_tickets t = {.secret = "one", .len = 3};
    struct tls_ticket_key sealed;
    tls_tickets_current(&t, NOON, &sealed);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct tls_ticket_key found;
        bool old = false;
        const int64_t now = NOON + (int64_t)rows[i].periods * TLS_TICKETS_PERIOD_S;
        assert_int_equal(tls_tickets_find(&t, now, sealed.name, &found, &old), rows[i].accepted);
        if (rows[i].accepted) {
            assert_memory_equal(&found, &sealed, sizeof(found));
            assert_int_equal(old, rows[i].old);
        }
    }
    /* The same key is derived again after others have filled the cache. */
    struct tls_ticket_key again;
    tls_tickets_current(&t, NOON, &again);
    assert_memory_equal(&again, &sealed, sizeof(again));
}

static void a_branch_has_other_keys(void **state)
{
    (void)state;
    struct tls_tickets tcp = {.secret = "one", .len = 3};
    struct tls_tickets quic;
    struct tls_tickets again;
    struct tls_ticket_key sealed;
    struct tls_ticket_key found;
    bool old = false;
    tls_tickets_branch(&tcp, STR("quic"), &quic);
    tls_tickets_branch(&tcp, STR("quic"), &again);
    tls_tickets_current(&quic, NOON, &sealed);
    assert_true(tls_tickets_find(&again, NOON, sealed.name, &found, &old));
    assert_false(tls_tickets_find(&tcp, NOON, sealed.name, &found, &old));
}

static const struct CMUnitTest tests[] = {
    cmocka_unit_test(a_branch_has_other_keys),
    cmocka_unit_test(keys_derive_from_secret_and_time),
    cmocka_unit_test(old_keys_are_accepted_for_a_while),
};

int main(void)
{
    return cmocka_run_group_tests(tests, NULL, NULL);
}
