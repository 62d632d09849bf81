/* Exported options schema: applies the annotations of the schema that a module's source exports
 * (js/compiler/options_schema.ts). They count below "properties", "items" and
 * "additionalProperties". Everywhere, options may be NULL, which means {}. */
#ifndef CONFIG_MODEL_MODULES_OPTIONS_SCHEMA_H
#define CONFIG_MODEL_MODULES_OPTIONS_SCHEMA_H

#include "config/model/model.h"

/* Returns the schema in a module's compiled form, borrowed, or NULL. */
json_t *options_schema_of(const json_t *compiled);

/* Returns a copy of options with the defaults filled in. */
json_t *options_schema_complete(const json_t *schema, const json_t *options)
    __attribute__((warn_unused_result));

/* Returns the name of an option that the schema does not allow, borrowed, or NULL. */
const char *options_schema_find_unknown(const json_t *schema, const json_t *options);

/* Returns true if "x-buffers" asks for the body of side: "request" or "response". */
bool options_schema_buffers(const json_t *schema, const json_t *options, const char *side);

/* Returns true if an option has a value that its "x-streams-large" lists. */
bool options_schema_streams_large(const json_t *schema, const json_t *options);

/* Returns the highest "x-since" of the schema and of the given options. */
int options_schema_format(const json_t *schema, const json_t *options);

/* Calls fn for each secret and service that the options or their defaults name. path is like
 * "options.secrets[1]". schema may be NULL. */
typedef void (*options_schema_reference_fn)(void *user, enum model_kind kind, const char *name,
                                            const char *path);
void options_schema_each_reference(const json_t *schema, const json_t *options,
                                   options_schema_reference_fn fn, void *user);

/* The same without defaults. Each name points into options. */
void options_schema_each_given_reference(const json_t *schema, const json_t *options,
                                         options_schema_reference_fn fn, void *user);

#endif
