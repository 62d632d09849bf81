/* Middleware modules: the compiler records that a module takes middleware() from "dgate". */
#ifndef CONFIG_MODEL_MODULES_MODULE_MIDDLEWARE_H
#define CONFIG_MODEL_MODULES_MODULE_MIDDLEWARE_H

#include "config/model/model.h"

/* m may be NULL. */
static inline bool module_middleware_is_used(const struct model_module *m)
{
    return m != NULL && json_is_true(json_object_get(m->compiled, "middleware"));
}

#endif
