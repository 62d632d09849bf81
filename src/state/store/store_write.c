/* Store writes: transactions, their checksums and the disk reserve (store.h). store.c lists the ways
 * in which a commit can fail. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/crash.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "state/store/store_checksum.h"
#include "state/store/store_env.h"
#include "state/store/store_view.h"

enum { LARGE_WRITE_KEYS = 20 * 1000 }; /* see release_page_buffers() in store.c */

/* Protects external readers, whose snapshots LMDB cannot see. Such a snapshot is of the last commit
 * or a later one, and a commit never reuses pages of the previous one. So it suffices to check
 * before each write, and to pin a snapshot for as long as external readers exist. */
static enum err_code pin_for_external_readers(struct store *s, struct err *e)
{
    const bool has_readers = store_view_has_external_readers(s->external_fd);
    (void)pthread_mutex_lock(&s->mutex);
    const bool broken = s->broken != 0; /* recovery needs all snapshots closed */
    (void)pthread_mutex_unlock(&s->mutex);
    if (s->pinned != NULL && (!has_readers || broken)) {
        store_read_close(s->pinned);
        s->pinned = NULL;
    }
    return has_readers && s->pinned == NULL ? store_read_begin(s, &s->pinned, e) : ERR_OK;
}

enum err_code store_write_begin(struct store *s, struct store_write **ret, struct err *e)
{
    MDB_txn *txn = NULL;
    assert(s->mode == STORE_READ_WRITE);
    if (s->is_stuck)
        return store_env_describe_damage(s, "cannot write", e);
    enum err_code code = s->external_fd >= 0 ? pin_for_external_readers(s, e) : ERR_OK;
    if (code == ERR_OK)
        code = store_env_begin(s, 0, &txn, e);
    if (code != ERR_OK)
        return code;
    struct store_write *w = mem_alloc(sizeof(*w));
    *w = (struct store_write){.store = s, .txn = txn, .priority = STORE_DISK_DELETE};
    w->is_sealed = store_write_get_number(w, STORE_CHECKSUM_PREFIX) == store_checksum_seal_of(w);
    *ret = w;
    return ERR_OK;
}

enum err_code store_write_error(const struct store_write *w, struct err *e)
{
    return w->error.code != ERR_OK ? err_set(e, w->error.code, "%s", w->error.msg) : ERR_OK;
}

static enum err_code check_key(const struct store_write *w, struct str key, struct err *e)
{
    if (key.len == 0 || key.len > STORE_KEY_MAX)
        return err_set(e, ERR_INVALID, "store %s: key length is %zu bytes, must be 1 to %d",
                       w->store->dir, key.len, STORE_KEY_MAX);
    return ERR_OK;
}

/* Marks the transaction as failed, because LMDB may already have changed pages. */
static enum err_code fail_write(struct store_write *w, int rc, const char *what, struct err *e)
{
    if (w->error.code == ERR_OK && store_env_is_damage(rc))
        (void)store_env_note_damage(w->store, what, &w->error);
    else if (w->error.code == ERR_OK)
        (void)store_env_fail(w->store, rc, what, &w->error);
    return store_write_error(w, e);
}

/* Runs LMDB calls that change pages. They also read pages that no cursor has checked. */
static int modify(struct store_write *w, crash_guard_fn fn, void *user)
{
    enum { INTERRUPTED = -1 };
    const int rc = w->error.code == ERR_OK ? crash_guard(fn, user, INTERRUPTED) : MDB_BAD_TXN;
    w->is_abandoned = w->is_abandoned || rc == INTERRUPTED;
    return rc == INTERRUPTED ? MDB_CORRUPTED : rc;
}

struct record {
    MDB_txn *txn;
    MDB_dbi dbi;
    MDB_val key;
    const struct str *value; /* NULL: delete it */
};

static int put_or_delete(void *user)
{
    struct record *r = user;
    if (r->value == NULL)
        return mdb_del(r->txn, r->dbi, &r->key, NULL);
    MDB_val v = store_cursor_val(*r->value);
    return mdb_put(r->txn, r->dbi, &r->key, &v, 0);
}

/* The lookup checks the page first. LMDB would copy a damaged one, and change it blindly. */
static int write_record(struct store_write *w, enum store_table t, struct str key,
                        const struct str *value)
{
    (void)!store_write_get(w, t, key, NULL);
    return modify(w, put_or_delete,
                  &(struct record){w->txn, w->store->tables[t], store_cursor_val(key), value});
}

/* An empty value has no checksum, like an absent one. */
static int update_checksum(struct store_write *w, enum store_table t, struct str key,
                           struct str value)
{
    struct store_checksum_key name;
    char sum[STORE_U64_SIZE];
    const struct str sum_key = store_checksum_key(t, key, &name);
    if (!w->is_sealed || sum_key.len == 0)
        return 0;
    store_u64_key(store_checksum_of(value), sum);
    w->keys += value.len > 0;
    const int rc = write_record(w, STORE_META, sum_key,
                                value.len > 0 ? &(struct str){sum, sizeof(sum)} : NULL);
    return rc == MDB_NOTFOUND ? 0 : rc;
}

enum err_code store_put(struct store_write *w, enum store_table t, struct str key, struct str value,
                        struct err *e)
{
    enum err_code code = check_key(w, key, e);
    if (code != ERR_OK)
        return code;
    w->keys++;
    w->bytes += key.len + value.len;
    int rc = update_checksum(w, t, key, value);
    if (rc == 0)
        rc = write_record(w, t, key, &value);
    return rc == 0 ? ERR_OK : fail_write(w, rc, "cannot write", e);
}

uint64_t store_write_get_number(struct store_write *w, struct str key)
{
    struct str value = {0};
    return store_write_get(w, STORE_META, key, &value) ? store_u64_of(value) : 0;
}

enum err_code store_put_number(struct store_write *w, struct str key, uint64_t n, struct err *e)
{
    char number[STORE_U64_SIZE];
    store_u64_key(n, number);
    return store_put(w, STORE_META, key, (struct str){number, sizeof(number)}, e);
}

enum err_code store_delete(struct store_write *w, enum store_table t, struct str key, struct err *e)
{
    enum err_code code = check_key(w, key, e);
    if (code != ERR_OK)
        return code;
    w->keys++;
    int rc = update_checksum(w, t, key, STR(""));
    if (rc == 0)
        rc = write_record(w, t, key, NULL);
    if (rc == MDB_NOTFOUND)
        return err_set(e, ERR_NOT_FOUND, "store %s: no such key in table %s", w->store->dir,
                       store_table_names[t]);
    return rc == 0 ? ERR_OK : fail_write(w, rc, "cannot delete", e);
}

struct first_key {
    char bytes[STORE_KEY_MAX];
    size_t len;
};

static bool copy_key(void *user, struct str key, struct str value)
{
    struct first_key *first = user;
    (void)value;
    memcpy(first->bytes, key.p, key.len);
    first->len = key.len;
    return false;
}

enum err_code store_delete_range(struct store_write *w, enum store_table t, struct str prefix,
                                 struct str until, size_t *removed, struct err *e)
{
    struct first_key first;
    size_t n = 0;
    for (;; n++) {
        first.len = 0;
        store_write_each_key(w, t, prefix, until, copy_key, &first);
        if (first.len == 0)
            break;
        const enum err_code code = store_delete(w, t, (struct str){first.bytes, first.len}, e);
        if (code != ERR_OK)
            return code;
    }
    if (w->error.code == ERR_OK)
        *removed = n;
    return store_write_error(w, e);
}

/* Returns the descriptor of the data file, and sets *end to the offset after its last page. */
static int data_file(MDB_env *env, uint64_t *end)
{
    int fd = -1;
    MDB_envinfo info = {0};
    MDB_stat stat = {0};
    (void)mdb_env_get_fd(env, &fd);
    (void)mdb_env_info(env, &info);
    (void)mdb_env_stat(env, &stat);
    *end = ((uint64_t)info.me_last_pgno + 1) * stat.ms_psize;
    return fd;
}

void store_keep_disk_reserve(struct store *s)
{
    uint64_t end = 0;
    s->keeps_reserve = store_env_is_durable(s) && s->env != NULL;
    if (!s->keeps_reserve)
        return;
    const int fd = data_file(s->env, &end);
    if (!store_disk_allocate(fd, end, STORE_DISK_NORMAL, 0))
        log_warn("store", "the disk of %s is full: new resources are rejected", s->dir);
}

bool store_measure_disk(struct store *s, struct store_disk *ret)
{
    uint64_t end = 0;
    (void)pthread_mutex_lock(&s->mutex);
    const bool is_known = s->keeps_reserve && s->env != NULL;
    if (is_known) {
        const int fd = data_file(s->env, &end);
        *ret = store_disk_measure(fd, end);
    }
    (void)pthread_mutex_unlock(&s->mutex);
    return is_known;
}

static enum err_code reject_for_reserve(enum store_disk_priority priority, struct err *e)
{
    return err_set(e, ERR_NO_SPACE,
                   "the disk of storage.dir is full: free some space; until then only %s work",
                   priority == STORE_DISK_NORMAL ? "deletes and updates" : "deletes");
}

enum err_code store_check_disk(struct store *s, enum store_disk_priority priority, uint64_t bytes,
                               struct err *e)
{
    struct store_disk d = {0};
    return !store_measure_disk(s, &d) || store_disk_admits(&d, priority, bytes)
               ? ERR_OK
               : reject_for_reserve(priority, e);
}

void store_write_set_priority(struct store_write *w, enum store_disk_priority priority)
{
    w->priority = priority;
}

/* LMDB does not tell how far a commit grows the file. The estimate assumes half-filled pages, and
 * that each key copies a page. */
static bool allocate_disk(struct store_write *w)
{
    uint64_t end = 0;
    const int fd = data_file(w->store->env, &end);
    const uint64_t copied = w->keys * (uint64_t)sysconf(_SC_PAGESIZE);
    return store_disk_allocate(fd, end, w->priority, 2 * w->bytes + (copied < end ? copied : end));
}

static void end_write(struct store_write *w, int rc)
{
    struct store *s = w->store;
    (void)pthread_mutex_lock(&s->mutex);
    s->holds_page_buffers = s->holds_page_buffers || w->keys >= LARGE_WRITE_KEYS;
    s->is_stuck = w->is_abandoned;
    (void)pthread_mutex_unlock(&s->mutex);
    store_env_leave(s, rc);
    free(w);
}

/* A failure fails the commit. */
static void renew_seal(struct store_write *w)
{
    const uint64_t seal = store_checksum_seal_of(w);
    if (seal != store_write_get_number(w, STORE_CHECKSUM_PREFIX))
        (void)!store_put_number(w, STORE_CHECKSUM_PREFIX, seal, NULL);
}

static int commit(void *txn)
{
    return mdb_txn_commit(txn);
}

enum err_code store_write_commit(struct store_write *w, struct err *e)
{
    struct store *s = w->store;
    if (w->is_sealed && w->error.code == ERR_OK)
        renew_seal(w);
    const enum err_code failed = store_write_error(w, e);
    if (failed != ERR_OK) {
        store_write_abort(w);
        return failed;
    }
    if (s->keeps_reserve && !allocate_disk(w)) {
        const enum err_code rejected = reject_for_reserve(w->priority, e);
        store_write_abort(w);
        return rejected;
    }
    const int rc = modify(w, commit, w->txn);
    const enum err_code code = rc == 0 ? ERR_OK : fail_write(w, rc, "cannot commit", e);
    end_write(w, rc);
    return code;
}

void store_write_abort(struct store_write *w)
{
    if (w == NULL)
        return;
    if (!w->is_abandoned)
        mdb_txn_abort(w->txn);
    end_write(w, 0);
}
