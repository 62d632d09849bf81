/* Identity headers of a request: keeps the client's from the upstreams that trust them. See
 * proxy/catalog/catalog_identity.h. */
#ifndef PROXY_REQUEST_FORWARD_PROXY_IDENTITY_H
#define PROXY_REQUEST_FORWARD_PROXY_IDENTITY_H

#include "proxy/request/proxy_request.h"

/* Removes those that the route's own upstreams trust. */
void proxy_identity_drop(const struct proxy_request *r, struct http_headers *list);

/* Removes those that the current upstream trusts, which a module may have chosen. Only a value that
 * is in received is the client's. */
void proxy_identity_drop_for_upstream(const struct proxy_request *r,
                                      const struct http_headers *received,
                                      struct http_headers *list);

/* Does the same with the private headers that modules have set. Returns false at the memory limit. */
bool proxy_identity_drop_private(struct proxy_request *r) __attribute__((warn_unused_result));

/* Does the same with r->headers, for the service of forward authentication. */
void proxy_identity_drop_for_auth(struct proxy_request *r, struct str url);

/* Does the same for each fetch() of a new run. Returns false at the memory limit. */
bool proxy_identity_filter_fetches(const struct proxy_request *r,
                                   const struct http_headers *received, struct script_run *run)
    __attribute__((warn_unused_result));

/* Removes the headers in which the gateway or a proxy in front of it describes the client. Of a
 * proxy's names, the values that modules or policies have set stay. */
void proxy_identity_drop_all(const struct proxy_request *r, struct http_headers *list);

#endif
