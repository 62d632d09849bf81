/* Control listeners: the control process's HTTP servers and their sockets. They are opened one by
 * one and closed together. */
#ifndef PROGRAMS_SERVER_CONTROL_CONTROL_LISTENERS_H
#define PROGRAMS_SERVER_CONTROL_CONTROL_LISTENERS_H

#include "http/server/http_server.h"

struct control_listeners;
struct loop;

/* Listening sockets of one server, which takes ownership of them. */
struct control_listeners_sockets {
    const int *fds;
    size_t n;
    uint32_t burst; /* accepts per loop iteration */
    bool secure;    /* TLS listeners */
};

struct control_listeners *control_listeners_create(struct loop *loop);

/* control_listeners_open() adds a server, up to this many. on_request is as for
 * http_server_create(). */
enum { CONTROL_LISTENERS_MAX = 3 };
void control_listeners_open(struct control_listeners *d,
                            const struct control_listeners_sockets *sockets,
                            const struct http_server_options *options, http_server_fn on_request,
                            void *user);

/* Stops accepting, closes idle connections and closes the others after their current request. Calls
 * done, possibly at once, when none is left. */
void control_listeners_drain(struct control_listeners *d, void (*done)(void *user), void *user);

/* Like control_listeners_drain(), but a keep-alive client has idle_ms to send one more request. */
void control_listeners_retire(struct control_listeners *d, uint64_t idle_ms,
                              void (*done)(void *user), void *user);

/* Closes everything immediately, without calling done. d may be NULL. */
void control_listeners_destroy(struct control_listeners *d);

#endif
