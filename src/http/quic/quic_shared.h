/* QUIC shared state: what all endpoints and connections of a server use. quic_server.c owns it. */
#ifndef HTTP_QUIC_QUIC_SHARED_H
#define HTTP_QUIC_QUIC_SHARED_H

#include "http/quic/quic_ids.h"
#include "http/quic/quic_server.h"
#include "http/server/http_conn.h"

/* The largest packet that we send: it fits an Ethernet frame with IPv6. */
enum { QUIC_PACKET_MAX = 1452 };

struct quic_shared {
    struct http_server *server;
    struct http_server_shared *http;
    struct quic_server_options options;
    struct tls_name_filter names;
    struct quic_ids_table ids;
    struct ilist received;    /* connections that got packets in the current batch */
    struct ilist costly;      /* connections with a quic_memory_cost() */
    size_t memory;            /* the sum of those costs */
    uint32_t handshakes;      /* in progress */
    uint64_t replies_full_ns; /* when the rate limit of stateless replies has recovered */
    bool is_stopped;
    uint8_t *in;  /* for one batch of received trains */
    uint8_t *out; /* for one train */
};

#endif
