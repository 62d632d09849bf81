/* Storage directory: created on demand, private to its user, and synced to disk. */
#ifndef STATE_STORE_STORE_DIR_H
#define STATE_STORE_STORE_DIR_H

#include <stdbool.h>

#include "core/base/err.h"

/* Creates dir (0700) and any missing parents, and syncs each new directory entry. Leaves an
 * existing directory unchanged. The error names the directory that failed. */
enum err_code store_dir_create(const char *dir, struct err *e) __attribute__((warn_unused_result));

/* Gives dir a .gitignore, unless it has one: the data includes secrets. If dir is shared with the
 * user's files, it lists only those of the server. */
void store_dir_ignore(const char *dir, bool is_shared);

/* Syncs dir, so that new files in it survive a power loss. */
enum err_code store_dir_sync(const char *dir, struct err *e) __attribute__((warn_unused_result));

#endif
