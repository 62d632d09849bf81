/* Passes the client's unidirectional streams to nghttp3.
 *
 * nghttp3 1.8 fails an assertion if its input ends between the stream ID and the value of a
 * PRIORITY_UPDATE frame (RFC 9218). The last byte of that ID therefore waits for the next byte. */
#ifndef HTTP_QUIC_H3_CONTROL_H
#define HTTP_QUIC_H3_CONTROL_H

#include <nghttp3/nghttp3.h>

#include "http/quic/h3_frames.h"

enum { H3_CONTROL_STREAMS_MAX = 16 }; /* three are required; clients add reserved types */

/* All zero at the start of a connection. */
struct h3_control {
    struct h3_control_type {
        uint8_t size; /* 0 before the stream's first byte */
        uint8_t read;
        bool is_other; /* than the control stream */
    } types[H3_CONTROL_STREAMS_MAX];
    struct h3_frames frames; /* of the control stream; nghttp3 rejects a second one */
    uint8_t id_size;         /* of the integer that begins the payload; 0 before it */
    uint8_t id_read;
    bool is_holding;
    uint8_t held;
};

/* Like nghttp3_conn_read_stream(). */
nghttp3_ssize h3_control_read(struct h3_control *c, nghttp3_conn *http, int64_t id,
                              const uint8_t *data, size_t len, bool fin);

#endif
