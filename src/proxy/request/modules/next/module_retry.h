/* Module retries: ctx.retry() runs the request again from its first requestModifier. */
#ifndef PROXY_REQUEST_MODULES_NEXT_MODULE_RETRY_H
#define PROXY_REQUEST_MODULES_NEXT_MODULE_RETRY_H

#include "proxy/request/proxy_request.h"

/* Saves the request as it is before the modules. Returns false at the arena's limit. */
bool module_retry_save(struct proxy_request *r) __attribute__((warn_unused_result));

/* script_stream_ops.retry */
bool module_retry_request(void *request);

/* Discards the response or failure, and continues with the saved request. */
enum proxy_action module_retry_restart(struct proxy_request *r);

/* Step REPEAT: starts the request over with a new run, in the replacement of its discarded program
 * (script/limits/script_discard.h). It is possible only before the first retry. */
enum proxy_action module_retry_repeat(struct proxy_request *r);

/* Starts the request over in a new run, without the client's Range (module_conditions.h). */
enum proxy_action module_retry_without_range(struct proxy_request *r);

#endif
