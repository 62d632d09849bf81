#include "http/quic/quic_send.h"

#include <string.h>

#include "base/now.h"
#include "http/quic/quic_conn.h"

enum {
    TRAIN_PACKETS_MAX = 44, /* one UDP datagram holds that many */
    PARTS_MAX = 8,
    BURST_BYTES = 10 * QUIC_PACKET_MAX, /* sent without pacing (RFC 9002 section 7.7) */
};

static_assert(TRAIN_PACKETS_MAX * QUIC_PACKET_MAX <= QUIC_SOCKET_TRAIN_MAX, "shared->out");
static_assert(sizeof(nghttp3_vec) == sizeof(ngtcp2_vec), "both are like struct iovec");

/* Returns a path that ngtcp2 fills in. */
static ngtcp2_path path_in(struct quic_path *p)
{
    memset(p, 0, sizeof(*p));
    return (ngtcp2_path){.local = {&p->local.any, sizeof(p->local)},
                         .remote = {&p->remote.any, sizeof(p->remote)}};
}

/* Fills one packet, from as many streams as fit. Returns its size, an error, or 0 if nothing may be
 * sent now. */
static ngtcp2_ssize write_packet(struct quic_conn *c, struct quic_path *ret, uint8_t *to,
                                 uint64_t now_ns)
{
    struct h3_session *h = &c->session;
    ngtcp2_path path = path_in(ret);
    for (;;) {
        nghttp3_vec parts[PARTS_MAX];
        nghttp3_ssize n = 0;
        int64_t id = -1;
        int fin = 0;
        if (h->http != NULL && ngtcp2_conn_get_max_data_left(c->quic) > 0)
            n = nghttp3_conn_writev_stream(h->http, &id, &fin, parts, PARTS_MAX);
        if (!h3_session_check(h, n))
            return NGTCP2_ERR_CALLBACK_FAILURE;
        ngtcp2_ssize taken = -1;
        const uint32_t flags =
            NGTCP2_WRITE_STREAM_FLAG_MORE | (fin != 0 ? NGTCP2_WRITE_STREAM_FLAG_FIN : 0);
        const ngtcp2_ssize result =
            ngtcp2_conn_writev_stream(c->quic, &path, NULL, to, QUIC_PACKET_MAX, &taken, flags, id,
                                      (const ngtcp2_vec *)parts, (size_t)n, now_ns);
        if (taken >= 0 &&
            !h3_session_check(h, nghttp3_conn_add_write_offset(h->http, id, (size_t)taken)))
            return NGTCP2_ERR_CALLBACK_FAILURE;
        c->is_held_back = id >= 0 && result == 0;
        if (result == NGTCP2_ERR_STREAM_DATA_BLOCKED)
            h3_session_on_blocked(h, id);
        else if (result == NGTCP2_ERR_STREAM_SHUT_WR)
            h3_session_on_stopped(h, id);
        else if (result != NGTCP2_ERR_WRITE_MORE)
            return result;
    }
}

static bool is_same_path(const struct quic_path *a, const struct quic_path *b)
{
    const socklen_t size = quic_socket_address_size(&a->remote);
    return memcmp(&a->remote, &b->remote, size) == 0 && memcmp(&a->local, &b->local, size) == 0;
}

static void flush(struct quic_conn *c, struct quic_train *t)
{
    if (t->len > 0)
        quic_endpoint_send(c->endpoint, *t);
    t->len = 0;
}

/* Adds the packet that was written behind the train. Only the last packet may be shorter, and a
 * probe of the path's MTU travels alone. */
static void append(struct quic_conn *c, struct quic_train *t, const struct quic_path *path,
                   size_t len)
{
    if (t->len > 0 && (len > t->each || !is_same_path(&t->path, path))) {
        const uint8_t *packet = t->bytes + t->len;
        flush(c, t);
        memmove(t->bytes, packet, len);
    }
    if (t->len == 0) {
        t->each = len;
        t->path = *path;
    }
    t->len += len;
    if (len < t->each || len > ngtcp2_conn_get_path_max_tx_udp_payload_size(c->quic))
        flush(c, t);
}

/* The pacer hears only of full bursts, so that a small response sets no timer. During the handshake
 * it would pace by the assumed RTT of 333 ms. */
static void pace(struct quic_conn *c, size_t sent, uint64_t now_ns)
{
    c->unpaced += sent;
    if (c->unpaced < BURST_BYTES || !c->is_established)
        return;
    c->unpaced = 0;
    ngtcp2_conn_update_pkt_tx_time(c->quic, now_ns);
}

/* One turn sends at most one full train. Its remainder then travels with the next bytes. */
int quic_send_packets(struct quic_conn *c, uint64_t now_ns)
{
    struct quic_train train = {.bytes = c->shared->out};
    ngtcp2_ssize len = 0;
    size_t sent = 0;
    for (size_t i = 0; i < TRAIN_PACKETS_MAX && !quic_endpoint_is_full(c->endpoint); i++) {
        struct quic_path path;
        len = write_packet(c, &path, train.bytes + train.len, now_ns);
        if (len <= 0)
            break;
        append(c, &train, &path, (size_t)len);
        sent += (size_t)len;
    }
    flush(c, &train);
    c->has_output = len > 0;
    if (len < 0)
        return (int)len;
    pace(c, sent, now_ns);
    return 0;
}

void quic_send_close(struct quic_conn *c)
{
    uint8_t packet[QUIC_PACKET_MAX];
    struct quic_path to;
    ngtcp2_path path = path_in(&to);
    const ngtcp2_ssize len = ngtcp2_conn_write_connection_close(
        c->quic, &path, NULL, packet, sizeof(packet), &c->end.error, now_mono_ns());
    if (len <= 0)
        return;
    quic_endpoint_send_packet(c->endpoint, &to, packet, len);
    quic_ids_set_close_packet(c->ids, packet, (size_t)len);
}
