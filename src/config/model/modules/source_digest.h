/* Source digest: the hash that takes the place of a module's source in a worker, which needs the
 * source only to tell versions apart. */
#ifndef CONFIG_MODEL_MODULES_SOURCE_DIGEST_H
#define CONFIG_MODEL_MODULES_SOURCE_DIGEST_H

#include "config/model/model.h"

/* Replaces the payload with a short text that has its digest. */
void source_digest_replace(struct model_module *m);

/* Returns the same value before and after that. */
uint64_t source_digest_of(const struct model_module *m);

#endif
