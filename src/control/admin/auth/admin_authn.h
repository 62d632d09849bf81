/* Admin API authentication: identifies the caller, then admits or rejects the request.
 *
 * Without admin.auth_method, a caller who sends no credential is an admin if it is root, the
 * server's user, or another machine in the allow list.
 *
 * Password verification is slow and delays only its own request. After failed logins, further
 * logins from that client are throttled (core/credentials/login_throttle.h). */
#ifndef CONTROL_ADMIN_AUTH_ADMIN_AUTHN_H
#define CONTROL_ADMIN_AUTH_ADMIN_AUTHN_H

#include "control/admin/admin_request.h"

struct admin_account_cache;
struct admin_authn;
struct admin_sessions;
struct admin_sessions_info;
struct admin_login;
struct node_segment;
struct password_verifier;

/* Borrows accounts; with NULL, only configured accounts exist. Never returns NULL. */
struct admin_authn *admin_authn_create(struct loop *loop,
                                       const struct admin_auth_config_options *options,
                                       struct admin_account_cache *accounts,
                                       struct node_segment *node);

/* Call it when all exchanges are done. */
void admin_authn_destroy(struct admin_authn *authn);

const struct admin_auth_config *admin_authn_config(const struct admin_authn *authn);
struct password_verifier *admin_authn_passwords(const struct admin_authn *authn);

/* Appends Prometheus metrics. Returns false if out is full. */
bool admin_authn_write_metrics(const struct admin_authn *authn, struct buf *out);
struct admin_sessions *admin_authn_sessions(const struct admin_authn *authn);

/* Identifies the account whose credential an admitted request presents, to create a session for it.
 * *ret is borrowed until the next account lookup. Returns false if the request has no
 * credential. */
bool admin_authn_identify(struct admin_request *rq, struct admin_sessions_info *ret)
    __attribute__((warn_unused_result));

/* Sets rq's author and roles and calls admitted, possibly later; or responds with an error. query
 * is the request's query string. */
void admin_authn_authenticate(struct admin_request *rq, struct str query,
                              admin_request_fn admitted);

/* Returns true while the request names an open browser session, local or SSO. */
bool admin_authn_has_session(const struct admin_request *rq);

#endif
