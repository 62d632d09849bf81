/* Route parameters: the field "parameters", which describes a route's parameters as OpenAPI does.
 * The stored form is a list of {"name", "in", "description", "required"}. The last two are absent
 * when they are empty or false. */
#ifndef MODEL_ROUTE_PARAMETERS_H
#define MODEL_ROUTE_PARAMETERS_H

#include "model/fields.h"

/* In bytes. The description limit is that of a route and of each parameter. */
enum {
    ROUTE_PARAMETERS_NAME_MAX = 256,
    ROUTE_PARAMETERS_SUMMARY_MAX = 1024,
    ROUTE_PARAMETERS_DESCRIPTION_MAX = 8192,
};

extern const struct fields_shape route_parameters_shape;

#endif
