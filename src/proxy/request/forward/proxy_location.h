/* Redirect rewriting: makes upstream URLs in a response point to the gateway. It reverses what
 * routing, modules and the service's URL did to the host and path, as far as the service's rewriteRedirects
 * allows. The service's own rules, such as locationRewrites, take precedence. */
#ifndef PROXY_REQUEST_FORWARD_PROXY_LOCATION_H
#define PROXY_REQUEST_FORWARD_PROXY_LOCATION_H

#include "proxy/request/proxy_request.h"

/* Rewrites Location, Refresh and cookie paths in the upstream's response head. The header list is
 * copied before the first change. Returns false at the arena's limit. */
bool proxy_location_rewrite(const struct proxy_request *r, struct http_head *head)
    __attribute__((warn_unused_result));

#endif
