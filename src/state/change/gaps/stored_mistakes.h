/* Stored mistakes: the resources that 0.3.0 serves, and whose requests would fail after an upgrade.
 * UNTIL 0.4 */
#ifndef STATE_CHANGE_GAPS_STORED_MISTAKES_H
#define STATE_CHANGE_GAPS_STORED_MISTAKES_H

#include "state/change/gaps/gap_scope.h"

/* These log an error for each known mistake (config/routing/known_mistakes.h) or invalid path, and
 * return false if there is one. The first covers the scope's routes, and the second the store's
 * namespaces and services. */
bool stored_mistakes_check_routes(struct gap_scope *s) __attribute__((warn_unused_result));
bool stored_mistakes_check_others(struct store_read *read) __attribute__((warn_unused_result));

#endif
