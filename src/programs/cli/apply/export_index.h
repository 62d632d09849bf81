/* Export index: the file .dgate-export of a split export. It lists the files that exports wrote, so
 * that the next one deletes those without a resource, and no others. */
#ifndef PROGRAMS_CLI_APPLY_EXPORT_INDEX_H
#define PROGRAMS_CLI_APPLY_EXPORT_INDEX_H

#include <jansson.h>

#include "core/base/str.h"
#include "programs/cli/term/exit_status.h"

/* The caller sets all members, which are borrowed. */
struct export_index {
    const char *folder;
    const char *ns;  /* the export has only this namespace; may be NULL */
    const char *set; /* likewise */
    json_t *files;   /* an empty object at first */
};

/* Lists a written file. path starts with the folder and a slash. */
void export_index_add(const struct export_index *x, const char *path, struct str ns,
                      struct str text);

/* Deletes the unedited files that an earlier export wrote and this one would have written, and
 * saves the index. Reports errors. */
enum exit_status export_index_save(const struct export_index *x);

#endif
