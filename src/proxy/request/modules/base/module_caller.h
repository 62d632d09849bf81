/* Caller of a guard: ctx.setCaller(). It gives the request a caller after the steps that
 * authenticate and count, so only later steps see it. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_CALLER_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_CALLER_H

#include "proxy/request/proxy_request.h"

/* script_stream_ops.set_caller */
const char *module_caller_set(void *request, struct str module, struct str identity);

/* Names such a caller to the upstream. Returns false at the arena's limit. */
bool module_caller_add_headers(struct proxy_request *r) __attribute__((warn_unused_result));

#endif
