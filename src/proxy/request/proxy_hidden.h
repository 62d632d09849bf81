/* Hidden fields of a request: keeps the marked values of its route, namespace and service
 * (config/model/operations/hidden_fields.h) out of logs and traces. */
#ifndef PROXY_REQUEST_PROXY_HIDDEN_H
#define PROXY_REQUEST_PROXY_HIDDEN_H

#include "config/model/operations/hidden_fields.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/proxy_request.h"

#define PROXY_HIDDEN_PATH STR("/" HIDDEN_FIELDS_PLACEHOLDER)

/* Returns the client's path or target, or a placeholder if the route has a marked path. */
static inline struct str proxy_hidden_path(const struct proxy_request *r, struct str path)
{
    return r->route != NULL && hidden_fields_has_path(r->route->model) ? PROXY_HIDDEN_PATH : path;
}

/* The same for the upstream's path, which also has the service's URL and the rewrite policy. */
struct str proxy_hidden_upstream_path(const struct proxy_request *r, struct str path);

/* Returns the URL of a policy, or a placeholder. field is its path, such as "/policies/a/url". */
struct str proxy_hidden_url(const struct proxy_request *r, struct str field, struct str url);

/* Returns true if a value under that header or query parameter is marked. */
bool proxy_hidden_has_name(const struct proxy_request *r, struct str name);

#endif
