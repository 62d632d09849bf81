/* Site overlaps: the requests that two paths both match, by their patterns and conditions. */
#ifndef CONFIG_FILE_SITES_SITE_OVERLAP_H
#define CONFIG_FILE_SITES_SITE_OVERLAP_H

#include "config/file/sites/site_tree.h"

/* Returns false if the route of p surely matches no request of q. */
bool site_overlap_exists(struct site_tree *t, const struct site_tree_path *p,
                         const struct site_tree_path *q);

/* Adds a part with its terms, pattern and conditions. With is_within, q's pattern contains p's.
 * Returns NULL if it adds none, and sets *why if the site cannot do without it. */
struct site_tree_path *site_overlap_add(struct site_tree *t, struct site_tree_path *p,
                                        struct site_tree_path *q, bool is_within, const char **why);

/* Returns a text that is equal for routes that match the same requests. The caller frees it. */
char *site_overlap_key(const struct site_tree *t, const struct site_tree_path *p)
    __attribute__((warn_unused_result));

/* The router rejects two routes that share a pattern, when and a method. So of the paths that list
 * a method, only that with the fewest keeps it. The others get "methods" in their mapping. */
void site_overlap_share_methods(struct site_tree *t);

#endif
