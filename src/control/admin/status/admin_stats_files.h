/* Statistics by file: finds the stored modules that are one file of one site. */
#ifndef CONTROL_ADMIN_STATUS_ADMIN_STATS_FILES_H
#define CONTROL_ADMIN_STATUS_ADMIN_STATS_FILES_H

#include "config/model/model.h"

struct store_read;

/* Returns a new index of the files in a namespace; "": in all. */
json_t *admin_stats_files_read(struct store_read *read, struct str ns);

/* Returns the file of a module as {site, moduleFile, names}, borrowed from files; or NULL. files may
 * be NULL. */
json_t *admin_stats_files_find(const json_t *files, const struct model_ref *module);

#endif
