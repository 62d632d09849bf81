#include "programs/server/commands/backup.h"

#include <stdlib.h>
#include <unistd.h>

#include "config/file/keys/kubernetes_keys.h"
#include "core/base/file.h"
#include "process/server_keys.h"
#include "process/storage_dir.h"
#include "state/commit/store_damage.h"
#include "state/replication/lineage.h"
#include "state/store/store.h"
#include "state/store/store_check.h"
#include "state/store/store_dir.h"
#include "state/store/store_encryption.h"
#include "state/store/store_marker.h"

static enum err_code read_info(const struct config *c, const char *dir, struct backup_info *ret,
                               struct err *e)
{
    struct store *s = NULL;
    struct store_read *r = NULL;
    struct str value = {0};
    enum err_code rc =
        store_open(dir, STORE_READ_ONLY, (size_t)c->limits.store_map_mb * 1024 * 1024, &s, e);
    if (rc == ERR_OK)
        rc = store_read_begin(s, &r, e);
    if (rc == ERR_OK) {
        ret->revision = store_get(r, STORE_META, STR("revision"), &value) ? store_u64_of(value) : 0;
        ret->key_id = store_encryption_active(r);
    }
    if (rc == ERR_OK)
        rc = store_read_end(r, e);
    store_close(s);
    return rc;
}

/* The store may have been damaged since it was checked. */
static enum err_code check_copy(const char *dir, struct err *e)
{
    char path[PATH_MAX];
    const enum err_code rc = store_check(dir, e);
    if (rc != ERR_OK && file_join(path, dir, "data.mdb"))
        (void)unlink(path);
    return rc;
}

enum err_code backup_write(const struct config *c, const char *dir, struct backup_info *ret,
                           struct err *e)
{
    struct store *s = NULL;
    if (kubernetes_keys_shares_state(c))
        return err_set(e, ERR_INVALID,
                       "the pods' shared state is in etcd: back up that or its volumes");
    if (c->storage == CONFIG_STORAGE_MEMORY)
        return err_set(e, ERR_INVALID, "storage.type is memory: there is nothing to back up");
    enum err_code rc = storage_dir_open_store(c, &s, e);
    if (rc == ERR_OK)
        rc = store_verify(s, e);
    if (rc == ERR_OK) {
        (void)!server_keys_attach(c, s,
                                  e); /* a copy needs no key, but its check is better with it */
        rc = store_damage_check_store(s, e);
    }
    if (rc == ERR_OK && c->cluster.enabled)
        rc = lineage_check_loaded(s, e);
    if (rc == ERR_OK)
        rc = store_dir_create(dir, e);
    if (rc == ERR_OK)
        rc = store_copy(s, dir, e);
    store_close(s);
    if (rc == ERR_OK)
        rc = check_copy(dir, e);
    if (rc != ERR_OK)
        return rc;
    (void)store_marker_write(dir, STORE_MARKER_STANDALONE);
    return read_info(c, dir, ret, e);
}
