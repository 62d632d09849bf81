/* QUIC handshake (RFC 9001 section 4): carries TLS messages and secrets between ngtcp2 and OpenSSL.
 * The certificate, the client CA and the tickets come from the same context as over TCP. */
#ifndef HTTP_QUIC_QUIC_TLS_H
#define HTTP_QUIC_QUIC_TLS_H

#include <ngtcp2/ngtcp2.h>

#include "http/tls/tls.h"

enum { QUIC_TLS_UNEXPECTED_MESSAGE = 10 }; /* an alert */

/* A handshake in progress. The owner reads tls and alert. */
struct quic_tls {
    struct tls *tls;
    ngtcp2_conn *quic;
    uint8_t alert; /* the reason of a failure, for CONNECTION_CLOSE */
    bool has_suite;
    bool has_client_params;
    ngtcp2_encryption_level sending;
    uint8_t params[256]; /* our transport parameters */
    uint8_t *in;         /* all received bytes; never moves, because OpenSSL points into it */
    size_t in_len;
    size_t in_read;
};

/* The facts of a completed handshake, as in struct exchange. */
struct quic_tls_client {
    char *server_name;
    const char *cipher; /* never freed */
    struct tls_client_ca *ca;
    char *certificate;
    size_t certificate_len;
    struct tls_identity *identity;
};

/* port is that of struct tls. Never returns NULL. */
struct quic_tls *quic_tls_create(ngtcp2_conn *q, struct tls_context *context, uint16_t port,
                                 const struct tls_name_filter *names);

/* Continues the handshake with CRYPTO data. Returns 0 or an ngtcp2 error. */
int quic_tls_receive(struct quic_tls *t, ngtcp2_encryption_level level, const uint8_t *data,
                     size_t len) __attribute__((warn_unused_result));

/* These set the text of tls_failure(). */
void quic_tls_set_error(struct quic_tls *t, const char *text);
void quic_tls_set_client_alert(struct quic_tls *t, uint8_t alert);

/* Copies the facts, so that OpenSSL's state can be freed. */
void quic_tls_get_client(struct quic_tls *t, struct quic_tls_client *ret);
void quic_tls_finish_client(struct quic_tls_client *client); /* it may be zeroed */

void quic_tls_destroy(struct quic_tls *t); /* t may be NULL */

#endif
