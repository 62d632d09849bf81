/* QUIC server: serves HTTP/3 (RFC 9114) on UDP sockets, as a part of an HTTP server.
 *
 * It uses the options, the request handler and the counters of that server. It also follows
 * http_server_retire(), http_server_drain() and http_server_drain_port(), and its connections delay
 * their callbacks. A build without the QUIC libraries has only quic_absent.c. */
#ifndef HTTP_QUIC_QUIC_SERVER_H
#define HTTP_QUIC_QUIC_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/str.h"

struct http_server;
struct quic_endpoint;
struct quic_server;
struct tls_context;

enum { QUIC_SERVER_ID_SIZE = 17, QUIC_SERVER_SECRET_SIZE = 32 };

struct quic_server_options {
    struct tls_context *tls; /* a server context; borrowed */
    /* The key of Retry and stateless reset tokens. All processes of a port need the same. */
    uint8_t secret[QUIC_SERVER_SECRET_SIZE];
    /* Changes a random connection ID so that its packets reach this process. */
    void (*mark_id)(void *user, uint8_t id[QUIC_SERVER_ID_SIZE]);
    /* The same for another process, which accepts connections. Returns false if there is none. */
    bool (*mark_id_for_successor)(void *user, uint8_t id[QUIC_SERVER_ID_SIZE]);
    /* Returns true if an unknown connection ID may get a stateless reset: it carries a mark, and no
     * other running process can own it. */
    bool (*may_reset)(void *user, const uint8_t id[QUIC_SERVER_ID_SIZE]);
    /* Returns false to reject a handshake for that lowercase SNI name, which is "" without SNI. port
     * is that of quic_server_listen(). NULL: all names are served. */
    bool (*serves_name)(void *user, uint16_t port, struct str name);
    void *user;
};

/* Returns NULL in a build without HTTP/3. http must outlive the result. */
struct quic_server *quic_server_create(struct http_server *http,
                                       const struct quic_server_options *options);

/* Reads from a bound, non-blocking UDP socket, which the caller keeps owning. It sets the socket's
 * options for packet info, GRO and fragmentation. port is that of http_server_accept_on(), or 0 for
 * the TLS port. Never returns NULL. */
struct quic_endpoint *quic_server_listen(struct quic_server *s, int fd, uint16_t port);

/* Rejects new connections on the socket, and drains the others. done is called from the loop when
 * none is left. */
void quic_server_drain_endpoint(struct quic_endpoint *e, void (*done)(void *user), void *user);

/* Closes the socket's connections now and frees e, which may be NULL. The caller may then close the
 * socket. Open exchanges are reset at the end of the turn. */
void quic_server_close_endpoint(struct quic_endpoint *e);

/* Stops accepting connections. A new client gets a Retry that leads to the successor, or is
 * rejected if there is none. s may be NULL. */
void quic_server_stop(struct quic_server *s);

/* Closes all endpoints and frees s, which may be NULL. Open exchanges get on_reset (SHUTDOWN) and
 * on_done synchronously. */
void quic_server_destroy(struct quic_server *s);

#endif
