/* QUIC admission: handles packets that belong to no connection. Their source may be forged, so no
 * reply is larger than its cause, and all but Retry share a rate limit. */
#ifndef HTTP_QUIC_QUIC_ACCEPT_H
#define HTTP_QUIC_QUIC_ACCEPT_H

#include "http/quic/quic_conn.h"

/* Opens a connection for an Initial packet, sends a Retry, or rejects it. Ignores other packets. */
void quic_accept_initial(struct quic_endpoint *e, const struct quic_datagram *d);

/* Sends a Retry for an Initial packet, to validate the client's address. */
void quic_accept_retry(struct quic_endpoint *e, const struct quic_datagram *d);

/* Sends a stateless reset, if no process can own the ID. */
void quic_accept_unknown_id(struct quic_endpoint *e, const struct quic_datagram *d,
                            const uint8_t id[QUIC_SERVER_ID_SIZE]);

/* Sends Version Negotiation. */
void quic_accept_other_version(struct quic_endpoint *e, const struct quic_datagram *d,
                               const ngtcp2_version_cid *header);

#endif
