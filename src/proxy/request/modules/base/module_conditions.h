/* Ranges and conditions behind modules. The upstream would settle both before anyone knows whether
 * a module edits the body. So modules that may edit get text and JSON whole. Another 206 that a
 * module does not just pass on starts the request over without Range. The client's validators are
 * compared with the modules' result. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_CONDITIONS_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_CONDITIONS_H

#include "proxy/request/modules/base/module_state.h"

/* Returns true if the modules have set a Range other than the client's. */
bool module_conditions_has_own_range(const struct proxy_request *r);

/* Returns true if the source of a response with that Content-Type must ignore range. */
bool module_conditions_ignores_range(const struct proxy_request *r, struct str range,
                                     struct str type);

/* Returns true if the call that has ended needs the whole body, and the request can start over. */
bool module_conditions_needs_whole(const struct proxy_request *r);

/* Turns r->response into a 304 if it matches the conditions that were withheld. */
void module_conditions_evaluate(struct proxy_request *r);

#endif
