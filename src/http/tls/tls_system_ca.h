/* The system's CAs: those that verify a server when no setting names a CA. */
#ifndef HTTP_TLS_TLS_SYSTEM_CA_H
#define HTTP_TLS_TLS_SYSTEM_CA_H

struct ssl_ctx_st;

/* Returns $SSL_CERT_FILE, or the system's bundle if the variable is unset or empty. */
const char *tls_system_ca_file(void);

/* Makes the context trust that file and OpenSSL's CA directory ($SSL_CERT_DIR). Takes about
 * 30 ms. */
void tls_system_ca_load(struct ssl_ctx_st *ctx);

#endif
