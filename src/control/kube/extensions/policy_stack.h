/* Policy stack: combines the Policies of a rule or Ingress, from the least specific to the most specific.
 *
 * A more specific section replaces another as a whole, but headers, limits and the access of one
 * object add up. On one level, the oldest Policy wins. The auth and access of a Gateway, ListenerSet
 * or IngressClass stay unless their Policy has allowOverride; access may always be narrowed. */
#ifndef CONTROL_KUBE_EXTENSIONS_POLICY_STACK_H
#define CONTROL_KUBE_EXTENSIONS_POLICY_STACK_H

#include "control/kube/kube_run.h"

/* Its memory lasts until translate() returns. */
struct policy_stack {
    struct kube_run *t;
    struct kube_problem *problem;
    json_t *sections;             /* by name; false if it is disabled */
    json_t *origins;              /* by name of a section: {ns, name, level, kind, lockedBy} */
    int level;                    /* negative for the Policies that an object names */
    int depth;                    /* the number of the other levels */
    enum kube_kind_id level_kind; /* of the object that the level belongs to */
};

struct policy_stack policy_stack_begin(struct kube_run *t, struct kube_problem *problem);

/* Adds two levels: the Policies of target as a whole, and those of its section, which may be "".
 * For an IngressClass, target.ns is the namespace of its Policies. */
bool policy_stack_add_target(struct policy_stack *s, struct kube_key target, const char *section);

/* Adds a Policy that owner names, in an ExtensionRef filter or an annotation. These form the level
 * after owner's own, where none may repeat the section of another. */
bool policy_stack_add_named(struct policy_stack *s, struct kube_key owner, const char *name);

/* Returns true if that section comes from such a Policy. */
bool policy_stack_is_named(const struct policy_stack *s, const char *section);

/* Returns a new access section that demands both, or NULL if inner would admit more. */
json_t *policy_stack_narrow_access(const json_t *outer, const json_t *inner)
    __attribute__((warn_unused_result));

#endif
