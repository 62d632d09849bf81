/* Watched files: decides when a node writes the certificate, key, CA and secret files of an entry
 * into its resource. Starts, reloads and the file watch share this rule
 * (docs/internals/design/certificates.md). */
#ifndef CONTROL_FILE_SYNC_INIT_FILES_H
#define CONTROL_FILE_SYNC_INIT_FILES_H

#include "config/file/config.h"
#include "state/change/apply/change_writer.h"

/* Returns a new index of config.certificate_files, for init_files_of(). */
json_t *init_files_index(const struct config *config) __attribute__((warn_unused_result));

/* Returns {FIELD: PATH} for an entry of config.init_resources, or NULL. It is borrowed. */
json_t *init_files_of(const json_t *index, const json_t *entry);

/* Returns the text of such a field. */
char **init_files_text(struct model_resource *r, const char *field);

struct init_files_entry {
    struct str key;
    const json_t *fields;            /* as in the file */
    json_t *files;                   /* from init_files_of() */
    struct model_resource *resource; /* decoded from fields */
    bool may_write;                  /* the caller writes the resource if a file has changed */
    bool is_watch;                   /* the texts have just been read, and only changes count */
    bool is_new;                     /* a file without a record counts as changed */
};

/* Gives e->resource the stored text of each file that this node must not write, and adds the
 * operations for the node's records to w. Returns true if a changed file must be written. */
bool init_files_merge(struct change_writer *w, const struct init_files_entry *e);

/* Appends the fields in which the store has gone back from the last version, if that is the one
 * of w. It needs no contents, so it is also right after a renewal that no reload has followed. */
void init_files_list_returned(const struct change_writer *w, const struct init_files_entry *e,
                              struct buf *names);

/* Deletes the records of w for the resources whose keys are not in the set watched. */
void init_files_prune(struct change_writer *w, const json_t *watched);

/* Deletes what all writers share about a resource. */
void init_files_drop(struct change_writer *w, struct str key);

/* Calls fn for each SYSTEM_ENTRIES_WATCHED_FILES entry of a writer. */
void init_files_each(struct store_read *read, struct str slot, store_each_fn fn, void *user);

#endif
