#include "http/quic/h3_control.h"

enum { FRAME_GOAWAY = 0x7, FRAME_MAX_PUSH_ID = 0xd, FRAME_PRIORITY_UPDATE = 0xf0700 };

/* Returns how many bytes belong to the stream's type. That of the control stream is 0. */
static size_t read_type(struct h3_control_type *t, const uint8_t *data, size_t len)
{
    size_t n = 0;
    if (t->size == 0 && len > 0)
        t->size = h3_frames_number_size(*data);
    for (; n < len && t->read < t->size; n++, t->read++)
        t->is_other = t->is_other || (t->read == 0 ? data[n] & 0x3f : data[n]) != 0;
    return n;
}

/* Sets is_holding if nghttp3's input must not end with this byte. Returns false if a frame that is
 * one ID has another length: nghttp3 would read its rest as further frames. */
static bool read_byte(struct h3_control *c, uint8_t byte)
{
    const struct h3_frames before = c->frames;
    (void)h3_frames_read(&c->frames, &byte, 1);
    c->is_holding = false;
    if (before.part != H3_FRAMES_PAYLOAD) {
        c->id_size = 0;
        c->id_read = 0;
        return true;
    }
    if (c->id_size == 0) {
        c->id_size = h3_frames_number_size(byte);
        if (before.type == FRAME_GOAWAY || before.type == FRAME_MAX_PUSH_ID)
            return before.left == c->id_size;
    }
    if (before.type == FRAME_PRIORITY_UPDATE && c->id_read < c->id_size)
        c->is_holding = ++c->id_read == c->id_size && c->frames.left > 0;
    return true;
}

/* len is not 0. Returns a negative error code on failure. */
static nghttp3_ssize read_frames(struct h3_control *c, nghttp3_conn *http, int64_t id,
                                 const uint8_t *data, size_t len)
{
    const uint8_t pair[] = {c->held, data[0]};
    const size_t start = c->is_holding ? 1 : 0;
    for (size_t i = 0; i < len; i++) {
        if (!read_byte(c, data[i]))
            return NGHTTP3_ERR_H3_FRAME_ERROR;
    }
    c->held = data[len - 1];
    const size_t end = c->is_holding ? len - 1 : len;
    const nghttp3_ssize result =
        start > 0 ? nghttp3_conn_read_stream(http, id, pair, sizeof(pair), 0) : 0;
    if (result < 0 || end <= start)
        return result;
    return nghttp3_conn_read_stream(http, id, data + start, end - start, 0);
}

nghttp3_ssize h3_control_read(struct h3_control *c, nghttp3_conn *http, int64_t id,
                              const uint8_t *data, size_t len, bool fin)
{
    if (id / 4 >= H3_CONTROL_STREAMS_MAX)
        return NGHTTP3_ERR_H3_STREAM_CREATION_ERROR;
    struct h3_control_type *type = &c->types[id / 4];
    const size_t start = read_type(type, data, len);
    if (type->is_other || start == len)
        return nghttp3_conn_read_stream(http, id, data, len, fin);
    if (fin)
        return NGHTTP3_ERR_H3_CLOSED_CRITICAL_STREAM;
    nghttp3_ssize result = start > 0 ? nghttp3_conn_read_stream(http, id, data, start, 0) : 0;
    if (result >= 0)
        result = read_frames(c, http, id, data + start, len - start);
    return result < 0 ? result : (nghttp3_ssize)len;
}
