/* SSO sessions: browser sessions (admin_sessions.h) of users from the identity provider.
 *
 * They are in the store, so all nodes accept them and a restart keeps them. A session has the
 * user's groups from the login. Every request maps those to roles with the current configuration. */
#ifndef CONTROL_ADMIN_AUTH_ADMIN_SSO_SESSIONS_H
#define CONTROL_ADMIN_AUTH_ADMIN_SSO_SESSIONS_H

#include "control/admin/admin_request.h"
#include "core/credentials/credential.h"

/* Precedes the user's name in an author. No local account's name contains ':'. */
#define ADMIN_SSO_SESSIONS_PREFIX "sso:"

bool admin_sso_sessions_is_author(struct str author);

struct admin_sso_sessions_info {
    char id[CREDENTIAL_ID_SIZE];
    json_t *author; /* a string */
    json_t *roles;
    int64_t expires_ms;
};

/* Finds the request's session. Returns false if it has none, or none with a role; ret then needs no
 * admin_sso_sessions_info_finish(). */
bool admin_sso_sessions_find(const struct admin_request *rq, struct admin_sso_sessions_info *ret)
    __attribute__((warn_unused_result));
void admin_sso_sessions_info_finish(struct admin_sso_sessions_info *info);

/* Returns true if the request names a session, and the store cannot say whether it exists. */
bool admin_sso_sessions_is_unreadable(const struct admin_request *rq);

/* Stores a session and responds once all nodes have it. groups is an array of strings. */
void admin_sso_sessions_open(struct admin_request *rq, struct str author, json_t *groups);

/* Deletes the session that authenticated the request, and responds likewise. */
void admin_sso_sessions_close(struct admin_request *rq);

#endif
