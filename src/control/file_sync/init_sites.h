/* Site drift: finds the stored routes, exceptions, users and keys that a site of the server's file
 * lacks, whoever wrote them (docs/internals/design/configuration.md). */
#ifndef CONTROL_FILE_SYNC_INIT_SITES_H
#define CONTROL_FILE_SYNC_INIT_SITES_H

#include "config/file/config.h"
#include "control/file_sync/init_missing.h"
#include "state/change/apply/change_writer.h"

struct init_sites {
    const struct config *config;
    const struct init_missing *file;
    struct change_writer *writer;
    bool spares_other_files;       /* a route that another node's file owns is no stray */
    struct model_problems *guards; /* gets a line for each stray route that stays as a guard */
    /* Gets a line for each other one. NULL: the writer adopts them, so that it prunes them. */
    struct model_problems *report;
};

/* Finds the stray routes. One that guards, and that no file is known to have written, stays. */
void init_sites_find_routes(const struct init_sites *s);

/* init_key is the META key of the entry's hash, and value is the stored document. */
typedef void (*init_sites_credential_fn)(void *user, struct str init_key, struct str value);

/* Calls fn for each document that the file lacks, in a site collection
 * (config/model/site_credentials.h) that it has or that the writer owns. */
void init_sites_each_credential(const struct init_sites *s, init_sites_credential_fn fn,
                                void *user);

/* Returns the values of stored that the entry lacks and that must go, like change_merge_fields();
 * or NULL. They are a site's exceptions, and the values in restored, which may be NULL
 * (state/change/apply/change_restored.h). */
json_t *init_sites_surplus(const struct model_resource *entry, change_merge_mask stated,
                           const struct model_resource *stored, const json_t *restored)
    __attribute__((warn_unused_result));

/* Late tags (config/file/sites/sites.h) are no part of their entry: a route that lacks its tag has
 * no drift, and the tags that others gave it stay. */

/* Returns the late tag of the entry at index in its list of config.init_resources, or NULL. */
const char *init_sites_late_tag(const struct config *c, enum model_kind kind, size_t index);

bool init_sites_has_tag(const struct model_resource *r, const char *tag);

/* Makes tag the route's only site tag. */
void init_sites_set_tag(struct model_resource *r, const char *tag);

/* Returns true if stored has an exception that the entry lacks, and that only a tag would end. */
bool init_sites_tag_ends_exception(const struct model_resource *entry, change_merge_mask stated,
                                   const struct model_resource *stored);

#endif
