/* Site notes: what a file says about a path, and its route does not. config/file/reach/ reads them.
 * They are objects, by namespace and route name:
 *
 *   site         the place of its site
 *   accepts      the file gives it the tag accept:path_bypass
 *   hasTarget    it names an upstream, folder or module
 *   hidesTarget  it replaces the site's own route, and no path uses the site's target */
#ifndef CONFIG_FILE_SITES_SITE_NOTES_H
#define CONFIG_FILE_SITES_SITE_NOTES_H

#include "config/file/sites/site_tree.h"

/* The paths must have their routes. The last one is the site's own. */
void site_notes_add(const struct site_tree *t);

#endif
