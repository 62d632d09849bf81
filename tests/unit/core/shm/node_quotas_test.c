#include <stdio.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "core/shm/node_quotas.h"
#include "testing.h"

/* A table of one set, and a store that has the same count for every key. */
struct world {
    struct node_quotas q;
    struct node_quotas_stored stored;
    bool is_unreadable;
    struct node_quotas_loader loader;
    char key[64];
    struct node_quotas_write writes[NODE_QUOTAS_WAYS];
};

static bool load(void *user, struct str key, uint64_t writer, struct node_quotas_stored *ret)
{
    const struct world *w = user;
    (void)key;
    (void)writer;
    *ret = w->stored;
    return !w->is_unreadable;
}

static int set_up(void **state)
{
    struct world *w = mem_alloc(sizeof(*w));
    const size_t size = (node_quotas_size(NODE_QUOTAS_WAYS) + 63) / 64 * 64;
    void *memory = aligned_alloc(64, size);
    if (memory == NULL)
        abort();
    node_quotas_attach(&w->q, memset(memory, 0, size), NODE_QUOTAS_WAYS, true);
    node_quotas_set_writer(&w->q, 2);
    w->loader = (struct node_quotas_loader){load, w};
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    free(w->q.header);
    free(w);
    return 0;
}

static struct node_quotas_booking booking(struct world *w, char ns, int caller)
{
    const int len = snprintf(w->key, sizeof(w->key), "%c%c%d", ns, 0, caller);
    return (struct node_quotas_booking){.key = {w->key, (size_t)len},
                                        .caller = STR("ada"),
                                        .per = NODE_QUOTAS_MONTH,
                                        .amount = 1,
                                        .limit = 100};
}

static struct node_quotas_result book(struct world *w, const struct node_quotas_booking *b)
{
    return node_quotas_book(&w->q, b, &w->loader);
}

static enum node_quotas_status take(struct world *w, char ns, int caller)
{
    const struct node_quotas_booking b = booking(w, ns, caller);
    return book(w, &b).status;
}

static size_t flush(struct world *w)
{
    node_quotas_begin_flush(&w->q);
    const size_t n = node_quotas_collect(&w->q, 0, &w->loader, w->writes);
    for (size_t i = 0; i < n; i++)
        node_quotas_confirm(&w->q, &w->writes[i].record);
    return n;
}

static void test_full_table_rejects_and_leaves_a_share(void **state)
{
    struct world *w = *state;
    for (int i = 0; i < NODE_QUOTAS_SHARE; i++)
        assert_int_equal(take(w, 'a', i), NODE_QUOTAS_OK);
    assert_int_equal(take(w, 'a', 99), NODE_QUOTAS_BUSY);
    for (int i = NODE_QUOTAS_SHARE; i < NODE_QUOTAS_WAYS; i++)
        assert_int_equal(take(w, 'b', i), NODE_QUOTAS_OK);
    assert_int_equal(take(w, 'c', 0), NODE_QUOTAS_BUSY);
    assert_int_equal(take(w, 'a', 0), NODE_QUOTAS_OK);
    assert_int_equal(flush(w), NODE_QUOTAS_WAYS);
    w->is_unreadable = true;
    assert_int_equal(take(w, 'c', 0), NODE_QUOTAS_BUSY);
    w->is_unreadable = false;
    w->stored.own.month = 60;
    w->stored.others.month = 39;
    assert_int_equal(take(w, 'c', 0), NODE_QUOTAS_OK);
    assert_int_equal(take(w, 'c', 0), NODE_QUOTAS_EXCEEDED);
}

static void test_full_namespace_begins_no_count(void **state)
{
    struct world *w = *state;
    const struct str prefix = node_quotas_prefix(STR("a\0may\0plan\0ada\0"));
    struct node_quotas_booking b = booking(w, 'a', 0);
    node_quotas_set_full(&w->q, &prefix, 1);
    b.key = STR("a\0may\0plan\0bob\0");
    assert_int_equal(book(w, &b).status, NODE_QUOTAS_FULL);
    b.key = STR("a\0june\0plan\0bob\0");
    assert_int_equal(book(w, &b).status, NODE_QUOTAS_OK);
    b.key = STR("b\0may\0plan\0bob\0");
    assert_int_equal(book(w, &b).status, NODE_QUOTAS_OK);
    w->stored.exists = true;
    b.key = STR("a\0may\0plan\0ada\0");
    assert_int_equal(book(w, &b).status, NODE_QUOTAS_OK);
}

static void test_block_returns_with_the_stored_record(void **state)
{
    struct world *w = *state;
    struct node_quotas_booking b = booking(w, 'a', 0);
    b.block = 4;
    assert_false(book(w, &b).needs_flush);
    assert_true(book(w, &b).needs_flush);
    assert_int_equal(node_quotas_collect(&w->q, 0, &w->loader, w->writes), 1);
    assert_false(book(w, &b).needs_flush);
    assert_int_equal(book(w, &b).used, 4);
    assert_int_equal(book(w, &b).status, NODE_QUOTAS_BUSY);
    node_quotas_confirm(&w->q, &w->writes[0].record);
    node_quotas_confirm(&w->q, &w->writes[0].record);
    assert_int_equal(book(w, &b).used, 5);
    assert_int_equal(book(w, &b).used, 6);
    assert_int_equal(book(w, &b).status, NODE_QUOTAS_BUSY);
    assert_int_equal(flush(w), 1);
    assert_int_equal(flush(w), 0);
}

/* Stores the first collected write, without confirming it. */
static void commit(struct world *w)
{
    assert_int_equal(w->writes[0].revision, w->stored.revision);
    w->stored.own = w->writes[0].record.counts;
    w->stored.write_id = w->writes[0].record.write_id;
    w->stored.revision++;
    node_quotas_refresh(&w->q, STR(""), &w->loader);
}

/* Returns the month's sum of the one unstored slot. */
static int64_t collect(struct world *w)
{
    assert_int_equal(node_quotas_collect(&w->q, 0, &w->loader, w->writes), 1);
    return w->writes[0].record.counts.month;
}

/* Another run of this node has stored the sum, on the first day. */
static void store_foreign(struct world *w, int64_t sum, uint64_t write_id)
{
    w->stored.own = (struct node_quotas_counts){.month = sum, .hour = sum, .days = {sum}};
    w->stored.write_id = write_id;
    w->stored.revision++;
}

static void test_lost_record_is_written_again(void **state)
{
    struct world *w = *state;
    const struct node_quotas_booking b = booking(w, 'a', 0);
    w->stored.others.month = 10;
    assert_int_equal(book(w, &b).used, 11);
    assert_int_equal(book(w, &b).used, 12);
    assert_int_equal(flush(w), 1);
    commit(w);
    assert_int_equal(flush(w), 0);
    w->stored = (struct node_quotas_stored){.others.month = 10, .exists = true};
    node_quotas_refresh(&w->q, b.key, &w->loader);
    assert_int_equal(collect(w), 2);
}

static void test_bookings_move_on_top_of_a_newer_record(void **state)
{
    struct world *w = *state;
    struct node_quotas_booking b = booking(w, 'a', 0);
    store_foreign(w, 5, 7);
    b.hour_index = 24;
    b.amount = 30;
    assert_int_equal(book(w, &b).used, 35);
    b.mode = NODE_QUOTAS_CORRECT;
    b.amount = -27;
    assert_int_equal(book(w, &b).used, 8);
    assert_int_equal(collect(w), 8);
    store_foreign(w, 50, 0);
    const struct node_quotas_record *r = &w->writes[0].record;
    assert_true(node_quotas_collect_again(&w->q, r->version, &w->loader, &w->writes[0]));
    assert_int_equal(node_quotas_sum(&r->counts, NODE_QUOTAS_MONTH, 24), 53);
    assert_int_equal(node_quotas_sum(&r->counts, NODE_QUOTAS_DAY, 0), 50);
    assert_int_equal(node_quotas_sum(&r->counts, NODE_QUOTAS_DAY, 24), 3);
    assert_int_equal(node_quotas_sum(&r->counts, NODE_QUOTAS_HOUR, 24), 3);
    commit(w);
    node_quotas_confirm(&w->q, r);

    /* A clone goes on while this slot is idle. */
    store_foreign(w, 60, 8);
    node_quotas_refresh(&w->q, b.key, &w->loader);
    assert_int_equal(flush(w), 0);
    assert_int_equal(take(w, 'a', 0), NODE_QUOTAS_OK);
    assert_int_equal(collect(w), 61);
}

static void test_unconfirmed_write_counts_once(void **state)
{
    struct world *w = *state;
    assert_int_equal(take(w, 'a', 0), NODE_QUOTAS_OK);
    assert_int_equal(collect(w), 1);
    const struct node_quotas_write timed_out = w->writes[0];
    assert_int_equal(take(w, 'a', 0), NODE_QUOTAS_OK);
    assert_int_equal(collect(w), 2);
    w->writes[0] = timed_out;
    commit(w);
    assert_int_equal(collect(w), 2);
    store_foreign(w, 11, 7);
    assert_int_equal(collect(w), 12);
}

static void test_overlapping_flush_ends_the_retries(void **state)
{
    struct world *w = *state;
    assert_int_equal(take(w, 'a', 0), NODE_QUOTAS_OK);
    assert_int_equal(collect(w), 1);
    struct node_quotas_write loser = w->writes[0];
    assert_int_equal(flush(w), 1);
    commit(w);
    assert_int_equal(take(w, 'a', 0), NODE_QUOTAS_OK);
    assert_false(node_quotas_collect_again(&w->q, loser.record.version, &w->loader, &loser));
}

static void test_correction_goes_to_its_own_period(void **state)
{
    struct world *w = *state;
    struct node_quotas_booking b = booking(w, 'a', 0);
    b.per = NODE_QUOTAS_HOUR;
    b.amount = 50;
    b.hour_index = 23;
    assert_int_equal(book(w, &b).used, 50);
    b.hour_index = 24;
    assert_int_equal(book(w, &b).used, 50);
    b.mode = NODE_QUOTAS_CORRECT;
    b.amount = -20;
    b.hour_index = 23;
    assert_int_equal(book(w, &b).status, NODE_QUOTAS_OK);
    assert_int_equal(flush(w), 1);
    const struct node_quotas_counts *c = &w->writes[0].record.counts;
    assert_int_equal(node_quotas_sum(c, NODE_QUOTAS_HOUR, 24), 50);
    assert_int_equal(node_quotas_sum(c, NODE_QUOTAS_DAY, 23), 30);
    assert_int_equal(node_quotas_sum(c, NODE_QUOTAS_MONTH, 24), 80);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_full_table_rejects_and_leaves_a_share, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_block_returns_with_the_stored_record, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_full_namespace_begins_no_count, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_lost_record_is_written_again, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_bookings_move_on_top_of_a_newer_record, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_unconfirmed_write_counts_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_overlapping_flush_ends_the_retries, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_correction_goes_to_its_own_period, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
