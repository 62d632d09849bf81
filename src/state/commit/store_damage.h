/* Store damage: finds, names and drops the resources and documents that are not what was written
 * (state/store/store_checksum.h). In a store without checksums, that is a resource that is not
 * JSON. For entries, the change log and the history, see store_each_malformed(). */
#ifndef STATE_COMMIT_STORE_DAMAGE_H
#define STATE_COMMIT_STORE_DAMAGE_H

#include "state/store/store.h"

/* Return INVALID, and name the first damaged record. The second adds the remedy. */
enum err_code store_damage_check(struct store_read *r, struct err *e)
    __attribute__((warn_unused_result));
enum err_code store_damage_check_store(struct store *s, struct err *e)
    __attribute__((warn_unused_result));

/* The same, but e has only the problem. *remedy gets the fix, if there is one. */
enum err_code store_damage_find(struct store *s, const char **remedy, struct err *e)
    __attribute__((warn_unused_result));

/* Deletes the damaged records, and passes the name of each to fn. The store then has no position in
 * a cluster's log. No commit engine may be using it. */
enum err_code store_damage_drop(struct store *s, void (*fn)(const char *label), struct err *e)
    __attribute__((warn_unused_result));

#endif
