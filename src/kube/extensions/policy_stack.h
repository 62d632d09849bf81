/* Policy stack: combines the Policies of a rule, from the least specific to the most specific.
 *
 * A more specific section replaces another as a whole. On one level, the oldest Policy wins. The
 * auth and access of a Gateway or ListenerSet stay unless their Policy has allowOverride; access
 * may always be narrowed. */
#ifndef KUBE_EXTENSIONS_POLICY_STACK_H
#define KUBE_EXTENSIONS_POLICY_STACK_H

#include "kube/kube_run.h"

enum { POLICY_STACK_FILTER_LEVEL = -1 };

/* Its memory lasts until translate() returns. */
struct policy_stack {
    struct kube_run *t;
    struct kube_problem *problem;
    json_t *sections; /* by name; false if it is disabled */
    json_t *origins;  /* by name of a section: {ns, name, level, lockedBy} */
    int level;
    enum kube_kind_id level_kind; /* of the object that the level belongs to */
};

struct policy_stack policy_stack_begin(struct kube_run *t, struct kube_problem *problem);

/* Adds two levels: the Policies of target as a whole, and those of its section, which may be "". */
bool policy_stack_add_target(struct policy_stack *s, struct kube_key target, const char *section);

/* Adds the Policy of an ExtensionRef filter. These form the last level, where none may repeat the
 * section of another. */
bool policy_stack_add_filter(struct policy_stack *s, const char *name);

#endif
