/* Bindings of a module in Workers mode: the members of its env, by name. Each has exactly one of
 * value, kv, service, hyperdrive, rateLimit and assets. js/shared/bindings.ts has their types. */
#ifndef CONFIG_MODEL_MODULES_MODULE_BINDINGS_H
#define CONFIG_MODEL_MODULES_MODULE_BINDINGS_H

#include "config/model/fields/fields.h"

extern const struct fields_shape module_bindings_shape;

/* Adapts a new compiled form to Workers mode, if the module has it. The targets of service bindings
 * become imports, and so libraries of the module's routes. */
void module_bindings_adapt_compiled(const struct model_module *m);

#endif
