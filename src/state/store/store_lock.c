#include "state/store/store_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "state/store/store_dir.h"

enum { TEXT_MAX = PATH_MAX + 32, RETRIES_MAX = 100, RETRY_US = 20 * 1000 };

/* Content: "PID\n", optionally followed by "PATH\n". */
static struct str read_text(int fd, char text[TEXT_MAX])
{
    const ssize_t n = pread(fd, text, TEXT_MAX, 0);
    return (struct str){.p = text, .len = n > 0 ? (size_t)n : 0};
}

static struct str first_line(struct str text)
{
    return str_slice(text, 0, str_index(text, '\n', 0));
}

static struct str second_line(struct str text)
{
    const size_t end = str_index(text, '\n', 0);
    return end < text.len ? first_line(str_skip(text, end + 1)) : STR("");
}

/* Returns the holder's PID, or 0 if there is none. */
static uint64_t read_owner(int fd)
{
    char text[TEXT_MAX];
    uint64_t pid = 0;
    return str_to_u64(first_line(read_text(fd, text)), INT_MAX, &pid) ? pid : 0;
}

static enum err_code in_use(int fd, const char *dir, struct err *e)
{
    uint64_t pid = read_owner(fd);
    if (pid == 0)
        return err_set(e, ERR_CONFLICT, "storage directory %s is in use by another process", dir);
    return err_set(e, ERR_CONFLICT,
                   "storage directory %s is in use by process %llu or one of its children", dir,
                   (unsigned long long)pid);
}

static bool has_owner_exited(int fd)
{
    const uint64_t pid = read_owner(fd);
    return pid != 0 && kill((pid_t)pid, 0) != 0 && errno == ESRCH;
}

/* The children of a server that has exited hold the lock until they have exited too, so this waits
 * up to two seconds for them. Sets errno on failure. */
static bool try_lock(int fd)
{
    for (int i = 0; i < RETRIES_MAX; i++) {
        if (flock(fd, LOCK_EX | LOCK_NB) == 0)
            return true;
        if (errno != EWOULDBLOCK || !has_owner_exited(fd))
            break;
        (void)usleep(RETRY_US);
    }
    return flock(fd, LOCK_EX | LOCK_NB) == 0;
}

static bool write_text(int fd, struct str view_path)
{
    char text[TEXT_MAX];
    const int len = snprintf(text, sizeof(text), "%d\n%.*s%s", (int)getpid(), STR_ARG(view_path),
                             view_path.len > 0 ? "\n" : "");
    return len > 0 && (size_t)len < sizeof(text) && ftruncate(fd, 0) == 0 &&
           pwrite(fd, text, (size_t)len, 0) == len;
}

bool store_lock_write_view_path(int fd, const char *path)
{
    return write_text(fd, str_of(path));
}

static bool open_lock(const char *dir, int flags, char path[PATH_MAX], int *fd)
{
    if (!file_join(path, dir, "lock"))
        return false;
    *fd = open(path, flags | O_CLOEXEC, 0600);
    return true;
}

char *store_lock_read_view_path(const char *dir)
{
    char path[PATH_MAX];
    char text[TEXT_MAX];
    int fd = -1;
    if (!open_lock(dir, O_RDONLY, path, &fd) || fd < 0)
        return NULL;
    const struct str view_path = second_line(read_text(fd, text));
    (void)close(fd);
    return view_path.len > 0 ? mem_dup(view_path.p, view_path.len) : NULL;
}

enum err_code store_lock(const char *dir, int *ret_fd, struct err *e)
{
    enum err_code code = store_dir_create(dir, e);
    if (code != ERR_OK)
        return code;
    char path[PATH_MAX];
    int fd = -1;
    if (!open_lock(dir, O_RDWR | O_CREAT, path, &fd))
        return err_set(e, ERR_INVALID, "the storage directory path is too long");
    if (fd < 0)
        return err_set(e, err_from_errno(errno), "cannot open %s: %s", path,
                       strerrordesc_np(errno));
    if (!try_lock(fd)) {
        code = errno == EWOULDBLOCK ? in_use(fd, dir, e)
                                    : err_set(e, err_from_errno(errno), "cannot lock %s: %s", path,
                                              strerrordesc_np(errno));
        (void)close(fd);
        return code;
    }
    /* The PID is only informational: the lock works even if a full disk fails this write. */
    char text[TEXT_MAX];
    (void)write_text(fd, second_line(read_text(fd, text)));
    if (fcntl(fd, F_SETFD, 0) != 0) {
        code = err_set(e, ERR_IO, "cannot share the lock %s: %s", path, strerrordesc_np(errno));
        (void)close(fd);
        return code;
    }
    *ret_fd = fd;
    return ERR_OK;
}
