#include "http/quic/h3_timeouts.h"

#include "http/quic/h3_stream.h"
#include "http/quic/quic_conn.h"

enum {
    LINGER_MS = 2000,    /* how long to wait for the rest of a request after its response */
    AWAIT_END_MS = 1000, /* and for the FIN of a request that seems to have no body */
};

/* A response that is queued behind others is not the client's fault. */
static uint64_t silent_ms(const struct h3_stream *s, bool is_writing, uint64_t now)
{
    const bool is_behind = is_writing && !s->is_blocked && s->session->acked_ms > s->progress_ms;
    return now - (is_behind ? s->session->acked_ms : s->progress_ms);
}

static bool has_timed_out(struct h3_stream *s, uint64_t now)
{
    const bool is_reading = h3_stream_awaits_client(s);
    const bool is_writing = s->out.unsent + s->out.unacked > 0;
    const uint64_t timeout_ms = is_reading && !is_writing && s->x.body_timeout_ms > 0
                                    ? s->x.body_timeout_ms
                                    : h3_stream_options(s)->idle_timeout_ms;
    return ((is_reading || is_writing) && silent_ms(s, is_writing, now) >= timeout_ms) ||
           body_rate_left_ms(&s->body_rate, now) == 0;
}

void h3_timeouts_check(struct h3_stream *s, uint64_t now)
{
    const struct http_server_options *o = h3_stream_options(s);
    const uint64_t waited_ms = now - s->progress_ms;
    if (!s->is_live)
        return;
    if (s->has_exchange) {
        if (has_timed_out(s, now))
            h3_stream_set_fault(s, (struct h3_stream_fault){.code = EXCHANGE_TIMEOUT,
                                                            .status = s->in_ended ? 0 : 408});
    } else if (!s->head_read) {
        if (waited_ms >= o->header_timeout_ms)
            h3_stream_reject(s, NGHTTP3_H3_REQUEST_INCOMPLETE);
    } else if (!s->has_begun) {
        s->awaits_end = s->awaits_end && waited_ms < AWAIT_END_MS;
        h3_stream_schedule(s);
    } else if (silent_ms(s, s->out.unsent + s->out.unacked > 0, now) >= o->idle_timeout_ms) {
        h3_stream_reset(s, NGHTTP3_H3_REQUEST_CANCELLED);
    } else if (waited_ms >= LINGER_MS) {
        h3_stream_stop_reading(s, NGHTTP3_H3_NO_ERROR);
    }
}
