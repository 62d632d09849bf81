/* Site covers: a guard, a 403 and a 404 also hold for the paths below their pattern, and a guard for the
 * requests that miss its conditions. A cover is a path for those requests that has only such
 * settings. */
#ifndef CONFIG_FILE_SITES_SITE_COVERS_H
#define CONFIG_FILE_SITES_SITE_COVERS_H

#include "config/file/sites/site_tree.h"

/* Returns the settings of a block that keep clients out. */
unsigned site_covers_guards_of(const struct site_block *b);

/* Returns true if the site has methods or when. The route of a cover then has them too, and leaves
 * other requests to the paths that replace them. */
bool site_covers_site_selects(const struct site_tree *t);

/* Adds the covers of the linked paths, and sets the claims of all. */
void site_covers_add(struct site_tree *t);

/* Returns true if the pattern of p lies within that of a guarded path or cover, or below it. */
bool site_covers_contains(const struct site_tree_path *guarded, const struct site_tree_path *p);

/* Returns the tag of the translator that has written the path, or NULL. The site's tag does not
 * count, because the user's paths inherit it. */
const char *site_covers_source(const struct site_tree *t, const struct site_tree_path *p);

/* Returns the claims of q that reach a path which q is not above, or that reach it because q is a
 * cover. own is the written path that gets the requests, or NULL. */
unsigned site_covers_reach(const struct site_tree *t, const struct site_tree_path *q,
                           const struct site_tree_path *own);

#endif
