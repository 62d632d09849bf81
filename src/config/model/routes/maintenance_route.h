/* Maintenance route: the tag that names the route of the same namespace whose static.maintenance also
 * closes this one. A site gives it to the paths that do not have the folder with the page. */
#ifndef CONFIG_MODEL_ROUTES_MAINTENANCE_ROUTE_H
#define CONFIG_MODEL_ROUTES_MAINTENANCE_ROUTE_H

#include "config/model/model.h"

#define MAINTENANCE_ROUTE_TAG "maintenance-route:"

/* Returns the name in the route's tag, or an empty string. */
static inline struct str maintenance_route_name(const struct model_route *route)
{
    for (size_t i = 0; i < route->tags.n; i++) {
        const struct str tag = str_of(route->tags.v[i]);
        if (str_starts(tag, STR(MAINTENANCE_ROUTE_TAG)))
            return str_skip(tag, STR(MAINTENANCE_ROUTE_TAG).len);
    }
    return STR("");
}

#endif
