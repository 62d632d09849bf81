/* Site fallback: which paths send what their modules pass on to the target that they inherit
 * (config/model/routes/fallback_route.h). */
#ifndef CONFIG_FILE_SITES_SITE_FALLBACK_H
#define CONFIG_FILE_SITES_SITE_FALLBACK_H

#include "config/file/sites/site_tree.h"

/* Returns true if the path would have an upstream or a folder, but for its "module". */
bool site_fallback_is_wanted(const struct site_tree_path *p);

/* Returns true if it would have the target of the site's own route, with the same settings. */
bool site_fallback_is_as_site(const struct site_tree_path *p);

/* Returns a new object with those of a route's policies that belong to its target. */
json_t *site_fallback_policies(json_t *policies) __attribute__((warn_unused_result));

/* Tags the routes of the paths that have a fallback route. */
void site_fallback_tag(const struct site_tree *t);

/* Returns the name in the tag of an expanded route, or an empty string. */
struct str site_fallback_name(json_t *route);

#endif
