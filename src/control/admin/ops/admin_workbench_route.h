/* Workbench route: the parts of a stored route that a test request passes. */
#ifndef CONTROL_ADMIN_OPS_ADMIN_WORKBENCH_ROUTE_H
#define CONTROL_ADMIN_OPS_ADMIN_WORKBENCH_ROUTE_H

#include "config/model/model.h"

/* Provides a module to the run, and returns the name that it has there. */
typedef const char *(*admin_workbench_route_module_fn)(void *user, const char *name);

/* Returns a new object for "dgate-runtime run --route", without the values of hidden fields. ns may
 * be NULL. Policies that cannot run there are left out, and their names appended to skipped. */
json_t *admin_workbench_route_describe(const struct model_resource *route,
                                       const struct model_resource *ns,
                                       admin_workbench_route_module_fn provide, void *user,
                                       json_t *skipped) __attribute__((warn_unused_result));

#endif
