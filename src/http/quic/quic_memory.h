/* QUIC memory accounting: allocators that count what ngtcp2 and nghttp3 hold for one connection.
 * A client controls much of it, for example with reordered data. */
#ifndef HTTP_QUIC_QUIC_MEMORY_H
#define HTTP_QUIC_QUIC_MEMORY_H

#include <nghttp3/nghttp3.h>
#include <ngtcp2/ngtcp2.h>

/* Each connection may hold this much without budget. */
enum { QUIC_MEMORY_BASE = 256 << 10 };

/* Must not move while the libraries use it. */
struct quic_memory {
    ngtcp2_mem transport;
    nghttp3_mem http;
    size_t used;
};

void quic_memory_init(struct quic_memory *m);

/* Returns the budget that the connection needs. */
static inline size_t quic_memory_cost(const struct quic_memory *m)
{
    return m->used > QUIC_MEMORY_BASE ? m->used - QUIC_MEMORY_BASE : 0;
}

#endif
