/* Site parts: a path takes requests from another that it overlaps only partly, and lacks that one's
 * guards or, if it names none, its target and settings. A part is a route for the requests that both
 * match. It precedes both, and inherits from both. */
#ifndef CONFIG_FILE_SITES_SITE_PARTS_H
#define CONFIG_FILE_SITES_SITE_PARTS_H

#include "config/file/sites/site_tree.h"

/* Adds the parts of the linked paths and covers. All then have their levels, and unless there is a
 * problem, the patterns of their routes. */
void site_parts_add(struct site_tree *t);

#endif
