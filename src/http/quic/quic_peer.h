/* QUIC peer: the client's address, as exchanges and the per-client connection limit see it. Both
 * get only an address that the client has proved to own (RFC 9000 section 8). */
#ifndef HTTP_QUIC_QUIC_PEER_H
#define HTTP_QUIC_QUIC_PEER_H

#include "http/quic/quic_socket.h"
#include "http/server/http_conn.h"

struct quic_peer {
    struct exchange_peer name;
    struct client_pins pins;
    uint32_t ticket; /* from the gate */
    bool is_admitted;
};

/* Starts with an address that is not validated yet. It serves only for the log. */
void quic_peer_init(struct quic_peer *p, const struct quic_path *path);

/* Sets a validated address. Returns false if the gate rejects it. */
bool quic_peer_validate(struct quic_peer *p, struct http_server_shared *http,
                        const struct sockaddr *address) __attribute__((warn_unused_result));

/* Returns true if the address and the port are the current ones. */
bool quic_peer_is_at(const struct quic_peer *p, const struct sockaddr *address);

void quic_peer_finish(struct quic_peer *p, struct http_server_shared *http);

#endif
