/* Sticky cookie: keeps a client on one endpoint of a service.
 *
 * The value is a list of tokens, joined with ".". A token is a tag for the service, then an HMAC of
 * the service and the endpoint's URL. It depends on no state, so all nodes and releases agree on
 * it: the arithmetic must not change. Services that use the same cookie name keep each other's
 * tokens. A token is only ever compared with those of the service's endpoints. */
#ifndef UPSTREAM_STICKY_COOKIE_H
#define UPSTREAM_STICKY_COOKIE_H

#include "base/arena.h"
#include "codec/http/http_head.h"

struct model_service;

enum { STICKY_COOKIE_TAG_SIZE = 8, STICKY_COOKIE_TOKEN_SIZE = 24, STICKY_COOKIE_TOKENS_MAX = 8 };

/* Hexadecimal digits, without a NUL. */
struct sticky_cookie_token {
    char text[STICKY_COOKIE_TOKEN_SIZE];
};

struct sticky_cookie_token sticky_cookie_token_of(const struct model_service *s, struct str url);

/* Finds the token that a request has for the service. own is any token of that service. */
bool sticky_cookie_find(const struct model_service *s, const struct http_headers *request,
                        const struct sticky_cookie_token *own, struct sticky_cookie_token *ret)
    __attribute__((warn_unused_result));

/* Builds the value of the Set-Cookie header that gives the client the token. is_https: the client
 * uses TLS. Returns false at the arena's limit. */
bool sticky_cookie_build(const struct model_service *s, const struct http_headers *request,
                         const struct sticky_cookie_token *token, bool is_https, struct arena *a,
                         struct str *ret) __attribute__((warn_unused_result));

#endif
