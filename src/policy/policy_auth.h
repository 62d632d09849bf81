/* How callers show who they are, and what of it upstreams are told. */
#ifndef POLICY_POLICY_AUTH_H
#define POLICY_POLICY_AUTH_H

#include <jansson.h>

#include "base/log_limit.h"
#include "codec/http_head.h"
#include "policy/policy_token.h"

struct policy_forward;
struct policy_login;

/* A field that upstreams get: its name, and the claim that it has. */
struct policy_auth_field {
    struct str name;
    struct str claim;
};

/* Where keys of tokens come from: a URL, or this and an issuer that describes where they are (OpenID Connect Discovery). */
#define POLICY_AUTH_ISSUER "issuer "

/* So long the last good keys serve. */
#define POLICY_AUTH_KEYS_MS INT64_C(86400000)

/* Tokens of an issuer. */
struct policy_auth_jwt {
    struct policy_token_rules rules;
    char *source;             /* of its keys; NULL: */
    struct str secret;        /* the name of one that signs */
    const json_t *algorithms; /* NULL: the usual */
    const json_t *scopes;     /* all of which are needed; NULL: none */
    const char *groups;       /* the claim that has them */
};

/* Read by anyone. All points into the section, which must live longer. */
struct policy_auth {
    uint64_t serial;             /* that no other has in this process */
    char *ns;                    /* the namespace of the policy */
    struct str collection;       /* of credentials */
    struct str key_header;       /* "": no keys */
    struct str key_query;        /* "": none there */
    struct str realm;            /* "": no passwords */
    struct policy_auth_jwt *jwt; /* NULL: no tokens */
    struct policy_forward
        *forward; /* who is asked about requests that show nothing of that; NULL: nobody */
    struct policy_login *login; /* where people log in who show nothing of that; NULL: nowhere */
    const json_t *groups;       /* of which a caller needs one; NULL: none */
    bool is_optional;
    bool allows_unverified_email;
    struct log_limit email_log; /* written by the proxy */
    int64_t failures;           /* a minute */
    struct policy_auth_field *fields;
    size_t field_count;
    char *challenge; /* the value of WWW-Authenticate; "": nothing helps */
};

/* ns: the namespace that it is for. */
struct policy_auth *policy_auth_create(const json_t *section, struct str ns);
void policy_auth_destroy(struct policy_auth *a);

enum policy_auth_kind {
    POLICY_AUTH_NONE,
    POLICY_AUTH_KEY,
    POLICY_AUTH_PASSWORD,
    POLICY_AUTH_TOKEN,
    POLICY_AUTH_MANY,    /* more than one: nobody can say whose request it is */
    POLICY_AUTH_INVALID, /* it cannot be read */
};

struct policy_auth_shown {
    enum policy_auth_kind kind;
    struct str text; /* the key, the token, or the name of the user */
    struct str password;
};

/* What the request shows; in the arena or borrowed. */
struct policy_auth_shown policy_auth_find(const struct policy_auth *a, const struct http_head *head,
                                          struct str query, struct arena *memory);

/* Whether tokens may be signed by that algorithm. */
bool policy_auth_takes(const struct policy_auth_jwt *j, struct str algorithm);

/* target with "***" in place of the keys in its query; in the arena or borrowed. Empty past the arena's limit. */
struct str policy_auth_mask(const struct policy_auth *a, struct str target, struct arena *memory);

/* Whether a client could pass for a caller with a field of that name: however it is spelled, a program behind us may take both for one. */
bool policy_auth_owns(const struct policy_auth *a, struct str name);

#endif
