#include "core/base/private_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"

static bool write_all(int fd, struct str text)
{
    while (text.len > 0) {
        const ssize_t n = write(fd, text.p, text.len);
        if (n <= 0)
            return false;
        text = str_skip(text, (size_t)n);
    }
    return true;
}

/* Makes a rename durable, where the directory can be read and synced. Modifies path. */
static bool sync_directory_of(char *path)
{
    const int fd = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return errno == EACCES;
    const bool ok = fsync(fd) == 0 || errno == EINVAL;
    const int saved_errno = errno;
    (void)close(fd);
    errno = saved_errno;
    return ok;
}

/* Writes a temporary file in the same directory, then renames it. */
static bool replace(const char *path, struct str text)
{
    char *temp_path = mem_printf("%s.XXXXXX", path);
    const int fd = mkostemp(temp_path, O_CLOEXEC); /* with mode 0600 */
    bool ok = fd >= 0 && write_all(fd, text) && fsync(fd) == 0;
    if (fd >= 0)
        ok = close(fd) == 0 && ok && rename(temp_path, path) == 0;
    const bool is_left_over = fd >= 0 && !ok;
    ok = ok && sync_directory_of(temp_path);
    const int saved_errno = errno;
    if (is_left_over)
        (void)unlink(temp_path);
    free(temp_path);
    errno = saved_errno;
    return ok;
}

static bool write_in_place(const char *path, struct str text)
{
    const int fd = open(path, O_WRONLY | O_NOCTTY | O_CLOEXEC);
    const bool ok = fd >= 0 && write_all(fd, text);
    const int saved_errno = errno;
    const bool closed = fd >= 0 && close(fd) == 0;
    if (!ok)
        errno = saved_errno;
    return ok && closed;
}

bool private_file_write(const char *path, struct str text)
{
    struct stat st;
    if (stat(path, &st) != 0)
        return replace(path, text);
    if (!S_ISREG(st.st_mode))
        return write_in_place(path, text);
    char *file = realpath(path, NULL); /* replace a symlink's target, not the link */
    const bool ok = replace(file != NULL ? file : path, text);
    const int saved_errno = errno;
    free(file);
    errno = saved_errno;
    return ok;
}
