/* Worker UDP: serves HTTP/3 on the TLS port and on the ports of HTTPS listeners. Each worker slot
 * has its own sockets, which come from the supervisor (programs/server/supervisor/udp_ports.h).
 *
 * The functions accept NULL, which stands for a worker without HTTP/3. */
#ifndef PROGRAMS_SERVER_WORKER_WORKER_UDP_H
#define PROGRAMS_SERVER_WORKER_WORKER_UDP_H

#include <stdbool.h>
#include <stdint.h>

struct worker;
struct worker_udp;

/* Needs w's HTTP server, certificates and catalog. Returns NULL if HTTP/3 is off. */
struct worker_udp *worker_udp_create(const struct worker *w);

/* Begins to read packets. Until then they wait in the sockets. */
void worker_udp_start(struct worker_udp *u);

/* Follows a change of the catalog's listeners. */
void worker_udp_update(struct worker_udp *u);

/* Returns true if HTTP/3 is served on a listener's port, or for 0 on the TLS port. */
bool worker_udp_serves(const struct worker_udp *u, uint16_t port);

/* Stops accepting connections for good. The open ones drain with the HTTP server. */
void worker_udp_stop(struct worker_udp *u);

/* Closes all connections. Call it before the HTTP server is destroyed. */
void worker_udp_destroy(struct worker_udp *u);

#endif
