/* Store reads: snapshots, and the lookups of snapshots and write transactions (store.h). */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "state/store/store_check.h"
#include "state/store/store_checksum.h"
#include "state/store/store_env.h"
#include "state/store/store_payload.h"

enum err_code store_read_begin(struct store *s, struct store_read **ret, struct err *e)
{
    MDB_txn *txn = NULL;
    enum err_code code = store_env_begin(s, MDB_RDONLY, &txn, e);
    if (code != ERR_OK)
        return code;
    struct store_read *r = mem_alloc(sizeof(*r));
    *r = (struct store_read){.store = s, .txn = txn, .decrypts = true};
    *ret = r;
    return ERR_OK;
}

static void free_plaintexts(struct store_read *r)
{
    for (size_t i = 0; i < r->plaintexts.n; i++)
        str_free(r->plaintexts.v[i]);
    vec_finish(&r->plaintexts);
}

static void fail_read(struct store_read *r, const struct err *e)
{
    if (r->error != NULL)
        return;
    r->error = mem_alloc(sizeof(*r->error));
    *r->error = *e;
    if (r->sink != NULL)
        *r->sink = *e;
}

static void reset_read(struct store_read *r)
{
    if (r->txn != NULL) {
        mdb_txn_abort(r->txn);
        store_env_leave(r->store, 0);
    }
    free_plaintexts(r);
    free(r->error);
    r->txn = NULL;
    r->error = NULL;
}

enum err_code store_read_renew(struct store_read *r, struct err *e)
{
    struct err why = {0};
    reset_read(r);
    if (store_env_begin(r->store, MDB_RDONLY, &r->txn, &why) != ERR_OK)
        fail_read(r, &why);
    return store_read_error(r, e);
}

enum err_code store_read_error(const struct store_read *r, struct err *e)
{
    return r != NULL && r->error != NULL ? err_set(e, r->error->code, "%s", r->error->msg) : ERR_OK;
}

enum err_code store_read_end(struct store_read *r, struct err *e)
{
    const enum err_code code = store_read_error(r, e);
    store_read_close(r);
    return code;
}

void store_read_set_verifying(struct store_read *r)
{
    r->verifies = true;
}

void store_read_reject(struct store_read *r, struct str key)
{
    char label[STORE_CHECKSUM_LABEL_SIZE];
    struct err e = {0};
    (void)err_set(&e, ERR_IO, "the stored %s is damaged", store_checksum_label(key, label));
    fail_read(r, &e);
}

void store_read_set_sink(struct store_read *r, struct err *sink)
{
    r->sink = sink;
}

void store_read_close(struct store_read *r)
{
    if (r == NULL)
        return;
    reset_read(r);
    free(r);
}

/* --- reading --- */

/* A read of one table, in a snapshot or in a write transaction. */
struct access {
    struct store_read *read; /* NULL: it is write */
    struct store_write *write;
    enum store_table table;
    struct store_cursor cursor;
};

static struct store *store_of(const struct access *a)
{
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): one of the two is set */
    return a->read != NULL ? a->read->store : a->write->store;
}

static bool has_failed(const struct access *a)
{
    return a->read != NULL ? a->read->error != NULL : a->write->error.code != ERR_OK;
}

/* Returns true for 0. Makes an error that of the transaction. */
static bool is_found(const struct access *a, int rc)
{
    if (rc == 0 || rc == MDB_NOTFOUND || has_failed(a))
        return rc == 0;
    char what[64];
    struct err e = {0};
    (void)snprintf(what, sizeof(what), "cannot read table %s", store_table_names[a->table]);
    /* LMDB rejects a transaction in which it has met damage. */
    if (store_env_is_damage(rc) || rc == MDB_BAD_TXN)
        (void)store_env_note_damage(store_of(a), what, &e);
    else
        (void)store_env_fail(store_of(a), rc, what, &e);
    if (a->read != NULL)
        fail_read(a->read, &e);
    else
        a->write->error = e;
    return false;
}

/* Close the cursor in either case. */
static bool open_cursor(struct access *a)
{
    const struct store *s = store_of(a);
    a->cursor = (struct store_cursor){.map = &s->map,
                                      .txn = a->read != NULL ? a->read->txn : a->write->txn,
                                      .is_write = a->read == NULL};
    return !has_failed(a) && is_found(a, store_cursor_open(&a->cursor, s->tables[a->table],
                                                           store_table_names[a->table]));
}

/* Replaces a ciphertext with its plaintext, which r owns. */
static bool decrypt(struct store_read *r, const struct store_payload *p, struct str *value,
                    struct err *e)
{
    struct buf plain;
    buf_init(&plain, value->len);
    const bool ok = buf_add(&plain, p->head) &&
                    keyring_decrypt(&r->store->keys, p->owner, p->bytes, &plain, e) == ERR_OK;
    if (ok) {
        value->p = buf_take(&plain, &value->len);
        vec_push(&r->plaintexts, *value);
    }
    buf_finish(&plain);
    return ok;
}

/* Decrypts the value if necessary. Returns false if it is damaged. */
static bool decode(struct store_read *r, enum store_table t, struct str key, struct str *value)
{
    struct store_payload p;
    if (store_payload_is_malformed(t, key, *value))
        return false;
    if (r->store->keys.n == 0 || !store_payload_split(t, key, *value, true, &p) ||
        keyring_id_of(p.bytes).len == 0)
        return true;
    struct err e = {0};
    if (decrypt(r, &p, value, &e))
        return true;
    if ((t != STORE_META || store_payload_is_history(t, key)) &&
        keyring_find(&r->store->keys, keyring_id_of(p.bytes)) != NULL)
        return false;
    store_payload_log_error(&p, &e);
    return true;
}

/* Such damage concerns one record, and ends when that is replaced. */
static bool is_altered(struct store_read *r, enum store_table t, struct str key)
{
    return r->verifies && t != STORE_ENTRIES && t != STORE_META &&
           store_checksum_is_damaged(r, t, key);
}

static bool read_value(struct access *a, struct str *ret)
{
    struct str value = a->cursor.value;
    int rc = store_cursor_check_value(&a->cursor);
    struct store_read *r = a->read;
    if (rc == 0 && r != NULL && r->decrypts) {
        if (!decode(r, a->table, a->cursor.key, &value))
            rc = MDB_CORRUPTED;
        else if (is_altered(r, a->table, a->cursor.key))
            store_read_reject(r, a->cursor.key);
    }
    if (!is_found(a, rc) || has_failed(a))
        return false;
    *ret = value;
    return true;
}

/* value may be NULL. */
static bool get(struct access *a, struct str key, struct str *value)
{
    if (key.len == 0 || key.len > STORE_KEY_MAX)
        return false;
    const bool found = open_cursor(a) && is_found(a, store_cursor_find(&a->cursor, key)) &&
                       (value == NULL || read_value(a, value));
    store_cursor_close(&a->cursor);
    return found;
}

struct range {
    struct str prefix;
    struct str from;
    struct str until; /* empty: no bound */
    bool is_reverse;  /* of the whole table */
    bool is_keys_only;
};

static bool is_in_range(const struct range *r, struct str key)
{
    return str_starts(key, r->prefix) && (r->until.len == 0 || str_cmp(key, r->until) < 0);
}

static void each(struct access *a, const struct range *range, store_each_fn fn, void *user)
{
    struct store_cursor *c = &a->cursor;
    const struct str start = str_cmp(range->from, range->prefix) > 0 ? range->from : range->prefix;
    struct str value = {0};
    bool found = open_cursor(a) && is_found(a, range->is_reverse ? store_cursor_move(c, MDB_LAST)
                                                                 : store_cursor_seek(c, start));
    while (found && is_in_range(range, c->key) && (range->is_keys_only || read_value(a, &value)) &&
           fn(user, c->key, value) && !has_failed(a))
        found = is_found(a, store_cursor_move(c, range->is_reverse ? MDB_PREV : MDB_NEXT));
    store_cursor_close(c);
}

bool store_get(struct store_read *r, enum store_table t, struct str key, struct str *value)
{
    return get(&(struct access){.read = r, .table = t}, key, value);
}

static bool stop_at_first(void *found, struct str key, struct str value)
{
    (void)key;
    (void)value;
    *(bool *)found = true;
    return false;
}

bool store_has_prefix(struct store_read *r, enum store_table t, struct str prefix)
{
    bool found = false;
    each(&(struct access){.read = r, .table = t},
         &(struct range){.prefix = prefix, .is_keys_only = true}, stop_at_first, &found);
    return found;
}

uint64_t store_get_number(struct store_read *r, struct str key)
{
    struct str value = {0};
    return store_get(r, STORE_META, key, &value) ? store_u64_of(value) : 0;
}

uint64_t store_revision(struct store_read *r)
{
    return store_get_number(r, STR("revision"));
}

uint64_t store_format(struct store_read *r)
{
    return store_get_number(r, STR("format"));
}

void store_each(struct store_read *r, enum store_table t, struct str prefix, struct str from,
                store_each_fn fn, void *user)
{
    each(&(struct access){.read = r, .table = t}, &(struct range){.prefix = prefix, .from = from},
         fn, user);
}

bool store_write_get(struct store_write *w, enum store_table t, struct str key, struct str *value)
{
    return get(&(struct access){.write = w, .table = t}, key, value);
}

void store_write_each_key(struct store_write *w, enum store_table t, struct str prefix,
                          struct str until, store_each_fn fn, void *user)
{
    each(&(struct access){.write = w, .table = t},
         &(struct range){.prefix = prefix, .until = until, .is_keys_only = true}, fn, user);
}

void store_write_each(struct store_write *w, enum store_table t, struct str prefix,
                      store_each_fn fn, void *user)
{
    each(&(struct access){.write = w, .table = t}, &(struct range){.prefix = prefix}, fn, user);
}

void store_each_reverse(struct store_read *r, enum store_table t, store_each_fn fn, void *user)
{
    each(&(struct access){.read = r, .table = t}, &(struct range){.is_reverse = true}, fn, user);
}

struct filter {
    struct store_read *read;
    enum store_table table;
    store_each_fn fn;
    void *user;
};

static bool call_if_malformed(void *user, struct str key, struct str value)
{
    const struct filter *f = user;
    return decode(f->read, f->table, key, &value) || f->fn(f->user, key, value);
}

void store_each_malformed(struct store_read *r, enum store_table t, store_each_fn fn, void *user)
{
    const bool decrypts = store_read_set_decrypting(r, false);
    store_each(r, t, STR(""), STR(""), call_if_malformed, &(struct filter){r, t, fn, user});
    r->decrypts = decrypts;
}

static bool count_one(void *user, struct str key, struct str value)
{
    size_t *n = user;
    (void)key;
    (void)value;
    (*n)++;
    return true;
}

/* LMDB finds a table's numbers when it first reads the table. */
static MDB_stat stat_of(struct access *a)
{
    MDB_stat stat = {0};
    if (open_cursor(a))
        (void)is_found(a, mdb_stat(a->cursor.txn, mdb_cursor_dbi(a->cursor.lmdb), &stat));
    store_cursor_close(&a->cursor);
    return stat;
}

size_t store_count(struct store_read *r, enum store_table t, struct str prefix)
{
    struct access a = {.read = r, .table = t};
    size_t n = 0;
    if (prefix.len == 0)
        return store_has_prefix(r, t, prefix) ? stat_of(&a).ms_entries : 0;
    each(&a, &(struct range){.prefix = prefix, .is_keys_only = true}, count_one, &n);
    return n;
}

static struct store_usage usage_of(const struct store *s, struct access *a)
{
    struct store_usage usage = {.max = s->map_bytes};
    for (a->table = 0; a->table < STORE_TABLE_COUNT; a->table++) {
        const MDB_stat t = stat_of(a);
        usage.tables[a->table] =
            (uint64_t)t.ms_psize * (t.ms_branch_pages + t.ms_leaf_pages + t.ms_overflow_pages);
        usage.used += usage.tables[a->table];
    }
    return usage;
}

struct store_usage store_usage(struct store_read *r)
{
    return usage_of(r->store, &(struct access){.read = r});
}

struct store_usage store_write_usage(struct store_write *w)
{
    return usage_of(w->store, &(struct access){.write = w});
}

enum err_code store_verify(struct store *s, struct err *e)
{
    struct store_read *r = NULL;
    struct err problem = {0};
    int fd = -1;
    const enum err_code code = store_read_begin(s, &r, e);
    if (code != ERR_OK)
        return code;
    (void)mdb_env_get_fd(s->env, &fd);
    const bool is_intact = store_check_live(fd, &problem) == ERR_OK;
    store_read_close(r);
    return is_intact ? ERR_OK : store_env_note_damage(s, problem.msg, e);
}
