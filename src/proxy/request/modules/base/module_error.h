/* Module errors: counts the failures that modules cause, and writes them to the module log. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_ERROR_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_ERROR_H

#include "proxy/request/proxy_request.h"

/* Records the failure, then calls proxy_error_fail(). */
enum proxy_action module_error_fail(struct proxy_request *r, const struct proxy_failure *failure);

/* Records a failure without responding, for use after the response has begun. */
void module_error_record(struct proxy_request *r, const struct proxy_failure *failure);

#endif
