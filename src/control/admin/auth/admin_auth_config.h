/* Admin API authentication settings from the configuration: allowed addresses, and users with
 * passwords or API keys. */
#ifndef CONTROL_ADMIN_AUTH_ADMIN_AUTH_CONFIG_H
#define CONTROL_ADMIN_AUTH_ADMIN_AUTH_CONFIG_H

#include "control/admin/admin_options.h"
#include "core/base/buf.h"

struct admin_auth_config;
struct exchange;

/* Copies options. Never returns NULL. A malformed address matches no client. */
struct admin_auth_config *admin_auth_config_create(const struct admin_auth_config_options *options);
void admin_auth_config_destroy(struct admin_auth_config *a);

/* Returns true if the API has a login: every caller needs a credential. */
bool admin_auth_config_is_enabled(const struct admin_auth_config *a);

/* Return the client address, which may come from X-Forwarded-For, and whether the allow list admits
 * it and those for whom it forwards as an unlisted proxy. */
struct str admin_auth_config_client(const struct admin_auth_config *a, const struct exchange *x);
bool admin_auth_config_allows(const struct admin_auth_config *a, const struct exchange *x);

/* The credential that a request presents. */
enum admin_auth_config_claim_type {
    ADMIN_AUTH_CONFIG_NO_CREDENTIAL,
    ADMIN_AUTH_CONFIG_PASSWORD,
    ADMIN_AUTH_CONFIG_SECRET
};
struct admin_auth_config_claim {
    enum admin_auth_config_claim_type type;
    struct str user;   /* only with a password */
    struct str secret; /* the password, key or token */
    struct buf text;   /* backs user and secret */
};

/* Extracts the credential from a request and its query. Keys and tokens come in the configured
 * header or parameter, or as "Authorization: Bearer"; passwords come as "Basic". The caller must
 * finish the claim. */
void admin_auth_config_read_claim(const struct admin_auth_config *a, const struct exchange *x,
                                  struct str query, struct admin_auth_config_claim *ret);
void admin_auth_config_claim_finish(struct admin_auth_config_claim *c);

/* The configured account that a claim names; borrowed from a. All configured accounts are
 * admins. */
struct admin_auth_config_account {
    /* For the change log: the user's name, or "key:<n>" with the key's position in the
     * configuration, from 1. */
    struct str author;
    struct str hash; /* to verify the password against; "": already compared */
    bool matches;    /* the result, if hash is "" */
};

/* Returns false if no configured account matches. */
bool admin_auth_config_find(const struct admin_auth_config *a,
                            const struct admin_auth_config_claim *claim,
                            struct admin_auth_config_account *ret)
    __attribute__((warn_unused_result));

/* Returns true if the configuration has a user of that name. */
bool admin_auth_config_has_user(const struct admin_auth_config *a, struct str name);

/* Returns true if the query parameter of that name carries a key. */
bool admin_auth_config_is_key_param(const struct admin_auth_config *a, struct str name);

/* Returns the challenge for a 401 (RFC 9110 section 11.6.1). */
struct str admin_auth_config_challenge(const struct admin_auth_config *a);

#endif
