#include "proxy/request/forward/proxy_sticky.h"

#include "proxy/request/client_ip.h"
#include "proxy/request/forward/proxy_address.h"
#include "proxy/request/proxy_affinity.h"
#include "proxy/upstream/endpoint_set.h"
#include "proxy/upstream/sticky_cookie.h"

size_t proxy_sticky_find(const struct proxy_request *r, const struct balance_set *candidates)
{
    const struct catalog_service *s = r->service;
    struct sticky_cookie_token sent;
    uint32_t best = UINT32_MAX; /* the rank that new clients get */
    if (!sticky_cookie_find(s->model, &r->down->request->headers, &s->tokens[0], &sent))
        return BALANCE_NONE;
    for (size_t i = 0; i < s->url_count; i++) {
        if (!balance_set_has(candidates, i))
            continue;
        best = s->ranks[i] < best ? s->ranks[i] : best;
        if (sticky_cookie_is_same(&s->tokens[i], &sent) && endpoint_set_tier(s->ranks[i]) <= best)
            return i;
    }
    return BALANCE_NONE;
}

/* Adds the token to change, unless the client has it. Returns true if it replaces another one. */
static bool give(const struct proxy_request *r, const struct sticky_cookie_token *token,
                 struct sticky_cookie_change *change)
{
    struct sticky_cookie_token sent;
    const bool has_one =
        sticky_cookie_find(r->service_model, &r->down->request->headers, token, &sent);
    if (has_one && sticky_cookie_is_same(&sent, token))
        return false;
    change->added[change->count++] = *token;
    return has_one;
}

static void record_endpoint(struct proxy_request *r, struct sticky_cookie_change *change)
{
    const struct proxy_balancer_state *b = &r->attempt.balancer;
    bool has_moved = give(r, &r->service->tokens[b->index], change);
    const bool is_new = change->count > 0;
    if (b->address != NULL && give(r, &b->address->endpoint.token, change))
        has_moved = true;
    proxy_request_count(r, has_moved ? PROXY_COUNTER_STICKY_MOVED
                           : is_new  ? PROXY_COUNTER_STICKY_NEW
                                     : PROXY_COUNTER_STICKY_HIT);
}

bool proxy_sticky_set(struct proxy_request *r)
{
    struct sticky_cookie_change change = {.is_https = client_ip_secure(r)};
    struct sticky_cookie_token left;
    struct str cookie = {0};
    if (r->response.responder == PROXY_RESPONDER_GATEWAY && !r->attempt.started)
        return true;
    if (r->attempt.balancer.selected && r->attempt.head != NULL)
        record_endpoint(r, &change);
    if (r->backend != 0 && !proxy_affinity_record(r, &change, &left))
        return false;
    return change.count == 0 ||
           (sticky_cookie_build(r->service_model, &r->down->request->headers, &change,
                                &r->down->arena, &cookie) &&
            http_head_add(&r->response.head.headers, &r->down->arena, STR("Set-Cookie"), cookie));
}
