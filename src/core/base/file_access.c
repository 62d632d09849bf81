#include "core/base/file_access.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/file.h"

static enum err_code deny(const char *verb, const char *path, struct err *e)
{
    const int error = errno;
    return err_set(e, ERR_INVALID, "cannot %s %s: %s%s", verb, path, strerrordesc_np(error),
                   error == EACCES ? ": change its owner or mode, or use the server's user" : "");
}

static enum err_code check_one(const char *path, int mode, struct err *e)
{
    if (faccessat(AT_FDCWD, path, mode, AT_EACCESS) == 0 || errno == ENOENT)
        return ERR_OK;
    return deny((mode & W_OK) != 0 ? "write to" : "read", path, e);
}

enum err_code file_access_check(const char *dir, const char *name, int mode, struct err *e)
{
    char path[PATH_MAX];
    char *roots[] = {path, NULL};
    if (!file_join(path, dir, name))
        return err_set(e, ERR_INVALID, "the path %s is too long", dir);
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
    if (walk == NULL)
        return deny("read", path, e);
    enum err_code code = ERR_OK;
    for (const FTSENT *f = fts_read(walk); f != NULL && code == ERR_OK; f = fts_read(walk))
        code = check_one(f->fts_path, f->fts_info == FTS_D ? R_OK | W_OK | X_OK : mode, e);
    (void)fts_close(walk);
    return code;
}

enum err_code file_access_check_dir(const char *path, struct err *e)
{
    char copy[PATH_MAX];
    struct stat s;
    if (stat(path, &s) == 0)
        return check_one(path, R_OK | W_OK | X_OK, e);
    if (errno != ENOENT)
        return deny("write to", path, e);
    (void)snprintf(copy, sizeof(copy), "%s", path);
    char *parent = dirname(copy); /* NOLINT(concurrency-mt-unsafe): glibc's keeps no state */
    while (strlen(parent) > 1 && access(parent, F_OK) != 0)
        parent = dirname(parent); /* NOLINT(concurrency-mt-unsafe) */
    return faccessat(AT_FDCWD, parent, W_OK | X_OK, AT_EACCESS) == 0 ? ERR_OK
                                                                     : deny("create", path, e);
}
