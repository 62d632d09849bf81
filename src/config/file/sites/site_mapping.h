/* Site mappings: the pattern of a path's route, and the settings that depend on a pattern. An inherited
 * stripPath, folder, rewrite or redirect gives the path that the wider pattern would give. */
#ifndef CONFIG_FILE_SITES_SITE_MAPPING_H
#define CONFIG_FILE_SITES_SITE_MAPPING_H

#include "config/file/sites/site_tree.h"

/* Where a path's target gets its path from. */
struct site_mapping {
    size_t strip;         /* the level whose pattern is stripped, or SITE_CHAIN_NONE */
    size_t rewrite;       /* the level of the rewrite, or SITE_CHAIN_NONE */
    bool strip_is_nearer; /* so the path of the rewrite does not count */
};

/* The path must have its levels. */
struct site_mapping site_mapping_of(const struct site_tree_path *p);

/* Sets routed and mapping of a path that has its levels and terms, and may add terms. An expression
 * must have more than longer_than bytes, unless it is the path's only term. Returns false if no route
 * can express the path.
 *
 * mapping has the values that replace those of the levels. null removes one. */
bool site_mapping_build(struct site_tree_path *p, size_t longer_than)
    __attribute__((warn_unused_result));

#endif
