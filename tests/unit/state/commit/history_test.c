#include "core/base/mem.h"
#include "state/commit/history.h"
#include "state/store/store_temp.h"
#include "testing.h"

enum { MAP = 64 * 1024 * 1024, SHOWN = 256 };

struct fixture {
    char dir[STORE_TEMP_SIZE];
    struct store *store;
    uint64_t revision;
};

static int setup(void **state)
{
    struct fixture *f = mem_alloc(sizeof(*f));
    store_temp_create(f->dir);
    *state = f;
    return store_open(f->dir, STORE_READ_WRITE, MAP, &f->store, NULL) == ERR_OK ? 0 : -1;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    store_close(f->store);
    store_temp_remove(f->dir);
    free(f);
    return 0;
}

/* Puts text under key, or deletes it if NULL. Then compacts the history to first and bytes_max. */
static void change(struct fixture *f, struct str key, const char *text, uint64_t first,
                   uint64_t bytes_max)
{
    struct history h = {0};
    struct store_write *w = NULL;
    struct err e = {0};
    char value[64] = {0};
    const enum store_table table =
        str_starts(key, STR("document\0")) ? STORE_DOCUMENTS : STORE_RESOURCES;
    const struct engine_op op = {
        .type = text != NULL ? ENGINE_PUT : ENGINE_DELETE, .table = table, .key = key};
    assert_int_equal(store_write_begin(f->store, &w, &e), ERR_OK);
    assert_int_equal(history_record(&h, w, ++f->revision, &op, &e), ERR_OK);
    store_u64_key(f->revision, value);
    const int len = snprintf(value + STORE_U64_SIZE, 32, "%s", text != NULL ? text : "");
    const struct str all = {value, STORE_U64_SIZE + (size_t)len};
    assert_int_equal(
        text != NULL ? store_put(w, table, key, all, &e) : store_delete(w, table, key, &e), ERR_OK);
    assert_int_equal(history_end_change(&h, w, f->revision, &e), ERR_OK);
    assert_int_equal(store_put_number(w, STR("revision"), f->revision, &e), ERR_OK);
    assert_int_equal(history_compact(w, first, bytes_max, &e), ERR_OK);
    assert_int_equal(store_write_commit(w, &e), ERR_OK);
}

static struct store_read *begin_read(struct fixture *f)
{
    struct store_read *r = NULL;
    assert_int_equal(store_read_begin(f->store, &r, NULL), ERR_OK);
    return r;
}

/* expected is NULL if the key was absent. */
static void expect(struct fixture *f, struct str key, uint64_t revision, const char *expected)
{
    struct store_read *r = begin_read(f);
    struct str value = {0};
    const bool exists = history_get(r, key, revision, &value);
    assert_int_equal(exists, expected != NULL);
    if (exists)
        assert_str(store_value_json(value), expected);
    store_read_close(r);
}

static bool add_key(void *user, struct str key)
{
    char *shown = user;
    const size_t len = strlen(shown);
    (void)snprintf(shown + len, SHOWN - len, "%c ", key.p[key.len - 1]);
    return true;
}

#define A STR("route\0default\0a")
#define B STR("route\0default\0b")

static void test_old_values(void **state)
{
    struct fixture *f = *state;
    change(f, A, "1", 0, MAP);
    change(f, B, "2", 0, MAP);
    change(f, A, "3", 0, MAP);
    change(f, A, NULL, 0, MAP);
    change(f, A, "5", 0, MAP);
    static const char *const expected[] = {NULL, "1", "1", "3", NULL, "5"};
    for (uint64_t i = 0; i < 6; i++)
        expect(f, A, i, expected[i]);
    expect(f, B, 1, NULL);
    expect(f, B, 4, "2");

    /* Memberships and documents have no history. */
    change(f, STR("member\0route\0default\0b"), "6", 0, MAP);
    change(f, STR("document\0default\0c\0001"), "7", 0, MAP);
    char shown[SHOWN] = "";
    struct store_read *r = begin_read(f);
    for (uint64_t i = 1; i < 8; i++)
        history_each(r, i, add_key, shown);
    assert_string_equal(shown, "a b a a a ");
    assert_true(history_has(r, A, 4));
    assert_false(history_has(r, A, 2));
    assert_int_equal(history_first(r), 1);
    store_read_close(r);
}

static void expect_retained(struct fixture *f, uint64_t first, size_t count)
{
    struct store_read *r = begin_read(f);
    assert_int_equal(history_first(r), first);
    assert_int_equal(store_count(r, STORE_META, STR("was\0")), count);
    assert_int_equal(store_count(r, STORE_META, STR("wrote\0")), count);
    store_read_close(r);
}

static void test_compaction(void **state)
{
    struct fixture *f = *state;
    for (int i = 0; i < 10; i++)
        change(f, A, i % 2 == 0 ? "even" : "odd!", 0, MAP);
    change(f, A, "last", 9, MAP);
    expect_retained(f, 9, 3);
    expect(f, A, 8, "odd!");
    change(f, A, "more", 9, 30); /* an old value has 12 bytes, with its revision */
    expect_retained(f, 11, 2);
    expect(f, A, 10, "odd!");
    struct store_write *w = NULL;
    struct err e = {0};
    assert_int_equal(store_write_begin(f->store, &w, &e), ERR_OK);
    assert_int_equal(history_clear(w, &e), ERR_OK);
    assert_int_equal(store_write_commit(w, &e), ERR_OK);
    expect_retained(f, 13, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_old_values, setup, teardown),
        cmocka_unit_test_setup_teardown(test_compaction, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
