/* Local CA: issues certificates for localhost and its subdomains (RFC 6761), which no public CA
 * does. Its name constraints exclude every other name, so trusting it exposes no real site. */
#ifndef CODEC_X509_LOCAL_CA_H
#define CODEC_X509_LOCAL_CA_H

#include <jansson.h>

#include "codec/x509/certificate.h"

/* Returns true for "localhost" and names that end in ".localhost", in any case and with or without
 * a final dot. */
bool local_ca_covers(struct str host);

/* The same for all of a non-empty list of strings. */
bool local_ca_covers_all(const json_t *hosts);

/* Generates the CA. *cert and *key are malloc()ed PEM. */
enum err_code local_ca_generate(char **cert, char **key, struct err *e)
    __attribute__((warn_unused_result));

/* Returns a new certificate for a covered host, or NULL if host is no valid DNS name. */
struct certificate *local_ca_issue(const struct certificate *ca, const char *host)
    __attribute__((warn_unused_result));

#endif
