/* Module secrets: keeps the modules of a namespace from running while a secret that the server's file
 * declares has no value. They would compare a credential with "undefined". */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_SECRETS_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_SECRETS_H

#include "proxy/request/proxy_request.h"

enum proxy_action module_secrets_check_declared(struct proxy_request *r);

/* Returns PROXY_NEXT, or fails the request. */
static inline enum proxy_action module_secrets_check(struct proxy_request *r)
{
    return r->proxy->options.declared_secrets != NULL ? module_secrets_check_declared(r)
                                                      : PROXY_NEXT;
}

#endif
