/* Account cache: the stored users and tokens, as authentication needs them. It reloads them when
 * they change. */
#ifndef CONTROL_ADMIN_AUTH_ADMIN_ACCOUNT_CACHE_H
#define CONTROL_ADMIN_AUTH_ADMIN_ACCOUNT_CACHE_H

#include <jansson.h>

#include "core/base/str.h"

struct admin_account_cache;
struct change_sink;
struct store;

/* The prefix of every token. */
#define ADMIN_ACCOUNT_CACHE_TOKEN_PREFIX "dgt_"

/* Borrows both arguments. Never returns NULL. */
struct admin_account_cache *admin_account_cache_create(struct store *store,
                                                       struct change_sink *changes);
void admin_account_cache_destroy(struct admin_account_cache *a);

/* Borrowed until the next call of any function in this header. */
struct admin_account_cache_entry {
    struct str author;      /* "ada", "token:ci" */
    struct str hash;        /* a user's password hash */
    struct str fingerprint; /* the password hash, or a token's digest */
    const json_t *roles;    /* config/model/roles.h */
    int64_t expires_ms;     /* of a token; 0: never */
};

/* Look up an account; they return false if there is none. A token lookup records a use. */
bool admin_account_cache_user(struct admin_account_cache *a, struct str name,
                              struct admin_account_cache_entry *ret)
    __attribute__((warn_unused_result));
bool admin_account_cache_token(struct admin_account_cache *a, struct str token,
                               struct admin_account_cache_entry *ret)
    __attribute__((warn_unused_result));

/* Like admin_account_cache_token(), by the token's digest. */
bool admin_account_cache_token_by_digest(struct admin_account_cache *a, struct str digest,
                                         struct admin_account_cache_entry *ret)
    __attribute__((warn_unused_result));

/* Returns the revision of the last change to any account. */
uint64_t admin_account_cache_revision(struct admin_account_cache *a);

/* Returns when the token with that digest was last used; 0: never. */
int64_t admin_account_cache_last_use(struct admin_account_cache *a, struct str digest);

/* Computes the SHA-256 of a token, in hexadecimal. */
enum { ADMIN_ACCOUNT_CACHE_DIGEST_SIZE = 65 };
struct str admin_account_cache_digest(struct str token, char ret[ADMIN_ACCOUNT_CACHE_DIGEST_SIZE]);

/* Returns true if the last lookup could not read the store. a may be NULL. */
bool admin_account_cache_has_failed(const struct admin_account_cache *a);

#endif
