/* Site paths: reads a site's settings and paths into its tree. */
#ifndef CONFIG_FILE_SITES_SITE_PATHS_H
#define CONFIG_FILE_SITES_SITE_PATHS_H

#include "config/file/sites/site_tree.h"

/* Fills an empty tree, whose last path then is the site's own. All paths have their levels. site is the
 * tree's block, and value its map in the file. Returns true if any block has a direct setting. */
bool site_paths_read(struct site_tree *t, struct site_block *site, json_t *value);

/* Replaces name if the block has one. */
void site_paths_read_name(const struct site_block *b, struct report *r,
                          char name[SITE_ADDRESS_NAME_SIZE]);

/* Names the service or module of a path. That of all paths must differ from the site's. */
void site_paths_name_part(const struct site_tree *t, const char *route, bool site_has_one,
                          char out[SITE_ADDRESS_NAME_SIZE]);

/* Returns true if the block itself can respond to a request. */
bool site_paths_responds(const struct site_block *b);

bool site_paths_reaches_upstream(const struct site_block *b);

#endif
