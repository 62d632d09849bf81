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

#include "core/base/crash.h"
#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/encryption/keyring.h"
#include "state/store/store_check.h"
#include "state/store/store_checksum.h"
#include "state/store/store_cursor.h"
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
    struct store_cursor_map map;
    struct err damage; /* the first that was met */
    bool is_stuck;     /* a write transaction could not be ended */
    size_t open_txns;  /* open transactions */
    int broken;        /* 0, MDB_PANIC or MDB_MAP_RESIZED: recover before the next transaction */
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
    bool verifies;
    struct err *error; /* of the first failed read; owned. NULL: none */
    struct err *sink;  /* may be NULL */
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
    bool is_abandoned; /* LMDB was interrupted, so txn cannot be ended */
    bool is_sealed;    /* it maintains the checksums */
    struct err error;  /* of the first failed operation */
};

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

static bool is_damage(int rc)
{
    return rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND || rc == MDB_CURSOR_FULL ||
           rc == MDB_INCOMPATIBLE || rc == MDB_INVALID;
}

static enum err_code describe_damage(const struct store *s, const char *problem, struct err *e)
{
    return err_set(e, ERR_IO,
                   "store %s is damaged: %s. Restore a backup, or in a cluster restart this node "
                   "(docs/guides/operations/backup.md)",
                   s->dir, problem);
}

/* Logs only the first damage. The mutex must not be held. */
static enum err_code note_damage(struct store *s, const char *problem, struct err *e)
{
    (void)pthread_mutex_lock(&s->mutex);
    if (s->damage.code == ERR_OK) {
        (void)describe_damage(s, problem, &s->damage);
        log_error("store", "%s", s->damage.msg);
    }
    (void)pthread_mutex_unlock(&s->mutex);
    return describe_damage(s, problem, e);
}

bool store_is_damaged(struct store *s, struct err *e)
{
    (void)pthread_mutex_lock(&s->mutex);
    const bool is_damaged = s->damage.code != ERR_OK;
    if (is_damaged && e != NULL)
        *e = s->damage;
    (void)pthread_mutex_unlock(&s->mutex);
    return is_damaged;
}

void store_clear_damage(struct store *s)
{
    (void)pthread_mutex_lock(&s->mutex);
    if (!s->is_stuck)
        s->damage.code = ERR_OK;
    (void)pthread_mutex_unlock(&s->mutex);
}

static enum err_code fail(const struct store *s, int rc, const char *what, struct err *e)
{
    if (is_damage(rc))
        return describe_damage(s, what, e);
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
    MDB_stat list = {0};
    (void)mdb_env_stat(mdb_txn_env(txn), &list);
    /* LMDB can miss a key on a damaged page, and must not replace it then. */
    const bool is_complete = list.ms_entries >= STORE_TABLE_COUNT;
    const bool write = s->mode == STORE_READ_WRITE && !is_complete;
    for (size_t i = 0; i < STORE_TABLE_COUNT; i++) {
        int rc = mdb_dbi_open(txn, TABLE_NAMES[i], write ? MDB_CREATE : 0, &s->tables[i]);
        if (rc == MDB_NOTFOUND && !is_complete)
            return err_set(e, ERR_NOT_FOUND, "store %s has no table %s", s->dir, TABLE_NAMES[i]);
        if (rc != 0)
            return fail(s, rc == MDB_NOTFOUND ? MDB_CORRUPTED : rc, "cannot open a table", e);
    }
    char number[STORE_U64_SIZE];
    store_u64_key(STORE_FORMAT_FIRST, number);
    MDB_val key = store_cursor_val(STR("format"));
    MDB_val value = {0};
    int rc = mdb_get(txn, s->tables[STORE_META], &key, &value);
    if (rc == MDB_NOTFOUND && write) {
        value = store_cursor_val((struct str){number, sizeof(number)});
        rc = mdb_put(txn, s->tables[STORE_META], &key, &value, 0);
    }
    if (rc != 0)
        return fail(s, rc == MDB_NOTFOUND ? MDB_CORRUPTED : rc, "cannot read its format", e);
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
        rc = store_cursor_catch_assertions(*env);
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

struct opening {
    struct store *store;
    MDB_txn *txn;
    struct err *error;
};

static int try_open_tables(void *user)
{
    const struct opening *o = user;
    return (int)open_tables(o->store, o->txn, o->error);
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
    rc = crash_guard(try_open_tables, &(struct opening){s, txn, e}, MDB_CORRUPTED);
    code = rc == MDB_CORRUPTED ? fail(s, rc, "cannot open a table", e) : (enum err_code)rc;
    if (code == ERR_OK) {
        rc = mdb_txn_commit(txn);
        if (rc == 0)
            rc = store_cursor_find_map(env, &s->map);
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
    store_read_close(s->pinned);
    assert(s->open_txns == 0);
    if (!s->is_stuck) /* the kernel frees the writer's lock only while that is mapped */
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
    store_read_close(r); /* the copy fails too */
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
    if (rc == 0) {
        store_dir_ignore(dir, false);
        return store_dir_sync(dir, e);
    }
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
        if (rc == 0)
            rc = store_cursor_find_map(s->env, &s->map);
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
    if (s->is_stuck || !can_reopen(s))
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
        int rc = store_cursor_check_meta(&s->map);
        if (rc == 0)
            rc = mdb_txn_begin(s->env, NULL, flags, ret);
        if (rc == 0)
            return ERR_OK;
        leave(s, rc);
        if (is_damage(rc))
            return note_damage(s, "a meta page cannot be read", e);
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
        leave(r->store, 0);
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
    if (begin(r->store, MDB_RDONLY, &r->txn, &why) != ERR_OK)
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
    (void)snprintf(what, sizeof(what), "cannot read table %s", TABLE_NAMES[a->table]);
    /* LMDB rejects a transaction in which it has met damage. */
    if (is_damage(rc) || rc == MDB_BAD_TXN)
        (void)note_damage(store_of(a), what, &e);
    else
        (void)fail(store_of(a), rc, what, &e);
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
    return !has_failed(a) &&
           is_found(a, store_cursor_open(&a->cursor, s->tables[a->table], TABLE_NAMES[a->table]));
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
    if (t != STORE_META && keyring_find(&r->store->keys, keyring_id_of(p.bytes)) != NULL)
        return false;
    store_payload_log_error(&p, &e);
    return true;
}

/* Such damage concerns one record, and ends when that is replaced or leaves the history. */
static bool is_altered(struct store_read *r, enum store_table t, struct str key, struct str value)
{
    if (t == STORE_META)
        return store_payload_has_hole(value);
    return r->verifies && t != STORE_ENTRIES && store_checksum_is_damaged(r, t, key);
}

static bool read_value(struct access *a, struct str *ret)
{
    struct str value = a->cursor.value;
    int rc = store_cursor_check_value(&a->cursor);
    struct store_read *r = a->read;
    if (rc == 0 && r != NULL && r->decrypts) {
        if (!decode(r, a->table, a->cursor.key, &value))
            rc = MDB_CORRUPTED;
        else if (is_altered(r, a->table, a->cursor.key, value))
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

static struct store_usage usage_of(struct access *a)
{
    struct store_usage usage = {.max = store_of(a)->map_bytes};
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
    return usage_of(&(struct access){.read = r});
}

struct store_usage store_write_usage(struct store_write *w)
{
    return usage_of(&(struct access){.write = w});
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
    return is_intact ? ERR_OK : note_damage(s, problem.msg, e);
}

/* --- writing --- */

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
        return describe_damage(s, "cannot write", e);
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
    return get(&(struct access){.write = w, .table = t}, key, value);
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
    if (w->error.code == ERR_OK && is_damage(rc))
        (void)note_damage(w->store, what, &w->error);
    else if (w->error.code == ERR_OK)
        (void)fail(w->store, rc, what, &w->error);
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
    struct access a = {.write = w, .table = t};
    (void)get(&a, key, NULL);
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
                       TABLE_NAMES[t]);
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
    const struct range range = {.prefix = prefix, .until = until, .is_keys_only = true};
    struct first_key first;
    size_t n = 0;
    for (;; n++) {
        first.len = 0;
        each(&(struct access){.write = w, .table = t}, &range, copy_key, &first);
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
    (void)pthread_mutex_lock(&s->mutex);
    s->holds_page_buffers = s->holds_page_buffers || w->keys >= LARGE_WRITE_KEYS;
    s->is_stuck = w->is_abandoned;
    (void)pthread_mutex_unlock(&s->mutex);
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
