#include "core/base/container.h"
#include "core/base/mem.h"
#include "state/change/change_secrets.h"
#include "state/commit/active_key.h"
#include "state/commit/state_machine.h"
#include "state/store/store_encryption.h"
#include "state/store/store_temp.h"
#include "testing.h"

#define ONE    "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
#define TWO    "ff0102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
#define SECRET STR("secret\0ns\0s")
#define VALUE  STR("{\"data\":\"x\"}")

enum { MAP = 64 * 1024 * 1024 };

struct fixture {
    char dir[STORE_TEMP_SIZE];
    struct store *store;
    struct keyring keys;
    uint64_t changes;
};

static int setup(void **state)
{
    struct fixture *f = mem_alloc(sizeof(*f));
    store_temp_create(f->dir);
    *state = f;
    assert_int_equal(keyring_parse(STR(ONE "," TWO), &f->keys, NULL), ERR_OK);
    assert_int_equal(store_open(f->dir, STORE_READ_WRITE, MAP, &f->store, NULL), ERR_OK);
    store_set_keys(f->store, &f->keys, change_secrets_in_value);
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    store_close(f->store);
    store_temp_remove(f->dir);
    free(f);
    return 0;
}

static enum err_code put(struct fixture *f, enum store_table table, struct str key,
                         struct str value)
{
    char id[STR_DIGITS_MAX];
    struct store_write *w = NULL;
    struct state_machine machine;
    struct state_machine_outcome outcome;
    struct err e = {0};
    const struct engine_op op = {.type = ENGINE_PUT, .table = table, .key = key, .value = value};
    const struct engine_proposal p = {
        .id = str_from_u64(++f->changes, id), .ops = &op, .op_count = 1};
    assert_int_equal(store_write_begin(f->store, &w, &e), ERR_OK);
    state_machine_begin(&machine, w);
    const enum err_code code = state_machine_execute(&machine, &p, &outcome, &e);
    if (code != ERR_OK) {
        store_write_abort(w);
        return code;
    }
    assert_int_equal(store_put_number(w, STR("revision"), machine.revision, &e), ERR_OK);
    return store_write_commit(w, &e);
}

/* Checks that the value reads as text, and is stored under that key id. */
static void expect(struct fixture *f, enum store_table table, struct str key, struct str text,
                   const char *id)
{
    struct store_read *r = NULL;
    struct str value = {0};
    assert_int_equal(store_read_begin(f->store, &r, NULL), ERR_OK);
    assert_true(store_get(r, table, key, &value) && str_ends(value, text));
    const size_t head = value.len - text.len;
    (void)store_read_set_decrypting(r, false);
    assert_true(store_get(r, table, key, &value));
    assert_true(str_eq(keyring_id_of(str_skip(value, head)), str_of(id)));
    store_read_close(r);
}

static void converts_every_place_of_a_secret(void **state)
{
    struct fixture *f = *state;
    const struct keyring_id ids[] = {f->keys.v[0].id, f->keys.v[1].id, {""}};
    const struct str entries[] = {STR("entry\0\0session a"), STR("entry\0\0account a"),
                                  STR("entry\0\0certificate a")};
    assert_int_equal(put(f, STORE_RESOURCES, SECRET, VALUE), ERR_OK);
    assert_int_equal(put(f, STORE_RESOURCES, SECRET, VALUE), ERR_OK);
    assert_int_equal(put(f, STORE_RESOURCES, STR("domain\0ns\0d"), STR("{\"key\":\"\"}")), ERR_OK);
    assert_int_equal(put(f, STORE_META, STR("init\0secret\0ns\0s"), STR("hash")), ERR_OK);
    for (size_t k = 0; k < ARRAY_LEN(entries); k++)
        assert_int_equal(put(f, STORE_ENTRIES, entries[k], STR("\0\0\0\0\0\0\0\0{}")), ERR_OK);
    for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
        const char *id = ids[i].text;
        assert_int_equal(active_key_set(f->store, &ids[i], true, NULL), ERR_OK);
        expect(f, STORE_RESOURCES, SECRET, VALUE, id);
        expect(f, STORE_META, STR("was\0secret\0ns\0s\0\0\0\0\0\0\0\0\2"), VALUE, id);
        expect(f, STORE_META, STR("init\0secret\0ns\0s"), STR("hash"), id);
        expect(f, STORE_RESOURCES, STR("domain\0ns\0d"), STR("{\"key\":\"\"}"), "");
        for (size_t k = 0; k < ARRAY_LEN(entries); k++)
            expect(f, STORE_ENTRIES, entries[k], STR("{}"), id);
    }
}

static void a_wide_record_covers_passwords_and_records(void **state)
{
    struct fixture *f = *state;
    const struct str user = STR("document\0ns\0c\0user:ada");
    const struct str other = STR("document\0ns\0c\0ada");
    const struct str password = STR("{\"data\":{\"password\":\"hash\"}}");
    const struct str record = STR("init\0record\0secret\0ns\0s\0file");
    const struct str earlier = STR("owner\0\0\0\0\0\0\0\0\4init\0record\0secret\0ns\0s\0file");
    const struct keyring_id ids[] = {f->keys.v[0].id, f->keys.v[0].id, f->keys.v[1].id, {""}};
    assert_int_equal(active_key_set(f->store, &ids[0], false, NULL), ERR_OK);
    assert_int_equal(put(f, STORE_DOCUMENTS, user, password), ERR_OK);
    assert_int_equal(put(f, STORE_DOCUMENTS, other, password), ERR_OK);
    assert_int_equal(put(f, STORE_RESOURCES, SECRET, VALUE), ERR_OK);
    assert_int_equal(put(f, STORE_META, earlier, STR("{\"id\":\"a\"}")), ERR_OK);
    assert_int_equal(put(f, STORE_META, record, STR("{\"id\":\"b\"}")), ERR_OK);
    for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
        const char *id = i > 0 ? ids[i].text : "";
        assert_int_equal(active_key_set(f->store, &ids[i], i > 0, NULL), ERR_OK);
        expect(f, STORE_DOCUMENTS, user, password, id);
        expect(f, STORE_DOCUMENTS, other, password, "");
        expect(f, STORE_META, record, STR("{\"id\":\"b\"}"), id);
        expect(f, STORE_META, earlier, STR("{\"id\":\"a\"}"), id);
    }
}

static void converts_a_proposal_from_before_the_rotation(void **state)
{
    struct fixture *f = *state;
    struct str old = {0};
    struct keyring only_new = {.n = 1, .v = {f->keys.v[1]}};
    assert_int_equal(active_key_set(f->store, &f->keys.v[0].id, true, NULL), ERR_OK);
    assert_int_equal(store_encryption_prepare(f->store, STORE_RESOURCES, SECRET, VALUE, &old, NULL),
                     ERR_OK);
    assert_true(str_eq(keyring_id_of(old), str_of(f->keys.v[0].id.text)));
    assert_int_equal(active_key_set(f->store, &f->keys.v[1].id, true, NULL), ERR_OK);
    assert_int_equal(put(f, STORE_RESOURCES, SECRET, old), ERR_OK);
    expect(f, STORE_RESOURCES, SECRET, VALUE, f->keys.v[1].id.text);
    store_set_keys(f->store, &only_new, change_secrets_in_value);
    assert_int_equal(put(f, STORE_RESOURCES, SECRET, old), ERR_UNAVAILABLE);
    assert_int_equal(active_key_set(f->store, &f->keys.v[0].id, true, NULL), ERR_UNAVAILABLE);
    expect(f, STORE_RESOURCES, SECRET, VALUE, f->keys.v[1].id.text);
    str_free(old);
}

static void does_not_decrypt_the_value_of_another_resource(void **state)
{
    struct fixture *f = *state;
    struct store_read *r = NULL;
    struct str encrypted = {0};
    struct str value = {0};
    assert_int_equal(active_key_set(f->store, &f->keys.v[0].id, true, NULL), ERR_OK);
    assert_int_equal(
        store_encryption_prepare(f->store, STORE_RESOURCES, SECRET, VALUE, &encrypted, NULL),
        ERR_OK);
    assert_int_equal(put(f, STORE_RESOURCES, STR("secret\0other\0s"), encrypted), ERR_OK);
    assert_int_equal(store_read_begin(f->store, &r, NULL), ERR_OK);
    /* The node has the key, so the value counts as damaged. */
    assert_false(store_get(r, STORE_RESOURCES, STR("secret\0other\0s"), &value));
    assert_int_equal(value.len, 0);
    assert_int_equal(store_read_end(r, NULL), ERR_IO);
    assert_int_equal(active_key_set(f->store, &f->keys.v[1].id, true, NULL), ERR_OK);
    str_free(encrypted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(converts_every_place_of_a_secret, setup, teardown),
        cmocka_unit_test_setup_teardown(a_wide_record_covers_passwords_and_records, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(converts_a_proposal_from_before_the_rotation, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(does_not_decrypt_the_value_of_another_resource, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
