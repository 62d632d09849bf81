/* Removed guards: finds the removals of a checked file that may weaken a guard. Only these fail
 * --strict. */
#ifndef STATE_CHANGE_GAPS_REMOVED_GUARDS_H
#define STATE_CHANGE_GAPS_REMOVED_GUARDS_H

#include <jansson.h>

#include "config/model/model.h"
#include "state/store/store.h"

/* Returns true if removing a value of r, such as "hosts" or "policies.auth", may weaken a guard. */
bool removed_guards_is_guard(const struct model_resource *r, struct str name);

/* Returns a new object with the stored texts of the resources that can have guards, by key. */
json_t *removed_guards_snapshot(struct store *store) __attribute__((warn_unused_result));

/* Logs a warning for each. removed is as in struct change_writer. */
void removed_guards_log(struct store *store, json_t *before, const json_t *removed);

#endif
