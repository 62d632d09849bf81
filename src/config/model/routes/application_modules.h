/* Application modules: a program that a site lists beside an upstream is middleware on all paths
 * below, also on those with another target. A tag on their routes counts the last modules, which are
 * not listed there (docs/internals/design/module-api.md). */
#ifndef CONFIG_MODEL_ROUTES_APPLICATION_MODULES_H
#define CONFIG_MODEL_ROUTES_APPLICATION_MODULES_H

#include "config/model/model.h"

#define APPLICATION_MODULES_TAG "application-modules:"

/* Returns the index of the first of a route's modules that may be its application. */
static inline size_t application_modules_start(const struct model_route *route)
{
    for (size_t i = 0; i < route->tags.n; i++) {
        const struct str tag = str_of(route->tags.v[i]);
        uint64_t count = 0;
        if (str_starts(tag, STR(APPLICATION_MODULES_TAG)) &&
            str_to_u64(str_skip(tag, STR(APPLICATION_MODULES_TAG).len), route->modules.n, &count))
            return route->modules.n - (size_t)count;
    }
    return 0;
}

#endif
