/* Site guards: rejects a path that would weaken a guard without saying so. */
#ifndef CONFIG_FILE_SITES_SITE_GUARDS_H
#define CONFIG_FILE_SITES_SITE_GUARDS_H

#include "config/file/sites/site_tree.h"
#include "config/model/policies/restrictions.h"

/* The paths must have their routes. The last one is the site's own. */
void site_guards_check(const struct site_tree *t);

/* Returns true if an auth omits a rule of the one that it replaces. text may be NULL, or else gets the
 * rule, in RESTRICTIONS_TEXT_SIZE bytes. */
bool site_guards_drops_rule(json_t *wider, json_t *own, char *text);

/* Returns true if the requests that miss the when of an auth may pass another one instead. */
bool site_guards_is_alternative(json_t *conditional, json_t *other);

/* Returns a policy of an expanded route or of one of its backends, or NULL. */
json_t *site_guards_policy(json_t *owner, const char *name);

struct site_guards_lack {
    const char *setting;               /* "auth" or "guard" */
    char text[RESTRICTIONS_TEXT_SIZE]; /* with the rule, if only that is missing */
};

/* Returns true if a path may lead to guarded ones: it accepts that, or rejects all requests. */
bool site_guards_is_exempt(const struct site_tree *t, const struct site_tree_path *p);

/* Finds a guard of one path's route that the other's lacks, and does not end on purpose. */
bool site_guards_find_lack(const struct site_tree *t, const struct site_tree_path *guarded,
                           const struct site_tree_path *other, struct site_guards_lack *ret);

/* Returns how the path can get such a guard or do without it, as a new string. */
json_t *site_guards_advice(const struct site_tree *t, const struct site_tree_path *p,
                           const char *setting) __attribute__((warn_unused_result));

#endif
