/* Body bytes count against their stream's window until the owner consumes them, but not against the
 * connection's window. An unread response therefore does not block the others. */
#include "http/client_h2/h2_client_session.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "http/client_base/http_client_types.h"
#include "http/client_h2/h2_call.h"
#include "http/client_h2/h2_client.h"
#include "http/client_h2/h2_headers.h"

enum {
    HEADS_MAX = 4,  /* times limits.header_max; a larger head resets the stream */
    WINDOW = 65536, /* per stream; h2_call.c raises it */
    CONNECTION_WINDOW = 1 << 24,
};

/* Returns the stream's call, or NULL if it has none or the exchange has ended. */
static struct h2_call *find(nghttp2_session *session, int32_t id)
{
    struct h2_call *call = id != 0 ? nghttp2_session_get_stream_user_data(session, id) : NULL;
    return call != NULL && !call->finished ? call : NULL;
}

static int on_begin_frame(nghttp2_session *session, const nghttp2_frame_hd *frame, void *user)
{
    struct h2_client *c = user;
    (void)session;
    h2_client_on_frame(c);
    if (h2_flood_is_control(frame->type, frame->flags, frame->length) &&
        !h2_flood_exempt(&c->flood, frame->type) && !h2_flood_control(&c->flood, c->last_frame_ms))
        h2_client_abort(c, NGHTTP2_ENHANCE_YOUR_CALM, "too many control frames");
    return 0;
}

static int on_begin_headers(nghttp2_session *session, const nghttp2_frame *f, void *user)
{
    const struct h2_client *c = user;
    struct h2_call *call = find(session, f->hd.stream_id);
    const struct http1_limits *limits = &c->shared->options->limits;
    if (call != NULL && call->head_read)
        http2_head_begin_trailers(&call->head, limits, &call->x.arena);
    else if (call != NULL)
        http2_head_begin_response(&call->head, limits, &call->x.arena);
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *f, const uint8_t *name,
                     size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                     void *user)
{
    const struct h2_client *c = user;
    struct h2_call *call = find(session, f->hd.stream_id);
    (void)flags;
    if (call == NULL)
        return 0;
    http2_head_add(&call->head, (struct str){(const char *)name, name_len},
                   (struct str){(const char *)value, value_len});
    const size_t max = (size_t)HEADS_MAX * c->shared->options->limits.head_max;
    return call->head.size > max ? NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE : 0;
}

/* nghttp2 would silently drop such a header. */
static int on_invalid_header(nghttp2_session *session, const nghttp2_frame *f, const uint8_t *name,
                             size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                             void *user)
{
    struct h2_call *call = find(session, f->hd.stream_id);
    const int result = on_header(session, f, name, name_len, value, value_len, flags, user);
    if (call != NULL && call->head.error == NULL)
        call->head.error = &http1_error_bad_field_value;
    return result;
}

static void on_settings(struct h2_client *c)
{
    c->has_settings = true;
    c->has_extended_connect = nghttp2_session_get_remote_settings(
                                  c->session, NGHTTP2_SETTINGS_ENABLE_CONNECT_PROTOCOL) == 1;
    ilist_for_each_safe (n, next, &c->calls)
        h2_call_on_settings(container_of(n, struct h2_call, conn_node));
    c->shared->on_capacity(c);
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *f, void *user)
{
    struct h2_client *c = user;
    struct h2_call *call = find(session, f->hd.stream_id);
    const bool ends = (f->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (f->hd.type == NGHTTP2_SETTINGS && (f->hd.flags & NGHTTP2_FLAG_ACK) == 0)
        on_settings(c);
    if (f->hd.type == NGHTTP2_GOAWAY) {
        c->goaway_error = f->goaway.error_code;
        c->rotates = c->goaway_error == NGHTTP2_NO_ERROR && f->goaway.last_stream_id > 0;
        h2_client_drain(c);
    }
    if (call == NULL)
        return 0;
    if (f->hd.type == NGHTTP2_RST_STREAM)
        call->peer_reset = true;
    else if (f->hd.type == NGHTTP2_HEADERS)
        h2_call_on_head(call, ends);
    else if (f->hd.type == NGHTTP2_DATA && ends)
        h2_call_on_end(call);
    return 0;
}

static int on_invalid_frame(nghttp2_session *session, const nghttp2_frame *f, int error, void *user)
{
    struct h2_client *c = user;
    const struct h2_call *call = find(session, f->hd.stream_id);
    if (call == NULL && c->close_reason == NULL)
        c->close_reason = nghttp2_strerror(error);
    return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
                   size_t len, void *user)
{
    struct h2_call *call = find(session, id);
    (void)flags;
    (void)user;
    (void)nghttp2_session_consume_connection(session, len);
    if (call != NULL)
        h2_call_on_data(call, (struct str){(const char *)data, len});
    return 0;
}

static int on_stream_close(nghttp2_session *session, int32_t id, uint32_t error, void *user)
{
    struct h2_call *call = nghttp2_session_get_stream_user_data(session, id);
    (void)user;
    if (call != NULL)
        h2_call_on_close(call, error);
    return 0;
}

static int on_frame_sent(nghttp2_session *session, const nghttp2_frame *f, void *user)
{
    struct h2_client *c = user;
    struct h2_call *call = find(session, f->hd.stream_id);
    if (f->hd.type != NGHTTP2_DATA && f->hd.type != NGHTTP2_HEADERS)
        return 0;
    h2_flood_sent(&c->flood, f->hd.type == NGHTTP2_DATA ? f->hd.length : 0);
    if (call != NULL)
        h2_call_on_written(call, (f->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0);
    return 0;
}

static int on_send_data(nghttp2_session *session, nghttp2_frame *f, const uint8_t *head, size_t len,
                        nghttp2_data_source *source, void *user)
{
    struct h2_client *c = user;
    struct h2_call *call = find(session, f->hd.stream_id);
    h2_upload_write(source->ptr, http_wire_out(&c->wire), head, len);
    if (call != NULL)
        h2_call_on_body_sent(call);
    return 0;
}

static const nghttp2_session_callbacks *callbacks(void)
{
    static nghttp2_session_callbacks *instance;
    if (instance != NULL)
        return instance;
    if (nghttp2_session_callbacks_new(&instance) != 0)
        abort();
    nghttp2_session_callbacks_set_on_begin_frame_callback(instance, on_begin_frame);
    nghttp2_session_callbacks_set_on_begin_headers_callback(instance, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(instance, on_header);
    nghttp2_session_callbacks_set_on_invalid_header_callback(instance, on_invalid_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(instance, on_frame);
    nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(instance, on_invalid_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(instance, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(instance, on_stream_close);
    nghttp2_session_callbacks_set_on_frame_send_callback(instance, on_frame_sent);
    nghttp2_session_callbacks_set_send_data_callback(instance, on_send_data);
    return instance;
}

static const nghttp2_option *session_options(void)
{
    static nghttp2_option *instance;
    if (instance != NULL)
        return instance;
    if (nghttp2_option_new(&instance) != 0)
        abort();
    nghttp2_option_set_no_auto_window_update(instance, 1);
    nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(instance, 1);
    nghttp2_option_set_max_send_header_block_length(instance, H2_HEADERS_MAX);
    return instance;
}

nghttp2_session *h2_client_session_create(struct h2_client *c)
{
    const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, c->shared->options->limits.head_max},
        {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1},
    };
    nghttp2_session *session = NULL;
    if (nghttp2_session_client_new2(&session, callbacks(), c, session_options()) != 0 ||
        nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings, ARRAY_LEN(settings)) != 0 ||
        nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, CONNECTION_WINDOW) !=
            0)
        abort();
    return session;
}
