/* Body buffering for modules: reads a complete body for the functions that need it. */
#ifndef PROXY_REQUEST_MODULES_BODY_MODULE_BUFFER_H
#define PROXY_REQUEST_MODULES_BODY_MODULE_BUFFER_H

#include "proxy/request/proxy_request.h"

/* Returns true if the request body must be buffered. Requires r->modules. */
bool module_buffer_wants_request(const struct proxy_request *r);

/* Step BUFFER_REQUEST: waits for the complete request body. */
enum proxy_action module_buffer_request(struct proxy_request *r);

/* Returns true if the upstream's body must be buffered before the call. Requires r->modules. */
bool module_buffer_wants_response(const struct proxy_request *r);

/* Returns true if a responseModifier has failed, and an errorHandler may still read the upstream's
 * body. The error does not wait for an event stream or gRPC, which may never end. */
bool module_buffer_wants_failed_response(const struct proxy_request *r);

/* Step BUFFER_RESPONSE: waits for the upstream's complete body. */
enum proxy_action module_buffer_response(struct proxy_request *r);

/* script_stream_ops.buffer. Step RESPONSE_MODIFIED then calls module_buffer_response(). */
bool module_buffer_on_read(void *request);

/* Returns true while the upstream's body is being buffered, before a call or for a read. */
bool module_buffer_awaits_response(const struct proxy_request *r);

/* Append data that arrives during these steps. The caller must then run the steps. */
void module_buffer_request_data(struct proxy_request *r, struct str data);
void module_buffer_response_data(struct proxy_request *r, struct str data);

/* Frees a buffered request body that was sent, before a response that may last long. Modules cannot
 * read it afterwards. */
void module_buffer_release_request(struct proxy_request *r);

#endif
