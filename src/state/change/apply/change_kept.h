/* Kept secrets: a rollback leaves a secret value as it is today, because the old one may have been
 * replaced after a leak. That covers secrets, and hidden fields that are no destination and in no
 * list. Internal to change/. */
#ifndef STATE_CHANGE_APPLY_CHANGE_KEPT_H
#define STATE_CHANGE_APPLY_CHANGE_KEPT_H

#include "state/change/apply/change_owners.h"

/* The caller sets the first group of members, which are borrowed, and zeroes the rest. */
struct change_kept {
    struct change_owners *owners;
    struct model_problems *problems;
    enum change_apply_secrets mode;

    json_t *secrets; /* the names of the kept secrets, as a set, by namespace */
};

/* Takes ownership of the former version of the resource under key, and returns the one to write. */
struct model_resource *change_kept_merge(struct change_kept *k, struct str key,
                                         struct model_resource *former, const char *label)
    __attribute__((warn_unused_result));

/* Call it when the differences are complete. Adds a problem for each kept secret that they would
 * send to a new destination, and frees the rest. */
void change_kept_end(struct change_kept *k);

#endif
