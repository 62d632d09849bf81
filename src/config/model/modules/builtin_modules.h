/* Built-in modules: js/modules/NAME.ts, which the build compiles and a route lists as
 * "dgate:NAME". They are not in the store. A stored module of such a name, which earlier releases
 * allowed, takes precedence. */
#ifndef CONFIG_MODEL_MODULES_BUILTIN_MODULES_H
#define CONFIG_MODEL_MODULES_BUILTIN_MODULES_H

#include "config/model/model.h"

#define BUILTIN_MODULES_PREFIX "dgate:"

struct builtin_modules_file {
    const char *name; /* with the prefix */
    const char *source;
    const char *test;
    const char *compiled; /* JSON, as in script/compiler/compiler.h */
};

/* Sorted by name, and ends with a NULL name. tools/compile-modules.mjs writes it. */
extern const struct builtin_modules_file builtin_modules_files[];

static inline bool builtin_modules_has_prefix(struct str name)
{
    return str_starts(name, STR(BUILTIN_MODULES_PREFIX));
}

/* Both return the module, which lives as long as the process and has no namespace, or NULL. */
const struct model_resource *builtin_modules_resource(struct str name);
const struct model_module *builtin_modules_find(struct str name);

/* Returns the options schema of the module, borrowed, or NULL if there is no such module. */
json_t *builtin_modules_schema(const char *name);

/* Returns a new object of all schemas, by name. */
json_t *builtin_modules_schemas(void) __attribute__((warn_unused_result));

bool builtin_modules_are_used(const struct model_resource *r);

/* Returns the highest "x-since" of the built-in modules and options that r uses, or 0. */
int builtin_modules_format(const struct model_resource *r);

/* Returns "dgate:a, dgate:b", which the caller frees. */
char *builtin_modules_names(void) __attribute__((warn_unused_result));

#endif
