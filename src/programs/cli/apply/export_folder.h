/* Split export: NAMESPACE/KIND.NAME.yaml for each resource, with module sources next to them. */
#ifndef PROGRAMS_CLI_APPLY_EXPORT_FOLDER_H
#define PROGRAMS_CLI_APPLY_EXPORT_FOLDER_H

#include <jansson.h>

#include "programs/cli/apply/export_index.h"
#include "programs/cli/term/exit_status.h"

/* Writes an /api/v1/export response into folder, which is created if needed. Overwrites files of
 * the same name. Lists them in index, which may be NULL. Reports errors. */
enum exit_status export_folder_write(const char *folder, const json_t *all,
                                     const struct export_index *index);

/* Returns a new reference to the resources in human-readable form, such as durations with units. */
json_t *export_folder_humanize(const json_t *all);

#endif
