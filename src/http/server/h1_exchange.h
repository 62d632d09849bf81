/* HTTP/1 server exchange: implements the owner's calls, and holds the state that they share with
 * the connection. */
#ifndef HTTP_SERVER_H1_EXCHANGE_H
#define HTTP_SERVER_H1_EXCHANGE_H

#include "http/h1_body.h"
#include "http/server/http_server.h"

/* An error found during a call by the owner, or in the client's input. */
struct h1_exchange_fault {
    enum exchange_reset_code code;
    const char *detail;
    uint16_t status; /* response status if no head was sent; 0: no response */
};

/* h1_server.c embeds it and reads and writes all members. */
struct h1_exchange {
    struct exchange x;
    struct http_wire *wire; /* this and the next four are borrowed from the connection */
    struct loop_task *task;
    const struct http_server_options *options;
    const bool *last;        /* true: close the connection after each response */
    const bool *half_closed; /* true: the client closed its write side */

    bool keep_alive;
    bool expect;     /* send 100 (Continue) on the first grant */
    bool body_ended; /* the request body */
    bool tunnel;
    bool expects_fin; /* the response began before the request ended, or after the client's FIN */
    bool want_writable;
    bool head_written;
    bool has_fault;
    struct h1_exchange_fault fault;
    size_t credit;
    struct http1_head head;
    struct http1_body body;
    struct h1_body_out out;
};

/* Call init before parsing the request head into s->head, and begin afterwards. */
void h1_exchange_init(struct h1_exchange *s, size_t memory);
void h1_exchange_begin(struct h1_exchange *s);

/* Returns true if the owner has ended the response and all of it is written. */
bool h1_exchange_is_complete(const struct h1_exchange *s);

/* Returns true if the connection can be reused for another request. */
bool h1_exchange_is_reusable(const struct h1_exchange *s);

/* Sends 100 (Continue). */
void h1_exchange_continue(struct h1_exchange *s);

#endif
