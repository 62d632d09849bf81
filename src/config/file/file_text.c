#include "config/file/file_text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/codec/text_encoding.h"

enum { CHUNK = 8192 };

static enum err_code errno_error(struct err *e)
{
    char text[128];
    int error = errno;
    return err_set(e, err_from_errno(error), "%s", strerror_r(error, text, sizeof(text)));
}

enum err_code file_text_read_fd(int fd, struct buf *b, struct err *e)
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

enum err_code file_text_read(const char *path, struct buf *b, struct err *e)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0)
        return errno_error(e);
    enum err_code rc = file_text_read_fd(fd, b, e);
    (void)close(fd);
    return rc;
}

enum err_code file_text_read_utf8(const char *path, struct buf *b, struct err *e)
{
    enum err_code rc = file_text_read(path, b, e);
    if (rc == ERR_OK)
        rc = text_encoding_check(buf_str(b), e);
    if (rc == ERR_OK)
        buf_consume(b, b->len - text_encoding_strip_bom(buf_str(b)).len);
    return rc;
}

char *file_text_directory(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (slash == NULL)
        return mem_strdup("");
    return mem_dup(path, slash == path ? 1 : (size_t)(slash - path));
}

bool file_text_join(char out[PATH_MAX], const char *dir, const char *name)
{
    const bool needs_slash = dir[0] != '\0' && !str_ends(str_of(dir), STR("/"));
    const int n = snprintf(out, PATH_MAX, "%s%s%s", dir, needs_slash ? "/" : "", name);
    return n > 0 && n < PATH_MAX;
}

struct str file_text_without_newline(struct str text)
{
    if (str_ends(text, STR("\r\n")))
        return str_slice(text, 0, text.len - 2);
    return str_ends(text, STR("\n")) ? str_slice(text, 0, text.len - 1) : text;
}
