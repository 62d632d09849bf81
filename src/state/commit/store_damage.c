#include "state/commit/store_damage.h"

#include <jansson.h>

#include "core/base/buf.h"
#include "core/encryption/keyring.h"
#include "state/commit/history.h"
#include "state/commit/state_machine_op.h"
#include "state/store/store_checksum.h"

#define LOG_ENTRY "change log entry"
#define HISTORY   "history"

struct scan {
    store_checksum_fn fn;
    void *user;
    enum store_table table;
};

/* Tests only the syntax: an earlier release may have accepted what this one rejects. */
static bool report_malformed(void *user, struct str key, struct str value)
{
    const struct scan *s = user;
    const struct str text = store_value_json(value);
    json_error_t error;
    if (keyring_id_of(text).len > 0)
        return true;
    json_t *json = json_loadb(text.p, text.len,
                              JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, &error);
    if (json == NULL && json_error_code(&error) != json_error_stack_overflow &&
        json_error_code(&error) != json_error_null_byte_in_key)
        s->fn(s->user, s->table, key);
    json_decref(json);
    return true;
}

static bool report_entry(void *user, struct str key, struct str value)
{
    const struct scan *s = user;
    (void)value;
    s->fn(s->user, s->table, key);
    return true;
}

static void each_damaged(struct store_read *r, store_checksum_fn fn, void *user)
{
    const bool decrypts = store_read_set_decrypting(r, false);
    if (!store_checksum_is_sealed(r))
        store_each(r, STORE_RESOURCES, STR(""), STR(""), report_malformed,
                   &(struct scan){fn, user, STORE_RESOURCES});
    store_checksum_each_damaged(r, STORE_RESOURCES, fn, user);
    store_checksum_each_damaged(r, STORE_DOCUMENTS, fn, user);
    store_each_malformed(r, STORE_ENTRIES, report_entry, &(struct scan){fn, user, STORE_ENTRIES});
    store_each_malformed(r, STORE_LOG, report_entry, &(struct scan){fn, user, STORE_LOG});
    store_each_malformed(r, STORE_META, report_entry, &(struct scan){fn, user, STORE_META});
    (void)store_read_set_decrypting(r, decrypts);
}

static void report(void *user, enum store_table t, struct str key)
{
    store_checksum_report(user, t,
                          t == STORE_LOG    ? STR(LOG_ENTRY)
                          : t == STORE_META ? STR(HISTORY)
                                            : key);
}

enum err_code store_damage_check(struct store_read *r, struct err *e)
{
    struct err first = {0};
    each_damaged(r, report, &first);
    if (store_read_error(r, e) != ERR_OK)
        return ERR_IO;
    return first.code == ERR_OK ? ERR_OK : err_set(e, ERR_INVALID, "%s", first.msg);
}

enum err_code store_damage_find(struct store *s, const char **remedy, struct err *e)
{
    struct store_read *r = NULL;
    enum err_code code = store_read_begin(s, &r, e);
    if (code == ERR_OK && (code = store_damage_check(r, e)) != ERR_OK)
        *remedy = ". Restore a backup, or delete what is damaged with dgate-server --drop-damaged";
    if (store_read_end(r, e) == ERR_OK)
        return code;
    *remedy = "";
    return ERR_IO;
}

enum err_code store_damage_check_store(struct store *s, struct err *e)
{
    const char *remedy = "";
    struct err found = {0};
    const enum err_code rc = store_damage_find(s, &remedy, &found);
    return rc == ERR_OK ? rc : err_set(e, rc, "%s%s", found.msg, remedy);
}

struct dropping {
    struct state_machine machine;
    void (*fn)(const char *label);
};

/* A history with a gap would roll back to a state that never existed, so all of it goes. A damaged
 * list of a change's keys goes first, because clearing would follow it. */
static void drop_history(struct store_write *w, struct str key)
{
    if (str_starts(key, STR("was\0")))
        (void)!history_clear(w, NULL);
    (void)!store_delete(w, STORE_META, key, NULL);
    (void)!history_clear(w, NULL);
}

/* Without the hash of its entry, the server's file creates the resource again. A failed write fails
 * the commit. */
static void drop(void *user, enum store_table t, struct str key)
{
    struct dropping *d = user;
    char label[STORE_CHECKSUM_LABEL_SIZE];
    struct buf hash_key;
    struct err e = {0};
    const struct engine_op op = {.type = ENGINE_DELETE, .table = t, .key = key};
    if (t ==
        STORE_LOG) { /* the log is counted by its keys, and its readers skip what is not JSON */
        (void)!store_put(d->machine.w, t, key, STR("damaged"), &e);
        d->fn(LOG_ENTRY);
        return;
    }
    if (t == STORE_META) {
        drop_history(d->machine.w, key);
        d->fn(HISTORY);
        return;
    }
    (void)!state_machine_op_write(&d->machine, &op, &e);
    buf_init(&hash_key, STORE_KEY_MAX);
    if (buf_add(&hash_key, STR("init\0")) && buf_add(&hash_key, key))
        (void)!store_delete(d->machine.w, STORE_META, buf_str(&hash_key), &e);
    buf_finish(&hash_key);
    d->fn(store_checksum_label(key, label));
}

enum err_code store_damage_drop(struct store *s, void (*fn)(const char *label), struct err *e)
{
    struct store_write *w = NULL;
    struct store_read *r = NULL;
    struct dropping d = {.fn = fn};
    size_t removed = 0;
    enum err_code code = store_write_begin(s, &w, e);
    if (code == ERR_OK)
        code = store_read_begin(s, &r, e);
    if (code == ERR_OK) {
        state_machine_begin(&d.machine, w);
        each_damaged(r, drop, &d);
        code = store_delete_range(w, STORE_META, STR("place"), STR(""), &removed, e);
    }
    if (store_read_end(r, e) != ERR_OK)
        code = ERR_IO;
    if (code == ERR_OK)
        code = state_machine_write_format(&d.machine, e);
    if (code == ERR_OK)
        return store_write_commit(w, e);
    store_write_abort(w);
    return code;
}
