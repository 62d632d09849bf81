/* A key set of an issuer of tokens (RFC 7517 section 5). */
#ifndef POLICY_POLICY_KEYS_H
#define POLICY_POLICY_KEYS_H

#include <jansson.h>

#include "policy/policy_token.h"

struct policy_keys;

/* Keys that are of no use here are left out. NULL when set is none. */
struct policy_keys *policy_keys_create(const json_t *set);
void policy_keys_destroy(struct policy_keys *k);

/* Memory estimate, in bytes. */
size_t policy_keys_size(const struct policy_keys *k);

/* The usable signature keys of a JWKS as a new array, without certificates and other extras.
 * *ignored counts the signature keys that are left out. NULL if set is not a JWKS. */
json_t *policy_keys_trim(const json_t *set, size_t *ignored);

enum policy_keys_answer {
    POLICY_KEYS_RIGHT,
    POLICY_KEYS_WRONG,
    POLICY_KEYS_UNKNOWN, /* there is no key of that id, yet */
};

/* Tries the first 8 keys that match the token's kid and algorithm. */
enum policy_keys_answer policy_keys_check(const struct policy_keys *k,
                                          const struct policy_token *t);

/* What control is asked, in a new buffer, and what it answers (server/key_sets.h). */
void policy_keys_write_question(struct buf *out, struct str ns, struct str source,
                                struct str key_id);

struct policy_keys_set {
    struct policy_keys *keys;
    json_t *provider; /* what an issuer says of itself beside them; NULL: nothing */
    int64_t fetched_ms;
    int64_t next_ms; /* before it asking again changes nothing */
};
bool policy_keys_read_answer(struct str text, struct policy_keys_set *ret)
    __attribute__((warn_unused_result));

#endif
