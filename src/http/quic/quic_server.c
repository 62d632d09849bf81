#include "http/quic/quic_server.h"

#include <openssl/crypto.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "http/quic/quic_endpoint.h"

struct quic_server {
    struct quic_shared shared;
    struct http_server_transport transport;
    struct ilist endpoints;
};

static struct quic_endpoint *endpoint_of(struct ilist_node *n)
{
    return container_of(n, struct quic_endpoint, node);
}

static void on_drain(struct http_server_transport *t, uint16_t port)
{
    struct quic_server *s = container_of(t, struct quic_server, transport);
    ilist_for_each (n, &s->endpoints) {
        if (port == 0 || endpoint_of(n)->port == port)
            quic_endpoint_drain(endpoint_of(n));
    }
}

struct quic_server *quic_server_create(struct http_server *http,
                                       const struct quic_server_options *options)
{
    struct quic_server *s = mem_alloc(sizeof(*s));
    s->transport.drain = on_drain;
    s->shared = (struct quic_shared){
        .server = http,
        .http = http_server_set_transport(http, &s->transport),
        .options = *options,
        .names = {options->serves_name, options->user},
        /* Not zeroed, so unused pages cost nothing. */
        .in = mem_resize(NULL, QUIC_SOCKET_BATCH, QUIC_SOCKET_TRAIN_MAX),
        .out = mem_resize(NULL, 1, QUIC_SOCKET_TRAIN_MAX),
    };
    quic_ids_init_table(&s->shared.ids, s->shared.http->loop);
    ilist_init(&s->shared.received);
    ilist_init(&s->shared.costly);
    ilist_init(&s->endpoints);
    return s;
}

struct quic_endpoint *quic_server_listen(struct quic_server *s, int fd, uint16_t port)
{
    struct quic_endpoint *e = quic_endpoint_create(&s->shared, fd, port);
    ilist_push(&s->endpoints, &e->node);
    return e;
}

void quic_server_drain_endpoint(struct quic_endpoint *e, void (*done)(void *user), void *user)
{
    e->is_draining = true;
    e->on_drained = done;
    e->drained_user = user;
    quic_endpoint_drain(e);
    quic_endpoint_check_drained(e);
}

void quic_server_close_endpoint(struct quic_endpoint *e)
{
    if (e != NULL)
        quic_endpoint_close(e);
}

void quic_server_stop(struct quic_server *s)
{
    if (s != NULL)
        s->shared.is_stopped = true;
}

void quic_server_destroy(struct quic_server *s)
{
    if (s == NULL)
        return;
    while (!ilist_empty(&s->endpoints))
        quic_endpoint_destroy(endpoint_of(s->endpoints.head.next));
    (void)http_server_set_transport(s->shared.server, NULL);
    quic_ids_finish_table(&s->shared.ids);
    OPENSSL_cleanse(s->shared.options.secret, sizeof(s->shared.options.secret));
    free(s->shared.in);
    free(s->shared.out);
    free(s);
}
