/* Sticky cookie: keeps a client on one endpoint of a service.
 *
 * The value is a list of tokens, joined with ".". A token is a tag for the service, then an HMAC of
 * the service and the endpoint's URL. It depends on no state, so all nodes and releases agree on
 * it: the arithmetic must not change. Services that use the same cookie name keep each other's
 * tokens. A token is only ever compared with those of the service's endpoints.
 *
 * Two more kinds of tokens have tags of their own: one for the
 * address of a URL's host name, and one for a route's weighted backend. */
#ifndef PROXY_UPSTREAM_STICKY_COOKIE_H
#define PROXY_UPSTREAM_STICKY_COOKIE_H

#include "core/base/arena.h"
#include "core/codec/http/http_head.h"

struct model_service;

enum {
    STICKY_COOKIE_TAG_SIZE = 8,
    STICKY_COOKIE_TOKEN_SIZE = 24,
    STICKY_COOKIE_ENDPOINTS_MAX = 16, /* tokens: eight services with a URL and an address each */
    STICKY_COOKIE_BACKENDS_MAX = 8,   /* tokens */
};

/* Hexadecimal digits, without a NUL. */
struct sticky_cookie_token {
    char text[STICKY_COOKIE_TOKEN_SIZE];
};

struct sticky_cookie_token sticky_cookie_token_of(const struct model_service *s, struct str url);

/* id is the address's host_addresses_id(). */
struct sticky_cookie_token sticky_cookie_address_token(const struct model_service *s,
                                                       struct str id);

/* A backend token has a tag for the route, then the service, then the backend's position among
 * those of that service. This returns the part for the service, which is costly to compute. */
struct sticky_cookie_token sticky_cookie_backend_base(const struct model_service *s);

/* Completes a backend token. is_forced: the route has no other backend with a weight. */
struct sticky_cookie_token sticky_cookie_backend_token(const struct sticky_cookie_token *base,
                                                       struct str ns, struct str route,
                                                       size_t position, bool is_forced);

/* What a request's cookie says about a backend, the weakest first. */
enum sticky_cookie_match {
    STICKY_COOKIE_NONE,
    STICKY_COOKIE_SESSION,     /* only a session with an endpoint; left to the caller */
    STICKY_COOKIE_OTHER_ROUTE, /* another route has chosen its service for the client */
    STICKY_COOKIE_SERVICE,     /* this route has chosen another backend of its service */
    STICKY_COOKIE_BACKEND,     /* this route has chosen it */
};

/* own is the token of a backend of service s. */
enum sticky_cookie_match sticky_cookie_match_backend(const struct model_service *s,
                                                     const struct http_headers *request,
                                                     const struct sticky_cookie_token *own);

/* Finds the token of the request that has the tag of own. */
bool sticky_cookie_find(const struct model_service *s, const struct http_headers *request,
                        const struct sticky_cookie_token *own, struct sticky_cookie_token *ret)
    __attribute__((warn_unused_result));

bool sticky_cookie_is_same(const struct sticky_cookie_token *a,
                           const struct sticky_cookie_token *b);

/* A change of the client's cookie. */
struct sticky_cookie_change {
    struct sticky_cookie_token added[3]; /* each replaces the token with its tag */
    size_t count;
    /* The token of a backend that the client leaves; may be NULL. The token with its tag is
     * removed. With leaves_service, so are those of other routes for its service. */
    const struct sticky_cookie_token *left;
    bool leaves_service;
    bool is_https; /* the client uses TLS */
};

/* Builds the value of the Set-Cookie header. Returns false at the arena's limit. */
bool sticky_cookie_build(const struct model_service *s, const struct http_headers *request,
                         const struct sticky_cookie_change *change, struct arena *a,
                         struct str *ret) __attribute__((warn_unused_result));

#endif
