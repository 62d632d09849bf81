/* Next segment: what follows middleware (docs/internals/design/module-api.md).
 *
 * A request runs one segment of its route's modules: handlers, then layers. If no module follows
 * the layer that has called next() last, the same request goes on to its target. Further modules run
 * as the inner request: a nested one, which takes the place of the upstream. Either way, the layers
 * get the result in the response phase. Further calls of next() are made like a fetch(). */
#ifndef PROXY_REQUEST_MODULES_NEXT_MODULE_NEXT_H
#define PROXY_REQUEST_MODULES_NEXT_MODULE_NEXT_H

#include "proxy/request/modules/call/module_call.h"

/* Part of step START_MODULES. Returns false at the arena's limit. */
bool module_next_prepare(struct proxy_request *r) __attribute__((warn_unused_result));

/* Steps NEXT_SEGMENT and AWAIT_INNER. */
enum proxy_action module_next_begin(struct proxy_request *r);
enum proxy_action module_next_await(struct proxy_request *r);

/* script_stream_ops.may_enter_layer */
bool module_next_may_enter_layer(void *request);

/* Part of step ERROR: prepares the layer that waits for r, if any, for r->failure. */
void module_next_on_failure(struct proxy_request *r);

/* Fails r like its service, whose failure the program has not caught. */
enum proxy_action module_next_pass_failure(struct proxy_request *r);

/* Returns the status of r->response.head for statistics, where a failed gRPC call is no 200. */
uint16_t module_next_status(const struct proxy_request *r);

/* Stops waiting for the upstream because the modules have a response already. The request continues
 * at ERROR_HANDLER, which collects that response. */
void module_next_abandon_upstream(struct proxy_request *r);

#endif
