#include "state/store/store_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "state/store/store_view.h"

enum { FD_PATH_SIZE = 32 };

static const char *const NAMES[STORE_FILES_COUNT] = {"data.mdb", "lock.mdb"};

static void format_fd_path(int fd, char out[FD_PATH_SIZE])
{
    (void)snprintf(out, FD_PATH_SIZE, "/proc/self/fd/%d", fd);
}

/* Replaces fd, which may be -1, by an O_PATH descriptor. */
static int to_path_fd(int fd)
{
    char path[FD_PATH_SIZE];
    if (fd < 0)
        return -1;
    format_fd_path(fd, path);
    const int held = open(path, O_PATH | O_CLOEXEC);
    (void)close(fd);
    return held;
}

static int hold_data(const char *dir)
{
    char path[PATH_MAX];
    if (!file_join(path, dir, NAMES[STORE_FILES_DATA]))
        return -1;
    return to_path_fd(open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600));
}

/* Preallocates the table. It is written through a mapping, where a full disk causes SIGBUS. */
static int hold_allocated(int fd)
{
    struct stat st;
    if (fd < 0)
        return -1;
    if (fstat(fd, &st) == 0 && st.st_uid == geteuid() &&
        posix_fallocate(fd, 0, STORE_READERS_BYTES) == 0)
        return to_path_fd(fd);
    (void)close(fd);
    return -1;
}

static int hold_readers(const struct store_files *f)
{
    char path[PATH_MAX];
    int fd = -1;
    if (store_files_is_at(f->fds[STORE_FILES_DATA], f->path, NAMES[STORE_FILES_DATA]) &&
        file_join(path, f->path, NAMES[STORE_FILES_READERS]))
        fd = hold_allocated(open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
    return fd >= 0 ? fd : hold_allocated(memfd_create("dgate-readers", MFD_CLOEXEC));
}

enum err_code store_files_hold(struct store_files *f, struct err *e)
{
    const char *dir = f->dir != NULL ? f->dir : f->path;
    if (f->fds[STORE_FILES_DATA] < 0)
        f->fds[STORE_FILES_DATA] = hold_data(dir);
    if (f->fds[STORE_FILES_DATA] < 0)
        return err_set(e, err_from_errno(errno), "storage: cannot open %s/data.mdb: %s", dir,
                       strerrordesc_np(errno));
    if (f->fds[STORE_FILES_READERS] < 0)
        f->fds[STORE_FILES_READERS] = hold_readers(f);
    if (f->fds[STORE_FILES_READERS] < 0)
        return err_set(e, ERR_IO, "storage: cannot create the reader table of %s", dir);
    return ERR_OK;
}

bool store_files_is_at(int fd, const char *dir, const char *name)
{
    char path[PATH_MAX];
    struct stat held;
    struct stat named;
    return file_join(path, dir, name) && fstat(fd, &held) == 0 && stat(path, &named) == 0 &&
           held.st_dev == named.st_dev && held.st_ino == named.st_ino;
}

bool store_files_are_at(const struct store_files *f, const char *path)
{
    for (size_t i = 0; i < STORE_FILES_COUNT; i++) {
        if (!store_files_is_at(f->fds[i], path, NAMES[i]))
            return false;
    }
    return true;
}

static bool add_links(const struct store_files *f, const char *dir)
{
    for (size_t i = 0; i < STORE_FILES_COUNT; i++) {
        char target[FD_PATH_SIZE];
        char path[PATH_MAX];
        format_fd_path(f->fds[i], target);
        if (!file_join(path, dir, NAMES[i]) || symlink(target, path) != 0)
            return false;
    }
    return true;
}

char *store_files_link(const struct store_files *f)
{
    const char *const roots[] = {"/run/lock", "/dev/shm", getenv("TMPDIR"), "/tmp", f->dir};
    for (size_t i = 0; i < ARRAY_LEN(roots); i++) {
        char dir[PATH_MAX];
        if (roots[i] == NULL || roots[i][0] == '\0' ||
            !file_join(dir, roots[i], "dgate-open-XXXXXX") || mkdtemp(dir) == NULL)
            continue;
        if (add_links(f, dir))
            return mem_strdup(dir);
        store_view_remove(dir);
    }
    return NULL;
}
