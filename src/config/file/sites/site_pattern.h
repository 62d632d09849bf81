/* Site patterns: writes one pattern for the paths that several patterns all match. */
#ifndef CONFIG_FILE_SITES_SITE_PATTERN_H
#define CONFIG_FILE_SITES_SITE_PATTERN_H

#include "config/file/sites/site_tree.h"

struct buf;

/* The owner releases both patterns with site_pattern_finish(). */
struct site_pattern {
    struct path_pattern *pattern;
    /* No expression, and the same as pattern unless that is one. The expression then has a group
     * for each parameter of shape, from first_group on, and with captures two for a final wildcard.
     * The second is its value. The first is a subtree with its slash, or the start of a segment that
     * the wildcard continues. */
    struct path_pattern *shape;
    size_t first_group;
};

struct site_pattern_query {
    const struct site_tree_list *terms;
    bool needs_regex;
    bool captures;
    size_t longer_than; /* of two expressions, the router prefers the longer */
};

/* Returns false if no pattern can express it. */
bool site_pattern_join(const struct site_pattern_query *q, struct site_pattern *ret)
    __attribute__((warn_unused_result));
void site_pattern_finish(struct site_pattern *p);

/* Returns how many groups precede those of a term that is an expression, in the joined one. */
size_t site_pattern_groups_before(const struct site_tree_list *terms,
                                  const struct path_pattern *term);

/* Appends an expression that matches exactly that text. */
bool site_pattern_quote(struct buf *b, struct str text) __attribute__((warn_unused_result));

#endif
