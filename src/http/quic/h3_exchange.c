/* A stream holds one buffer of unsent bytes, and one of unacknowledged bytes. A long or fast path
 * needs more of the latter, which come from the budget of the upload windows. */
#include "http/quic/h3_exchange.h"

#include <assert.h>
#include <sys/param.h>

#include "http/exchange_impl.h"
#include "http/quic/h3_headers.h"
#include "http/quic/h3_stream.h"
#include "http/quic/quic_conn.h"
#include "http/server/http_error.h"

enum {
    FRAME_MAX = 65536,
    BUDGET_PARTS = 4, /* a connection takes at most this part of the unused budget */
};

static_assert(offsetof(struct h3_stream, x) == 0, "impl_send_space() relies on it");

static struct h3_stream *of(struct exchange *x)
{
    return container_of(x, struct h3_stream, x);
}

static void set_fault(struct h3_stream *s, const char *detail, uint16_t status)
{
    h3_stream_set_fault(s, (struct h3_stream_fault){EXCHANGE_PROTOCOL, detail, status});
}

uint64_t h3_exchange_error_of(enum exchange_reset_code code)
{
    return exchange_reset_http2(code) == HTTP2_CANCEL ? NGHTTP3_H3_REQUEST_CANCELLED
                                                      : NGHTTP3_H3_INTERNAL_ERROR;
}

/* The body */

static void update_cost(struct h3_stream *s)
{
    struct http_server_shared *http = s->session->conn->shared->http;
    const size_t cost = s->out.unacked - MIN(s->out.unacked, http->options->buffer);
    http->window_memory = http->window_memory - s->send_cost + cost;
    s->session->send_cost = s->session->send_cost - s->send_cost + cost;
    s->send_cost = cost;
}

/* Returns how many more bytes may be unacknowledged. */
static size_t flight_room(const struct h3_stream *s)
{
    const struct http_server_shared *http = s->session->conn->shared->http;
    const struct http_server_options *o = http->options;
    const size_t held = s->session->send_cost;
    const size_t unused = o->http2_window_memory - http->window_memory;
    const size_t share = MIN(o->http2_window_max, (unused + held) / BUDGET_PARTS);
    return o->buffer - MIN(s->out.unacked, o->buffer) + share - MIN(held, share);
}

static nghttp3_ssize on_read(nghttp3_conn *http, int64_t id, nghttp3_vec *parts, size_t parts_max,
                             uint32_t *flags, void *user, void *stream)
{
    (void)http;
    (void)id;
    (void)user;
    struct h3_stream *s = stream;
    const size_t flight = flight_room(s);
    size_t room = MIN(flight, FRAME_MAX);
    size_t n = 0;
    if (!s->is_live)
        return NGHTTP3_ERR_WOULDBLOCK;
    for (; n < parts_max && room > 0 && s->out.unsent > 0; n++) {
        parts[n].len = h3_body_take(&s->out, room, &parts[n].base);
        room -= parts[n].len;
    }
    update_cost(s);
    s->out_ended = s->out_ending && s->out.unsent == 0;
    s->is_deferred = n == 0 && !s->out_ended;
    if (s->is_deferred)
        return NGHTTP3_ERR_WOULDBLOCK;
    s->has_bare_fin = n == 0;
    if (s->out_ended)
        *flags |= NGHTTP3_DATA_FLAG_EOF | (s->has_trailers ? NGHTTP3_DATA_FLAG_NO_END_STREAM : 0);
    if (s->out_ended || s->want_writable)
        h3_stream_schedule(s);
    return (nghttp3_ssize)n;
}

static void resume(struct h3_stream *s)
{
    if (s->is_deferred && s->is_live)
        (void)h3_session_check(s->session, nghttp3_conn_resume_stream(s->session->http, s->id));
    s->is_deferred = false;
    h3_session_schedule_output(s->session);
}

void h3_exchange_on_acked(struct h3_stream *s, size_t n)
{
    h3_body_acknowledge(&s->out, n);
    update_cost(s);
    s->progress_ms = h3_session_now_ms(s->session);
    s->session->acked_ms = s->progress_ms;
    if (s->is_deferred && s->out.unsent > 0)
        resume(s);
}

/* nghttp3 1.8 drops a FIN without data that still waits for the pacer or the congestion window, once
 * all bytes before it are acknowledged (nghttp3#339). So it never hears of the last byte. */
void h3_exchange_report_acks(struct h3_stream *s)
{
    struct h3_session *h = s->session;
    const uint64_t n = s->acked - s->has_bare_fin;
    s->acked = 0;
    s->has_bare_fin = false;
    if (!s->is_closed)
        (void)h3_session_check(h, nghttp3_conn_add_ack_offset(h->http, s->id, n));
    else if (s->out.unacked > 0)
        h->acked_ms = h3_session_now_ms(h);
}

/* Heads */

/* body: a body or trailers may follow. Returns false if a header is invalid. */
static bool write_head(struct h3_stream *s, const struct http_head *head, bool body)
{
    static const nghttp3_data_reader reader = {on_read};
    const bool is_final = head->status >= 200;
    const bool has_length = is_final && head->status != 204;
    nghttp3_conn *http = s->session->http;
    struct h3_headers list;
    if (!s->is_live)
        return true;
    if (!h3_headers_init(&list, head->status,
                         has_length ? head->content_length : HTTP_LENGTH_UNKNOWN, &head->headers))
        return false;
    const int result =
        is_final ? nghttp3_conn_submit_response(http, s->id, list.v, list.n, body ? &reader : NULL)
                 : nghttp3_conn_submit_info(http, s->id, list.v, list.n);
    h3_headers_finish(&list);
    (void)h3_session_check(s->session, result);
    h2_flood_sent(&s->session->flood, 0);
    h3_session_schedule_output(s->session);
    s->head_written = is_final;
    s->out_ending = is_final && !body;
    s->out_ended = s->out_ending;
    return true;
}

static void impl_send_info(struct exchange *x, const struct http_head *head)
{
    struct h3_stream *s = of(x);
    if (head->status == 100 && !s->expect)
        return;
    if (head->status == 100)
        s->expect = false;
    /* Drop an interim response that would pile up: the final response does not need it. */
    if (head->status == 100 || !s->is_blocked)
        (void)write_head(s, head, false);
}

static void impl_grant(struct exchange *x, size_t n)
{
    static const struct http_head interim = {.status = 100};
    struct h3_stream *s = of(x);
    if (s->credit == 0)
        s->progress_ms = h3_session_now_ms(s->session);
    s->credit = n > SIZE_MAX - s->credit ? SIZE_MAX : s->credit + n;
    if (!x->head_sent)
        impl_send_info(x, &interim);
    h3_stream_schedule(s);
}

static void impl_send_head(struct exchange *x, const struct http_head *head)
{
    struct h3_stream *s = of(x);
    const struct str method = s->head.head.method;
    h3_stream_schedule(s);
    if (http_head_opens_tunnel(method, head->status)) {
        set_fault(s, "tunnels need HTTP/1.1 or HTTP/2", 501);
        return;
    }
    s->bodiless = http_head_is_bodiless(method, head->status);
    const bool ends = s->bodiless || head->ends_message || head->no_body;
    s->left = s->bodiless ? HTTP_LENGTH_UNKNOWN : ends ? 0 : head->content_length;
    if (head->status < 200 || head->status > 999 || !write_head(s, head, !ends))
        set_fault(s, "the response headers cannot be written", 500);
    /* As in HTTP/2. After a 421 for another host, the connection still serves its own host. */
    if (head->status == 421 &&
        (x->server_name == NULL || str_eq_nocase(str_of(x->server_name), s->head.head.host)))
        h3_session_start_shutdown(s->session);
}

static void impl_send_data(struct exchange *x, struct str data)
{
    struct h3_stream *s = of(x);
    if (s->has_fault || s->bodiless)
        return;
    if (s->left != HTTP_LENGTH_UNKNOWN) {
        if (data.len > (uint64_t)s->left) {
            set_fault(s, "the response body is longer than its Content-Length", 0);
            return;
        }
        s->left -= (int64_t)data.len;
    }
    if (s->out.unsent + s->out.unacked == 0)
        s->progress_ms = h3_session_now_ms(s->session);
    h3_body_add(&s->out, data);
    if (s->out.unsent > h3_stream_options(s)->buffer / 2)
        s->want_writable = true;
    resume(s);
}

/* Drops trailers that cannot be written, rather than fail the message. */
static void write_trailers(struct h3_stream *s, const struct http_headers *trailers)
{
    struct h3_headers list;
    if (!h3_headers_init(&list, 0, HTTP_LENGTH_UNKNOWN, trailers))
        return;
    s->has_trailers =
        list.n > 0 && h3_session_check(s->session, nghttp3_conn_submit_trailers(
                                                       s->session->http, s->id, list.v, list.n));
    h3_headers_finish(&list);
}

static void impl_send_end(struct exchange *x, const struct http_headers *trailers)
{
    struct h3_stream *s = of(x);
    h3_stream_schedule(s);
    if (s->has_fault || s->out_ending)
        return;
    if (s->left > 0) {
        set_fault(s, "the response body is shorter than its Content-Length", 0);
        return;
    }
    if (trailers != NULL && s->is_live)
        write_trailers(s, trailers);
    s->out_ending = true;
    resume(s);
}

static size_t impl_send_space(const struct exchange *x)
{
    const struct h3_stream *s = (const struct h3_stream *)(const void *)x;
    const size_t buffer = h3_stream_options(s)->buffer;
    return buffer - MIN(s->out.unsent, buffer);
}

static void impl_reset(struct exchange *x, enum exchange_reset_code code)
{
    struct h3_stream *s = of(x);
    h3_stream_reset(s, h3_exchange_error_of(code));
    h3_stream_schedule(s);
}

static const struct exchange_impl impl = {
    .grant = impl_grant,
    .send_info = impl_send_info,
    .send_head = impl_send_head,
    .send_data = impl_send_data,
    .send_end = impl_send_end,
    .send_space = impl_send_space,
    .reset = impl_reset,
};

void h3_exchange_init(struct h3_stream *s)
{
    exchange_impl_init(&s->x, &impl, h3_stream_options(s)->request_memory);
}

void h3_exchange_finish(struct h3_stream *s)
{
    arena_finish(&s->x.arena);
    h3_body_finish(&s->out);
    update_cost(s);
}

void h3_exchange_send_error(struct h3_stream *s, uint16_t status, const char *text)
{
    char body[HTTP_ERROR_BODY_SIZE];
    const int n = http_error_body(body, status, text);
    struct http_header type = {STR("content-type"), STR("application/json"),
                               HTTP_HEADER_CONTENT_TYPE};
    const struct http_head head = {
        .status = status, .content_length = n, .headers = {.v = &type, .n = 1, .cap = 1}};
    const bool has_body = !http_head_is_bodiless(s->head.head.method, status);
    (void)write_head(s, &head, has_body);
    if (has_body)
        h3_body_add(&s->out, (struct str){body, (size_t)n});
    s->out_ending = true;
}
