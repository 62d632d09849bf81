/* Session quota: OIDC sessions of all namespaces share a part of the store. Past it, sessions of
 * namespaces that hold more than an equal share are deleted, the least recently written first.
 */
#ifndef SERVER_SESSION_QUOTA_H
#define SERVER_SESSION_QUOTA_H

#include "cluster/engine.h"
#include "store/store.h"

struct loop;
struct session_quota;

/* All is borrowed. store_bytes is the largest size of the store. */
struct session_quota *session_quota_create(struct loop *loop, struct store *store,
                                           struct engine *engine, size_t store_bytes);

/* After the engine is closed. q may be NULL. */
void session_quota_destroy(struct session_quota *q);

/* The engine's on_applied. */
void session_quota_applied(struct session_quota *q, const struct engine_applied *applied);

#endif
