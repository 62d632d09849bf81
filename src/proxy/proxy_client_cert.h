/* Client certificate: the verified certificate of a request, for policies and their variables. */
#ifndef PROXY_PROXY_CLIENT_CERT_H
#define PROXY_PROXY_CLIENT_CERT_H

#include "http/tls/tls_identity.h"
#include "proxy/proxy_request.h"

/* Returns NULL unless the client sent a certificate of the CA of the request's host. */
const struct tls_identity *proxy_client_cert_peer(const struct proxy_request *r);

/* Returns the value of {clientCert.NAME}, valid as long as r; empty for an unknown name. */
struct str proxy_client_cert_variable(const struct proxy_request *r, struct str name);

#endif
