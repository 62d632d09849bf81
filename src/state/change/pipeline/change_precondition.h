/* Change preconditions: checks the revisions that a request expects. Internal to change/. */
#ifndef STATE_CHANGE_PIPELINE_CHANGE_PRECONDITION_H
#define STATE_CHANGE_PIPELINE_CHANGE_PRECONDITION_H

#include "state/change/validate/change_parts.h"

/* Returns CHANGED unless every item has its expected revision. For a single item, result gets the
 * current resource; with hides_fields, with placeholders. */
enum err_code change_precondition_items(const struct change_parts *p, bool hides_fields,
                                        struct change_result *result)
    __attribute__((warn_unused_result));

/* Returns CHANGED unless every deleted resource is still a member of the set, and revision, the
 * set's last membership change, matches expected. name "": no set. */
enum err_code change_precondition_set(const struct change_parts *p, const char *name,
                                      uint64_t expected, uint64_t revision, struct err *error)
    __attribute__((warn_unused_result));

#endif
