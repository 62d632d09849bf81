/* Caller: the authenticated identity of a request, built from a credential, a token, a forward
 * authentication response or the result of a module. Reference-counted. */
#ifndef PROXY_POLICY_API_POLICY_CALLER_H
#define PROXY_POLICY_API_POLICY_CALLER_H

#include <jansson.h>

#include "core/base/arena.h"
#include "core/codec/http/http_head.h"

struct json_view;

struct policy_caller {
    uint32_t refs;
    bool name_is_subject; /* the claim sub is a string, and name is its value */
    bool is_of_guard;     /* from ctx.setCaller(), after the steps that authenticate and count */
    struct str by;        /* the method */
    struct str id;        /* unique among the callers of a route */
    struct str name;      /* for logs and upstreams */
    json_t *groups;
    struct str claims;  /* a JSON object; most requests read few of its members, or none */
    int64_t expires_ms; /* wall clock; INT64_MAX: never */
    /* Requests per ratePeriod; overrides the route's rateLimit. 0: no override. */
    int64_t rate_limit;
    /* Callers with the same one share the counters of limitBy: caller. Empty: only id counts. */
    struct str limit_key;
    json_t *quota;          /* of a credential: its limits in quotas, unchecked; NULL: none */
    json_t *access_token;   /* of an OIDC session, for the upstream; owned; NULL: none */
    json_t *session_claims; /* likewise; they include a withheld email */
    char bytes[];           /* of the strings */
};

/* Creates the caller of a credential. id is the document's id, and data its data as JSON. token is
 * empty, or a JSON object that becomes the claim "token". Returns NULL if the credential has expired
 * at now_ms or is not an object. */
struct policy_caller *policy_caller_from_credential(struct str by, struct str id, struct str data,
                                                    struct str token, int64_t now_ms);

/* Creates the caller of a token. by is "jwt" or "login". group_claim may be NULL. */
struct policy_caller *policy_caller_from_claims(struct str by, const struct json_view *claims,
                                                const char *group_claim, bool withholds_email);

/* Creates the caller of a forward authentication response. claims holds the response headers; the
 * function takes ownership of it. group_header may be NULL; separator splits its value. If name is
 * empty, the client address identifies the caller. */
struct policy_caller *policy_caller_from_forward_auth(json_t *claims, struct str name,
                                                      const char *group_header, char separator,
                                                      struct str client);

/* Creates the caller that a module's authenticate has returned. identity is a JSON object with the
 * strings id, issuer and name, the list groups and the object claims. Returns NULL if it is not. */
struct policy_caller *policy_caller_from_module(struct str module, struct str identity);

struct policy_caller *policy_caller_ref(struct policy_caller *c);
void policy_caller_unref(struct policy_caller *c); /* c may be NULL */

/* Returns true if the caller is in one of groups, a JSON array, or if groups is NULL. */
bool policy_caller_in_groups(const struct policy_caller *c, const json_t *groups);

/* Returns a claim as a string, or empty if it is absent. name may be a path, such as
 * "realm_access.roles". Without such a claim, "name" and "sub" give the caller's name, and "id" its
 * id. The result is borrowed or allocated in a. */
struct str policy_caller_claim(const struct policy_caller *c, struct str name, struct arena *a);

/* Returns the groups as "gold,silver", allocated in a. Percent-encodes what an upstream would
 * misread: commas, "%", control characters, and spaces at either end of a name. */
struct str policy_caller_groups(const struct policy_caller *c, struct arena *a);

/* Set and remove X-DGate-Caller and X-DGate-Caller-Groups, whose values borrow from c and a. The
 * first returns false at the arena's limit. */
bool policy_caller_set_headers(const struct policy_caller *c, struct http_headers *headers,
                               struct arena *a) __attribute__((warn_unused_result));
void policy_caller_remove_headers(struct http_headers *headers);

/* Returns true for the names of those headers. */
bool policy_caller_is_header(struct str name);

/* Returns {"id", "by", "name", "groups", "claims"}, as modules see it, allocated in a. */
struct str policy_caller_to_json(const struct policy_caller *c, struct arena *a);

/* Returns the value of a stored secret. It points into *json, which must be released. */
struct str policy_caller_read_secret(struct str text, json_t **json);

#endif
