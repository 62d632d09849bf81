/* Change diff: the differences between the stored and the desired state. Internal to change/. */
#ifndef STATE_CHANGE_APPLY_CHANGE_DIFF_H
#define STATE_CHANGE_APPLY_CHANGE_DIFF_H

#include "state/change/apply/change_reapply.h"
#include "state/change/apply/change_target.h"
#include "state/change/apply/change_visibility.h"

struct change_diff {
    struct change_item item; /* the submitter takes its resource and sets that to NULL */
    char *path;              /* owns item.path */
    char *key;               /* store key */
    size_t key_len;
    char *description; /* the JSON text of an element of "changes" in struct change_apply_result */
};

enum change_diff_action {
    CHANGE_DIFF_CREATE,
    CHANGE_DIFF_UPDATE,
    CHANGE_DIFF_DELETE,
    CHANGE_DIFF_JOIN,
    CHANGE_DIFF_ACTIONS,
};

struct change_differences {
    VEC_OF(struct change_diff); /* by key */
    struct store_read *read;    /* borrowed by the functions below */
    struct str set;             /* borrowed */
    bool is_whole;              /* each target item specifies its own set, or none */
    bool has_new_members;       /* a resource joins the set */
    bool is_exact;              /* omitted fields get their defaults */
    json_t *kept;               /* the plan's "kept"; NULL: it is not wanted */
    size_t more_kept;
    const struct change_reapply *reapply; /* for the items of a target; may be NULL */
    size_t counts[CHANGE_DIFF_ACTIONS];
    size_t unchanged;
    json_t *no_policies; /* an empty object that the resources without policies share */
    struct change_visibility visibility_cache;
    size_t memory;     /* of the stored and former values involved, once parsed */
    size_t memory_max; /* above it the comparison stops and the result is invalid; 0: no limit */
};

/* Returns true if memory exceeds memory_max. */
bool change_diff_is_too_large(const struct change_differences *d);

/* Compares t with the store, and moves the differing resources out of t. */
void change_diff_compare(struct change_differences *d, struct change_target *t);

/* Adds the change that turns the resource under key into wanted, and takes ownership of wanted.
 * NULL deletes the resource. */
void change_diff_add(struct change_differences *d, struct str key, struct model_resource *wanted,
                     const char *path);

/* The same for a resource that also moves into set, or into none. The caller adds that operation. */
void change_diff_add_member(struct change_differences *d, struct str key,
                            struct model_resource *wanted, const char *path, struct str set);

/* Adds a deletion for each member of the set that is not in t. While t has resources in the
 * namespace "default", that one only loses what the set wrote. */
void change_diff_prune(struct change_differences *d, struct change_target *t);

/* Adds a deletion for every resource that is not in t. */
void change_diff_prune_whole(struct change_differences *d, struct change_target *t);

/* Returns a new plan object (struct change_apply_result) for the state at that revision, without
 * "changes". Moves their text into *changes, which the caller finishes. */
json_t *change_diff_describe(struct change_differences *d, uint64_t revision, struct buf *changes);

/* Returns those changes as a new array. */
json_t *change_diff_parse_changes(struct str changes);

void change_diff_finish(struct change_differences *d);

#endif
