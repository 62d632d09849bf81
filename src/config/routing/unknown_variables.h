/* Unknown variables: finds a {name} that is always empty, or an nginx variable that stays as it is, in
 * the templates of policies. One of the known mistakes. */
#ifndef CONFIG_ROUTING_UNKNOWN_VARIABLES_H
#define CONFIG_ROUTING_UNKNOWN_VARIABLES_H

#include "config/routing/known_mistakes.h"

/* Searches the policies, and those of the route's backends. For a namespace, route is NULL: any name
 * without a dot may then be a path parameter. Sets the field and text of ret. */
bool unknown_variables_find(const struct model_route *route, const json_t *policies,
                            struct known_mistake *ret);

#endif
