/* Authorization of plans, applies and rollbacks. Internal to change/.
 *
 * A rejection names a resource only if the caller named it or may read it. Each function returns
 * false after filling the refusal with FORBIDDEN.
 */
#ifndef CHANGE_CHANGE_ACCESS_H
#define CHANGE_CHANGE_ACCESS_H

#include "change/change_difference.h"

/* Valid for one snapshot. All members are borrowed. */
struct change_access {
    const struct change_apply_request *request;
    struct store_read *read;
    struct err *refusal;
    struct change_contents contents;
};

/* Checks a resource that the request lists, before it is looked up. user is the change_access. */
bool change_access_listed(void *user, const struct model_ref *ref)
    __attribute__((warn_unused_result));

/* Checks a rollback before any former value is read. */
bool change_access_rollback(struct change_access *a) __attribute__((warn_unused_result));

/* Checks what would change, and the members of a set that resources join. */
bool change_access_differences(struct change_access *a, const struct change_differences *d)
    __attribute__((warn_unused_result));

#endif
