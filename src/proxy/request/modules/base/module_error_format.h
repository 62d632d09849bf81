/* Error formats: the templates that a module exports as errorFormats. They shape the gateway's own
 * errors on its route without running JavaScript. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_ERROR_FORMAT_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_ERROR_FORMAT_H

#include "proxy/request/proxy_request.h"

/* Renders r->failure in the arena, and sets the format's headers. Returns false, and changes
 * nothing, if no format applies. */
bool module_error_format_render(struct proxy_request *r, struct http_headers *headers,
                                struct str *body) __attribute__((warn_unused_result));

#endif
