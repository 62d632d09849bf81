#include "proxy/forward/proxy_sticky.h"

#include <string.h>

#include "proxy/client_ip.h"
#include "upstream/endpoint_set.h"
#include "upstream/sticky_cookie.h"

static bool is_same(const struct sticky_cookie_token *a, const struct sticky_cookie_token *b)
{
    return memcmp(a->text, b->text, sizeof(a->text)) == 0;
}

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
        if (is_same(&s->tokens[i], &sent) && endpoint_set_tier(s->ranks[i]) <= best)
            return i;
    }
    return BALANCE_NONE;
}

bool proxy_sticky_set(struct proxy_request *r)
{
    const struct catalog_service *s = r->service;
    const struct sticky_cookie_token *token = &s->tokens[r->attempt.balancer.index];
    const struct http_headers *request = &r->down->request->headers;
    struct sticky_cookie_token sent;
    struct str cookie = {0};
    if (r->attempt.head == NULL)
        return true;
    const bool has_token = sticky_cookie_find(s->model, request, token, &sent);
    if (has_token && is_same(&sent, token)) {
        proxy_request_count(r, PROXY_COUNTER_STICKY_HIT);
        return true;
    }
    proxy_request_count(r, has_token ? PROXY_COUNTER_STICKY_MOVED : PROXY_COUNTER_STICKY_NEW);
    return sticky_cookie_build(s->model, request, token, client_ip_secure(r), &r->down->arena,
                               &cookie) &&
           http_head_add(&r->response.head.headers, &r->down->arena, STR("Set-Cookie"), cookie);
}
