#include "http/quic/h3_body.h"
#include "testing.h"

enum { TOTAL = 1 << 20, STEPS = 4000 };

static uint8_t byte_at(size_t offset)
{
    return (uint8_t)(offset % 251);
}

static size_t below(uint32_t *seed, size_t n)
{
    *seed = *seed * 1664525 + 1013904223;
    return (*seed >> 8) % n;
}

/* Taken bytes come in order, and stay in place until they are acknowledged. */
static void random_steps_keep_the_bytes(void **state)
{
    (void)state;
    static char source[TOTAL];
    static const uint8_t *places[TOTAL];
    struct h3_body b = {0};
    uint32_t seed = 1;
    size_t added = 0;
    size_t taken = 0;
    size_t acked = 0;
    for (size_t i = 0; i < TOTAL; i++)
        source[i] = (char)byte_at(i);
    for (size_t step = 0; step < STEPS; step++) {
        const size_t size = 1 + below(&seed, step % 200 == 0 ? 80000 : 300);
        if (below(&seed, 2) == 0 && added + size <= TOTAL) {
            h3_body_add(&b, (struct str){source + added, size});
            added += size;
        }
        uint8_t *at = NULL;
        const size_t n = b.unsent > 0 ? h3_body_take(&b, 1 + below(&seed, 3000), &at) : 0;
        for (size_t i = 0; i < n; i++)
            places[taken++] = at + i;
        const size_t done = below(&seed, 3) == 0 ? b.unacked : below(&seed, b.unacked + 1);
        for (size_t i = 0; i < done; i++, acked++)
            assert_int_equal(*places[acked], byte_at(acked));
        h3_body_acknowledge(&b, done);
        assert_int_equal(b.unsent, added - taken);
        assert_int_equal(b.unacked, taken - acked);
    }
    assert_true(acked > TOTAL / 4);
    h3_body_finish(&b);
}

static void an_acknowledged_body_holds_no_memory(void **state)
{
    (void)state;
    struct h3_body b = {0};
    uint8_t *at = NULL;
    h3_body_add(&b, STR("data: 1\n\n"));
    h3_body_acknowledge(&b, h3_body_take(&b, SIZE_MAX, &at));
    assert_null(b.first);
}

static const struct CMUnitTest tests[] = {
    cmocka_unit_test(random_steps_keep_the_bytes),
    cmocka_unit_test(an_acknowledged_body_holds_no_memory),
};

int main(void)
{
    return cmocka_run_group_tests(tests, NULL, NULL);
}
