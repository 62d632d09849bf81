/* File reading for modules: a file takes the upstream's place in r->attempt, and gives its bytes as
 * modules grant credit. A file that they leave unread goes out in step SEND_FILE. */
#ifndef PROXY_REQUEST_MODULES_STEPS_MODULE_FILE_H
#define PROXY_REQUEST_MODULES_STEPS_MODULE_FILE_H

#include "proxy/request/proxy_request.h"

/* Call it when the request wakes, before its current step. Requires response.file_source. */
void module_file_feed(struct proxy_request *r);

#endif
