/* QUIC connection: its handshake, its timers and its close. h3_session.h is its application.
 *
 * The libraries' callbacks only record what happened. Exchange events fire after a batch of packets
 * and in the connection's turn, which also writes its packets. A connection is freed only in its
 * turn, or with its endpoint. */
#ifndef HTTP_QUIC_QUIC_CONN_H
#define HTTP_QUIC_QUIC_CONN_H

#include "http/quic/h3_session.h"
#include "http/quic/quic_endpoint.h"
#include "http/quic/quic_memory.h"
#include "http/quic/quic_peer.h"
#include "http/quic/quic_tls.h"

struct quic_datagram {
    struct quic_path *path;
    const uint8_t *bytes;
    size_t len; /* > 0 */
};

/* Why a connection ends. */
struct quic_conn_end {
    enum exchange_reset_code code; /* for its open exchanges */
    bool is_silent;                /* no CONNECTION_CLOSE is sent, or no further one */
    ngtcp2_ccerr error;
};

struct quic_conn {
    struct ilist_node node; /* in the endpoint's lists */
    struct ilist_node paused;
    struct ilist_node received; /* in the server's lists */
    struct ilist_node costly;
    struct quic_shared *shared;
    struct quic_endpoint *endpoint;
    ngtcp2_conn *quic;
    struct quic_ids *ids;
    struct quic_tls *handshake; /* NULL before the first CRYPTO frame, and after the handshake */
    struct quic_tls_client tls;
    struct quic_peer peer;
    struct quic_memory memory;
    size_t cost; /* its part of shared->memory */
    struct loop_task task;
    struct loop_task pace_task;
    struct timeout timer;
    uint64_t drain_ms; /* when quic_conn_drain() was called; 0: not yet */
    size_t unpaced;    /* bytes sent since the pacer last heard of them */
    bool is_established;
    bool is_receiving; /* inside ngtcp2, which must not be asked for a packet */
    bool is_running;   /* its streams run; it schedules itself afterwards if it needs to */
    bool has_output;   /* something new is to be sent */
    bool is_held_back; /* the last write left stream data unsent */
    bool is_ending;
    struct quic_conn_end end;
    struct h3_session session;
};

enum quic_conn_result {
    QUIC_CONN_OK,
    QUIC_CONN_NEEDS_RETRY, /* the packet came out of order, from an unvalidated address */
    QUIC_CONN_LIMITED,     /* the gate rejected the client */
};

/* Opens a connection and passes it the datagram. original is the ID from a valid Retry token, or
 * NULL. */
enum quic_conn_result quic_conn_open(struct quic_endpoint *e, const struct quic_datagram *d,
                                     const ngtcp2_pkt_hd *initial, const ngtcp2_cid *original);

/* Reads a datagram, and adds the connection to shared->received. */
enum quic_conn_result quic_conn_receive(struct quic_conn *c, const struct quic_datagram *d);

/* Runs the streams for the packets of a batch. */
void quic_conn_end_batch(struct quic_conn *c);

/* Schedules the connection's turn for the end of the loop's turn. */
void quic_conn_schedule(struct quic_conn *c);

/* Closes the connection gracefully, after its open requests. */
void quic_conn_drain(struct quic_conn *c);

/* Closes the connection in its next turn, with an HTTP/3 error code. The first reason counts. */
void quic_conn_close(struct quic_conn *c, enum exchange_reset_code code, uint64_t error);

/* Sends CONNECTION_CLOSE now, because the socket is about to close. No event fires. */
void quic_conn_abandon(struct quic_conn *c);

/* Frees a connection that is ending. Its exchanges get on_reset and on_done synchronously. */
void quic_conn_destroy(struct quic_conn *c);

#endif
