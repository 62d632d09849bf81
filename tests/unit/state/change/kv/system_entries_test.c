/* System entries: written and read back, and hidden from module storage. */
#include "core/base/log.h"
#include "core/codec/json/json.h"
#include "core/io/peer.h"
#include "state/change/apply/change_storage.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/local_engine.h"
#include "state/store/store_temp.h"

enum { MAP = 64 * 1024 * 1024 };

static char dir[STORE_TEMP_SIZE];
static struct store *store;
static struct engine *engine;
static char applied_name[STORE_KEY_MAX + 1];

static void on_applied(void *user, const struct engine_applied *applied)
{
    struct str name = {0};
    (void)user;
    assert_int_equal(applied->key_count, 1);
    assert_false(system_entries_key_is(applied->keys[0].key, SYSTEM_ENTRIES_HTTP_CHALLENGE, &name));
    assert_true(system_entries_key_is(applied->keys[0].key, SYSTEM_ENTRIES_CERTIFICATE, &name));
    (void)snprintf(applied_name, sizeof(applied_name), "%.*s", STR_ARG(name));
}

static int setup(void **state)
{
    const struct local_engine_options o = {.log_keep = 10, .on_applied = on_applied};
    (void)peer_loop_setup(state);
    log_configure(&(struct log_setup){.level = LOG_OFF});
    store_temp_create(dir);
    return store_open(dir, STORE_READ_WRITE, MAP, &store, NULL) == ERR_OK &&
                   local_engine_create(loop, store, &o, &engine, NULL) == ERR_OK
               ? 0
               : -1;
}

static void on_closed(void *user)
{
    *(bool *)user = true;
}

static int teardown(void **state)
{
    bool closed = false;
    engine_close(engine, on_closed, &closed);
    until(closed);
    store_close(store);
    store_temp_remove(dir);
    return peer_loop_teardown(state);
}

static enum engine_outcome outcome;
static bool done;

static void on_done(void *user, const struct engine_result *result)
{
    (void)user;
    outcome = result->outcome;
    done = true;
}

static enum engine_outcome write_entry(struct system_entries_write w)
{
    done = false;
    w.kind = SYSTEM_ENTRIES_CERTIFICATE;
    w.name = STR("a");
    system_entries_write(engine, store, &w, on_done, NULL);
    until(done);
    return outcome;
}

static json_t *get(uint64_t *revision)
{
    struct store_read *read = NULL;
    assert_int_equal(store_read_begin(store, &read, NULL), ERR_OK);
    json_t *value = system_entries_get(read, SYSTEM_ENTRIES_CERTIFICATE, STR("a"), revision);
    store_read_close(read);
    return value;
}

static void written_and_read(void **state)
{
    (void)state;
    uint64_t revision = 0;
    json_t *value = json_pack("{s:s}", "cert", "x");
    assert_null(get(&revision));
    assert_int_equal(revision, 0);
    assert_int_equal(write_entry((struct system_entries_write){.value = value}), ENGINE_COMMITTED);
    assert_string_equal(applied_name, "a");
    json_t *found = get(&revision);
    assert_true(json_equal(found, value));
    json_decref(found);

    /* A guarded write with a stale revision fails. */
    assert_int_equal(write_entry((struct system_entries_write){.value = value, .guarded = true}),
                     ENGINE_CONFLICT);
    assert_int_equal(write_entry((struct system_entries_write){
                         .value = value, .guarded = true, .revision = revision}),
                     ENGINE_COMMITTED);
    assert_int_equal(write_entry((struct system_entries_write){0}), ENGINE_COMMITTED);
    assert_null(get(NULL));
    json_decref(value);
}

static void absent_after_expiry(void **state)
{
    (void)state;
    json_t *value = json_pack("{s:s}", "cert", "x");
    json_t *found = NULL;
    assert_int_equal(write_entry((struct system_entries_write){.value = value, .ttl_ms = 60000}),
                     ENGINE_COMMITTED);
    found = get(NULL);
    assert_non_null(found);
    json_decref(found);
    assert_int_equal(write_entry((struct system_entries_write){.value = value, .ttl_ms = 1}),
                     ENGINE_COMMITTED);
    until((found = get(NULL)) == NULL || (json_decref(found), false));
    json_decref(value);
}

static bool fail_on_any(void *user, json_t *item)
{
    (void)user;
    (void)item;
    fail();
    return false;
}

static void hidden_from_module_storage(void **state)
{
    (void)state;
    struct store_read *read = NULL;
    json_t *value = json_pack("{s:s}", "cert", "x");
    assert_int_equal(write_entry((struct system_entries_write){.value = value}), ENGINE_COMMITTED);
    assert_int_equal(store_read_begin(store, &read, NULL), ERR_OK);
    change_storage_each(read, fail_on_any, NULL);
    store_read_close(read);
    json_decref(value);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(written_and_read, setup, teardown),
        cmocka_unit_test_setup_teardown(absent_after_expiry, setup, teardown),
        cmocka_unit_test_setup_teardown(hidden_from_module_storage, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
