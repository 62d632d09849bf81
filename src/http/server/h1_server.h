/* HTTP/1 server protocol: serves the requests of a client connection in order, as exchanges. */
#ifndef HTTP_SERVER_H1_SERVER_H
#define HTTP_SERVER_H1_SERVER_H

#include "http/server/body_rate.h"
#include "http/server/h1_exchange.h"

struct http_conn;

enum h1_server_step { H1_SERVER_HEAD, H1_SERVER_EXCHANGE, H1_SERVER_DRAIN };

/* Part of struct http_conn; private to h1_server.c. */
struct h1_server {
    struct http_conn *conn;
    enum h1_server_step step;
    bool progress;  /* bytes were read or written in this run */
    bool pipelines; /* the client has sent a request before the previous response ended */

    /* HEAD */
    struct http1_reader reader;
    bool head_began;

    /* EXCHANGE */
    bool has_exchange;
    bool shut; /* tunnel: our write side is shut down */
    struct body_rate body_rate;
    struct h1_exchange s;
};

/* Starts HTTP/1 on c, whose wire must be ready. */
void h1_server_begin(struct http_conn *c);

/* Sends an error response and closes the connection. text must need no JSON escaping. */
void h1_server_send_error(struct http_conn *c, uint16_t status, const char *text);

#endif
