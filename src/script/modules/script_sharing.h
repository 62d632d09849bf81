/* Instance sharing: decides which modules of a program other routes may share
 * (js/runtime/shared_instances.ts). */
#ifndef SCRIPT_MODULES_SCRIPT_SHARING_H
#define SCRIPT_MODULES_SCRIPT_SHARING_H

#include "script/modules/script_module.h"

/* Sets id and site_key of modules[index], which is m and has its options. The earlier ones must have
 * theirs. */
void script_sharing_identify(struct script_module *modules, size_t index,
                             const struct model_module *m, const struct model_route *route);

#endif
