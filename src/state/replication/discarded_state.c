#include "state/replication/discarded_state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/vec.h"
#include "state/store/store_dir.h"

enum { COPIES_MAX = 3, DAYS_MAX = 30, HASH_DIGITS = 16, NFTW_FDS_MAX = 4, NS_IN_MS = 1000000 };

#define PREFIX "discarded-"

struct copy {
    char *path;
    int64_t saved_ms;
};

/* A copy that the operator has renamed is theirs. */
static bool is_generated(const char *name)
{
    if (!str_starts(str_of(name), STR(PREFIX)))
        return false;
    const char *revision = name + strlen(PREFIX);
    const char *dash = revision + strspn(revision, "0123456789");
    return dash > revision && dash[0] == '-' && strlen(dash + 1) == HASH_DIGITS &&
           strspn(dash + 1, "0123456789abcdef") == HASH_DIGITS;
}

static int newest_first(const void *a, const void *b)
{
    const struct copy *x = a;
    const struct copy *y = b;
    return (x->saved_ms < y->saved_ms) - (x->saved_ms > y->saved_ms);
}

static int remove_one(const char *path, const struct stat *s, int type, struct FTW *at)
{
    (void)s;
    (void)type;
    (void)at;
    return remove(path);
}

static void remove_copy(const char *path)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): without FTW_CHDIR it is safe */
    if (nftw(path, remove_one, NFTW_FDS_MAX, FTW_DEPTH | FTW_PHYS) == 0)
        log_info("cluster", "removed the old backup %s", path);
    else if (errno != ENOENT)
        log_warn("cluster", "cannot remove the old backup %s: %s", path, strerrordesc_np(errno));
}

/* spared is the path of a copy that stays whatever its time says, or "". */
static void prune(const char *parent, const char *spared)
{
    struct {
        VEC_OF(struct copy);
    } all = {0};
    DIR *dir = opendir(parent);
    if (dir == NULL)
        return;
    const struct dirent *entry = NULL;
    while ((entry = readdir(dir)) != NULL) { /* NOLINT(concurrency-mt-unsafe): own stream */
        struct stat s;
        struct copy c = {0};
        if (!is_generated(entry->d_name) ||
            fstatat(dirfd(dir), entry->d_name, &s, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISDIR(s.st_mode))
            continue;
        c.path = mem_printf("%s/%s", parent, entry->d_name);
        c.saved_ms = strcmp(c.path, spared) == 0
                         ? INT64_MAX
                         : (int64_t)s.st_mtim.tv_sec * MS_PER_S + s.st_mtim.tv_nsec / NS_IN_MS;
        vec_push(&all, c);
    }
    (void)closedir(dir);
    if (all.n > 0)
        qsort(all.v, all.n, sizeof(all.v[0]), newest_first);
    for (size_t i = 0; i < all.n; i++) {
        if (i >= COPIES_MAX || all.v[i].saved_ms < now_wall_ms() - (int64_t)DAYS_MAX * MS_PER_DAY)
            remove_copy(all.v[i].path);
        free(all.v[i].path);
    }
    vec_finish(&all);
}

void discarded_state_prune(const char *parent)
{
    prune(parent, "");
}

enum err_code discarded_state_save(struct store *store, const struct lineage *own,
                                   const char *parent, struct err *e)
{
    char *dir =
        mem_printf("%s/" PREFIX "%" PRIu64 "-%016" PRIx64, parent, own->revision, own->hash);
    enum err_code code = store_dir_create(dir, e);
    if (code == ERR_OK)
        code = store_copy(store, dir, e);
    if (code == ERR_OK) {
        log_warn("cluster",
                 "this node has changes that the cluster lacks: saved its state in %s for %d days, "
                 "before adopting the cluster's",
                 dir, DAYS_MAX);
    }
    if (code == ERR_OK || code == ERR_CONFLICT) {
        (void)utimensat(AT_FDCWD, dir, NULL, 0); /* an existing copy counts as new */
        prune(parent, dir);
        code = ERR_OK;
    }
    free(dir);
    return code;
}
