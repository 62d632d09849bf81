/* Added credentials: those that a module or a policy put on a request. They are for its upstream
 * only, so mirrors, traces and cache keys do not get them.
 *
 * A header or query parameter is one if it has the name of a credential, and the client did not
 * send it with that value. The client of a subrequest is that of the outermost request. */
#ifndef PROXY_REQUEST_MODULES_NEXT_ADDED_CREDENTIALS_H
#define PROXY_REQUEST_MODULES_NEXT_ADDED_CREDENTIALS_H

#include "proxy/request/proxy_request.h"

struct url_param;

bool added_credentials_has_header(const struct proxy_request *r, struct str name, struct str value);
bool added_credentials_has_parameter(const struct proxy_request *r, const struct url_param *param);

/* Removes them from headers and *query, which are copies of the request's. Cookie keeps the
 * client's cookies. Returns false at the limit of a. */
bool added_credentials_remove(const struct proxy_request *r, struct arena *a,
                              struct http_headers *headers, struct str *query)
    __attribute__((warn_unused_result));

#endif
