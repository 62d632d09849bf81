/* Module rejections: turns ctx.reject() into a failure of the request, with the module's code. */
#ifndef PROXY_REQUEST_MODULES_CALL_MODULE_REJECT_H
#define PROXY_REQUEST_MODULES_CALL_MODULE_REJECT_H

#include "proxy/request/modules/call/module_call.h"

/* Fails the request with x->rejection. challenge is the WWW-Authenticate of a 401 that has none; it
 * may be empty. */
enum proxy_action module_reject_fail(struct proxy_request *r, const struct script_exchange *x,
                                     const struct script_outcome *outcome, struct str challenge);

/* The same for a rejection by the route's chain. */
enum proxy_action module_reject_by_chain(struct proxy_request *r);

/* Continues a request to which the route's chain has responded. */
static inline enum proxy_action module_reject_or_respond(struct proxy_request *r)
{
    return r->modules->x.rejection != NULL ? module_reject_by_chain(r)
                                           : proxy_request_jump(r, PROXY_MODULE_RESPONSE);
}

/* Adds the headers of the request's rejection, and renders its body unless body is NULL. Returns
 * false at the arena's limit. */
bool module_reject_complete(struct proxy_request *r, struct http_headers *headers, struct str *body)
    __attribute__((warn_unused_result));

#endif
