/* Client connection: its whole lifetime, for any HTTP version. Covers the PROXY header, TLS and
 * admission control, then the protocol (struct http_protocol), then the graceful close. */
#ifndef HTTP_SERVER_HTTP_CONN_H
#define HTTP_SERVER_HTTP_CONN_H

#include "core/base/ilist.h"
#include "core/io/timeout.h"
#include "http/client_pins.h"
#include "http/http_wire.h"
#include "http/server/h1_server.h"
#include "http/server/http_server.h"

struct h2_server;
struct http_conn;
struct sockaddr;

/* Maximum number of rejected connections that may stay open for their client to read the response.
 * Counted separately for overload (503) and for the gate (429). */
enum { HTTP_CONN_REJECTED_MAX = 64 };

/* Time that a client gets for its handshake and first request once the server drains. */
enum { HTTP_CONN_DRAIN_GRACE_MS = 1000 };

/* State shared by all connections of a server. http_server.c owns it and fills all but the
 * lists. */
struct http_server_shared {
    struct loop *loop;
    const struct http_server_options *options;
    http_server_fn on_request;
    void *user;
    struct http_server_stats *stats;
    struct buf_pool pool;
    struct buf frames;        /* HTTP/2 scratch buffer, empty between calls */
    struct ilist connections; /* in accept order */
    struct ilist spares;      /* free list of connections */
    size_t spare_count;
    struct ilist spare_streams; /* free list of HTTP/2 streams */
    size_t spare_stream_count;
    size_t window_memory; /* the part of options->http2_window_memory that streams hold */
    uint32_t limited;     /* open connections that the gate rejected */
    bool retired;         /* close each connection after its next response */
    bool draining;        /* also close idle connections; implies retired */
    struct tls_failures tls_failures;
    void (*on_closed)(struct http_server_shared *shared); /* a connection was closed */
};

enum http_conn_step {
    HTTP_CONN_PREFACE,
    HTTP_CONN_HANDSHAKE,
    HTTP_CONN_DETECT,
    HTTP_CONN_SERVE,
    HTTP_CONN_FLUSH,
    HTTP_CONN_LINGER,
    HTTP_CONN_CLOSED,
};

/* Result of a step: run the next step, or wait for the loop. */
enum http_conn_turn { HTTP_CONN_AGAIN, HTTP_CONN_PARKED };

/* What the timer waits for. */
enum http_conn_wait {
    HTTP_CONN_WAIT_NOTHING,
    HTTP_CONN_WAIT_REQUEST,
    HTTP_CONN_WAIT_HEAD,
    HTTP_CONN_WAIT_PEER, /* restarts when the client reads */
    HTTP_CONN_WAIT_PROBE,
    HTTP_CONN_WAIT_TICK,
    HTTP_CONN_WAIT_LINGER,
};

/* Protocol vtable: the HTTP version that handles a connection in HTTP_CONN_SERVE. */
struct http_protocol {
    bool flushes; /* run flushes the wire itself when in_task is set */
    /* Makes all possible progress. */
    enum http_conn_turn (*run)(struct http_conn *c);
    /* Handles the timer. Returns false to close the connection. */
    bool (*on_timeout)(struct http_conn *c, enum http_conn_wait wait);
    /* Returns how long the client may stay idle. */
    uint64_t (*idle_limit_ms)(struct http_conn *c);
    /* The server has started draining; run follows. */
    void (*drain)(struct http_conn *c);
    /* Resets every exchange with SHUTDOWN. */
    void (*kill)(struct http_conn *c);
    /* Releases the protocol's state. No exchange is open. */
    void (*cleanup)(struct http_conn *c);
};

struct http_conn {
    struct ilist_node node;
    struct http_server_shared *shared;
    struct http_wire wire;
    struct loop_task task;
    struct send_batch_item post;
    struct timeout timer;
    enum http_conn_wait wait;
    enum http_conn_step step;
    const struct http_protocol *protocol;
    struct exchange_peer peer;
    uint32_t reads;     /* left in this turn */
    uint32_t discarded; /* LINGER: bytes so far */
    uint32_t ticket;    /* from the gate */
    bool served;        /* a complete request was received before */
    bool peer_known;
    bool running;
    bool in_task;            /* running as the end-of-turn task */
    bool half_closed;        /* the client closed its write side */
    bool admitted;           /* the gate admitted it; ticket must be returned */
    bool limited;            /* the gate rejected it */
    bool secure;             /* uses TLS */
    bool draining;           /* http_conn_drain() was called */
    uint16_t port;           /* see http_server_accept_on(); 0: none */
    struct tls_context *tls; /* NULL: plaintext */
    struct client_pins pins;
    struct h1_server h1;
    struct h2_server *h2; /* NULL: not HTTP/2 */
};

struct http_conn_mode {
    bool reject;             /* respond with 503; a TLS connection is just closed */
    struct tls_context *tls; /* NULL: plaintext */
    uint16_t port;
};

static inline bool http_conn_is_draining(const struct http_conn *c)
{
    return c->draining || c->shared->draining;
}

void http_conn_adopt(struct http_server_shared *shared, const struct http_server_handover *from);

/* Takes ownership of fd. If peer is NULL, the address is read from the socket. */
void http_conn_open(struct http_server_shared *shared, int fd, const struct sockaddr *peer,
                    const struct http_conn_mode *mode);

/* Returns the connection of a node in shared->connections. */
struct http_conn *http_conn_of(struct ilist_node *node);

/* Closes an idle connection on a later turn, and an active one after its response. */
void http_conn_drain(struct http_conn *c);

/* Closes and frees the connection now. Its exchanges get on_reset (SHUTDOWN) and on_done
 * synchronously. */
void http_conn_kill(struct http_conn *c);

/* The same, but resets the socket only if a response is incomplete. The kernel still sends a
 * complete one. */
void http_conn_cut(struct http_conn *c);

/* Frees the free list. */
void http_conn_free_spares(struct http_server_shared *shared);

/* For protocols */

/* Schedules the connection for the end of this turn, which also flushes its output. */
void http_conn_schedule(struct http_conn *c);

void http_conn_set_wait(struct http_conn *c, enum http_conn_wait wait, uint64_t ms);

/* Reads once. If the turn's read budget is used up, returns SOCK_AGAIN and resumes in the next
 * turn. */
enum sock_result http_conn_read(struct http_conn *c) __attribute__((warn_unused_result));

/* Like http_conn_read(), but closes the connection on EOF or error. Use it when no response is
 * pending. */
enum http_conn_turn http_conn_read_or_close(struct http_conn *c)
    __attribute__((warn_unused_result));

/* Closes the socket. The memory is released at the end of the task. */
void http_conn_close(struct http_conn *c, bool abort);

/* Closes gracefully: flushes the output, then discards input for a while (lingering close). */
void http_conn_close_gracefully(struct http_conn *c);

/* Copies the connection's client certificate and pins to x. */
void http_conn_set_client_info(struct http_conn *c, struct exchange *x);

/* Ensures that c->peer holds the client's address. */
void http_conn_ensure_peer(struct http_conn *c);

#endif
