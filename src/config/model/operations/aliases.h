/* Alias resolution: replaces the standard aliases in unvalidated input with the stored names.
 *
 * Decoding accepts aliases by itself. This is for code that matches keys before decoding: merge
 * patches, and the CLI's edit action. A field that is given
 * under two names keeps both, so that decoding reports it.
 */
#ifndef CONFIG_MODEL_OPERATIONS_ALIASES_H
#define CONFIG_MODEL_OPERATIONS_ALIASES_H

#include "config/model/model.h"

/* Both return a new reference and leave their argument unchanged. It may be any JSON value. */
json_t *aliases_resolve(enum model_kind kind, json_t *resource) __attribute__((warn_unused_result));
json_t *aliases_resolve_policies(json_t *policies) __attribute__((warn_unused_result));

#endif
