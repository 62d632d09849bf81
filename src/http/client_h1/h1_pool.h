/* HTTP/1 connection pool: keep-alive connections to upstreams. Used by http_client.c. */
#ifndef HTTP_CLIENT_H1_H1_POOL_H
#define HTTP_CLIENT_H1_H1_POOL_H

#include "http/client_base/http_client_types.h"

struct client_dial_end;
struct client_shared;
struct h1_pool;
struct http_wire;

/* shared must outlive the pool. Never returns NULL. */
struct h1_pool *h1_pool_create(struct client_shared *shared);

/* Like http_client_open() and http_client_destroy(). */
struct exchange *h1_pool_open(struct h1_pool *p, const struct http_client_request *r);
void h1_pool_destroy(struct h1_pool *p);

/* Like http_client_evict(). */
void h1_pool_evict(struct h1_pool *p, const struct http_client_request *r);

/* Adopts an established connection to r's host. */
void h1_pool_adopt(struct h1_pool *p, const struct http_client_request *r, struct http_wire *from,
                   const struct client_dial_end *end);

/* Returns the TLS session that the next connection to r's host can resume, or NULL. */
struct ssl_session_st *h1_pool_session(const struct h1_pool *p,
                                       const struct http_client_request *r);

#endif
