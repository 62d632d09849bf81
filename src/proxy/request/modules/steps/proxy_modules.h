/* Module steps: create the script_exchange that the proxy shares with modules, and call their
 * functions (module_call.h). responseModifier is in module_response.h. */
#ifndef PROXY_REQUEST_MODULES_STEPS_PROXY_MODULES_H
#define PROXY_REQUEST_MODULES_STEPS_PROXY_MODULES_H

#include "proxy/request/proxy_request.h"
#include "script/script.h"

/* Step START_MODULES: fills the script_exchange, and creates the run unless this is a retry. */
enum proxy_action proxy_modules_begin(struct proxy_request *r);

/* Steps MODIFY_REQUEST and REQUEST_MODIFIED: requestModifier, on any route. */
enum proxy_action proxy_modules_modify_request(struct proxy_request *r);
enum proxy_action proxy_modules_request_modified(struct proxy_request *r);

/* Step MODULE_CHOICES: applies the URL of next() and the caller of a guard. */
enum proxy_action proxy_modules_apply_choices(struct proxy_request *r);

/* Steps FETCH_UPSTREAM and UPSTREAM_FETCHED: fetchUpstream, which may bypass the balancer. */
enum proxy_action proxy_modules_fetch_upstream(struct proxy_request *r);
enum proxy_action proxy_modules_upstream_fetched(struct proxy_request *r);

/* Steps REQUEST_HANDLER and REQUEST_HANDLED: requestHandler, on routes without a service. */
enum proxy_action proxy_modules_handle(struct proxy_request *r);
enum proxy_action proxy_modules_handled(struct proxy_request *r);

/* Steps ERROR_HANDLER and ERROR_HANDLED: errorHandler, after a failure. */
enum proxy_action proxy_modules_error_handler(struct proxy_request *r);
enum proxy_action proxy_modules_error_handled(struct proxy_request *r);

/* Builds r->response from the response that modules generated, and ends the run unless the body is
 * streamed. Returns false if the response is invalid. */
bool proxy_modules_build_response(struct proxy_request *r) __attribute__((warn_unused_result));

/* Ends the run when the request needs nothing more from it. */
void proxy_modules_end(struct proxy_request *r);

/* Releases all module state of the request. r->modules may be NULL. */
void proxy_modules_finish(struct proxy_request *r);

/* Gives x the decoded path parameters. Returns false at the arena's limit. */
bool proxy_modules_set_params(struct proxy_request *r, struct script_exchange *x)
    __attribute__((warn_unused_result));

#endif
