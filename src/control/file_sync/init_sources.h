/* Resource sources: which top-level entry of the server's file a resource comes from, and which
 * changes a reload will therefore undo (docs/internals/design/configuration.md). */
#ifndef CONTROL_FILE_SYNC_INIT_SOURCES_H
#define CONTROL_FILE_SYNC_INIT_SOURCES_H

#include "config/model/model.h"

struct config;
struct store_read;

/* The caller sets the first group of members, and zeroes the rest. */
struct init_sources {
    const struct config *config;
    const char *node; /* as in struct init_resources_request */

    json_t *positions; /* store key -> index in its list; a kind is added on first use */
    unsigned indexed;  /* those kinds, as bits */
    json_t *files;     /* init_files_index(), with positions */
};

void init_sources_finish(struct init_sources *s);

/* Returns a new string with the key of the site that expands into ref, or NULL. */
json_t *init_sources_site(struct init_sources *s, const struct model_ref *ref)
    __attribute__((warn_unused_result));

/* Returns a new "source" object of the admin API, or NULL if no file owns ref. */
json_t *init_sources_describe(struct init_sources *s, struct store_read *read,
                              const struct model_ref *ref) __attribute__((warn_unused_result));

/* Adds a warning if a reload will undo a write to ref. written is NULL for a deletion. */
void init_sources_warn(struct init_sources *s, struct store_read *read, const struct model_ref *ref,
                       const struct model_resource *written, struct model_problems *warnings);

#endif
