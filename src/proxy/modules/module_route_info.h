/* Route descriptions for ctx.describeRoute(): what a module needs to call another route. */
#ifndef PROXY_MODULES_MODULE_ROUTE_INFO_H
#define PROXY_MODULES_MODULE_ROUTE_INFO_H

#include "base/buf.h"

struct catalog_route;
struct http_head;

/* Appends the description as JSON. request is that of the client. Returns false if out is full. */
bool module_route_info_write(struct buf *out, struct catalog_route *route,
                             const struct http_head *request) __attribute__((warn_unused_result));

#endif
