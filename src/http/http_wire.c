#include "http/http_wire.h"

#include <assert.h>

/* Writes of DIRECT_MIN bytes or more are not copied. A read reserves at least READ_MIN bytes. */
enum { DIRECT_MIN = 4096, READ_MIN = 1024 };

/* Batched TLS records need an extra copy. Above this size it costs as much as the batch saves. */
enum { TLS_BATCH_MAX = 4096 };

static const size_t out_max = SIZE_MAX / 8; /* bounded by exchange_send_space() */

void http_wire_init(struct http_wire *w, struct buf_pool *pool, size_t in_max)
{
    *w = (struct http_wire){.pool = pool, .sock.fd = -1};
    buf_init(&w->in, in_max);
    buf_init(&w->out, out_max);
}

void http_wire_move(struct http_wire *to, struct http_wire *from, void (*on_ready)(struct sock *s))
{
    assert(to->tls == NULL && from->in.len == 0 && from->out.len == 0);
    sock_move(&to->sock, &from->sock, on_ready);
    to->tls = from->tls;
    from->tls = NULL;
    if (to->tls != NULL)
        to->tls->sock = &to->sock;
}

void http_wire_finish(struct http_wire *w)
{
    assert(w->sock.fd < 0);
    tls_destroy(w->tls);
    w->tls = NULL;
    buf_pool_release(w->pool, &w->in);
    buf_pool_release(w->pool, &w->out);
}

enum sock_result http_wire_fill(struct http_wire *w)
{
    struct buf *in = &w->in;
    const size_t left = buf_available(in);
    assert(left > 0);
    if (w->bulk)
        buf_pool_acquire_large(w->pool, in);
    else
        buf_pool_acquire(w->pool, in);
    char *to = buf_reserve(in, left < READ_MIN ? left : READ_MIN);
    size_t space = in->cap - in->head - in->len;
    if (space > left)
        space = left;
    size_t got = 0;
    const enum sock_result result =
        w->tls != NULL ? tls_read(w->tls, to, space, &got) : sock_read(&w->sock, to, space, &got);
    w->bulk = got >= BUF_POOL_BLOCK;
    if (result == SOCK_OK)
        buf_added(in, got);
    else
        buf_pool_release_if_empty(w->pool, in);
    return result;
}

void http_wire_consume(struct http_wire *w, size_t n)
{
    buf_consume(&w->in, n);
    buf_pool_release_if_empty(w->pool, &w->in);
}

struct buf *http_wire_out(struct http_wire *w)
{
    buf_pool_acquire(w->pool, &w->out);
    return &w->out;
}

/* A broadcast empties the pool. A new block for each small message would then make the heap grow
 * and shrink in every turn, so the buffer gets only the memory that it needs. */
struct buf *http_wire_out_for(struct http_wire *w, size_t len)
{
    if (w->out.base == NULL && (w->pool->n > 0 || len >= DIRECT_MIN))
        buf_pool_acquire(w->pool, &w->out);
    return &w->out;
}

static void append(struct http_wire *w, struct str s)
{
    if (s.len == 0)
        return;
    const bool added = buf_add(http_wire_out_for(w, s.len), s);
    assert(added);
    (void)added;
}

/* Returns the rest of s after *done written bytes, and subtracts the skipped bytes from *done. */
static struct str unwritten(struct str s, size_t *done)
{
    const size_t n = *done < s.len ? *done : s.len;
    *done -= n;
    return str_skip(s, n);
}

/* struct iovec has no const, although a write does not modify the data. */
static void *unconst(const char *p)
{
    const union {
        const char *p;
        void *base;
    } u = {.p = p};
    return u.base;
}

/* Consumes all bytes. w->tls buffers what the socket does not accept. */
static void write_tls(struct http_wire *w, const struct iovec *iov, int n)
{
    (void)!tls_write(w->tls, iov, n);
    buf_clear(&w->out);
}

static void write_direct(struct http_wire *w, struct str data, struct str tail)
{
    const struct str parts[3] = {buf_str(&w->out), data, tail};
    struct iovec iov[3];
    int n = 0;
    for (size_t i = 0; i < 3; i++) {
        if (parts[i].len == 0)
            continue;
        iov[n].iov_base = unconst(parts[i].p);
        iov[n++].iov_len = parts[i].len;
    }
    if (w->tls != NULL) {
        write_tls(w, iov, n);
        return;
    }
    size_t written = 0;
    if (sock_write(&w->sock, iov, n, &written) != SOCK_OK)
        written = 0;
    size_t done = written;
    const struct str left = unwritten(parts[0], &done);
    buf_consume(&w->out, parts[0].len - left.len);
    append(w, unwritten(data, &done));
    append(w, unwritten(tail, &done));
}

void http_wire_send(struct http_wire *w, struct str data, struct str tail)
{
    if (data.len >= DIRECT_MIN && sock_can_write(&w->sock)) {
        write_direct(w, data, tail);
        buf_pool_release_if_empty(w->pool, &w->out);
        return;
    }
    append(w, data);
    append(w, tail);
}

static bool may_write(const struct http_wire *w)
{
    return w->out.len > 0 && sock_can_write(&w->sock);
}

static void flush_tls(struct http_wire *w)
{
    buf_pool_release_if_empty(w->pool, &w->tls->pending); /* after the send batch */
    const bool flushed = tls_flush(w->tls);
    if (flushed && w->ending)
        sock_shutdown(&w->sock);
    if (!flushed || !may_write(w))
        return;
    const struct iovec iov = {.iov_base = w->out.base + w->out.head, .iov_len = w->out.len};
    write_tls(w, &iov, 1);
}

static void flush_plain(struct http_wire *w)
{
    while (may_write(w)) {
        struct iovec iov = {.iov_base = w->out.base + w->out.head, .iov_len = w->out.len};
        size_t written = 0;
        if (sock_write(&w->sock, &iov, 1, &written) != SOCK_OK)
            break;
        buf_consume(&w->out, written);
    }
}

size_t http_wire_send_file(struct http_wire *w, int fd, uint64_t offset, size_t n)
{
    if (w->tls != NULL)
        return 0;
    const bool was_corked = w->sock.corked;
    w->sock.corked = true; /* the head shares a packet with the body */
    http_wire_flush(w);
    w->sock.corked = was_corked;
    return w->out.len == 0 && sock_can_write(&w->sock) ? sock_send_file(&w->sock, fd, offset, n)
                                                       : 0;
}

void http_wire_flush(struct http_wire *w)
{
    if (w->tls != NULL)
        flush_tls(w);
    else
        flush_plain(w);
    buf_pool_release_if_empty(w->pool, &w->out);
}

static struct buf *encrypt_pending(struct http_wire *w)
{
    if (w->pool->n > 0 || w->out.cap >= BUF_POOL_BLOCK) /* see http_wire_out_for() */
        buf_pool_acquire(w->pool, &w->tls->pending);
    tls_write_buffered(w->tls, buf_str(&w->out));
    buf_pool_release(w->pool, &w->out);
    return &w->tls->pending;
}

bool http_wire_post(struct http_wire *w, struct send_batch_item *item)
{
    struct send_batch *batch = may_write(w) ? loop_send_batch(w->sock.loop) : NULL;
    if (batch == NULL || (w->tls != NULL && http_wire_pending(w) > TLS_BATCH_MAX))
        return false;
    item->sock = &w->sock;
    item->bytes = w->tls != NULL ? encrypt_pending(w) : &w->out;
    send_batch_add(batch, item);
    return true;
}

void http_wire_accept(struct http_wire *w, struct tls_context *tls)
{
    assert(w->tls == NULL && w->out.len == 0);
    w->tls = tls_accept(tls, &w->sock, buf_str(&w->in));
    http_wire_consume(w, w->in.len);
}

void http_wire_connect(struct http_wire *w, struct tls_context *tls, const struct tls_peer *peer)
{
    assert(w->tls == NULL && w->out.len == 0 && w->in.len == 0);
    w->tls = tls_connect(tls, &w->sock, peer);
}

enum sock_result http_wire_handshake(struct http_wire *w)
{
    return tls_flush(w->tls) ? tls_handshake(w->tls) : SOCK_AGAIN;
}

void http_wire_drop_tls(struct http_wire *w)
{
    tls_destroy(w->tls);
    w->tls = NULL;
    w->sock.failed = false; /* only TLS failed */
}

void http_wire_close_notify(struct http_wire *w)
{
    if (w->tls != NULL && w->sock.fd >= 0)
        tls_shutdown(w->tls);
}

void http_wire_shutdown(struct http_wire *w)
{
    http_wire_close_notify(w);
    w->ending = http_wire_pending(w) > 0;
    if (!w->ending)
        sock_shutdown(&w->sock);
}
