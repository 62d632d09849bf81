#include "state/change/stored_resource.h"
#include "state/store/store_temp.h"
#include "testing.h"

static char dir[STORE_TEMP_SIZE];
static struct store *store;
static struct store_read *snapshot;

static void put(struct store_write *w, enum store_table table, struct str key, const char *value)
{
    assert_int_equal(store_put(w, table, key, str_of(value), NULL), ERR_OK);
}

static int setup(void **state)
{
    struct store_write *w = NULL;
    (void)state;
    store_temp_create(dir);
    assert_int_equal(store_open(dir, STORE_READ_WRITE, 1 << 24, &store, NULL), ERR_OK);
    assert_int_equal(store_write_begin(store, &w, NULL), ERR_OK);
    put(w, STORE_RESOURCES, STR("namespace\0\0shop"), "n");
    put(w, STORE_RESOURCES, STR("route\0shop\0a"), "a");
    put(w, STORE_RESOURCES, STR("route\0shop\0b"), "b");
    put(w, STORE_RESOURCES, STR("route\0shops\0a"), "c");
    put(w, STORE_RESOURCES, STR("routes\0shop\0a"), "x");
    put(w, STORE_DOCUMENTS, STR("document\0shop\0key\0a"), "d");
    put(w, STORE_DOCUMENTS, STR("document\0shop\0keys\0a"), "e");
    assert_int_equal(store_write_commit(w, NULL), ERR_OK);
    assert_int_equal(store_read_begin(store, &snapshot, NULL), ERR_OK);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    store_read_close(snapshot);
    store_close(store);
    store_temp_remove(dir);
    return 0;
}

/* Returns the value's letter, or 0. */
static char get(enum model_kind kind, const char *ns, const char *collection, const char *name)
{
    const struct model_ref ref = {kind, str_of(ns), str_of(collection), str_of(name)};
    struct str value = {0};
    const bool found = stored_resource_get(snapshot, &ref, &value);
    assert_int_equal(stored_resource_exists(snapshot, &ref), found);
    return found ? value.p[0] : '\0';
}

static void test_get(void **state)
{
    char too_long[STORE_KEY_MAX + 1] = "";
    (void)state;
    memset(too_long, 'a', STORE_KEY_MAX);
    assert_int_equal(get(MODEL_NAMESPACE, "", "", "shop"), 'n');
    assert_int_equal(get(MODEL_ROUTE, "shop", "", "a"), 'a');
    assert_int_equal(get(MODEL_DOCUMENT, "shop", "keys", "a"), 'e');
    assert_int_equal(get(MODEL_SERVICE, "shop", "", "a"), 0);
    assert_int_equal(get(MODEL_ROUTE, "shops", "", "b"), 0);
    assert_int_equal(get(MODEL_ROUTE, "shop", "", ""), 0);
    assert_int_equal(get(MODEL_ROUTE, "shop", "", too_long), 0);
}

static bool add_value(void *user, struct str key, struct str value)
{
    (void)key;
    return buf_add(user, value);
}

/* With a NULL ns, it lists all namespaces. */
static void assert_lists(enum model_kind kind, const char *ns, const char *collection,
                         const char *expected)
{
    struct buf seen;
    buf_init(&seen, 16);
    if (ns != NULL) {
        const struct model_ref scope = {kind, str_of(ns), .collection = str_of(collection)};
        stored_resource_each(snapshot, &scope, add_value, &seen);
    } else {
        stored_resource_each_of_kind(snapshot, kind, add_value, &seen);
    }
    assert_string_equal(buf_cstr(&seen), expected);
    buf_finish(&seen);
}

static void test_each(void **state)
{
    (void)state;
    assert_lists(MODEL_ROUTE, "shop", "", "ab");
    assert_lists(MODEL_ROUTE, "", "", "");
    assert_lists(MODEL_ROUTE, NULL, "", "abc");
    assert_lists(MODEL_NAMESPACE, "", "", "n");
    assert_lists(MODEL_NAMESPACE, NULL, "", "n");
    assert_lists(MODEL_DOCUMENT, "shop", "key", "d");
    assert_lists(MODEL_DOCUMENT, "shop", "", "");
    assert_lists(MODEL_DOCUMENT, NULL, "", "de");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_get),
        cmocka_unit_test(test_each),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
