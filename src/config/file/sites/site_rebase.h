/* Site rebasing: stripPath, a prefix and the variables of a template refer to the pattern where they are
 * written. This file restates them for the pattern of a narrower route, with the same result. */
#ifndef CONFIG_FILE_SITES_SITE_REBASE_H
#define CONFIG_FILE_SITES_SITE_REBASE_H

#include "config/file/sites/site_pattern.h"

struct site_rebase {
    struct path_pattern *from; /* NULL: that of the site */
    const struct site_pattern *to;
    const struct site_tree_list *terms; /* of to */
};

/* Returns true if a rewrite or redirect depends on its pattern. from is as above. */
bool site_rebase_is_needed(const json_t *section, const struct path_pattern *from);

/* Returns a new rewrite or redirect, or NULL if the pattern cannot express it. Both have canonical
 * names. stripPath is the prefix "". */
json_t *site_rebase_section(const struct site_rebase *r, const json_t *section)
    __attribute__((warn_unused_result));

#endif
