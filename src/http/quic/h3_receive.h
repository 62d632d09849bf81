/* HTTP/3 receiver: the stream callbacks of ngtcp2, which feed nghttp3, and those of nghttp3, which
 * update the streams. They fire no exchange event. */
#ifndef HTTP_QUIC_H3_RECEIVE_H
#define HTTP_QUIC_H3_RECEIVE_H

#include <nghttp3/nghttp3.h>
#include <ngtcp2/ngtcp2.h>

/* The connection's user data is its struct quic_conn. */
void h3_receive_set_callbacks(ngtcp2_callbacks *callbacks);

/* The connection's user data is its struct h3_session. */
extern const nghttp3_callbacks h3_receive_http_callbacks;

#endif
