/* Logging in at an identity provider: OpenID Connect's authorization code flow with PKCE (RFC 7636).
 *
 * Each attempt begins with a secret that only the browser has, in a cookie of its own. What goes through the provider is made of that secret
 * and cannot be turned back: state, nonce, challenge. So tabs don't disturb each other, and an answer that another browser began is no answer.
 */
#ifndef POLICY_POLICY_LOGIN_H
#define POLICY_POLICY_LOGIN_H

#include "auth/credential.h"
#include "base/buf.h"
#include "base/log_limit.h"
#include "codec/http_head.h"
#include "policy/policy_token.h"

/* Read by anyone. Texts without a size point into the section, which must live longer. */
struct policy_login {
    struct policy_token_rules rules; /* of ID tokens: the audience is our own id */
    struct str secret;   /* the name of the one that the provider knows us by; "": none */
    struct str callback; /* paths */
    struct str logout;
    char *ns;             /* where the policy stands, and its secret */
    const json_t *scopes; /* beside openid; NULL: the usual */
    const char *groups;   /* the claim that has them */
    uint64_t session_ms;
    uint64_t refresh_ms;         /* the provider is asked again so often; 0: never */
    char *source;                /* of keys and of what the provider says of itself */
    char id[CREDENTIAL_ID_SIZE]; /* of the provider, us there, and the namespace */
    /* Written by the proxy. */
    struct log_limit failure_log;
    struct log_limit mix_up_log;
    struct log_limit refresh_log;
};

struct policy_login *policy_login_create(const json_t *section, struct str ns);
void policy_login_destroy(struct policy_login *l);

/* The paths that a login serves itself, of policies as a namespace or a route has them; borrowed. Returns how many there are. */
enum { POLICY_LOGIN_PATHS = 2 };
size_t policy_login_paths(const json_t *policies, struct str paths[POLICY_LOGIN_PATHS]);

/* What the names of all our cookies begin with; behind "__Host-" where the client speaks https: then no neighbour of the host can set them. */
#define POLICY_LOGIN_COOKIE      "dgate-"
#define POLICY_LOGIN_COOKIE_HOST "__Host-"

enum { POLICY_LOGIN_NAME_SIZE = 64 };

/* The name of the cookie that has the session; of one that has an attempt, by its state. */
struct str policy_login_session_name(const struct policy_login *l, bool secure,
                                     char out[POLICY_LOGIN_NAME_SIZE]);
struct str policy_login_attempt_name(struct str state, bool secure,
                                     char out[POLICY_LOGIN_NAME_SIZE]);

/* Whether that is the name of a cookie of any attempt. */
bool policy_login_is_attempt(struct str name);

struct policy_login_attempt {
    char state[CREDENTIAL_ID_SIZE]; /* all of 43 letters that need no escape */
    char nonce[CREDENTIAL_ID_SIZE];
    char verifier[CREDENTIAL_ID_SIZE];
    char challenge[CREDENTIAL_ID_SIZE];
};

/* What is made of the secret of an attempt, which is one of credential_make(), or at least no longer. */
void policy_login_derive(const struct policy_login *l, struct str secret,
                         struct policy_login_attempt *ret);

/* Appends the query by which the provider is asked to log somebody in, behind a "?" or "&" of its URL. False past out's maximum. */
bool policy_login_ask(const struct policy_login *l, const struct policy_login_attempt *a,
                      struct str callback_url, struct buf *out) __attribute__((warn_unused_result));

/* Whether that is a place on the same host to go to: browsers read "//", "/\" and what has control characters otherwise. */
bool policy_login_is_place(struct str target);

/* Whether the request is one by which a browser shows a page: others cannot follow to a login. */
bool policy_login_is_navigation(const struct http_head *head);

/* Why an ID token, whose signature is judged elsewhere, is not taken at now_s; NULL: it is. */
const char *policy_login_refuse(const struct policy_login *l, const struct policy_token *t,
                                struct str nonce, int64_t now_s);

#endif
