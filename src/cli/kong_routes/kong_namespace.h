/* Namespace builder: generates the DGate routes of one namespace from the claims of its Kong
 * routes. */
#ifndef CLI_KONG_ROUTES_KONG_NAMESPACE_H
#define CLI_KONG_ROUTES_KONG_NAMESPACE_H

#include "cli/kong_routes/kong_priority.h"

/* Returns a new list of routes without a namespace; no two share a pattern and a method. One Kong
 * route can become several, whose extra names are reserved in names
 * (cli/kong_routes/kong_names.h). */
json_t *kong_namespace_routes(struct kong_claims *claims, json_t *names, const json_t *method_names,
                              struct kong_regex_pool *pool, struct kong_report *report);

/* Makes a route with these fields respond with 503. */
void kong_namespace_close(json_t *fields);

#endif
