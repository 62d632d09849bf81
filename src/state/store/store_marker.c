#include "state/store/store_marker.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/log.h"
#include "state/store/store_dir.h"

/* The file is empty, so that it fits on a full disk. */
static const char *const NAMES[] = {
    [STORE_MARKER_NONE] = "",           [STORE_MARKER_STANDALONE] = "standalone",
    [STORE_MARKER_REPLICA] = "replica", [STORE_MARKER_RELOADING] = "reloading",
    [STORE_MARKER_NEW] = "new",
};

static const char *path_of(const char *dir, size_t marker, char out[PATH_MAX])
{
    return snprintf(out, PATH_MAX, "%s/store-%s", dir, NAMES[marker]) < PATH_MAX ? out : "";
}

enum store_marker store_marker_read(const char *dir)
{
    char path[PATH_MAX];
    for (size_t i = STORE_MARKER_STANDALONE; i < ARRAY_LEN(NAMES); i++) {
        if (access(path_of(dir, i, path), F_OK) == 0)
            return (enum store_marker)i;
    }
    return STORE_MARKER_NONE;
}

static const char *lists_path(const char *dir, char out[PATH_MAX])
{
    return file_join(out, dir, STORE_MARKER_LISTS) ? out : "";
}

enum store_marker_lists store_marker_read_lists(const char *dir)
{
    char path[PATH_MAX];
    char text[sizeof("applied")] = "";
    const int fd = open(lists_path(dir, path), O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT && store_marker_read(dir) == STORE_MARKER_NONE
                   ? STORE_MARKER_LISTS_UNKNOWN
                   : STORE_MARKER_LISTS_APPLIED;
    }
    (void)!read(fd, text, sizeof(text) - 1);
    (void)close(fd);
    return strcmp(text, "applied") == 0 ? STORE_MARKER_LISTS_APPLIED : STORE_MARKER_LISTS_IGNORED;
}

static bool replace(const char *dir, enum store_marker before, enum store_marker after)
{
    char from[PATH_MAX];
    char to[PATH_MAX];
    if (before != STORE_MARKER_NONE)
        return rename(path_of(dir, before, from), path_of(dir, after, to)) == 0;
    const int fd = open(path_of(dir, after, to), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    return fd >= 0 && close(fd) == 0;
}

bool store_marker_is_of_last_release(const char *dir)
{
    char path[PATH_MAX];
    return file_join(path, dir, STORE_MARKER_LISTS) && access(path, F_OK) == 0;
}

bool store_marker_write(const char *dir, enum store_marker marker)
{
    char path[PATH_MAX];
    const enum store_marker before = store_marker_read(dir);
    if (before == marker || (replace(dir, before, marker) && store_dir_sync(dir, NULL) == ERR_OK)) {
        (void)unlink(lists_path(dir, path));
        return true;
    }
    log_warn("store", "cannot update the marker in %s: %s", dir, strerrordesc_np(errno));
    return false;
}
