/* Files: reading a whole one, and building its path. */
#ifndef CORE_BASE_FILE_H
#define CORE_BASE_FILE_H

#include <limits.h>

#include "core/base/buf.h"
#include "core/base/err.h"

/* Appends the file's bytes to b. Returns ERR_TOO_LARGE if they exceed b's maximum. The error does
 * not include the path. */
enum err_code file_read(const char *path, struct buf *b, struct err *e)
    __attribute__((warn_unused_result));

/* Like file_read(), for an open descriptor such as standard input. */
enum err_code file_read_fd(int fd, struct buf *b, struct err *e)
    __attribute__((warn_unused_result));

/* Returns the directory of path, to resolve relative names; "" if it has none. The caller frees
 * it. */
char *file_directory(const char *path);

/* Writes the path of name in dir, which may be "" or end with a slash. out overlaps neither. If the
 * path is too long, writes "", sets errno and returns false. */
bool file_join(char out[PATH_MAX], const char *dir, const char *name)
    __attribute__((warn_unused_result));

/* Returns true if both paths exist, and lead to the same file or directory. */
bool file_is_same(const char *a, const char *b);

/* Like file_join(), but an absolute name ignores dir. */
bool file_resolve(char out[PATH_MAX], const char *dir, const char *name)
    __attribute__((warn_unused_result));

#endif
