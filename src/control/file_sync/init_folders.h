/* Folders of cluster nodes. A site's routes reach every node at once, but a node serves a folder
 * only when its own file allows it. So each node records its proxy.static_dirs (init_node.h). */
#ifndef CONTROL_FILE_SYNC_INIT_FOLDERS_H
#define CONTROL_FILE_SYNC_INIT_FOLDERS_H

#include "config/file/config.h"

struct store;

/* Returns the value for this node's record: one string, with a short hash of each entry. */
json_t *init_folders_record(const struct config *c) __attribute__((warn_unused_result));

/* Logs a warning for each key of nodes whose record lacks a folder of this file's sites. */
void init_folders_warn(const struct config *c, struct store *store, const json_t *nodes);

#endif
