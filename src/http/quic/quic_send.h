/* QUIC sender: builds the packets of a connection, and sends those of one size in one call. */
#ifndef HTTP_QUIC_QUIC_SEND_H
#define HTTP_QUIC_QUIC_SEND_H

#include <stdint.h>

struct quic_conn;

/* Sends what congestion control and pacing allow, up to one train. Returns 0 or an ngtcp2
 * error. Sets has_output if that was the limit, and is_held_back. */
int quic_send_packets(struct quic_conn *c, uint64_t now_ns) __attribute__((warn_unused_result));

/* Sends CONNECTION_CLOSE with c->end.error, and stores it for the closing period. */
void quic_send_close(struct quic_conn *c);

#endif
