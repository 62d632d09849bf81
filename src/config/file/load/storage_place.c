#include "config/file/load/storage_place.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "config/file/config.h"
#include "core/base/file.h"
#include "core/base/mem.h"

static bool is_within(const char *dir, struct str top)
{
    const struct str path = str_of(dir);
    return str_starts(path, top) && (path.len == top.len || path.p[top.len] == '/');
}

/* /dev/stdin and /dev/fd/N can stand for regular files too. */
static bool can_hold_data(const char *named, const char *real)
{
    return !is_within(named, STR("/etc")) && !is_within(real, STR("/etc")) &&
           !is_within(real, STR("/proc")) && !str_eq(str_of(real), STR("/dev"));
}

/* A link to the file is not followed. Its directory is made absolute, so that the path of a running
 * server's store stays valid when a link such as "current" is switched. */
void storage_place_resolve(struct config *c)
{
    char real[PATH_MAX];
    char path[PATH_MAX];
    struct stat st;
    if (c->file == NULL || c->storage_dir[0] == '/' || c->storage_dir[0] == '\0' ||
        stat(c->file, &st) != 0 || !S_ISREG(st.st_mode))
        return;
    char *named = file_directory(c->file);
    if (named[0] != '\0' && !file_is_same(named, ".") && realpath(named, real) != NULL &&
        can_hold_data(named, real) && file_join(path, real, c->storage_dir)) {
        c->storage_dir_as_written = c->storage_dir;
        c->storage_dir = mem_strdup(path);
    }
    free(named);
}
