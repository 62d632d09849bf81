/* HTTP/3 stream timeouts: for the head, a silent or slow client, and the end of the request. */
#ifndef HTTP_QUIC_H3_TIMEOUTS_H
#define HTTP_QUIC_H3_TIMEOUTS_H

#include <stdint.h>

struct h3_stream;

/* Acts on the timeouts that have expired. No exchange event fires before the stream's next run. */
void h3_timeouts_check(struct h3_stream *s, uint64_t now);

#endif
