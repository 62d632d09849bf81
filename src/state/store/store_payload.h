/* Store payload: the part of a stored value that encryption at rest may cover. Revisions and expiry
 * times stay readable. Internal to store/. */
#ifndef STATE_STORE_STORE_PAYLOAD_H
#define STATE_STORE_STORE_PAYLOAD_H

#include "state/store/store.h"

struct store_payload {
    struct str head; /* what precedes it in the value */
    struct str bytes;
    /* The key that a ciphertext is bound to. For a resource's history it is the resource's key. */
    struct str owner;
};

/* Splits a value. has_revision is false for the value of a proposal. Returns false if values under
 * that key are never encrypted. */
bool store_payload_split(enum store_table t, struct str key, struct str value, bool has_revision,
                         struct store_payload *ret) __attribute__((warn_unused_result));

/* Logs that the payload does not decrypt. */
void store_payload_log_error(const struct store_payload *p, const struct err *e);

/* Returns true for the key of a resource's earlier version. */
bool store_payload_is_history(enum store_table t, struct str key);

/* A value is a head and then text or a ciphertext. Returns true if its text has a NUL, as it does
 * where a block of the file was zeroed or overwritten. The values in META, except for earlier
 * versions, are binary, but none has a long run of zeros. */
bool store_payload_is_malformed(enum store_table t, struct str key, struct str value);

#endif
