#include "http/server/http_server.h"

#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/io/loop.h"
#include "http/server/h2_stream.h"
#include "http/server/http_conn.h"

struct http_server {
    struct http_server_shared shared;
    struct http_server_options options;
    struct http_server_stats stats;
    const uint32_t *others;                  /* connections of another server; NULL: none */
    struct http_server_transport *transport; /* may be NULL */
    struct loop_task drained;
    void (*on_drained)(void *user);
    void *drained_user;
};

static void on_drained(struct loop_task *t)
{
    struct http_server *s = container_of(t, struct http_server, drained);
    void (*done)(void *user) = s->on_drained;
    s->on_drained = NULL;
    if (done != NULL)
        done(s->drained_user);
}

static void check_drained(struct http_server *s)
{
    if (s->shared.retired && s->on_drained != NULL && s->stats.connections == 0)
        loop_schedule(s->shared.loop, &s->drained);
}

static void on_closed(struct http_server_shared *shared)
{
    check_drained(container_of(shared, struct http_server, shared));
}

struct http_server *http_server_create(struct loop *loop, const struct http_server_options *options,
                                       http_server_fn on_request, void *user)
{
    struct http_server *s = mem_alloc(sizeof(*s));
    s->options = *options;
    s->drained.run = on_drained;
    s->shared = (struct http_server_shared){
        .loop = loop,
        .options = &s->options,
        .on_request = on_request,
        .user = user,
        .stats = &s->stats,
        .on_closed = on_closed,
    };
    ilist_init(&s->shared.connections);
    ilist_init(&s->shared.spares);
    ilist_init(&s->shared.spare_streams);
    buf_init(&s->shared.frames, SIZE_MAX / 8); /* bounded by h2_send.c, except for trailers */
    return s;
}

/* Skipped connections move to the end of the list, so that the next search does not rescan them. */
static void evict_one(struct http_server *s)
{
    for (uint32_t left = s->stats.connections; left > 0; left--) {
        struct http_conn *c = http_conn_of(s->shared.connections.head.next);
        if (s->options.may_evict(s->shared.user, &c->peer)) {
            http_conn_kill(c);
            return;
        }
        ilist_remove(&c->node);
        ilist_push(&s->shared.connections, &c->node);
    }
}

static uint32_t open_connections(const struct http_server *s)
{
    return s->stats.connections + (s->others != NULL ? *s->others : 0);
}

bool http_server_is_full(const struct http_server *s)
{
    return open_connections(s) >= s->options.connections_max;
}

const struct http_server_options *http_server_share(struct http_server *s, const uint32_t *others)
{
    s->others = others;
    return &s->options;
}

struct http_server_shared *http_server_set_transport(struct http_server *s,
                                                     struct http_server_transport *t)
{
    s->transport = t;
    return &s->shared;
}

static void accept_connection(struct http_server *s, int fd, const struct sockaddr *peer,
                              struct http_conn_mode mode)
{
    s->stats.accepted++;
    if (s->stats.connections >= s->options.connections_max && s->options.may_evict != NULL)
        evict_one(s);
    const bool reject = http_server_is_full(s);
    if (reject)
        s->stats.overloaded++;
    if (reject && open_connections(s) - s->options.connections_max >= HTTP_CONN_REJECTED_MAX) {
        (void)close(fd);
        return;
    }
    mode.reject = reject;
    http_conn_open(&s->shared, fd, peer, &mode);
}

void http_server_accept(struct http_server *s, int fd, const struct sockaddr *peer)
{
    accept_connection(s, fd, peer, (struct http_conn_mode){0});
}

void http_server_accept_tls(struct http_server *s, int fd, const struct sockaddr *peer)
{
    assert(s->options.tls != NULL);
    accept_connection(s, fd, peer, (struct http_conn_mode){.tls = s->options.tls});
}

void http_server_accept_on(struct http_server *s, int fd, const struct sockaddr *peer,
                           uint16_t port, struct tls_context *tls)
{
    accept_connection(s, fd, peer, (struct http_conn_mode){.tls = tls, .port = port});
}

void http_server_adopt(struct http_server *s, const struct http_server_handover *from)
{
    http_conn_adopt(&s->shared, from);
}

void http_server_drain_port(struct http_server *s, uint16_t port)
{
    ilist_for_each (n, &s->shared.connections) {
        if (http_conn_of(n)->port == port)
            http_conn_drain(http_conn_of(n));
    }
    if (s->transport != NULL && port != 0)
        s->transport->drain(s->transport, port);
}

void http_server_retire(struct http_server *s, void (*done)(void *user), void *user)
{
    s->shared.retired = true;
    s->on_drained = done;
    s->drained_user = user;
    check_drained(s);
}

void http_server_drain(struct http_server *s, void (*done)(void *user), void *user)
{
    s->shared.draining = true;
    http_server_retire(s, done, user);
    ilist_for_each (n, &s->shared.connections)
        http_conn_drain(http_conn_of(n));
    if (s->transport != NULL)
        s->transport->drain(s->transport, 0);
}

void http_server_abort(struct http_server *s)
{
    while (!ilist_empty(&s->shared.connections))
        http_conn_cut(http_conn_of(s->shared.connections.head.next));
}

void http_server_destroy(struct http_server *s)
{
    if (s == NULL)
        return;
    s->on_drained = NULL;
    while (!ilist_empty(&s->shared.connections))
        http_conn_kill(http_conn_of(s->shared.connections.head.next));
    http_conn_free_spares(&s->shared);
    h2_stream_free_spares(&s->shared);
    loop_unschedule(&s->drained);
    buf_pool_finish(&s->shared.pool);
    buf_finish(&s->shared.frames);
    free(s);
}

void http_server_stats_get(const struct http_server *s, struct http_server_stats *ret)
{
    *ret = s->stats;
}
