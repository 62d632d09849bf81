/* Writes to several sockets in one system call (io_uring), which saves a fifth of what each small one costs. They are made as send()
 * makes them, at once and without waiting: nothing is left with the kernel, and nothing is read this way.
 */
#ifndef IO_SEND_BATCH_H
#define IO_SEND_BATCH_H

#include "base/buf.h"
#include "base/ilist.h"

struct send_batch;
struct sock;

/* Embedded in its owner, who sets done and reads put. What it points to has to live until done is called, or it is canceled. */
struct send_batch_item {
    struct ilist_node node;
    void (*done)(struct send_batch_item *item);
    struct sock *sock; /* may be closed meanwhile; as after sock_write() before any done */
    struct buf *bytes; /* may change meanwhile; loses what the socket took */
    size_t put;        /* ... so many bytes; the owner writes the rest as usual */
};

/* NULL, with errno set, where the system does not have or allow it. */
struct send_batch *send_batch_create(void) __attribute__((warn_unused_result));

/* No item may be left. NULL is allowed. */
void send_batch_destroy(struct send_batch *b);

/* Not from within done, and one item for a socket at most. */
void send_batch_add(struct send_batch *b, struct send_batch_item *item);

/* done is not called; no effect when it is not waited for. */
void send_batch_cancel(struct send_batch_item *item);

/* Writes for all items, then calls their done. */
void send_batch_run(struct send_batch *b);

#endif
