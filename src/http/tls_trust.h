/* Whom clients of a host have to prove themselves to, by a certificate of their own. Counted, never changed: connections keep the one
 * that they were made with.
 */
#ifndef HTTP_TLS_TRUST_H
#define HTTP_TLS_TRUST_H

#include <stdbool.h>

#include "base/str.h"

struct ssl_st;
struct tls_trust;

/* Authorities as PEM text, which is copied, and read at first use. required: who shows no certificate is turned away; else only who
 * shows one that proves nothing. owner names the domain in the log. */
struct tls_trust *tls_trust_create(const char *owner, struct str authorities, bool required);
struct tls_trust *tls_trust_share(struct tls_trust *t);
void tls_trust_release(struct tls_trust *t); /* t may be NULL */

/* Whether it was made of the same. */
bool tls_trust_is(const struct tls_trust *t, struct str authorities, bool required);

bool tls_trust_is_required(const struct tls_trust *t);

/* For a handshake that has just begun. False, after logging why, when the authorities cannot be read: then nobody can be let in. */
bool tls_trust_ask(struct tls_trust *t, struct ssl_st *s) __attribute__((warn_unused_result));

#endif
