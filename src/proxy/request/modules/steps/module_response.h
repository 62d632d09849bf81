/* Response phase: runs responseModifiers or middleware on a response, and applies their changes. */
#ifndef PROXY_REQUEST_MODULES_STEPS_MODULE_RESPONSE_H
#define PROXY_REQUEST_MODULES_STEPS_MODULE_RESPONSE_H

#include "proxy/request/modules/next/module_next.h"

/* Returns true if the modules get a response that begins now. They get one for each attempt of the
 * request, and only middleware gets a failure. */
static inline bool module_response_is_awaited(const struct proxy_request *r)
{
    if (r->run == NULL || !proxy_request_has_function(r, SCRIPT_RESPONSE_MODIFIER))
        return false;
    return proxy_request_has_middleware(r)
               ? module_state_is_awaited(r)
               : r->script->upstream_status == 0 && r->failure.status == 0;
}

/* Gives them r->response, whose source is memory or a file. No upstream may be active. */
enum proxy_action module_response_offer(struct proxy_request *r);

/* Returns true if the call that has responded asks for the responseModifiers around its module
 * (js/runtime/chain.ts). */
static inline bool module_response_is_passed_up(const struct proxy_request *r)
{
    return r->modules->outcome.text.len > 0;
}

/* Gives them that response. */
enum proxy_action module_response_offer_own(struct proxy_request *r);

/* Step MODIFY_RESPONSE: exposes the response to modules and calls responseModifier. */
enum proxy_action module_response_begin(struct proxy_request *r);

/* Step RESPONSE_MODIFIED: waits for the call, then validates and applies its changes. */
enum proxy_action module_response_apply(struct proxy_request *r);

#endif
