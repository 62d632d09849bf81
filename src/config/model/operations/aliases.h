/* Aliases: converts between the stored names of fields and the standard names that the manual uses.
 * The rows of the field and policy tables have both. Keys that users choose are never renamed, and
 * a field that is given under two names keeps both, so that decoding reports it. */
#ifndef CONFIG_MODEL_OPERATIONS_ALIASES_H
#define CONFIG_MODEL_OPERATIONS_ALIASES_H

#include "config/model/model.h"

struct buf;
struct fields_field;

/* The next three return a new reference and leave their argument unchanged. It may be any JSON
 * value, or NULL. */

/* Gives input the stored names. Decoding accepts aliases by itself. This is for code that matches
 * keys before decoding: merge patches, and the CLI's edit action. */
json_t *aliases_resolve(enum model_kind kind, json_t *resource) __attribute__((warn_unused_result));

/* Gives a resource, or the value of one field, the standard names. This is for output that people
 * read. The store, its hashes and the admin API have the stored names. */
json_t *aliases_show(enum model_kind kind, json_t *resource) __attribute__((warn_unused_result));
json_t *aliases_show_value(const struct fields_field *f, json_t *value)
    __attribute__((warn_unused_result));

/* Returns the standard name of a field. */
const char *aliases_show_field(const struct fields_field *f);

/* Rewrites a list of stored names, such as "urls, share", with the standard names. */
void aliases_show_list(enum model_kind kind, struct buf *names);

/* Returns the standard names by stored path, for tools: {"module.share": "percent",
 * "policies.auth.login": "oidc", ...}. */
json_t *aliases_table(void) __attribute__((warn_unused_result));

#endif
