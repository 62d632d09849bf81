/* Request completion for modules: requestFinished runs after the request's memory is released, so
 * its ctx reads a copy of the request's head. */
#ifndef PROXY_REQUEST_MODULES_CALL_MODULE_FINISH_H
#define PROXY_REQUEST_MODULES_CALL_MODULE_FINISH_H

#include "proxy/request/proxy_request.h"

/* Makes the copy. Call it just before run is detached or cancelled. */
void module_finish_prepare(struct proxy_request *r, struct script_run *run);

/* Starts the calls when the request has ended. Requires module_finish_prepare(). */
void module_finish_run(struct proxy_request *r);

#endif
