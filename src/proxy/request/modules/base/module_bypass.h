/* Module bypass: a request is routed once, so a module that changes it could take it past the guards
 * of another route. /en/admin without its /en is an example. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_BYPASS_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_BYPASS_H

#include "proxy/request/proxy_request.h"

/* Returns true unless r, as middleware has changed it, certainly selects no route with a further
 * guard, limit or module. path is normalized. *detail gets a text for the log, or stays. */
bool module_bypass_is_found(const struct proxy_request *r, const struct script_segment *by,
                            struct str path, struct str *detail);

/* Rejects r if another form of module has given it the path or the method of a guard that it has not
 * passed. first_method is the one with which the module got it. */
enum proxy_action module_bypass_check(struct proxy_request *r, struct str path,
                                      struct str first_method);

#endif
