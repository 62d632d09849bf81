/* Module exchange: keeps the script_exchange in step with a request that changes its service or
 * starts over. */
#ifndef PROXY_REQUEST_MODULES_CALL_MODULE_EXCHANGE_H
#define PROXY_REQUEST_MODULES_CALL_MODULE_EXCHANGE_H

#include "proxy/request/proxy_request.h"

/* Shows r->service to the modules. */
void module_exchange_show_service(struct proxy_request *r);

/* Removes from the script_exchange what modules wrote. START_MODULES must follow. */
void module_exchange_reset(struct proxy_request *r);

#endif
