/* Reapply: an apply removes the values that it wrote last time and now omits, and keeps what others
 * added (docs/internals/design/admin-api.md). Each set is a writer (change_writer.h), and all
 * applies without a set are one more. Internal to change/. */
#ifndef STATE_CHANGE_APPLY_CHANGE_REAPPLY_H
#define STATE_CHANGE_APPLY_CHANGE_REAPPLY_H

#include "state/change/apply/change_target.h"
#include "state/change/apply/change_writer.h"

/* All members are borrowed. */
struct change_reapply {
    const struct change_apply_request *request;
    struct change_writer *writer; /* gets the new records */
    struct model_problems *problems;
};

/* Returns the writer of a request, which must outlive it. */
struct change_writer change_reapply_writer(const struct change_apply_request *request);

/* Returns true if the last apply has given a resource values, and the author may remove them. */
bool change_reapply_has_written(const struct change_reapply *a, const struct model_ref *ref,
                                struct str key);

/* Records an item without a look at the stored resource. */
void change_reapply_record(const struct change_reapply *a, const struct change_target_item *item);

/* Records an item and merges it with stored, which may replace item->resource. An item without a
 * record stays as it is. If others have added values, returns a new resource without them;
 * otherwise NULL. */
struct model_resource *change_reapply_merge(const struct change_reapply *a,
                                            struct change_target_item *item,
                                            struct model_resource *stored)
    __attribute__((warn_unused_result));

#endif
