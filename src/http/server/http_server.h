/* HTTP server: serves accepted connections, and passes each request to its owner as an exchange. */
#ifndef HTTP_SERVER_HTTP_SERVER_H
#define HTTP_SERVER_HTTP_SERVER_H

#include "core/codec/http/http1.h"
#include "http/exchange.h"
#include "http/tls/tls_failures.h"

struct loop;
struct client_preface_list;
struct http_server;
struct http_server_shared;
struct http_wire;
struct sockaddr;
struct tls_context;

/* Admission control by client address, before any request is read. */
struct http_server_gate {
    /* Returns true to admit one more connection from that address. Otherwise it gets a 429, or is
     * just closed if many are being rejected. */
    bool (*enter)(void *user, const char *address, uint32_t *ticket);
    /* Called exactly once when an admitted connection closes. */
    void (*leave)(void *user, uint32_t ticket);
    void *user;
};

struct http_server_options {
    struct http1_limits limits;
    uint64_t header_timeout_ms; /* from a request's first byte to its complete head; then 408 */
    /* For an idle keep-alive connection, and between body bytes in either direction. */
    uint64_t idle_timeout_ms;
    /* Minimum average rate of a request body, in bytes per second, while the server waits for it. A
     * client that falls behind by idle_timeout_ms gets a 408 or is closed. Not for tunnels. 0: no
     * minimum. */
    uint64_t body_rate_min;
    size_t buffer;            /* per exchange and direction */
    size_t request_memory;    /* arena limit of one exchange */
    uint32_t connections_max; /* further connections get a 503 (a few) or are just closed */
    /* At connections_max, the oldest connection for which this returns true is closed to make room
     * for a new one. user is that of on_request. NULL: none is closed. */
    bool (*may_evict)(void *user, const struct exchange_peer *peer);
    /* Maximum unread request body bytes to discard so that the connection can be reused. With more,
     * it is closed. */
    uint32_t drain_max;
    /* Delay before probing a half-closed client (docs/internals/design/http.md). 0: a
     * half-close counts as a disconnect. */
    uint64_t half_close_probe_ms;
    /* Sets exchange_peer.user for peers on this machine. Costs ten system calls per connection, which
     * the sandbox forbids. */
    bool checks_user;
    struct http_server_gate gate; /* a NULL enter disables it */
    /* Require a PROXY header within header_timeout_ms, or close the connection. Its source address
     * becomes the peer. */
    bool proxy_protocol;
    /* If set, it decides instead for each connection, unless proxy_protocol is false and the port
     * is 0. port is that of http_server_accept_on(). */
    bool (*expects_proxy_header)(void *user, uint16_t port, const char *peer);
    void *expects_proxy_header_user;
    uint32_t http2_streams;     /* concurrent streams per connection; 0: 128 */
    uint32_t http2_window_max;  /* largest receive window of a stream (h2_window.h) */
    size_t http2_window_memory; /* budget of all streams for windows above the base size */
    bool allow_h2c;             /* accept plaintext HTTP/2 with prior knowledge */
    struct tls_context *tls;    /* for http_server_accept_tls(); borrowed; NULL without TLS */
    struct tls_failures_observer handshakes;
};

/* Returns true if a new connection from peer must begin with a PROXY header. */
static inline bool http_server_expects_proxy_header(const struct http_server_options *o,
                                                    uint16_t port, const char *peer)
{
    if (o->expects_proxy_header == NULL)
        return o->proxy_protocol;
    return o->expects_proxy_header(o->expects_proxy_header_user, port, peer);
}

/* Called for each request. The callee becomes the owner of x: it must set x->events and x->user
 * before it returns, and may respond at once. */
typedef void (*http_server_fn)(void *user, struct exchange *x);

/* Counters of this server, for metrics. */
struct http_server_stats {
    uint64_t accepted;
    uint64_t requests;
    uint64_t http2_requests; /* included in requests */
    uint64_t flooded;        /* HTTP/2 connections closed by flood protection */
    uint64_t rejected;       /* invalid requests that the server itself rejected */
    uint64_t overloaded;
    uint64_t limited;    /* connections that the gate rejected */
    uint64_t handshakes; /* completed TLS handshakes */
    uint64_t handshakes_failed;
    uint64_t handshake_failures[TLS_FAILURES_COUNT]; /* the same, by reason */
    uint64_t http3_requests;                         /* included in requests */
    uint64_t http3_flooded;
    uint64_t quic_retries; /* these four: packets sent without a connection */
    uint64_t quic_resets;
    uint64_t quic_versions;
    uint64_t quic_closes;
    uint64_t quic_migrations;
    uint32_t connections;
    uint32_t exchanges;
};

/* Never returns NULL. */
struct http_server *http_server_create(struct loop *loop, const struct http_server_options *options,
                                       http_server_fn on_request, void *user);

/* Takes ownership of a connected, non-blocking socket. peer is the address from accept4(); if it is
 * NULL, the address is read from the socket. */
void http_server_accept(struct http_server *s, int fd, const struct sockaddr *peer);

/* Like http_server_accept(), with TLS. A PROXY header, if required, precedes the handshake. */
void http_server_accept_tls(struct http_server *s, int fd, const struct sockaddr *peer);

/* Accepts a connection of a listener resource. Its exchanges and its TLS handshake carry port. tls
 * is borrowed; NULL: plain HTTP. */
void http_server_accept_on(struct http_server *s, int fd, const struct sockaddr *peer,
                           uint16_t port, struct tls_context *tls);

/* A connection of which another server has read the PROXY header and the ClientHello. */
struct http_server_handover {
    struct http_wire *wire; /* its socket is taken, and its input copied */
    const struct exchange_peer *peer;
    const struct client_preface_list *prefaces;
    struct tls_context *tls;
    uint16_t port;
};

/* Continues such a connection, which was already counted as accepted. */
void http_server_adopt(struct http_server *s, const struct http_server_handover *from);

/* Drains the present connections of that port, as http_server_drain() drains all. */
void http_server_drain_port(struct http_server *s, uint16_t port);

/* Closes idle connections at once, and the others after their current response ("Connection:
 * close"). done, which may be NULL, is called from the loop when no connection is left. */
void http_server_drain(struct http_server *s, void (*done)(void *user), void *user);

/* Closes each connection after its next response ("Connection: close"). Idle connections stay open
 * until http_server_drain(). done is as for that function. */
void http_server_retire(struct http_server *s, void (*done)(void *user), void *user);

/* Closes every TCP connection now. Open exchanges get on_reset (SHUTDOWN) and on_done
 * synchronously. */
void http_server_abort(struct http_server *s);

/* Closes every connection now and frees s, which may be NULL. Open exchanges get on_reset
 * (SHUTDOWN) and on_done synchronously. */
void http_server_destroy(struct http_server *s);

/* Counts *others, the connections of another server, toward connections_max; NULL stops that.
 * Returns the options of s for that server to follow. */
const struct http_server_options *http_server_share(struct http_server *s, const uint32_t *others);
bool http_server_is_full(const struct http_server *s);

/* Connections of this server that have no TCP socket (http/quic). */
struct http_server_transport {
    void (*drain)(struct http_server_transport *t, uint16_t port); /* port 0: all connections */
};

/* Sets the transport, which is borrowed; NULL removes it. Returns the state that its connections
 * share with the others (http_conn.h). */
struct http_server_shared *http_server_set_transport(struct http_server *s,
                                                     struct http_server_transport *t);

void http_server_stats_get(const struct http_server *s, struct http_server_stats *ret);

#endif
