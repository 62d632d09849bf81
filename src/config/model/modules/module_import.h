/* Import resolution: checks that the runtime will find a module's import. js/runtime/route_modules.ts has
 * the same rules. */
#ifndef CONFIG_MODEL_MODULES_MODULE_IMPORT_H
#define CONFIG_MODEL_MODULES_MODULE_IMPORT_H

#include "config/model/model.h"

/* Resolves name, as imported by module `from`, to a built-in or one of modules. "./b" imported by
 * "lib/a" is "lib/b". The module's name or the import may omit ".js" or ".ts". Sets *index to the
 * index in modules, or to modules->n for a built-in. Returns false, with *index unchanged, if it is
 * not found. */
bool module_import_find(const char *from, const char *name, const struct model_strings *modules,
                        size_t *index);

#endif
