/* Sticky cookies behind modules. The request that reaches an endpoint makes the cookie, but a module
 * may return another response than that request's. So a continuation also tells its parent. */
#ifndef PROXY_REQUEST_MODULES_NEXT_MODULE_STICKY_H
#define PROXY_REQUEST_MODULES_NEXT_MODULE_STICKY_H

#include "proxy/request/proxy_request.h"

/* proxy_sticky_add_cookie() for a request with r->modules. Returns false at the arena's limit. */
bool module_sticky_add_cookies(struct proxy_request *r) __attribute__((warn_unused_result));

#endif
