#include "proxy/request/downstream/early_response.h"

#include "proxy/catalog/catalog_route.h"
#include "proxy/request/downstream/proxy_response.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/steps/module_response.h"
#include "proxy/request/proxy_error.h"

static enum proxy_action send_now(struct proxy_request *r, uint16_t status,
                                  const struct http_headers *own, struct str body)
{
    /* A page precedes middleware, and follows handlers. */
    if (status >= 400 && body.len == 0 && policy_has(r->policy, POLICY_ERROR_PAGE) &&
        (!module_response_is_awaited(r) || proxy_request_has_middleware(r))) {
        r->response.head = (struct http_head){.status = status, .headers = *own};
        r->response.responder = PROXY_RESPONDER_GATEWAY;
        return proxy_request_jump(r, PROXY_ERROR_PAGE);
    }
    return proxy_response_from_gateway(r, status, own, body);
}

enum proxy_action early_response_send(struct proxy_request *r, uint16_t status,
                                      const struct http_headers *headers, struct str body)
{
    if (r->step != PROXY_EARLY_RESPONSE ||
        (r->route->module_count == 0 && !r->route->holds_responses))
        return send_now(r, status, headers, body);
    r->held = arena_alloc(&r->down->arena, sizeof(*r->held));
    if (r->held == NULL)
        return proxy_error_out_of_memory(r);
    *r->held = (struct proxy_held){.status = status, .headers = *headers, .body = body};
    return proxy_request_jump(r, PROXY_HOLD_RESPONSE);
}

enum proxy_action early_response_send_upgrade(struct proxy_request *r, uint16_t status,
                                              const struct http_headers *headers)
{
    return r->route->holds_responses || r->route->model->modules.n > 0
               ? send_now(r, status, headers, (struct str){0})
               : early_response_send(r, status, headers, (struct str){0});
}

enum proxy_action early_response_hold(struct proxy_request *r)
{
    r->held->policy = r->deciding_policy; /* a failure from here on is not that policy's */
    r->deciding_policy = 0;
    if (r->route->holds_responses)
        return proxy_request_jump(r,
                                  r->route->limits != NULL ? PROXY_ROUTE_LIMITS : PROXY_BODY_LIMIT);
    const enum proxy_action action = proxy_upload_check_length(r);
    return action == PROXY_NEXT ? proxy_request_jump(r, PROXY_LINK_PROGRAM) : action;
}

enum proxy_action early_response_release(struct proxy_request *r)
{
    const struct proxy_held *held = r->held;
    proxy_request_timer_clear(r);
    r->deciding_policy = held->policy;
    return send_now(r, held->status, &held->headers, held->body);
}
