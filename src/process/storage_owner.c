#include "process/storage_owner.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/file/config.h"
#include "config/file/keys/kubernetes_keys.h"
#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/private_file.h"
#include "process/storage_dir.h"
#include "state/store/store_dir.h"

/* It holds the file's absolute path, or nothing if the server had no file. */
#define OWNER "config-file"

static bool uses_directory(const struct config *c)
{
    return c->storage == CONFIG_STORAGE_FILE || kubernetes_keys_shares_state(c);
}

static bool read_owner(const char *dir, struct buf *out)
{
    char path[PATH_MAX];
    buf_init(out, PATH_MAX);
    return file_join(path, dir, OWNER) && file_read(path, out, NULL) == ERR_OK;
}

void storage_owner_claim(const struct config *c)
{
    char path[PATH_MAX];
    char file[PATH_MAX];
    struct buf owner;
    if (!uses_directory(c) || store_dir_create(c->storage_dir, NULL) != ERR_OK)
        return;
    if (c->file == NULL || realpath(c->file, file) == NULL)
        file[0] = '\0';
    char *project = file_directory(c->file != NULL ? c->file : "");
    store_dir_ignore(c->storage_dir,
                     file_is_same(c->storage_dir, project[0] != '\0' ? project : "."));
    free(project);
    const bool is_named =
        read_owner(c->storage_dir, &owner) && str_eq(buf_str(&owner), str_of(file));
    buf_finish(&owner);
    if (!is_named &&
        !(file_join(path, c->storage_dir, OWNER) && private_file_write(path, str_of(file))))
        log_warn("state", "cannot write %s: %s", path, strerrordesc_np(errno));
}

/* A file that is gone may have been moved here. */
static bool belongs_to_another_file(const char *dir, const char *file)
{
    struct buf owner;
    const bool is_foreign =
        read_owner(dir, &owner) && (owner.len == 0 || (access(buf_cstr(&owner), F_OK) == 0 &&
                                                       !file_is_same(buf_cstr(&owner), file)));
    buf_finish(&owner);
    return is_foreign;
}

enum err_code storage_owner_check(const struct config *c, struct err *e)
{
    const char *here = c->storage_dir_as_written;
    char found[PATH_MAX];
    if (here == NULL || !uses_directory(c) || realpath(here, found) == NULL ||
        !storage_dir_has_data(found) || file_is_same(found, c->storage_dir) ||
        belongs_to_another_file(found, c->file))
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "storage.dir is relative to the file, but the working directory has another "
                   "store. To keep that one, write: storage: { dir: \"%s\" }. Otherwise write: "
                   "storage: { dir: \"%s\" }",
                   found, c->storage_dir);
}
