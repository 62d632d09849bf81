#include <stdlib.h>

#include "http/quic/h3_control.h"
#include "http/quic/h3_fields.h"

enum { REQUEST_STREAM = 0, CONTROL_STREAM = 2, STREAMS = 128 };

struct request {
    struct h3_fields sent;
    uint32_t read;
};

static int on_header(nghttp3_conn *http, int64_t id, int32_t token, nghttp3_rcbuf *name,
                     nghttp3_rcbuf *value, uint8_t flags, void *user, void *stream)
{
    (void)http, (void)id, (void)token, (void)name, (void)value, (void)flags, (void)stream;
    struct request *r = user;
    if (++r->read > r->sent.lines[0] + r->sent.lines[1])
        abort();
    return 0;
}

/* Fuzzes a control stream or a request stream in pieces: nghttp3 fails no assertion, and finds no
 * field that was not counted. The first byte selects the stream and the size of the pieces. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const nghttp3_callbacks callbacks = {.recv_header = on_header,
                                                .recv_trailer = on_header};
    struct request r = {0};
    struct h3_control control = {0};
    nghttp3_settings settings;
    nghttp3_conn *http = NULL;
    nghttp3_ssize result = 0;
    nghttp3_settings_default(&settings);
    if (nghttp3_conn_server_new(&http, &callbacks, &settings, NULL, &r) != 0)
        abort();
    nghttp3_conn_set_max_client_streams_bidi(http, STREAMS);
    for (size_t at = 1, n = 0; at < size && result >= 0; at += n) {
        const size_t piece = 1 + (size_t)data[0] / 2;
        n = piece < size - at ? piece : size - at;
        if (data[0] % 2 == 0) {
            result = h3_control_read(&control, http, CONTROL_STREAM, data + at, n, false);
        } else {
            h3_fields_count(&r.sent, data + at, n);
            result = nghttp3_conn_read_stream(http, REQUEST_STREAM, data + at, n, at + n == size);
        }
    }
    nghttp3_conn_del(http);
    return 0;
}
