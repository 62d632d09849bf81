/* HTTP/3 server exchange: the implementation of exchange.h, and the response on its way to
 * nghttp3. */
#ifndef HTTP_QUIC_H3_EXCHANGE_H
#define HTTP_QUIC_H3_EXCHANGE_H

#include "http/exchange.h"

struct h3_stream;

void h3_exchange_init(struct h3_stream *s);

/* Frees the memory of the exchange and the response. The libraries must not use it any more. */
void h3_exchange_finish(struct h3_stream *s);

/* Sends a JSON error response without an owner. */
void h3_exchange_send_error(struct h3_stream *s, uint16_t status, const char *text);

/* Passes s->acked to nghttp3, which calls h3_exchange_on_acked() for the body bytes among them. */
void h3_exchange_report_acks(struct h3_stream *s);

/* Releases n body bytes that the client has acknowledged. */
void h3_exchange_on_acked(struct h3_stream *s, size_t n);

/* Returns the HTTP/3 error code for a reset. */
uint64_t h3_exchange_error_of(enum exchange_reset_code code);

#endif
