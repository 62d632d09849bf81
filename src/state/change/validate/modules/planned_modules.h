/* Planned modules: the compiled forms of the last dry run with modules, after their trial loads. The
 * apply that follows a plan takes them, and so compiles and tries nothing again. Internal to
 * change/. */
#ifndef STATE_CHANGE_VALIDATE_MODULES_PLANNED_MODULES_H
#define STATE_CHANGE_VALIDATE_MODULES_PLANNED_MODULES_H

#include "config/model/model.h"

/* A zeroed struct is empty. */
struct planned_modules {
    json_t *compiled; /* by the text of the module without its compiled form */
    size_t bytes;
};

void planned_modules_clear(struct planned_modules *p);

/* Keeps the compiled form of a module, unless p is full. */
void planned_modules_add(struct planned_modules *p, struct model_resource *module);

/* Removes and returns the compiled form of an equal module, or returns NULL. */
json_t *planned_modules_take(struct planned_modules *p, struct model_resource *module)
    __attribute__((warn_unused_result));

#endif
