/* Differences of resources. model_diff() is in config/model/model.h. */
#ifndef CONFIG_MODEL_OPERATIONS_MODEL_DIFF_H
#define CONFIG_MODEL_OPERATIONS_MODEL_DIFF_H

#include "config/model/model.h"

/* Like model_diff(), for a resource that was created, or else deleted. */
json_t *model_diff_whole(const struct model_resource *r, bool is_created)
    __attribute__((warn_unused_result));

#endif
