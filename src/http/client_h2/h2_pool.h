/* HTTP/2 connection pool: upstream connections, each shared by many exchanges. Used by
 * http_client.c. */
#ifndef HTTP_CLIENT_H2_H2_POOL_H
#define HTTP_CLIENT_H2_H2_POOL_H

#include "http/client_base/http_client_types.h"

struct client_dial_end;
struct client_shared;
struct http_wire;
struct h2_pool;

/* shared must outlive the pool. Never returns NULL. */
struct h2_pool *h2_pool_create(struct client_shared *shared);

/* Like http_client_open() and http_client_destroy(). */
struct exchange *h2_pool_open(struct h2_pool *p, const struct http_client_request *r);
void h2_pool_destroy(struct h2_pool *p);

/* Like http_client_evict(). */
void h2_pool_evict(struct h2_pool *p, const struct http_client_request *r);

/* Like h2_pool_open(), but returns NULL if there is no connection to r's host. */
struct exchange *h2_pool_open_connected(struct h2_pool *p, const struct http_client_request *r);

/* Returns true if a connection to r's host supports WebSockets (RFC 8441). */
bool h2_pool_supports_websockets(const struct h2_pool *p, const struct http_client_request *r);

/* See h1_pool_adopt() and h1_pool_session(). */
void h2_pool_adopt(struct h2_pool *p, const struct http_client_request *r, struct http_wire *from,
                   const struct client_dial_end *end);
struct ssl_session_st *h2_pool_session(const struct h2_pool *p,
                                       const struct http_client_request *r);

#endif
