/* Body streaming for modules: feeds the request body and the upstream's body to a module as it
 * reads them, and sends a module's response body with backpressure. */
#ifndef PROXY_REQUEST_MODULES_STEPS_MODULE_STREAM_H
#define PROXY_REQUEST_MODULES_STEPS_MODULE_STREAM_H

#include "proxy/request/proxy_request.h"
#include "script/script.h"

/* The callbacks for struct script_exchange. Their user argument is the request. */
extern const struct script_stream_ops module_stream_flow;

/* Step STREAM: pulls the response body from a module, after the head was sent. */
enum proxy_action module_stream_pull(struct proxy_request *r);

/* Fails the request because the body that a module collects has no memory. */
void module_stream_reject_body(struct proxy_request *r);

/* Feed body data to the module that reads it. */
void module_stream_request_data(struct proxy_request *r, struct str data);
void module_stream_upstream_data(struct proxy_request *r, struct str data);

/* Signal the end of a body; error is NULL if it is complete. No effect unless a module reads it. */
void module_stream_request_end(struct proxy_request *r);
void module_stream_upstream_end(struct proxy_request *r, const char *error);

#endif
