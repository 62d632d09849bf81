#include "state/store/store_view.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "state/store/store.h"
#include "state/store/store_lock.h"

static const char PREFIX[] = "dgate-view-";

static bool is_in_memory(const char *path)
{
    struct statfs fs;
    return statfs(path, &fs) == 0 && (fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC) &&
           access(path, W_OK | X_OK) == 0;
}

/* Creates the symlink view/name -> dir/name. */
static bool link_file(const char *view, const char *dir, const char *name)
{
    char from[PATH_MAX];
    char to[PATH_MAX];
    return file_join(from, view, name) && file_join(to, dir, name) && symlink(to, from) == 0;
}

/* Preallocates the reader table. Otherwise a full file system would only show when a reader
 * registers. */
static bool create_reader_table(const char *view)
{
    char path[PATH_MAX];
    const int fd = file_join(path, view, "lock.mdb")
                       ? open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600)
                       : -1;
    const bool ok = fd >= 0 && posix_fallocate(fd, 0, STORE_READERS_BYTES) == 0;
    if (fd >= 0)
        (void)close(fd);
    return ok;
}

void store_view_remove(const char *view)
{
    static const char *const names[] = {"data.mdb", "lock", "lock.mdb"};
    const int fd = open(view, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        (void)unlinkat(fd, names[i], 0);
    (void)close(fd);
    (void)rmdir(view);
}

/* Returns true if a process has LMDB's lock on the view's reader table. That also reveals a server
 * in another container, which shares the tmpfs but has a store that we cannot see. */
static bool is_in_use(const char *view)
{
    char path[PATH_MAX];
    struct flock lock = {.l_type = F_WRLCK};
    const int fd = file_join(path, view, "lock.mdb")
                       ? open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC)
                       : -1;
    const bool used = fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    if (fd >= 0)
        (void)close(fd);
    return used;
}

/* Removes stale views whose store is gone. Other stale views are removed when their store is next
 * used. */
static void remove_stale_views(const char *root)
{
    DIR *d = opendir(root);
    if (d == NULL)
        return;
    struct dirent *entry = NULL;
    while ((entry = readdir(d)) !=
           NULL) { /* NOLINT(concurrency-mt-unsafe): one thread, own stream */
        char view[PATH_MAX];
        char lock[PATH_MAX];
        struct stat st;
        if (str_starts(str_of(entry->d_name), str_of(PREFIX)) &&
            file_join(view, root, entry->d_name) && file_join(lock, view, "lock") &&
            lstat(lock, &st) == 0 && stat(lock, &st) != 0 && errno == ENOENT && !is_in_use(view))
            store_view_remove(view);
    }
    (void)closedir(d);
}

static char *create_under(const char *root, const char *dir)
{
    char view[PATH_MAX];
    char name[sizeof(PREFIX) + 6];
    (void)snprintf(name, sizeof(name), "%sXXXXXX", PREFIX);
    if (!is_in_memory(root) || !file_join(view, root, name) || mkdtemp(view) == NULL)
        return NULL;
    if (link_file(view, dir, "lock") && link_file(view, dir, "data.mdb") &&
        create_reader_table(view))
        return mem_strdup(view);
    store_view_remove(view);
    return NULL;
}

char *store_view_create(const char *dir, int lock_fd, const char *const *roots)
{
    char *real = realpath(dir, NULL);
    char *previous = store_lock_read_view_path(dir);
    char *view = NULL;
    /* The lock file of a copied directory names the view of the original. */
    char *target = previous != NULL ? store_view_target(previous) : NULL;
    if (target != NULL && real != NULL && strcmp(target, real) == 0)
        store_view_remove(previous);
    free(target);
    for (; view == NULL && *roots != NULL && real != NULL; roots++) {
        remove_stale_views(*roots);
        view = create_under(*roots, real);
    }
    free(previous);
    free(real);
    if (store_lock_write_view_path(lock_fd, view != NULL ? view : "") || view == NULL)
        return view;
    store_view_remove(view);
    free(view);
    return NULL;
}

char *store_view_target(const char *path)
{
    char link[PATH_MAX];
    char to[PATH_MAX];
    const ssize_t n = file_join(link, path, "data.mdb") ? readlink(link, to, sizeof(to)) : -1;
    const struct str target = {to, n > 0 ? (size_t)n : 0};
    if (target.len >= sizeof(to) || !str_ends(target, STR("/data.mdb")))
        return NULL;
    return mem_dup(to, target.len - strlen("/data.mdb"));
}

static bool stat_data(const char *dir, struct stat *ret)
{
    char path[PATH_MAX];
    return file_join(path, dir, "data.mdb") && stat(path, ret) == 0;
}

char *store_view_find(const char *dir)
{
    char *view = store_lock_read_view_path(dir);
    struct stat ours;
    struct stat viewed;
    if (view != NULL && stat_data(dir, &ours) && stat_data(view, &viewed) &&
        ours.st_dev == viewed.st_dev && ours.st_ino == viewed.st_ino && is_in_use(view))
        return view;
    free(view);
    return mem_strdup(dir);
}

int store_view_open_external_lock(const char *dir)
{
    char path[PATH_MAX];
    const int fd =
        file_join(path, dir, "lock.mdb") ? open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1;
    /* Readers write it through a mapping, where a full disk causes SIGBUS. */
    if (fd >= 0)
        (void)!posix_fallocate(fd, 0, STORE_READERS_BYTES);
    return fd;
}

/* Every process that has the environment open holds a lock on the file's first byte. */
bool store_view_has_external_readers(int fd)
{
    struct flock byte = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = 0, .l_len = 1};
    return fd >= 0 && fcntl(fd, F_GETLK, &byte) == 0 && byte.l_type != F_UNLCK;
}
