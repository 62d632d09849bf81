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
#include "core/encryption/keyring.h"
#include "state/store/store_cursor.h"
#include "state/store/store_dir.h"
#include "state/store/store_env.h"
#include "state/store/store_files.h"
#include "state/store/store_view.h"

enum {
    BEGIN_ATTEMPTS = 3,
    OPEN_ATTEMPTS = 10,
};

static_assert(STORE_READERS_BYTES / 64 > STORE_READERS_MAX,
              "the reader table must fit in its file");

const char *const store_table_names[STORE_TABLE_COUNT] = {
#define X(name, text) [STORE_##name] = (text),
    STORE_TABLES(X)
#undef X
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

bool store_env_is_damage(int rc)
{
    return rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND || rc == MDB_CURSOR_FULL ||
           rc == MDB_INCOMPATIBLE || rc == MDB_INVALID;
}

enum err_code store_env_describe_damage(const struct store *s, const char *problem, struct err *e)
{
    return err_set(e, ERR_IO,
                   "store %s is damaged: %s. Restore a backup, or in a cluster restart this node "
                   "(docs/guides/operations/backup.md)",
                   s->dir, problem);
}

enum err_code store_env_note_damage(struct store *s, const char *problem, struct err *e)
{
    (void)pthread_mutex_lock(&s->mutex);
    if (s->damage.code == ERR_OK) {
        (void)store_env_describe_damage(s, problem, &s->damage);
        log_error("store", "%s", s->damage.msg);
    }
    (void)pthread_mutex_unlock(&s->mutex);
    return store_env_describe_damage(s, problem, e);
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

enum err_code store_env_fail(const struct store *s, int rc, const char *what, struct err *e)
{
    if (store_env_is_damage(rc))
        return store_env_describe_damage(s, what, e);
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
        int rc = mdb_dbi_open(txn, store_table_names[i], write ? MDB_CREATE : 0, &s->tables[i]);
        if (rc == MDB_NOTFOUND && !is_complete)
            return err_set(e, ERR_NOT_FOUND, "store %s has no table %s", s->dir,
                           store_table_names[i]);
        if (rc != 0)
            return store_env_fail(s, rc == MDB_NOTFOUND ? MDB_CORRUPTED : rc, "cannot open a table",
                                  e);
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
        return store_env_fail(s, rc == MDB_NOTFOUND ? MDB_CORRUPTED : rc, "cannot read its format",
                              e);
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
    return rc == 0 ? ERR_OK : store_env_fail(s, rc, "cannot reserve the lock file", e);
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

bool store_env_is_durable(const struct store *s)
{
    return s->held == NULL || s->held->dir != NULL;
}

/* Returns true if the storage directory no longer has the held data file. */
static bool is_data_detached(const struct store *s)
{
    return s->held != NULL && store_env_is_durable(s) &&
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
                            : store_env_fail(s, rc, "cannot open", e);
        mdb_env_close(env);
        return code;
    }
    rc = crash_guard(try_open_tables, &(struct opening){s, txn, e}, MDB_CORRUPTED);
    code =
        rc == MDB_CORRUPTED ? store_env_fail(s, rc, "cannot open a table", e) : (enum err_code)rc;
    if (code == ERR_OK) {
        rc = mdb_txn_commit(txn);
        if (rc == 0)
            rc = store_cursor_find_map(env, &s->map);
        code = rc == 0 ? ERR_OK : store_env_fail(s, rc, "cannot open", e);
    } else {
        mdb_txn_abort(txn);
    }
    if (code == ERR_OK && write && store_env_is_durable(s))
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
            return store_env_fail(s, rc, "cannot resize the map", e);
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
        code = s->open_txns == 0 ? recover(s, e)
                                 : store_env_fail(s, s->broken, "cannot begin a transaction", e);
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

void store_env_leave(struct store *s, int rc)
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

enum err_code store_env_begin(struct store *s, unsigned flags, MDB_txn **ret, struct err *e)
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
        store_env_leave(s, rc);
        if (store_env_is_damage(rc))
            return store_env_note_damage(s, "a meta page cannot be read", e);
        if ((rc != MDB_PANIC && rc != MDB_MAP_RESIZED) || attempt + 1 == BEGIN_ATTEMPTS)
            return store_env_fail(s, rc, "cannot begin a transaction", e);
    }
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
