/* LMDB alternates between two meta pages. A commit writes the new pages, calls fdatasync, writes
 * the older meta page through an O_DSYNC descriptor, and then publishes the transaction ID in the
 * lock file that all processes map. Readers start from the published ID.
 *
 * Failure cases:
 * - A page write or fdatasync fails. Nothing refers to the new pages, so LMDB drops the transaction
 *   and continues.
 * - The meta page write fails. The page cache may hold the new page, so LMDB writes the old ID
 *   back, does not publish, and rejects all further transactions in this environment (MDB_PANIC).
 *   Readers in other processes keep the previous state. enter() reopens the environment before the
 *   next transaction, and the next commit reuses the ID and the meta page. (If even the old ID does
 *   not reach the page cache, the first process after a restart sees the new one.)
 * - The process dies between writing and publishing. The change is durable but unacknowledged. The
 *   next write transaction publishes it (LMDB's robust mutex), so opening read-write begins one. */
#include "state/store/store.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <lmdb.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/encryption/keyring.h"
#include "state/store/store_checksum.h"
#include "state/store/store_dir.h"
#include "state/store/store_files.h"
#include "state/store/store_payload.h"
#include "state/store/store_view.h"

enum {
    BEGIN_ATTEMPTS = 3,
    OPEN_ATTEMPTS = 10,
    LARGE_WRITE_KEYS = 20 * 1000, /* see release_page_buffers() */
};

static_assert(STORE_READERS_BYTES / 64 > STORE_READERS_MAX,
              "the reader table must fit in its file");

static const char *const TABLE_NAMES[] = {
#define X(name, text) [STORE_##name] = (text),
    STORE_TABLES(X)
#undef X
};

/* Identifies the files that LMDB has open; 0: missing. */
struct files {
    ino_t data;
    ino_t lock;
};

struct store {
    char *path;                     /* the path that LMDB opens */
    char *dir;                      /* the real directory; differs from path for a view */
    const struct store_files *held; /* NULL: opened by name */
    enum store_mode mode;
    size_t map_bytes;
    pthread_mutex_t mutex; /* protects the members below */
    MDB_env *env;          /* NULL after a failed reopen */
    MDB_dbi tables[STORE_TABLE_COUNT];
    size_t open_txns; /* open transactions */
    int broken;       /* 0, MDB_PANIC or MDB_MAP_RESIZED: recover before the next transaction */
    struct files files;
    bool holds_page_buffers; /* of a large write */
    bool keeps_reserve;      /* set once, so the mutex is not needed */
    /* writer of a view: descriptor for store_view_has_external_readers(); else -1 */
    int external_fd;
    struct store_read *pinned; /* pins pages for external readers */
    struct keyring keys;       /* set once, so the mutex is not needed */
    store_secret_fn holds_secret;
};

struct store_read {
    struct store *store;
    MDB_txn *txn; /* NULL after a failed renewal */
    bool decrypts;
    struct {
        VEC_OF(struct str);
    } plaintexts; /* decrypted values that were handed out; owned */
};

struct store_write {
    struct store *store;
    MDB_txn *txn;
    size_t keys;    /* written or deleted */
    uint64_t bytes; /* of the written keys and values */
    enum store_disk_priority priority;
    bool is_sealed;       /* it maintains the checksums */
    enum err_code failed; /* the error of the first failed operation */
};

static MDB_val val_of(struct str s)
{
    /* MDB_val is not const, but LMDB does not write through it. */
    union {
        const char *in;
        void *out;
    } p = {.in = s.p != NULL ? s.p : ""};
    return (MDB_val){.mv_size = s.len, .mv_data = p.out};
}

static struct str str_of_val(MDB_val v)
{
    return (struct str){.p = v.mv_data, .len = v.mv_size};
}

static enum err_code code_of(const struct store *s, int rc)
{
    switch (rc) {
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
    case MDB_MAP_FULL:
        return ERR_NO_SPACE;
    case EIO: /* a disk that fills up first causes a short write, which LMDB reports so */
        return store_disk_is_exhausted(s->dir) ? ERR_NO_SPACE : ERR_IO;
    case ENOENT:
        return ERR_NOT_FOUND;
    case MDB_BAD_VALSIZE:
        return ERR_INVALID;
    case MDB_TXN_FULL:
        return ERR_TOO_LARGE;
    case MDB_PANIC:
    case MDB_MAP_RESIZED:
    case MDB_READERS_FULL:
        return ERR_UNAVAILABLE;
    default:
        return ERR_IO;
    }
}

static enum err_code fail(const struct store *s, int rc, const char *what, struct err *e)
{
    if (rc == MDB_MAP_FULL) {
        return err_set(
            e, ERR_NO_SPACE,
            "store %s: %s: reached the maximum size of %zu bytes; raise limits.store_map_mb",
            s->dir, what, s->map_bytes);
    }
    const enum err_code code = code_of(s, rc);
    return err_set(e, code, "store %s: %s: %s", s->dir, what,
                   mdb_strerror(rc == EIO && code == ERR_NO_SPACE ? ENOSPC : rc));
}

/* Opens the tables, creating them in read-write mode, and checks the format. */
static enum err_code open_tables(struct store *s, MDB_txn *txn, struct err *e)
{
    bool write = s->mode == STORE_READ_WRITE;
    for (size_t i = 0; i < STORE_TABLE_COUNT; i++) {
        int rc = mdb_dbi_open(txn, TABLE_NAMES[i], write ? MDB_CREATE : 0, &s->tables[i]);
        if (rc == MDB_NOTFOUND)
            return err_set(e, ERR_NOT_FOUND, "store %s has no table %s", s->dir, TABLE_NAMES[i]);
        if (rc != 0)
            return fail(s, rc, "cannot open a table", e);
    }
    char number[STORE_U64_SIZE];
    store_u64_key(STORE_FORMAT_FIRST, number);
    MDB_val key = val_of(STR("format"));
    MDB_val value = {0};
    int rc = mdb_get(txn, s->tables[STORE_META], &key, &value);
    if (rc == MDB_NOTFOUND && write) {
        value = val_of((struct str){number, sizeof(number)});
        rc = mdb_put(txn, s->tables[STORE_META], &key, &value, 0);
    }
    if (rc != 0)
        return fail(s, rc, "cannot read its format", e);
    uint64_t format = store_u64_of(str_of_val(value));
    if (format >= STORE_FORMAT_FIRST && format <= STORE_FORMAT)
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "store %s has format %llu, which needs a newer version of DGate; this version "
                   "reads formats up to %d",
                   s->dir, (unsigned long long)format, STORE_FORMAT);
}

/* Preallocates LMDB's lock file. It is written through a mapping, where a full disk would cause
 * SIGBUS. */
static enum err_code reserve_lock_file(const struct store *s, struct err *e)
{
    char path[PATH_MAX];
    if (!file_join(path, s->path, "lock.mdb"))
        return err_set(e, ERR_INVALID, "store %s: path is too long", s->dir);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    int rc = fd < 0 ? errno : posix_fallocate(fd, 0, STORE_READERS_BYTES);
    if (fd >= 0)
        (void)close(fd);
    return rc == 0 ? ERR_OK : fail(s, rc, "cannot reserve the lock file", e);
}

static unsigned flags_of(const struct store *s)
{
    return s->mode == STORE_READ_WRITE ? 0U : MDB_RDONLY;
}

static int open_path(const struct store *s, const char *path, MDB_env **env)
{
    int rc = mdb_env_create(env);
    if (rc == 0)
        rc = mdb_env_set_mapsize(*env, s->map_bytes);
    if (rc == 0)
        rc = mdb_env_set_maxdbs(*env, STORE_TABLE_COUNT);
    if (rc == 0)
        rc = mdb_env_set_maxreaders(*env, STORE_READERS_MAX);
    if (rc == 0)
        rc = mdb_env_open(*env, path, MDB_NOTLS | flags_of(s), 0600);
    return rc;
}

/* LMDB opens files by name and creates missing ones. A name that was removed never leads to the
 * held file again, so a check after opening shows that LMDB has the right files. */
static int open_held(const struct store *s, MDB_env **env)
{
    for (int attempt = 0; attempt < OPEN_ATTEMPTS; attempt++) {
        const bool is_named = store_files_are_at(s->held, s->path);
        char *links = is_named ? NULL : store_files_link(s->held);
        if (!is_named && links == NULL)
            continue;
        const char *path = is_named ? s->path : links;
        const int rc = open_path(s, path, env);
        const bool is_held = store_files_are_at(s->held, path);
        if (links != NULL)
            store_view_remove(links);
        free(links);
        if (is_held)
            return rc;
        mdb_env_close(*env);
        *env = NULL;
    }
    return ESTALE;
}

/* Opens the environment and its first transaction. *env may be set even on failure. */
static int open_lmdb(const struct store *s, MDB_env **env, MDB_txn **txn)
{
    const unsigned mode = flags_of(s);
    int rc = s->held != NULL ? open_held(s, env) : open_path(s, s->path, env);
    if (rc == 0)
        rc = mdb_txn_begin(*env, NULL, mode, txn);
    if (rc == MDB_MAP_RESIZED) { /* another process uses a larger map: adopt its size */
        rc = mdb_env_set_mapsize(*env, 0);
        if (rc == 0)
            rc = mdb_txn_begin(*env, NULL, mode, txn);
    }
    return rc;
}

static ino_t inode_of(const struct store *s, const char *name)
{
    char path[PATH_MAX];
    struct stat st;
    return file_join(path, s->path, name) && stat(path, &st) == 0 ? st.st_ino : 0;
}

static struct files files_of(const struct store *s)
{
    return (struct files){inode_of(s, "data.mdb"), inode_of(s, "lock.mdb")};
}

static bool is_durable(const struct store *s)
{
    return s->held == NULL || s->held->dir != NULL;
}

/* Returns true if the storage directory no longer has the held data file. */
static bool is_data_detached(const struct store *s)
{
    return s->held != NULL && is_durable(s) &&
           !store_files_is_at(s->held->fds[STORE_FILES_DATA], s->dir, "data.mdb");
}

/* Opens s->env. Leaves it unchanged on failure. */
static enum err_code open_env(struct store *s, struct err *e)
{
    const bool write = s->mode == STORE_READ_WRITE;
    MDB_env *env = NULL;
    MDB_txn *txn = NULL;
    if (write && is_data_detached(s)) {
        return err_set(e, ERR_IO,
                       "store %s: data.mdb was removed or replaced while the server ran; put it "
                       "back, or restart the server",
                       s->dir);
    }
    enum err_code code = write && s->held == NULL ? reserve_lock_file(s, e) : ERR_OK;
    if (code != ERR_OK)
        return code;
    int rc = open_lmdb(s, &env, &txn);
    if (rc != 0) {
        code = rc == ENOMEM ? err_set(e, ERR_UNAVAILABLE,
                                      "store %s: cannot map %zu MiB of address space; raise the "
                                      "process limit, or lower limits.store_map_mb",
                                      s->dir, s->map_bytes >> 20)
                            : fail(s, rc, "cannot open", e);
        mdb_env_close(env);
        return code;
    }
    code = open_tables(s, txn, e);
    if (code == ERR_OK) {
        rc = mdb_txn_commit(txn);
        code = rc == 0 ? ERR_OK : fail(s, rc, "cannot open", e);
    } else {
        mdb_txn_abort(txn);
    }
    if (code == ERR_OK && write && is_durable(s))
        code = store_dir_sync(s->dir, e);
    if (code != ERR_OK) {
        mdb_env_close(env);
        return code;
    }
    s->env = env;
    if (write)
        s->files = files_of(s);
    return ERR_OK;
}

static void release(struct store *s)
{
    if (s->external_fd >= 0)
        (void)close(s->external_fd);
    explicit_bzero(&s->keys, sizeof(s->keys));
    free(s->path);
    free(s->dir);
    free(s);
}

/* Completes s, which has its paths and mode. Frees it on failure. */
static enum err_code open_store(struct store *s, size_t map_bytes, bool has_own_readers,
                                struct store **ret, struct err *e)
{
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    s->map_bytes = map_bytes / page * page;
    s->external_fd = -1;
    const enum err_code code = open_env(s, e);
    if (code != ERR_OK) {
        release(s);
        return code;
    }
    if (has_own_readers && s->mode == STORE_READ_WRITE)
        s->external_fd = store_view_open_external_lock(s->dir);
    (void)pthread_mutex_init(&s->mutex, NULL);
    *ret = s;
    return ERR_OK;
}

enum err_code store_open(const char *dir, enum store_mode mode, size_t map_bytes,
                         struct store **ret, struct err *e)
{
    const enum err_code code = mode == STORE_READ_WRITE ? store_dir_create(dir, e) : ERR_OK;
    if (code != ERR_OK)
        return code;
    struct store *s = mem_alloc(sizeof(*s));
    char *target = store_view_target(dir);
    s->path = mem_strdup(dir);
    s->dir = target != NULL ? target : mem_strdup(dir);
    s->mode = mode;
    return open_store(s, map_bytes, target != NULL, ret, e);
}

enum err_code store_files_open(const struct store_files *f, enum store_mode mode, size_t map_bytes,
                               struct store **ret, struct err *e)
{
    struct store *s = mem_alloc(sizeof(*s));
    s->held = f;
    s->path = mem_strdup(f->path);
    s->dir = mem_strdup(f->dir != NULL ? f->dir : f->path);
    s->mode = mode;
    const bool has_own_readers =
        f->dir != NULL && !store_files_is_at(f->fds[STORE_FILES_READERS], f->dir, "lock.mdb");
    return open_store(s, map_bytes, has_own_readers, ret, e);
}

void store_close(struct store *s)
{
    if (s == NULL)
        return;
    store_read_end(s->pinned);
    assert(s->open_txns == 0);
    mdb_env_close(s->env);
    (void)pthread_mutex_destroy(&s->mutex);
    release(s);
}

void store_set_keys(struct store *s, const struct keyring *keys, store_secret_fn holds_secret)
{
    s->keys = *keys;
    s->holds_secret = holds_secret;
}

const struct keyring *store_keys(const struct store *s)
{
    return &s->keys;
}

bool store_holds_secret(const struct store *s, struct str key, struct str text)
{
    return s->keys.n > 0 && s->holds_secret(key, text);
}

bool store_read_set_decrypting(struct store_read *r, bool decrypts)
{
    const bool before = r->decrypts;
    r->decrypts = decrypts;
    return before;
}

struct store *store_of_write(struct store_write *w)
{
    return w->store;
}

static bool is_encrypted(struct store *s)
{
    struct store_read *r = NULL;
    struct str record = {0};
    const bool found = store_read_begin(s, &r, NULL) == ERR_OK &&
                       store_get(r, STORE_RESOURCES, STORE_ENCRYPTION_RECORD, &record);
    store_read_end(r);
    return found;
}

static int copy_to(struct store *s, int fd)
{
    const unsigned flags = is_encrypted(s) ? MDB_CP_COMPACT : 0;
    (void)pthread_mutex_lock(&s->mutex);
    const int rc = s->env != NULL ? mdb_env_copyfd2(s->env, fd, flags) : EIO;
    (void)pthread_mutex_unlock(&s->mutex);
    return rc == 0 && fsync(fd) != 0 ? errno : rc;
}

enum err_code store_copy(struct store *s, const char *dir, struct err *e)
{
    char path[PATH_MAX];
    char temp_path[PATH_MAX];
    if (!file_join(path, dir, "data.mdb") || !file_join(temp_path, dir, "data.mdb.part"))
        return err_set(e, ERR_INVALID, "cannot copy the store: path is too long");
    if (access(path, F_OK) == 0)
        return err_set(e, ERR_CONFLICT, "%s already contains a store", dir);
    const int fd = open(temp_path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rc = fd < 0 ? errno : copy_to(s, fd);
    if (fd >= 0)
        (void)close(fd);
    if (rc == 0 && rename(temp_path, path) != 0)
        rc = errno;
    if (rc == 0)
        return store_dir_sync(dir, e);
    if (fd >= 0)
        (void)unlink(temp_path);
    return err_set(e, code_of(s, rc), "cannot copy store %s to %s: %s", s->dir, dir,
                   mdb_strerror(rc));
}

size_t store_reap_readers(struct store *s)
{
    int dead = 0;
    (void)pthread_mutex_lock(&s->mutex);
    if (s->env != NULL && mdb_reader_check(s->env, &dead) == 0 && dead > 0)
        log_debug("store", "freed %d reader slots of dead processes", dead);
    (void)pthread_mutex_unlock(&s->mutex);
    return (size_t)dead;
}

/* Makes the environment usable again. No transaction may be open. */
static enum err_code recover(struct store *s, struct err *e)
{
    if (s->broken == MDB_MAP_RESIZED && s->env != NULL) {
        int rc = mdb_env_set_mapsize(s->env, 0);
        if (rc != 0)
            return fail(s, rc, "cannot resize the map", e);
    } else {
        if (s->env != NULL)
            mdb_env_close(s->env);
        s->env = NULL;
        enum err_code code = open_env(s, e);
        if (code != ERR_OK)
            return code;
        log_warn("store", "reopened %s after a failed write", s->dir);
    }
    s->broken = 0;
    return ERR_OK;
}

/* Registers a transaction, after recovering the environment if needed. */
static enum err_code enter(struct store *s, struct err *e)
{
    enum err_code code = ERR_OK;
    (void)pthread_mutex_lock(&s->mutex);
    if (s->broken != 0)
        code =
            s->open_txns == 0 ? recover(s, e) : fail(s, s->broken, "cannot begin a transaction", e);
    if (code == ERR_OK)
        s->open_txns++;
    (void)pthread_mutex_unlock(&s->mutex);
    return code;
}

static bool can_reopen(const struct store *s)
{
    if (s->held != NULL)
        return !is_data_detached(s);
    const struct files now = files_of(s);
    return now.data != 0 && now.lock != 0 && now.data == s->files.data && now.lock == s->files.lock;
}

/* LMDB keeps the buffer of every page that a transaction has changed until the environment is
 * closed. So the store reopens it after a large write, unless its files were removed or replaced.
 * No transaction may be open. */
static void release_page_buffers(struct store *s)
{
    struct err e = {0};
    s->holds_page_buffers = false;
    if (!can_reopen(s))
        return;
    mdb_env_close(s->env);
    s->env = NULL;
    if (open_env(s, &e) == ERR_OK)
        return;
    log_warn("store", "%s", e.msg);
    s->broken = MDB_PANIC; /* the next transaction tries again */
}

/* Unregisters a transaction. rc is the last LMDB result. */
static void leave(struct store *s, int rc)
{
    (void)pthread_mutex_lock(&s->mutex);
    assert(s->open_txns > 0);
    s->open_txns--;
    if (rc == MDB_PANIC || rc == MDB_MAP_RESIZED)
        s->broken = rc;
    if (s->holds_page_buffers && s->open_txns == 0 && s->broken == 0)
        release_page_buffers(s);
    (void)pthread_mutex_unlock(&s->mutex);
}

static enum err_code begin(struct store *s, unsigned flags, MDB_txn **ret, struct err *e)
{
    for (int attempt = 0;; attempt++) {
        enum err_code code = enter(s, e);
        if (code != ERR_OK)
            return code;
        int rc = mdb_txn_begin(s->env, NULL, flags, ret);
        if (rc == 0)
            return ERR_OK;
        leave(s, rc);
        if ((rc != MDB_PANIC && rc != MDB_MAP_RESIZED) || attempt + 1 == BEGIN_ATTEMPTS)
            return fail(s, rc, "cannot begin a transaction", e);
    }
}

enum err_code store_read_begin(struct store *s, struct store_read **ret, struct err *e)
{
    MDB_txn *txn = NULL;
    enum err_code code = begin(s, MDB_RDONLY, &txn, e);
    if (code != ERR_OK)
        return code;
    struct store_read *r = mem_alloc(sizeof(*r));
    *r = (struct store_read){.store = s, .txn = txn, .decrypts = s->keys.n > 0};
    *ret = r;
    return ERR_OK;
}

static void free_plaintexts(struct store_read *r)
{
    for (size_t i = 0; i < r->plaintexts.n; i++)
        str_free(r->plaintexts.v[i]);
    vec_finish(&r->plaintexts);
}

enum err_code store_read_renew(struct store_read *r, struct err *e)
{
    free_plaintexts(r);
    if (r->txn != NULL) {
        mdb_txn_reset(r->txn);
        int rc = mdb_txn_renew(r->txn);
        if (rc == 0)
            return ERR_OK;
        mdb_txn_abort(r->txn);
        r->txn = NULL;
        leave(r->store, rc);
    }
    return begin(r->store, MDB_RDONLY, &r->txn, e);
}

void store_read_end(struct store_read *r)
{
    if (r == NULL)
        return;
    if (r->txn != NULL) {
        mdb_txn_abort(r->txn);
        leave(r->store, 0);
    }
    free_plaintexts(r);
    free(r);
}

/* Returns false if the key is absent. Corruption looks the same to the caller, so it is logged. */
static bool get(struct store *s, MDB_txn *txn, enum store_table t, struct str key,
                struct str *value)
{
    if (txn == NULL || key.len == 0 || key.len > STORE_KEY_MAX)
        return false;
    MDB_val k = val_of(key);
    MDB_val v = {0};
    int rc = mdb_get(txn, s->tables[t], &k, &v);
    if (rc != 0) {
        if (rc != MDB_NOTFOUND)
            log_error("store", "cannot read table %s of %s: %s", TABLE_NAMES[t], s->dir,
                      mdb_strerror(rc));
        return false;
    }
    *value = str_of_val(v);
    return true;
}

/* Returns value, or its plaintext, which r owns. */
static struct str decrypt(struct store_read *r, enum store_table t, struct str key,
                          struct str value)
{
    struct store_payload p;
    struct buf plain;
    if (!store_payload_split(t, key, value, true, &p) || keyring_id_of(p.bytes).len == 0)
        return value;
    struct err e = {0};
    buf_init(&plain, value.len);
    if (buf_add(&plain, p.head) &&
        keyring_decrypt(&r->store->keys, p.owner, p.bytes, &plain, &e) == ERR_OK) {
        value.p = buf_take(&plain, &value.len);
        vec_push(&r->plaintexts, value);
    } else {
        store_payload_log_error(&p, &e);
    }
    buf_finish(&plain);
    return value;
}

bool store_get(struct store_read *r, enum store_table t, struct str key, struct str *value)
{
    if (!get(r->store, r->txn, t, key, value))
        return false;
    if (r->decrypts)
        *value = decrypt(r, t, key, *value);
    return true;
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
    store_each(r, t, prefix, STR(""), stop_at_first, &found);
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

static void log_cursor_error(const struct store *s, enum store_table t, int rc)
{
    if (rc != 0 && rc != MDB_NOTFOUND)
        log_error("store", "cannot read table %s of %s: %s", TABLE_NAMES[t], s->dir,
                  mdb_strerror(rc));
}

struct range {
    struct str prefix;
    struct str from;
};

static void each(const struct store *s, MDB_txn *txn, enum store_table t, const struct range *range,
                 store_each_fn fn, void *user)
{
    const struct str prefix = range->prefix;
    const struct str from = range->from;
    MDB_cursor *c = NULL;
    if (txn == NULL)
        return;
    int rc = mdb_cursor_open(txn, s->tables[t], &c);
    if (rc == 0) {
        struct str start = str_cmp(from, prefix) > 0 ? from : prefix;
        MDB_val k = val_of(start);
        MDB_val v = {0};
        rc = mdb_cursor_get(c, &k, &v, start.len > 0 ? MDB_SET_RANGE : MDB_FIRST);
        while (rc == 0 && str_starts(str_of_val(k), prefix) &&
               fn(user, str_of_val(k), str_of_val(v)))
            rc = mdb_cursor_get(c, &k, &v, MDB_NEXT);
        mdb_cursor_close(c);
    }
    log_cursor_error(s, t, rc);
}

struct decrypting {
    struct store_read *read;
    enum store_table table;
    store_each_fn fn;
    void *user;
};

static bool call_decrypted(void *user, struct str key, struct str value)
{
    const struct decrypting *d = user;
    return d->fn(d->user, key, decrypt(d->read, d->table, key, value));
}

void store_each(struct store_read *r, enum store_table t, struct str prefix, struct str from,
                store_each_fn fn, void *user)
{
    const struct range range = {prefix, from};
    if (r->decrypts)
        each(r->store, r->txn, t, &range, call_decrypted, &(struct decrypting){r, t, fn, user});
    else
        each(r->store, r->txn, t, &range, fn, user);
}

void store_write_each(struct store_write *w, enum store_table t, struct str prefix,
                      store_each_fn fn, void *user)
{
    each(w->store, w->txn, t, &(struct range){prefix, STR("")}, fn, user);
}

void store_each_reverse(struct store_read *r, enum store_table t, store_each_fn fn, void *user)
{
    MDB_cursor *c = NULL;
    if (r->txn == NULL)
        return;
    int rc = mdb_cursor_open(r->txn, r->store->tables[t], &c);
    if (rc == 0) {
        MDB_val k = {0};
        MDB_val v = {0};
        rc = mdb_cursor_get(c, &k, &v, MDB_LAST);
        while (rc == 0 && fn(user, str_of_val(k), str_of_val(v)))
            rc = mdb_cursor_get(c, &k, &v, MDB_PREV);
        mdb_cursor_close(c);
    }
    log_cursor_error(r->store, t, rc);
}

static bool count_one(void *user, struct str key, struct str value)
{
    size_t *n = user;
    (void)key;
    (void)value;
    (*n)++;
    return true;
}

size_t store_count(struct store_read *r, enum store_table t, struct str prefix)
{
    size_t n = 0;
    MDB_stat all = {0};
    if (prefix.len == 0 && r->txn != NULL && mdb_stat(r->txn, r->store->tables[t], &all) == 0)
        return all.ms_entries;
    each(r->store, r->txn, t, &(struct range){prefix, STR("")}, count_one, &n);
    return n;
}

static struct store_usage usage_of(const struct store *s, MDB_txn *txn)
{
    struct store_usage usage = {.max = s->map_bytes};
    for (size_t i = 0; txn != NULL && i < STORE_TABLE_COUNT; i++) {
        MDB_stat table = {0};
        if (mdb_stat(txn, s->tables[i], &table) == 0) {
            usage.tables[i] =
                (uint64_t)table.ms_psize *
                (table.ms_branch_pages + table.ms_leaf_pages + table.ms_overflow_pages);
        }
        usage.used += usage.tables[i];
    }
    return usage;
}

struct store_usage store_usage(struct store_read *r)
{
    return usage_of(r->store, r->txn);
}

struct store_usage store_write_usage(struct store_write *w)
{
    return usage_of(w->store, w->txn);
}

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
        store_read_end(s->pinned);
        s->pinned = NULL;
    }
    return has_readers && s->pinned == NULL ? store_read_begin(s, &s->pinned, e) : ERR_OK;
}

enum err_code store_write_begin(struct store *s, struct store_write **ret, struct err *e)
{
    MDB_txn *txn = NULL;
    assert(s->mode == STORE_READ_WRITE);
    enum err_code code = s->external_fd >= 0 ? pin_for_external_readers(s, e) : ERR_OK;
    if (code == ERR_OK)
        code = begin(s, 0, &txn, e);
    if (code != ERR_OK)
        return code;
    struct store_write *w = mem_alloc(sizeof(*w));
    *w = (struct store_write){.store = s, .txn = txn, .priority = STORE_DISK_DELETE};
    w->is_sealed = store_write_get_number(w, STORE_CHECKSUM_PREFIX) == store_checksum_seal_of(w);
    *ret = w;
    return ERR_OK;
}

bool store_write_get(struct store_write *w, enum store_table t, struct str key, struct str *value)
{
    return get(w->store, w->txn, t, key, value);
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
    enum err_code code = fail(w->store, rc, what, e);
    if (w->failed == ERR_OK)
        w->failed = code;
    return code;
}

/* An empty value has no checksum, like an absent one. */
static int update_checksum(struct store_write *w, enum store_table t, struct str key,
                           struct str value)
{
    struct store_checksum_key name;
    char sum[STORE_U64_SIZE];
    MDB_val k = val_of(store_checksum_key(t, key, &name));
    MDB_val v = {.mv_size = sizeof(sum), .mv_data = sum};
    const MDB_dbi meta = w->store->tables[STORE_META];
    if (!w->is_sealed || k.mv_size == 0)
        return 0;
    store_u64_key(store_checksum_of(value), sum);
    w->keys += value.len > 0;
    const int rc =
        value.len > 0 ? mdb_put(w->txn, meta, &k, &v, 0) : mdb_del(w->txn, meta, &k, NULL);
    return rc == MDB_NOTFOUND ? 0 : rc;
}

enum err_code store_put(struct store_write *w, enum store_table t, struct str key, struct str value,
                        struct err *e)
{
    enum err_code code = check_key(w, key, e);
    if (code != ERR_OK)
        return code;
    MDB_val k = val_of(key);
    MDB_val v = val_of(value);
    w->keys++;
    w->bytes += key.len + value.len;
    int rc = update_checksum(w, t, key, value);
    if (rc == 0)
        rc = mdb_put(w->txn, w->store->tables[t], &k, &v, 0);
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
    MDB_val k = val_of(key);
    w->keys++;
    int rc = update_checksum(w, t, key, STR(""));
    if (rc == 0)
        rc = mdb_del(w->txn, w->store->tables[t], &k, NULL);
    if (rc == MDB_NOTFOUND)
        return err_set(e, ERR_NOT_FOUND, "store %s: no such key in table %s", w->store->dir,
                       TABLE_NAMES[t]);
    return rc == 0 ? ERR_OK : fail_write(w, rc, "cannot delete", e);
}

enum err_code store_delete_range(struct store_write *w, enum store_table t, struct str prefix,
                                 struct str until, size_t *removed, struct err *e)
{
    MDB_cursor *c = NULL;
    size_t n = 0;
    int rc = mdb_cursor_open(w->txn, w->store->tables[t], &c);
    if (rc == 0) {
        MDB_val k = val_of(prefix);
        MDB_val v = {0};
        rc = mdb_cursor_get(c, &k, &v, prefix.len > 0 ? MDB_SET_RANGE : MDB_FIRST);
        while (rc == 0 && str_starts(str_of_val(k), prefix) &&
               (until.len == 0 || str_cmp(str_of_val(k), until) < 0)) {
            rc = update_checksum(w, t, str_of_val(k), STR(""));
            if (rc == 0)
                rc = mdb_cursor_del(c, 0);
            if (rc != 0)
                break;
            n++;
            rc = mdb_cursor_get(c, &k, &v, MDB_NEXT); /* after a delete, yields the following key */
        }
        mdb_cursor_close(c);
    }
    if (rc != 0 && rc != MDB_NOTFOUND)
        return fail_write(w, rc, "cannot delete", e);
    w->keys += n;
    *removed = n;
    return ERR_OK;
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
    s->keeps_reserve = is_durable(s) && s->env != NULL;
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
    if (w->keys >= LARGE_WRITE_KEYS) {
        (void)pthread_mutex_lock(&s->mutex);
        s->holds_page_buffers = true;
        (void)pthread_mutex_unlock(&s->mutex);
    }
    leave(s, rc);
    free(w);
}

/* A failure fails the commit. */
static void renew_seal(struct store_write *w)
{
    const uint64_t seal = store_checksum_seal_of(w);
    if (seal != store_write_get_number(w, STORE_CHECKSUM_PREFIX))
        (void)!store_put_number(w, STORE_CHECKSUM_PREFIX, seal, NULL);
}

enum err_code store_write_commit(struct store_write *w, struct err *e)
{
    struct store *s = w->store;
    if (w->is_sealed && w->failed == ERR_OK)
        renew_seal(w);
    if (w->failed != ERR_OK) {
        enum err_code failed = w->failed;
        store_write_abort(w);
        return err_set(e, failed, "store %s: a write failed before the commit", s->dir);
    }
    if (s->keeps_reserve && !allocate_disk(w)) {
        const enum err_code rejected = reject_for_reserve(w->priority, e);
        store_write_abort(w);
        return rejected;
    }
    int rc = mdb_txn_commit(w->txn);
    enum err_code code = rc == 0 ? ERR_OK : fail(s, rc, "cannot commit", e);
    end_write(w, rc);
    return code;
}

void store_write_abort(struct store_write *w)
{
    if (w == NULL)
        return;
    mdb_txn_abort(w->txn);
    end_write(w, 0);
}

uint64_t store_value_revision(struct str value)
{
    return store_u64_of(value);
}

struct str store_value_json(struct str value)
{
    return value.len < STORE_U64_SIZE ? (struct str){.p = "", .len = 0}
                                      : str_skip(value, STORE_U64_SIZE);
}

void store_u64_key(uint64_t n, char out[STORE_U64_SIZE])
{
    for (unsigned i = 0; i < STORE_U64_SIZE; i++)
        out[i] = (char)(unsigned char)(n >> (56 - 8 * i));
}

uint64_t store_u64_of(struct str key)
{
    uint64_t n = 0;
    if (key.len < STORE_U64_SIZE)
        return 0;
    for (size_t i = 0; i < STORE_U64_SIZE; i++)
        n = n << 8 | (unsigned char)key.p[i];
    return n;
}
