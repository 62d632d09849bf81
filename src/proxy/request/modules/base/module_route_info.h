/* Route descriptions for ctx.describeRoute(): what a module needs to call another route. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_ROUTE_INFO_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_ROUTE_INFO_H

#include "core/base/buf.h"

struct catalog_route;
struct http_head;
struct trusted_proxies_claims;

/* The request whose module asks. */
struct module_route_info_origin {
    const struct http_head *head;
    struct str client;
    struct trusted_proxies_claims *claims; /* may be NULL */
    struct str listener;                   /* empty: a port of the configuration */
    bool is_https;
};

/* Appends the description as JSON. Returns false if out is full. */
bool module_route_info_write(struct buf *out, struct catalog_route *route,
                             const struct module_route_info_origin *origin)
    __attribute__((warn_unused_result));

#endif
