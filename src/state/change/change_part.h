/* Change part: one item of a request in the pipeline, with its desired state and its state in the
 * store snapshot. Internal to change/. */
#ifndef STATE_CHANGE_CHANGE_PART_H
#define STATE_CHANGE_CHANGE_PART_H

#include "core/base/hmap.h"
#include "state/change/change_request.h"

/* Where a part comes from. A check that was added to an existing field rejects only new values, and
 * warns of the others: what an earlier release accepted must still restart, restore and roll back. */
enum change_origin {
    CHANGE_FROM_STORE,   /* a restore, a rollback, or a stored resource that is written again */
    CHANGE_FROM_OBJECTS, /* Kubernetes objects */
    CHANGE_FROM_CLIENT,  /* the admin API, or the server's configuration file */
};

struct change_part {
    enum change_command command;
    enum change_origin origin;
    struct model_resource *resource; /* PUT, else NULL; owned */
    struct model_ref ref;            /* points into resource, or into key for a DELETE */
    char *path;                      /* owned */
    enum store_table table;
    struct str key;         /* owned */
    struct str label;       /* "route default/api", NUL-terminated; owned */
    uint64_t expected;      /* the precondition; see change_item.revision */
    bool inherits_policies; /* PUT without policies: it inherits those of before */
    /* DELETE of all documents of a collection; label names the collection, key is their prefix */
    bool range;
    /* PUT of a module: the result of its trial load (validate/change_trial.h); owned; NULL: passed */
    char *load_problem;
    int load_line; /* of load_problem, as in struct model_problem */
    int load_column;
    bool is_load_unknown; /* load_problem says why there was no trial */

    /* Set for each snapshot by change_view_create(): */
    struct hmap_node node;         /* in the view, by key */
    bool is_duplicate;             /* an earlier part has the same key; not in the view */
    uint64_t revision;             /* before this change, 0 when absent */
    struct model_resource *before; /* owned; NULL when absent */
    char *set;                     /* the set that it belongs to; owned; NULL: none */
    uint64_t set_revision;         /* revision of that membership; 0: none */
    bool same;                     /* PUT that equals the stored resource: nothing to write */
};

/* Returns true if a resource can have the names in ref. Decoded resources have valid names; the
 * names in a DELETE are unchecked input. */
bool change_part_is_addressable(const struct model_ref *ref);

/* Takes ownership of the item's resource. Returns false, and destroys the resource, if the name is
 * invalid. */
bool change_part_init(struct change_part *e, const struct change_item *item)
    __attribute__((warn_unused_result));
void change_part_finish(struct change_part *e);

/* Returns true if the part has that command and kind. */
bool change_part_is(const struct change_part *e, enum change_command command, enum model_kind kind);

/* Returns true if a check may reject what the part changes. It only warns of the origin tolerated,
 * and of those before it. */
bool change_part_is_new(const struct change_part *e, enum change_origin tolerated);

/* Returns the store format that a node must read to apply e, or 0 if e puts no resource. */
uint64_t change_part_format(const struct change_part *e);

#endif
