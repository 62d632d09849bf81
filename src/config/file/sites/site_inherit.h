/* Site inheritance: gives a route the policies, fields and modules of its path's levels
 * (config/file/sites/site_chain.h). Modules, guard modules, header rules and deny lists add up. For the
 * rest, the nearest counts. */
#ifndef CONFIG_FILE_SITES_SITE_INHERIT_H
#define CONFIG_FILE_SITES_SITE_INHERIT_H

#include "config/file/sites/site_tree.h"

struct site_inherit_route {
    const struct site_tree_path *path;
    const struct site_output_entry *entry;
    size_t target;        /* the level of its upstream, folder or module */
    bool ignores_modules; /* it is the fallback route of the path */
};

/* Returns the last level that has a destination, or a module that may respond. */
size_t site_inherit_target(const struct site_tree_path *p);

/* Adds the policies to an empty object, which becomes the route's if there are any. */
void site_inherit_policies(const struct site_inherit_route *r, json_t *policies);

/* Sets the route fields, except for its match, its target and stripPath. */
void site_inherit_fields(const struct site_inherit_route *r);

/* Returns how many of them are listed beside an upstream that another target has replaced. */
size_t site_inherit_modules(const struct site_inherit_route *r);

void site_inherit_tags(const struct site_inherit_route *r);

/* The route must have its policies and tags. */
void site_inherit_guards(const struct site_inherit_route *r);

/* Returns the index of an entry's module in a list of modules, or else the list's size. */
size_t site_inherit_find_module(const json_t *list, const json_t *entry);

#endif
