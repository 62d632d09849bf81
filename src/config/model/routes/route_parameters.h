/* Route parameters: the field "parameters", which describes a route's parameters as OpenAPI does.
 * The stored form is a list of {"name", "in", "description", "required"}. The last two are absent
 * when they are empty or false. "style", "explode" and "schema" are optional. */
#ifndef CONFIG_MODEL_ROUTES_ROUTE_PARAMETERS_H
#define CONFIG_MODEL_ROUTES_ROUTE_PARAMETERS_H

#include "config/model/fields/fields.h"

/* In bytes. The description limit is that of a route and of each parameter. */
enum {
    ROUTE_PARAMETERS_NAME_MAX = 256,
    ROUTE_PARAMETERS_SUMMARY_MAX = 1024,
    ROUTE_PARAMETERS_DESCRIPTION_MAX = 8192,
    ROUTE_PARAMETERS_SCHEMA_MAX = 64 * 1024,
};

extern const struct fields_shape route_parameters_shape;

/* Returns true if a parameter in that location can have the style. */
bool route_parameters_allows_style(struct str location, struct str style);

#endif
