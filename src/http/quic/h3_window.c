#include "http/quic/h3_window.h"

#include "http/quic/h3_stream.h"
#include "http/quic/quic_conn.h"

enum { RAISED_MAX = 8 }; /* streams per connection whose window may grow */

static size_t *memory_of(const struct h3_stream *s)
{
    return &s->session->conn->shared->http->window_memory;
}

static bool is_raised(const struct h3_stream *s)
{
    return s->upload.size > H2_WINDOW_INITIAL;
}

/* Add the window to the counts of the session and the server, or remove it. */
static void count_window(struct h3_stream *s)
{
    s->session->raised += is_raised(s);
    *memory_of(s) += h2_window_cost(&s->upload);
}

static void uncount_window(struct h3_stream *s)
{
    s->session->raised -= is_raised(s);
    *memory_of(s) -= h2_window_cost(&s->upload);
}

void h3_window_consume(struct h3_stream *s, size_t n, bool is_delivered)
{
    const struct http_server_options *o = h3_stream_options(s);
    if (!s->is_live || s->in_ended || s->in_stopped || n == 0)
        return;
    const struct h2_window_view view = {
        .now_ms = h3_session_now_ms(s->session),
        .backlog = s->in.len,
        .remaining = s->request_left >= 0 ? (uint64_t)s->request_left : UINT64_MAX,
        .may_raise = is_delivered && s->session->raised < RAISED_MAX,
        .size_max = o->http2_window_max,
        .budget = is_delivered ? o->http2_window_memory - *memory_of(s) : 0,
    };
    uncount_window(s);
    const uint32_t increment = h2_window_consume(&s->upload, n, &view);
    count_window(s);
    if (increment == 0)
        return;
    h3_session_widen(s->session, s->upload.size);
    (void)ngtcp2_conn_extend_max_stream_offset(s->session->conn->quic, s->id, increment);
    h3_session_schedule_output(s->session);
}

void h3_window_release(struct h3_stream *s)
{
    uncount_window(s);
    s->upload.size = H2_WINDOW_INITIAL;
    buf_finish(&s->in);
}
