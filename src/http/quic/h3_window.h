/* HTTP/3 receive window of a stream. It grows as in HTTP/2 (h2_window.h), from the same budget. */
#ifndef HTTP_QUIC_H3_WINDOW_H
#define HTTP_QUIC_H3_WINDOW_H

#include <stdbool.h>
#include <stddef.h>

struct h3_stream;

/* Lets the client replace n request bytes. is_delivered: the owner took them. Discarded bytes do
 * not grow the window. */
void h3_window_consume(struct h3_stream *s, size_t n, bool is_delivered);

/* Returns the window's budget and memory once no more request bytes are kept. */
void h3_window_release(struct h3_stream *s);

#endif
