/* Module retries: request().service chooses the service, and ctx.retry() runs the request again
 * from its first requestModifier. */
#ifndef PROXY_REQUEST_MODULES_MODULE_RETRY_H
#define PROXY_REQUEST_MODULES_MODULE_RETRY_H

#include "proxy/request/proxy_request.h"

/* Saves the request as it is before the modules. Returns false at the arena's limit. */
bool module_retry_save(struct proxy_request *r) __attribute__((warn_unused_result));

/* choose_service, pin_endpoint and retry of script_stream_ops */
bool module_retry_choose_service(void *request, struct str name);
bool module_retry_pin_endpoint(void *request, struct str id);
bool module_retry_request(void *request);

/* Runs the checks that precede the modules again, for the service that they chose. */
enum proxy_action module_retry_check_service(struct proxy_request *r);

/* Discards the response or failure, and continues with the saved request. */
enum proxy_action module_retry_restart(struct proxy_request *r);

/* Starts the request over with a new run, in the replacement of its discarded program
 * (script/limits/script_discard.h). It is possible only before the first retry. */
bool module_retry_can_repeat(const struct proxy_request *r);
enum proxy_action module_retry_repeat(struct proxy_request *r);

/* Starts to use r->service, which the request got after its requestModifiers, and checks it. */
enum proxy_action module_retry_adopt_service(struct proxy_request *r);

/* Lets the policies that run after the modules start over. Requires r->policy. */
void module_retry_reset_policies(struct proxy_request *r);

/* Starts the request over in a new run, without the client's Range (module_conditions.h). */
enum proxy_action module_retry_without_range(struct proxy_request *r);

#endif
