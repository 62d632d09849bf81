/* Bulk transfer: moves bytes that nothing inspects to a connection, in large steps. It splices
 * between plain sockets, and otherwise copies through one shared buffer. A step takes only what the
 * receiving socket has space for, so a slow client holds neither the pipe nor the buffer.
 *
 * It is a shortcut beside ordinary reads and writes, which alone wait, and detect the end of the
 * input. See docs/internals/design/proxy.md. */
#ifndef HTTP_BULK_TRANSFER_H
#define HTTP_BULK_TRANSFER_H

#include "core/base/str.h"

struct bulk_transfer;
struct http_wire;

enum { BULK_TRANSFER_MIN = 16 * 1024 }; /* fewer bytes are not worth the extra system calls */

struct bulk_transfer_source {
    struct http_wire *wire; /* NULL: the file below, as far as the page cache has it */
    int fd;
    uint64_t offset;
    const char *data; /* the file's bytes at offset, if the caller has read them; or NULL */
    void (*on_copy)(void *arg, struct str data); /* gets the file's bytes that are sent; or NULL */
    void *arg;
};

/* Sends up to max bytes as http_wire_send() would, and returns their number. After 0, continue
 * with an ordinary read. */
size_t bulk_transfer_step(struct http_wire *to, const struct bulk_transfer_source *from,
                          uint64_t max) __attribute__((warn_unused_result));

/* Frees the state that the first step has added to the wire's pool. t may be NULL. */
void bulk_transfer_destroy(struct bulk_transfer *t);

#endif
