/* Site rewrites: rejects a path whose rewrite, stripPath, upstream URL or folder leads to what a guard protects under another path. */
#ifndef CONFIG_FILE_SITES_SITE_REWRITES_H
#define CONFIG_FILE_SITES_SITE_REWRITES_H

#include "config/file/sites/site_tree.h"

/* The paths must have their routes. The last one is the site's own. urls has those of the
 * site's services, by name. */
void site_rewrites_check(struct site_tree *t, const json_t *urls);

#endif
