/* nghttp3 closes the connection for a malformed message. Other errors reset one stream, and count
 * toward a limit.
 *
 * Body bytes count against their stream's window until the owner consumes them, but not against the
 * connection's window. An unread request therefore does not block the others. */
#include "http/quic/h3_receive.h"

#include "http/quic/h3_exchange.h"
#include "http/quic/h3_stream.h"
#include "http/quic/quic_conn.h"

enum { HEADS_MAX = 4 }; /* times limits.header_max; a larger head resets the stream */

/* Callbacks of nghttp3. Those for received frames concern session->reading. */

static struct h3_stream *reading(void *user)
{
    return ((const struct h3_session *)user)->reading;
}

static int on_head_begin(nghttp3_conn *http, int64_t id, void *user, void *stream)
{
    (void)stream;
    return nghttp3_conn_set_stream_user_data(http, id, reading(user));
}

static int on_trailers_begin(nghttp3_conn *http, int64_t id, void *user, void *stream)
{
    (void)http;
    (void)id;
    (void)stream;
    h3_stream_begin_trailers(reading(user));
    return 0;
}

static struct str str_of_buffer(const nghttp3_rcbuf *buffer)
{
    const nghttp3_vec v = nghttp3_rcbuf_get_buf(buffer);
    return (struct str){(const char *)v.base, v.len};
}

static int on_header(nghttp3_conn *http, int64_t id, int32_t token, nghttp3_rcbuf *name,
                     nghttp3_rcbuf *value, uint8_t flags, void *user, void *stream)
{
    (void)http;
    (void)id;
    (void)token;
    (void)flags;
    (void)stream;
    struct h3_stream *s = reading(user);
    s->fields_read[s->head_read]++;
    if (!s->is_live || !h3_stream_keeps_request(s))
        return 0;
    struct http2_head *head = s->head_read ? &s->trailers : &s->head;
    http2_head_add(head, str_of_buffer(name), str_of_buffer(value));
    if (head->is_malformed)
        h3_stream_reject(s, NGHTTP3_H3_MESSAGE_ERROR);
    else if (head->size > (size_t)HEADS_MAX * h3_stream_options(s)->limits.head_max)
        h3_stream_reject(s, NGHTTP3_H3_EXCESSIVE_LOAD);
    return 0;
}

static int on_head_end(nghttp3_conn *http, int64_t id, int fin, void *user, void *stream)
{
    (void)http;
    (void)id;
    (void)fin;
    (void)stream;
    h3_stream_receive_head(reading(user));
    return 0;
}

static int on_body(nghttp3_conn *http, int64_t id, const uint8_t *data, size_t len, void *user,
                   void *stream)
{
    (void)http;
    (void)id;
    (void)stream;
    h3_stream_receive(reading(user), (struct str){(const char *)data, len});
    return 0;
}

static int on_request_end(nghttp3_conn *http, int64_t id, void *user, void *stream)
{
    (void)http;
    (void)id;
    (void)stream;
    if (reading(user) != NULL)
        h3_stream_receive_end(reading(user));
    return 0;
}

/* nghttp3 rejects a request after the final GOAWAY, or a stream of an unknown type. */
static int on_unwanted(nghttp3_conn *http, int64_t id, uint64_t error, void *user, void *stream)
{
    (void)http;
    (void)stream;
    const struct h3_session *h = user;
    if (h->reading != NULL && h->reading->id == id)
        h3_stream_reset(h->reading, error);
    else if (ngtcp2_conn_shutdown_stream(h->conn->quic, 0, id, error) != 0)
        return NGHTTP3_ERR_CALLBACK_FAILURE;
    return 0;
}

static int on_body_acked(nghttp3_conn *http, int64_t id, uint64_t len, void *user, void *stream)
{
    (void)http;
    (void)id;
    (void)user;
    h3_exchange_on_acked(stream, (size_t)len);
    return 0;
}

const nghttp3_callbacks h3_receive_http_callbacks = {
    .begin_headers = on_head_begin,
    .recv_header = on_header,
    .end_headers = on_head_end,
    .recv_data = on_body,
    .begin_trailers = on_trailers_begin,
    .recv_trailer = on_header,
    .end_stream = on_request_end,
    .stop_sending = on_unwanted,
    .reset_stream = on_unwanted,
    .acked_stream_data = on_body_acked,
};

/* Callbacks of ngtcp2. Their stream is NULL for a unidirectional one. None fires before the
 * handshake has completed, because there is no 0-RTT. */

static struct h3_session *session_of(void *user)
{
    struct quic_conn *c = user;
    assert(c->session.http != NULL);
    return &c->session;
}

static int checked(struct h3_session *h, int64_t result)
{
    return h3_session_check(h, result) && !h->conn->is_ending ? 0 : NGTCP2_ERR_CALLBACK_FAILURE;
}

static int on_stream_open(ngtcp2_conn *q, int64_t id, void *user)
{
    if (ngtcp2_is_bidi_stream(id) == 0)
        return 0;
    return ngtcp2_conn_set_stream_user_data(q, id, h3_stream_create(session_of(user), id));
}

static nghttp3_ssize read_request(struct h3_stream *s, const uint8_t *data, size_t len, bool fin)
{
    h3_fields_count(&s->sent, data, len);
    return nghttp3_conn_read_stream(s->session->http, s->id, data, len, fin);
}

static nghttp3_ssize read_unidirectional(struct h3_session *h, int64_t id, const uint8_t *data,
                                         size_t len, bool fin)
{
    h3_session_check_flood(h, h2_flood_control(&h->flood, h3_session_now_ms(h)), "control frames");
    return h3_control_read(&h->control, h->http, id, data, len, fin);
}

static int on_stream_data(ngtcp2_conn *q, uint32_t flags, int64_t id, uint64_t offset,
                          const uint8_t *data, size_t len, void *user, void *stream)
{
    (void)offset;
    struct h3_session *h = session_of(user);
    const bool fin = (flags & NGTCP2_STREAM_DATA_FLAG_FIN) != 0;
    assert((stream != NULL) == (ngtcp2_is_bidi_stream(id) != 0));
    h->reading = stream;
    const nghttp3_ssize framing = stream != NULL ? read_request(stream, data, len, fin)
                                                 : read_unidirectional(h, id, data, len, fin);
    const int result = checked(h, framing);
    h->reading = NULL;
    if (result != 0)
        return result;
    ngtcp2_conn_extend_max_offset(q, len);
    return ngtcp2_conn_extend_max_stream_offset(q, id, (uint64_t)framing);
}

/* It fires for each packet. A request stream passes the sum to nghttp3 in its next run. */
static int on_stream_acked(ngtcp2_conn *q, int64_t id, uint64_t offset, uint64_t len, void *user,
                           void *stream)
{
    (void)q;
    (void)offset;
    struct h3_stream *s = stream;
    struct h3_session *h = session_of(user);
    if (s == NULL)
        return checked(h, nghttp3_conn_add_ack_offset(h->http, id, len));
    if (s->acked == 0)
        h3_stream_schedule(s);
    s->acked += len;
    return 0;
}

static int on_stream_window(ngtcp2_conn *q, int64_t id, uint64_t max, void *user, void *stream)
{
    (void)q;
    (void)max;
    struct h3_session *h = session_of(user);
    struct h3_stream *s = stream;
    if (s != NULL)
        s->is_blocked = false;
    h->conn->has_output = true;
    return checked(h, nghttp3_conn_unblock_stream(h->http, id));
}

static int on_stream_reset(ngtcp2_conn *q, int64_t id, uint64_t size, uint64_t error, void *user,
                           void *stream)
{
    (void)q;
    (void)size;
    (void)error;
    struct h3_session *h = session_of(user);
    if (stream != NULL)
        h3_stream_on_request_reset(stream);
    return checked(h, nghttp3_conn_shutdown_stream_read(h->http, id));
}

static int on_stream_close(ngtcp2_conn *q, uint32_t flags, int64_t id, uint64_t error, void *user,
                           void *stream)
{
    (void)q;
    struct h3_session *h = session_of(user);
    const bool has_error = (flags & NGTCP2_STREAM_CLOSE_FLAG_APP_ERROR_CODE_SET) != 0;
    const int result =
        nghttp3_conn_close_stream(h->http, id, has_error ? error : NGHTTP3_H3_NO_ERROR);
    if (stream != NULL)
        h3_stream_on_closed(stream);
    return checked(h, result == NGHTTP3_ERR_STREAM_NOT_FOUND ? 0 : result);
}

static int on_more_streams(ngtcp2_conn *q, uint64_t max, void *user)
{
    (void)q;
    nghttp3_conn_set_max_client_streams_bidi(session_of(user)->http, max);
    return 0;
}

void h3_receive_set_callbacks(ngtcp2_callbacks *callbacks)
{
    callbacks->stream_open = on_stream_open;
    callbacks->recv_stream_data = on_stream_data;
    callbacks->acked_stream_data_offset = on_stream_acked;
    callbacks->extend_max_stream_data = on_stream_window;
    callbacks->stream_reset = on_stream_reset;
    callbacks->stream_close = on_stream_close;
    callbacks->extend_max_remote_streams_bidi = on_more_streams;
}
