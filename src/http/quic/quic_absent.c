/* Replaces this folder in a build without the QUIC libraries. No server can be created there. */
#include <assert.h>
#include <stdlib.h>

#include "http/quic/quic_server.h"

struct quic_server *quic_server_create(struct http_server *http,
                                       const struct quic_server_options *options)
{
    (void)http;
    (void)options;
    return NULL;
}

struct quic_endpoint *quic_server_listen(struct quic_server *s, int fd, uint16_t port)
{
    (void)s;
    (void)fd;
    (void)port;
    abort();
}

void quic_server_drain_endpoint(struct quic_endpoint *e, void (*done)(void *user), void *user)
{
    (void)e;
    (void)done;
    (void)user;
    abort();
}

void quic_server_close_endpoint(struct quic_endpoint *e)
{
    assert(e == NULL);
}

void quic_server_stop(struct quic_server *s)
{
    assert(s == NULL);
}

void quic_server_destroy(struct quic_server *s)
{
    assert(s == NULL);
}
