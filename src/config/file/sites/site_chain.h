/* Site chains: the blocks from which a path has its settings. They are its levels: 0 is the site, and
 * the nearest comes last. */
#ifndef CONFIG_FILE_SITES_SITE_CHAIN_H
#define CONFIG_FILE_SITES_SITE_CHAIN_H

#include "config/file/sites/site_tree.h"

#define SITE_CHAIN_NONE SIZE_MAX

/* Sets the levels of a linked path, and the origin of a part. */
void site_chain_build(const struct site_tree *t, struct site_tree_path *p);

/* Returns the written path whose own settings and tags count for p, or NULL. */
struct site_tree_path *site_chain_own(const struct site_tree_path *p);

bool site_chain_takes(const struct site_tree_level *level, const struct site_block_setting *s);

/* Returns a setting of one level, if the path takes it; or NULL. */
const struct site_block_setting *site_chain_at(const struct site_tree_path *p, size_t level,
                                               const char *name);

/* Returns the last level that has a setting, or SITE_CHAIN_NONE. */
size_t site_chain_source(const struct site_tree_path *p, const char *name);

/* Returns the setting of that level, or NULL. */
const struct site_block_setting *site_chain_nearest(const struct site_tree_path *p,
                                                    const char *name);

/* Returns the last level that the path takes as a whole and that passes a test, or else 0. */
size_t site_chain_last(const struct site_tree_path *p, bool (*test)(const struct site_block *b));

/* Returns true if a level's policy that responds applies to the path. With ignores_modules, a module
 * below that level does not count as a target. */
bool site_chain_keeps_response(const struct site_tree_path *p, size_t level, const char *name,
                               bool ignores_modules);

/* Returns the level of the respond or redirect that all of the path's requests get, or
 * SITE_CHAIN_NONE. */
size_t site_chain_response(const struct site_tree_path *p, const char *name);

#endif
