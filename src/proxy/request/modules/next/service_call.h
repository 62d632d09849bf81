/* Service call: the subrequest of ctx.fetchService(). It has its parent's route, for the namespace
 * and the timeouts, but none of its guards, limits, policies or modules. */
#ifndef PROXY_REQUEST_MODULES_NEXT_SERVICE_CALL_H
#define PROXY_REQUEST_MODULES_NEXT_SERVICE_CALL_H

#include "proxy/request/proxy_request.h"

struct service_call {
    struct str service; /* percent-encoded */
    struct catalog_route *route;
    struct policy_caller *caller; /* only for logs, failures and traces; may be NULL */
    const struct http_head *parent;
    const struct http_head *client; /* the same, unless the parent is a subrequest */
};

/* Takes the place of routing. r->headers are those that the module has given. */
enum proxy_action service_call_begin(struct proxy_request *r, const struct service_call *c);

#endif
