/* Asks identity providers whether sessions still hold (policy/policy_session.h), once for all workers: a refresh token often serves only once, so
 * nobody may use it who could go away before the next one is kept.
 *
 * A rejection of the token ends the session; an outage does not. In a cluster, a lease lets one node
 * refresh a session at a time (policy/policy_refresh.h).
 */
#ifndef SERVER_SESSION_RENEWALS_H
#define SERVER_SESSION_RENEWALS_H

#include "server/session_calls.h"

struct fetch_options;
struct loop;
struct session_renewals;

/* s and what it points to are borrowed, options copied. */
struct session_renewals *session_renewals_create(struct loop *loop, const struct session_calls *s,
                                                 const struct fetch_options *options);

/* Who waits is answered. r may be NULL. */
void session_renewals_destroy(struct session_renewals *r);

/* args is {"name", "namespace", "url", "authorization", "form", "userinfo"}: the session; where and how its token is refreshed, all but the token itself; and
 * where what is known of its owner stands ("": nowhere). Answered when every worker has what came of it. */
void session_renewals_run(struct session_renewals *r, struct links_call *call, struct str args);

#endif
