/* Closed routes: the routes that get 403 because they lack a guard of their path. It sends sample
 * requests through the check of the workers (config/routing/guard_cover.h). */
#ifndef STATE_CHANGE_GAPS_CLOSED_ROUTES_H
#define STATE_CHANGE_GAPS_CLOSED_ROUTES_H

#include "state/change/gaps/gap_check.h"

struct store;

/* A check of state/change/gaps/gap_check.h: the route gets 403 for one of its own patterns. */
bool closed_routes_check(struct gap_check *c);

/* Another check: the route reaches a resource of that route of the scope under another path, and
 * lacks its guard. Sets *is_closed if such requests get 403. */
bool closed_routes_check_rewrite(struct gap_check *c, size_t guarded, bool *is_closed);

/* UNTIL 0.4: logs an error for each stored route that 0.3.0 serves, and that gets 403 for any request.
 * It also logs the stored mistakes (state/change/gaps/stored_mistakes.h).
 * Returns false if there is one. */
bool closed_routes_check_upgrade(struct store *store) __attribute__((warn_unused_result));

#endif
