#include "proxy/request/downstream/early_response.h"

#include "proxy/catalog/catalog_route.h"
#include "proxy/request/downstream/proxy_response.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/module_breaker.h"
#include "proxy/request/modules/module_canary.h"
#include "proxy/request/proxy_error.h"

static enum proxy_action send_now(struct proxy_request *r, uint16_t status,
                                  const struct http_headers *own, struct str body)
{
    struct http_headers all;
    if (status >= 400 && body.len == 0 && policy_has(r->policy, POLICY_ERROR_PAGE)) {
        r->response.head = (struct http_head){.status = status, .headers = *own};
        r->response.status = status;
        return proxy_request_jump(r, PROXY_ERROR_PAGE);
    }
    if (!proxy_headers_local_response(r, status, own, &all))
        return proxy_error_out_of_memory(r);
    return proxy_response_send_local(r, status, &all, (struct str){0}, body);
}

enum proxy_action early_response_send(struct proxy_request *r, uint16_t status,
                                      const struct http_headers *headers, struct str body)
{
    if (r->step != PROXY_EARLY_RESPONSE)
        return send_now(r, status, headers, body);
    const bool has_middleware = catalog_route_has_middleware(r->route);
    if (!has_middleware && r->route->merged == NULL && !r->route->holds_responses)
        return send_now(r, status, headers, body);
    r->held = arena_alloc(&r->down->arena, sizeof(*r->held));
    if (r->held == NULL)
        return proxy_error_out_of_memory(r);
    *r->held = (struct proxy_held){
        .status = status, .headers = *headers, .body = body, .has_middleware = has_middleware};
    return proxy_request_jump(r, PROXY_HOLD_RESPONSE);
}

enum proxy_action early_response_send_upgrade(struct proxy_request *r, uint16_t status,
                                              const struct http_headers *headers)
{
    return r->route->holds_responses ? send_now(r, status, headers, (struct str){0})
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
    const struct http_headers *set = r->script != NULL ? &r->script->response_headers : NULL;
    struct http_headers all = held->headers;
    for (uint32_t i = 0; set != NULL && i < set->n; i++) {
        if (http_head_find_name(&held->headers, set->v[i].name) == NULL &&
            !http_head_add(&all, &r->down->arena, set->v[i].name, set->v[i].value))
            return proxy_error_out_of_memory(r);
    }
    proxy_request_timer_clear(r);
    r->deciding_policy = held->policy;
    const enum proxy_action action = send_now(r, held->status, &all, held->body);
    if (r->modules != NULL)
        module_breaker_on_response(r);
    if (r->canary != NULL)
        module_canary_on_response(r);
    return action;
}
