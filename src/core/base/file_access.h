/* File access: whether this process's user may use a file, found out without changing anything. */
#ifndef CORE_BASE_FILE_ACCESS_H
#define CORE_BASE_FILE_ACCESS_H

#include "core/base/err.h"

/* Checks dir/name for mode, as in access(). A directory is checked with all that it contains, and
 * must be writable. A missing file is no error. */
enum err_code file_access_check(const char *dir, const char *name, int mode, struct err *e)
    __attribute__((warn_unused_result));

/* Checks that the directory is writable, or can be created with its missing parents. */
enum err_code file_access_check_dir(const char *path, struct err *e)
    __attribute__((warn_unused_result));

#endif
