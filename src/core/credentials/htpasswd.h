/* htpasswd hashes: the MD5 and SHA-1 formats that Apache's htpasswd writes ("$apr1$", its default,
 * and "{SHA}"), and "$1$". They are too fast to resist guessing once they leak, so only callers'
 * credentials may have them, never the accounts of the admin API. */
#ifndef CORE_CREDENTIALS_HTPASSWD_H
#define CORE_CREDENTIALS_HTPASSWD_H

#include "core/base/str.h"

/* Returns true if text is a complete hash in one of these formats. */
bool htpasswd_is_hash(struct str text);

/* Returns true if the password matches hash, which must pass htpasswd_is_hash(). Thread-safe. */
bool htpasswd_verify(struct str hash, struct str password);

/* A line of an htpasswd file: "user:hash", with an optional ":comment". */
struct htpasswd_entry {
    struct str user;
    struct str hash;
    size_t line;
};

/* Consumes the next entry of *rest, past comments and empty lines. A line ends with LF, CRLF or CR.
 * Returns false at the end. *entry starts zeroed. */
bool htpasswd_next(struct str *rest, struct htpasswd_entry *entry);

#endif
