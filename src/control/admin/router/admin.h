/* Admin API: serves requests about resources, the change log and the server's state
 * (docs/reference/admin-api.md). Reads come from the store; writes go to the change sink, whichever
 * commit engine is behind it. */
#ifndef CONTROL_ADMIN_ROUTER_ADMIN_H
#define CONTROL_ADMIN_ROUTER_ADMIN_H

#include "control/admin/admin_options.h"

struct admin;
struct admin_stats_history;
struct exchange;
struct exchange_peer;

/* Never returns NULL. */
struct admin *admin_create(const struct admin_options *options);

/* Every exchange must be done. Submitted changes continue without a response. a may be NULL. */
void admin_destroy(struct admin *a);

/* Replaces the option of that name. a may be NULL. */
void admin_set_server(struct admin *a, const struct change_server *server);

/* Returns NULL if a is NULL or statistics are disabled. */
const struct admin_stats_history *admin_get_stats_history(const struct admin *a);

/* Appends the metrics of the API itself. a may be NULL. Returns false if out is full. */
bool admin_write_metrics(const struct admin *a, struct buf *out);

/* Takes ownership of one exchange: an http_server_fn whose user is the struct admin. */
void admin_handle(void *user, struct exchange *x);

/* Returns true if a full listener may close the connection from peer: it has no authenticated
 * request in progress. user is the struct admin. */
bool admin_may_evict(void *user, const struct exchange_peer *peer);

#endif
