/* QUIC packet protection (RFC 9001 sections 5 and 6) with OpenSSL, for ngtcp2. Debian has no ngtcp2
 * crypto library for OpenSSL. Only QUIC version 1 is supported. */
#ifndef HTTP_QUIC_QUIC_CRYPTO_H
#define HTTP_QUIC_QUIC_CRYPTO_H

#include <ngtcp2/ngtcp2.h>
#include <stdbool.h>

void quic_crypto_random(uint8_t *to, size_t n);

/* Sets the callbacks for keys, encryption and random numbers. They use no user data. */
void quic_crypto_set_callbacks(ngtcp2_callbacks *callbacks);

/* Selects the TLS 1.3 cipher suite with that ID. Returns false if QUIC cannot use it. */
bool quic_crypto_set_suite(ngtcp2_conn *q, uint16_t id) __attribute__((warn_unused_result));

/* Installs the keys of a TLS secret, for the handshake or for application data. */
bool quic_crypto_install(ngtcp2_conn *q, bool is_application, bool sends, const uint8_t *secret,
                         size_t len) __attribute__((warn_unused_result));

/* These write a reply to an Initial packet without a connection, and return its size or an error.
 * A Retry tells the client to come back with the ID next and the token. */
ngtcp2_ssize quic_crypto_write_retry(uint8_t *to, size_t size, const ngtcp2_pkt_hd *initial,
                                     const ngtcp2_cid *next, const uint8_t *token,
                                     size_t token_len);
ngtcp2_ssize quic_crypto_write_close(uint8_t *to, size_t size, const ngtcp2_pkt_hd *initial,
                                     uint64_t error);

#endif
