/* Storage directory: the configured one, or a temporary one for storage.type "memory". */
#ifndef PROCESS_STORAGE_DIR_H
#define PROCESS_STORAGE_DIR_H

#include <limits.h>

#include "config/file/config.h"

struct store;

struct storage_dir {
    /* Path by which the server's processes open the store; may be a view
     * (state/store/store_view.h). */
    char *path;
    int lock_fd;    /* -1: none */
    bool temporary; /* path is removed on release */
};

/* Creates and locks the directory, so that only one server uses it. A lock error names the holder.
 * Returns INVALID if the data is corrupt, except that a cluster node moves it aside. */
enum err_code storage_dir_acquire(const struct config *c, struct storage_dir *ret, struct err *e)
    __attribute__((warn_unused_result));

/* Creates a directory in dir that keeps a damaged store, and writes its path to out. */
enum err_code storage_dir_create_quarantine(const char *dir, char out[PATH_MAX], struct err *e)
    __attribute__((warn_unused_result));

/* Logs a warning with migration instructions if dir holds DGate 1 data. */
void storage_dir_log_dgate1(const char *dir);

/* Returns true if dir has a store. An inaccessible data file counts. An empty one does only if it
 * held a state. */
bool storage_dir_has_data(const char *dir);

/* Returns true if the store that c names already exists. */
bool storage_dir_has_store(const struct config *c);

/* Finds the path by which a tool opens the store in dir, whether or not a server is using it. The
 * caller frees *path. Returns INVALID if no server is using it and the data is corrupt, because
 * LMDB would abort the process. */
enum err_code storage_dir_find_store(const char *dir, char **path, struct err *e)
    __attribute__((warn_unused_result));

/* Finds the store that c names in that way, and opens it read-only. */
enum err_code storage_dir_open_store(const struct config *c, struct store **ret, struct err *e)
    __attribute__((warn_unused_result));

/* Returns true if the store that c names exists, and its last server would ignore the top-level
 * lists of c. */
bool storage_dir_ignored_lists(const struct config *c);

/* Releases the lock and removes a temporary directory. d may be zeroed. */
void storage_dir_release(struct storage_dir *d);

#endif
