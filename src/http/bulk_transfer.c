#include "http/bulk_transfer.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/io/splice_pipe.h"
#include "http/http_wire.h"

enum {
    STEP_MAX = SPLICE_PIPE_SIZE,
    TLS_STEP_MAX = 128 * 1024, /* its records fit one write */
    PAUSE_MS = 1000,
};

struct bulk_transfer {
    struct splice_pipe pipe;
    uint64_t paused_until_ms;
    char *buffer; /* STEP_MAX bytes */
};

static struct bulk_transfer *state_of(struct buf_pool *pool)
{
    if (pool->transfer == NULL) {
        pool->transfer = mem_alloc(sizeof(*pool->transfer));
        pool->transfer->buffer = mem_resize(NULL, STEP_MAX, 1);
    }
    return pool->transfer;
}

void bulk_transfer_destroy(struct bulk_transfer *t)
{
    if (t == NULL)
        return;
    splice_pipe_finish(&t->pipe);
    free(t->buffer);
    free(t);
}

static size_t at_most(uint64_t n, size_t max)
{
    return n < max ? (size_t)n : max;
}

/* Returns 0 if the step would be too small. */
static size_t step_size(const struct http_wire *to, uint64_t wanted)
{
    size_t n = at_most(wanted, to->tls != NULL ? TLS_STEP_MAX : STEP_MAX);
    if (n >= BULK_TRANSFER_MIN)
        n = at_most(n, sock_send_space(&to->sock));
    return n >= BULK_TRANSFER_MIN ? n : 0;
}

static size_t from_socket(struct bulk_transfer *t, struct http_wire *to, struct sock *from,
                          uint64_t max)
{
    const size_t unread = sock_unread(from);
    const size_t n = step_size(to, at_most(max, unread));
    struct splice_pipe_result moved = {0};
    if (n == 0)
        return 0;
    if (to->tls == NULL)
        moved = splice_pipe_move(&t->pipe, &to->sock, from, n, t->buffer);
    if (moved.taken == 0 && sock_read(from, t->buffer, n, &moved.taken) == SOCK_OK)
        moved.unsent = moved.taken;
    if (moved.taken == unread)
        sock_drained(from);
    http_wire_send(to, (struct str){t->buffer, moved.unsent}, (struct str){0});
    return moved.taken;
}

static size_t from_file(const struct bulk_transfer *t, struct http_wire *to,
                        const struct bulk_transfer_source *from, uint64_t max)
{
    const struct iovec iov = {.iov_base = t->buffer, .iov_len = step_size(to, max)};
    const ssize_t got = iov.iov_len > 0 && from->data == NULL
                            ? preadv2(from->fd, &iov, 1, (off_t)from->offset, RWF_NOWAIT)
                            : (ssize_t)iov.iov_len;
    if (got <= 0)
        return 0;
    const struct str data = {from->data != NULL ? from->data : t->buffer, (size_t)got};
    if (from->on_copy != NULL)
        from->on_copy(from->arg, data);
    http_wire_send(to, data, (struct str){0});
    return data.len;
}

static bool has_bulk_input(const struct http_wire *w)
{
    return w->bulk && w->tls == NULL && w->in.len == 0 && w->sock.readable && !w->sock.failed;
}

size_t bulk_transfer_step(struct http_wire *to, const struct bulk_transfer_source *from,
                          uint64_t max)
{
    if (max < BULK_TRANSFER_MIN || (from->wire != NULL && !has_bulk_input(from->wire)) ||
        http_wire_pending(to) > 0 || !sock_can_write(&to->sock))
        return 0;
    struct bulk_transfer *t = state_of(to->pool);
    const uint64_t now_ms = loop_now_ms(to->sock.loop);
    if (now_ms < t->paused_until_ms)
        return 0;
    const size_t n = from->wire != NULL ? from_socket(t, to, &from->wire->sock, max)
                                        : from_file(t, to, from, max);
    /* The socket took less than it had space for: the kernel lacks memory, or tcp_notsent_lowat is
     * set. That applies to other connections too, and they must not all buffer a whole step. */
    if (http_wire_pending(to) > BUF_POOL_LARGE && !to->sock.failed)
        t->paused_until_ms = now_ms + PAUSE_MS;
    return n;
}
