/* Site matching: predicts the router's choice between two linked paths of a site. */
#ifndef CONFIG_FILE_SITES_SITE_MATCH_H
#define CONFIG_FILE_SITES_SITE_MATCH_H

#include "config/file/sites/site_tree.h"

/* Returns true if a, as it is written, surely precedes b for the requests that both match. */
bool site_match_precedes(const struct site_tree *t, const struct site_tree_path *a,
                         const struct site_tree_path *b);

/* The same for the patterns of their routes. */
bool site_match_route_precedes(const struct site_tree *t, const struct site_tree_path *a,
                               const struct site_tree_path *b);

#endif
