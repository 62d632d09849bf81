#include "core/base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"

enum { CHUNK = 8192 };

static enum err_code errno_error(struct err *e)
{
    char text[128];
    int error = errno;
    return err_set(e, err_from_errno(error), "%s", strerror_r(error, text, sizeof(text)));
}

enum err_code file_read_fd(int fd, struct buf *b, struct err *e)
{
    enum err_code rc = ERR_OK;
    for (;;) {
        char chunk[CHUNK];
        ssize_t n = read(fd, chunk, sizeof(chunk));
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            rc = errno_error(e);
        else if (n > 0 && !buf_add(b, (struct str){chunk, (size_t)n}))
            rc = err_set(e, ERR_TOO_LARGE, "the file has more than %zu bytes", b->max);
        if (n <= 0 || rc != ERR_OK)
            return rc;
    }
}

enum err_code file_read(const char *path, struct buf *b, struct err *e)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0)
        return errno_error(e);
    enum err_code rc = file_read_fd(fd, b, e);
    (void)close(fd);
    return rc;
}

char *file_directory(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (slash == NULL)
        return mem_strdup("");
    return mem_dup(path, slash == path ? 1 : (size_t)(slash - path));
}

bool file_join(char out[PATH_MAX], const char *dir, const char *name)
{
    const struct str head = str_of(dir);
    const struct str slash = head.len > 0 && !str_ends(head, STR("/")) ? STR("/") : STR("");
    const struct str tail = {name, strlen(name) + 1};
    if (head.len + slash.len + tail.len > PATH_MAX) {
        out[0] = '\0';
        errno = ENAMETOOLONG;
        return false;
    }
    (void)str_copy_to(&out, head);
    (void)str_copy_to(&out, slash);
    (void)str_copy_to(&out, tail);
    return true;
}

bool file_resolve(char out[PATH_MAX], const char *dir, const char *name)
{
    return file_join(out, name[0] == '/' ? "" : dir, name);
}

bool file_is_same(const char *a, const char *b)
{
    struct stat x;
    struct stat y;
    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}
