/* Request headers of modules: a name that a module sets or deletes belongs to it, in every spelling
 * (proxy/policy_api/header_names.h) and in the trailers too. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_HEADERS_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_HEADERS_H

#include "proxy/request/proxy_request.h"

/* script_stream_ops.claim_header. Headers that the gateway or a module wrote stay. */
bool module_headers_claim(void *request, struct str name);

#endif
