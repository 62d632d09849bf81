#include "process/storage_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "process/server_keys.h"
#include "state/commit/format_floor.h"
#include "state/commit/store_damage.h"
#include "state/store/store_check.h"
#include "state/store/store_dir.h"
#include "state/store/store_lock.h"
#include "state/store/store_marker.h"
#include "state/store/store_view.h"

static const char TEMPORARY_PREFIX[] = "dgate-memory-";

/* Prefers a memory-backed file system. */
static const char *temporary_root(void)
{
    if (access("/dev/shm", W_OK | X_OK) == 0)
        return "/dev/shm";
    const char *named = getenv("TMPDIR");
    return named != NULL && named[0] != '\0' ? named : "/tmp";
}

/* Follows no link: anyone can put one where a temporary directory was. */
static void remove_flat_directory(const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
    if (d == NULL) {
        if (fd >= 0)
            (void)close(fd);
        return;
    }
    struct dirent *entry = NULL;
    while ((entry = readdir(d)) != NULL) /* NOLINT(concurrency-mt-unsafe): one thread, own stream */
        (void)unlinkat(dirfd(d), entry->d_name, 0);
    (void)closedir(d);
    (void)rmdir(path);
}

/* A server writes its PID into the lock file once it has the lock. Until then it is starting. */
static bool was_locked(const char *dir)
{
    char path[PATH_MAX];
    struct stat st;
    return file_join(path, dir, "lock") && lstat(dir, &st) == 0 && S_ISDIR(st.st_mode) &&
           lstat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0;
}

/* Removes temporary directories left by killed servers: their lock is free. */
static void remove_stale_directories(const char *root)
{
    DIR *d = opendir(root);
    if (d == NULL)
        return;
    struct dirent *entry = NULL;
    while ((entry = readdir(d)) !=
           NULL) { /* NOLINT(concurrency-mt-unsafe): one thread, own stream */
        if (!str_starts(str_of(entry->d_name), str_of(TEMPORARY_PREFIX)))
            continue;
        char path[PATH_MAX];
        int fd = -1;
        if (!file_join(path, root, entry->d_name) || !was_locked(path) ||
            store_lock(path, &fd, NULL) != ERR_OK)
            continue;
        remove_flat_directory(path);
        (void)close(fd);
    }
    (void)closedir(d);
}

/* Parent directories for views. Files in the first survive a logout of the server's user. */
static const char *const VIEW_ROOTS[] = {"/run/lock", "/dev/shm", NULL};

void storage_dir_log_dgate1(const char *dir)
{
    char path[PATH_MAX];
    if (!file_join(path, dir, "dgate.db") || access(path, F_OK) != 0)
        return;
    log_warn("state",
             "%s holds DGate 1 data, which this version cannot read: start DGate 1 with it and "
             "copy its resources as described in docs/guides/migration/from-dgate-1-and-2.md, then "
             "remove the file",
             path);
}

bool storage_dir_has_data(const char *dir)
{
    char data[PATH_MAX];
    struct stat st;
    if (!file_join(data, dir, "data.mdb"))
        return false;
    if (stat(data, &st) != 0)
        return errno != ENOENT;
    return st.st_size > 0 || store_marker_has_state(store_marker_read(dir));
}

/* The control process reports a store that does not open. */
static enum err_code check_records(const struct config *c, const char *path, const char **remedy,
                                   struct err *e)
{
    struct store *s = NULL;
    struct err ignored = {0};
    const size_t map_bytes = (size_t)c->limits.store_map_mb * 1024 * 1024;
    if (!storage_dir_has_data(c->storage_dir) ||
        store_open(path, STORE_READ_ONLY, map_bytes, &s, &ignored) != ERR_OK)
        return ERR_OK;
    (void)!server_keys_attach(c, s, &ignored); /* a missing key is reported later */
    const enum err_code rc = store_damage_find(s, remedy, e);
    store_close(s);
    return rc;
}

enum err_code storage_dir_create_quarantine(const char *dir, char out[PATH_MAX], struct err *e)
{
    if (snprintf(out, PATH_MAX, "%s/damaged-%" PRId64, dir, now_wall_ms()) >= PATH_MAX)
        return err_set(e, ERR_INVALID, "the storage directory path is too long");
    return store_dir_create(out, e);
}

/* Returns false if the damaged store stays. */
static bool move_aside(const char *dir, const struct err *damage)
{
    char aside[PATH_MAX];
    char from[PATH_MAX];
    char to[PATH_MAX];
    if (storage_dir_create_quarantine(dir, aside, NULL) != ERR_OK ||
        !file_join(from, dir, "data.mdb") || !file_join(to, aside, "data.mdb") ||
        !store_marker_write(dir, STORE_MARKER_RELOADING) || rename(from, to) != 0)
        return false;
    log_error("state",
              "%s: moved the store to %s; this node serves once it has loaded the cluster's state",
              damage->msg, aside);
    return true;
}

static enum err_code check_data(const struct config *c, const char *path, struct err *e)
{
    const char *dir = c->storage_dir;
    const enum store_marker marker = store_marker_read(dir);
    const bool is_reloading = marker == STORE_MARKER_RELOADING;
    if (is_reloading && !c->cluster.enabled) {
        return err_set(e, ERR_INVALID,
                       "the store in %s was damaged, and is not yet loaded from the cluster: set "
                       "cluster.enabled, or replace the whole directory with a backup",
                       dir);
    }
    if (!is_reloading && !storage_dir_has_data(dir)) /* a kill may leave the new file empty */
        (void)store_marker_write(dir, STORE_MARKER_NEW);
    struct err damage = {0};
    const char *remedy = "";
    if (store_check_find(dir, &remedy, &damage) == ERR_OK &&
        check_records(c, path, &remedy, &damage) == ERR_OK)
        return ERR_OK;
    const bool can_reload = c->cluster.enabled && (is_reloading || marker == STORE_MARKER_REPLICA);
    if (damage.code == ERR_INVALID && can_reload && move_aside(dir, &damage))
        return ERR_OK;
    return err_set(e, damage.code, "%s%s", damage.msg, remedy);
}

/* Checks the data and creates the view by which the server's processes open it. Needs the lock. */
static enum err_code prepare(const struct config *c, struct storage_dir *d, struct err *e)
{
    storage_dir_log_dgate1(d->path);
    char *view = store_view_create(d->path, d->lock_fd, VIEW_ROOTS);
    if (view != NULL) {
        free(d->path);
        d->path = view;
        d->temporary = true;
    }
    return check_data(c, d->path, e);
}

enum err_code storage_dir_acquire(const struct config *c, struct storage_dir *ret, struct err *e)
{
    struct storage_dir d = {.lock_fd = -1, .temporary = c->storage == CONFIG_STORAGE_MEMORY};
    if (d.temporary) {
        const char *root = temporary_root();
        remove_stale_directories(root);
        char path[256];
        (void)snprintf(path, sizeof(path), "%s/%sXXXXXX", root, TEMPORARY_PREFIX);
        if (mkdtemp(path) == NULL)
            return err_set(e, ERR_IO, "storage: cannot create a directory in %s: %s", root,
                           strerror(errno));
        d.path = mem_strdup(path);
    } else {
        d.path = mem_strdup(c->storage_dir);
    }
    enum err_code rc = store_lock(d.path, &d.lock_fd, e);
    if (rc == ERR_OK && !d.temporary)
        rc = prepare(c, &d, e);
    if (rc != ERR_OK) {
        err_context(e, "storage");
        storage_dir_release(&d);
        return rc;
    }
    *ret = d;
    return ERR_OK;
}

bool storage_dir_has_store(const struct config *c)
{
    return c->storage == CONFIG_STORAGE_FILE && storage_dir_has_data(c->storage_dir);
}

enum err_code storage_dir_find_store(const char *dir, char **path, struct err *e)
{
    int fd = -1;
    if (!storage_dir_has_data(dir))
        return err_set(e, ERR_NOT_FOUND, "there is no store in %s", dir);
    if (store_lock(dir, &fd, NULL) == ERR_OK) {
        const enum err_code rc = store_check(dir, e);
        (void)close(fd);
        if (rc != ERR_OK)
            return rc;
    }
    *path = store_view_find(dir);
    return ERR_OK;
}

enum err_code storage_dir_open_store(const struct config *c, struct store **ret, struct err *e)
{
    const size_t map_bytes = (size_t)c->limits.store_map_mb * 1024 * 1024;
    char *path = NULL;
    enum err_code rc = storage_dir_find_store(c->storage_dir, &path, e);
    if (rc == ERR_OK)
        rc = store_open(path, STORE_READ_ONLY, map_bytes, ret, e);
    free(path);
    return rc;
}

/* Only a server that applies top-level lists records the floor. */
static bool has_format_floor(const struct config *c)
{
    struct store *s = NULL;
    struct store_read *r = NULL;
    struct err ignored = {0};
    bool has = false;
    if (storage_dir_open_store(c, &s, &ignored) == ERR_OK &&
        store_read_begin(s, &r, &ignored) == ERR_OK) {
        has = format_floor_is_in(r);
        has = store_read_end(r, NULL) == ERR_OK && has;
    }
    store_close(s);
    return has;
}

bool storage_dir_ignored_lists(const struct config *c)
{
    if (!storage_dir_has_store(c))
        return false;
    const enum store_marker_lists lists = store_marker_read_lists(c->storage_dir);
    return lists == STORE_MARKER_LISTS_UNKNOWN ? !has_format_floor(c)
                                               : lists == STORE_MARKER_LISTS_IGNORED;
}

void storage_dir_release(struct storage_dir *d)
{
    if (d->path == NULL)
        return;
    if (d->temporary)
        remove_flat_directory(d->path);
    if (d->lock_fd >= 0)
        (void)close(d->lock_fd);
    free(d->path);
    *d = (struct storage_dir){.lock_fd = -1};
}
