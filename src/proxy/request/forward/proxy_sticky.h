/* Sticky sessions: reads and sets the cookie of proxy/upstream/sticky_cookie.h. The cookie is added
 * when the head goes to the client, so the response cache never sees it. */
#ifndef PROXY_REQUEST_FORWARD_PROXY_STICKY_H
#define PROXY_REQUEST_FORWARD_PROXY_STICKY_H

#include "proxy/catalog/catalog_service.h"
#include "proxy/request/proxy_request.h"

/* Returns the candidate that the request's cookie names, or BALANCE_NONE. A backup server counts
 * only while new clients would go to backup servers too. The service must have tokens. */
size_t proxy_sticky_find(const struct proxy_request *r, const struct balance_set *candidates);

/* Use proxy_sticky_add_cookie(). */
bool proxy_sticky_set(struct proxy_request *r) __attribute__((warn_unused_result));

/* Adds Set-Cookie to response.head if the client of a sticky service lacks the token of its weighted
 * backend, or of the endpoint that has responded. Returns false at the arena's limit. */
static inline bool proxy_sticky_add_cookie(struct proxy_request *r)
{
    return r->service == NULL || r->service->tokens == NULL || r->has_inner || proxy_sticky_set(r);
}

#endif
