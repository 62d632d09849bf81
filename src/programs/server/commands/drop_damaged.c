#include "programs/server/commands/drop_damaged.h"

#include <stdio.h>
#include <unistd.h>

#include "process/server_keys.h"
#include "process/storage_dir.h"
#include "state/commit/store_damage.h"
#include "state/store/store_check.h"
#include "state/store/store_lock.h"
#include "state/store/store_marker.h"

static void print_dropped(const char *label)
{
    (void)printf("deleting %s\n", label);
}

static enum err_code drop(struct store *s, const char *dir, struct err *e)
{
    char copy[PATH_MAX];
    enum err_code rc = store_damage_check_store(s, e);
    if (rc == ERR_OK)
        (void)printf("%s: nothing is damaged\n", dir);
    if (rc != ERR_INVALID)
        return rc;
    rc = storage_dir_create_quarantine(dir, copy, e);
    if (rc == ERR_OK)
        rc = store_copy(s, copy, e);
    if (rc == ERR_OK)
        rc = store_damage_drop(s, print_dropped, e);
    if (rc != ERR_OK)
        return rc;
    (void)store_marker_write(dir, STORE_MARKER_STANDALONE);
    (void)printf("%s has the damaged store. What these records guarded may now be open: create "
                 "them again before the server gets traffic\n",
                 copy);
    return ERR_OK;
}

bool drop_damaged_run(const struct config *c)
{
    const char *dir = c->storage_dir;
    const size_t map_bytes = (size_t)c->limits.store_map_mb * 1024 * 1024;
    struct store *s = NULL;
    struct err e = {0};
    int lock_fd = -1;
    enum err_code rc = storage_dir_has_store(c)
                           ? store_lock(dir, &lock_fd, &e)
                           : err_set(&e, ERR_NOT_FOUND, "there is no store in %s", dir);
    if (rc == ERR_OK)
        rc = store_check(dir, &e);
    if (rc == ERR_OK)
        rc = store_open(dir, STORE_READ_WRITE, map_bytes, &s, &e);
    if (rc == ERR_OK) {
        (void)!server_keys_attach(c, s, &e); /* without its key, a ciphertext counts as intact */
        rc = drop(s, dir, &e);
    }
    store_close(s);
    if (lock_fd >= 0)
        (void)close(lock_fd);
    if (rc != ERR_OK)
        (void)fprintf(stderr, "dgate-server: nothing was deleted: %s\n", e.msg);
    return rc == ERR_OK;
}
