/* Owner rollback: gives resources the set and the writer records that they had at a revision
 * (state/commit/owner_history.h). Internal to change/. */
#ifndef STATE_CHANGE_APPLY_CHANGE_OWNERS_H
#define STATE_CHANGE_APPLY_CHANGE_OWNERS_H

#include "state/change/apply/change_diff.h"
#include "state/change/apply/change_members.h"
#include "state/commit/history.h"

/* The caller sets the first group of members, which are borrowed, and zeroes the rest. */
struct change_owners {
    struct change_differences *differences;
    enum change_apply_secrets secrets;
    const json_t *roles;
    struct change_members *ops;   /* submit them with the change */
    struct model_problems *notes; /* what is not restored */

    json_t *former;   /* resource's key -> key of a membership or record -> its text */
    json_t *may_join; /* set -> boolean */
    json_t *changed;  /* sets */
};

/* Reads the owners at revision to. With only_next, it omits what changed after the next one. */
void change_owners_begin(struct change_owners *o, uint64_t to, bool only_next);

/* Calls fn for each resource that has changed its set, and that the caller may write. */
void change_owners_each_moved(const struct change_owners *o, history_fn fn, void *user);

/* Like change_diff_add() for a former resource, with its owners. */
void change_owners_restore(struct change_owners *o, struct str key, struct model_resource *former,
                           const char *label);

/* Adds the last operations, and frees the rest. */
void change_owners_end(struct change_owners *o);

#endif
