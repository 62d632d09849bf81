/* Site tree: the paths of one site, and which of them lie below which. */
#ifndef CONFIG_FILE_SITES_SITE_TREE_H
#define CONFIG_FILE_SITES_SITE_TREE_H

#include "config/file/sites/site_address.h"
#include "config/file/sites/site_output.h"

struct path_pattern;

enum site_tree_kind {
    SITE_TREE_WRITTEN, /* a path of the file, or the site's own */
    SITE_TREE_COVER,   /* the further requests that a guard covers (site_covers.h) */
    SITE_TREE_PART,    /* the requests that several paths have in common (site_parts.h) */
};

/* Sets of a block's settings. */
enum {
    SITE_TREE_AUTH = 1,
    SITE_TREE_ACCESS = 2,
    SITE_TREE_GUARD = 4,
    SITE_TREE_RESPOND = 8,
    SITE_TREE_OTHERS = 16,
    SITE_TREE_GUARDS = SITE_TREE_AUTH | SITE_TREE_ACCESS | SITE_TREE_GUARD,
    SITE_TREE_ALL = SITE_TREE_GUARDS | SITE_TREE_RESPOND | SITE_TREE_OTHERS,
};

struct site_tree_list {
    VEC_OF(struct site_tree_path *);
};

/* A block that applies to a path. */
struct site_tree_level {
    struct site_tree_path *path; /* NULL: the site */
    const struct site_block *block;
    unsigned takes; /* which of its settings */
};

struct site_tree_path {
    enum site_tree_kind kind;
    struct site_block block;      /* of a cover or part: only its conditions */
    const char *text;             /* of its pattern; borrowed */
    struct path_pattern *pattern; /* NULL: it is invalid */
    char name[SITE_ADDRESS_NAME_SIZE];
    /* The written path that it stands for: itself, the guarded one of a cover, or the one that the
     * router prefers among those of a part. NULL if a part has none. */
    struct site_tree_path *origin;
    unsigned claims;               /* the guards that it extends to all requests that it matches */
    struct path_pattern *coverage; /* its pattern and all below; only if it has such guards */
    bool rejects_methods;          /* it is the 405 beside a path that has only methods */
    struct site_tree_list above;   /* the paths that match all of its requests, the widest first */
    struct site_tree_list near;    /* the others that may match some of them */
    struct site_tree_list terms;   /* the paths whose patterns a request must all match */
    struct {
        VEC_OF(struct site_tree_level);
    } levels;                    /* site_chain.h */
    struct path_pattern *routed; /* the pattern of its route (site_pattern.h) */
    bool needs_regex;            /* because a part of it is one, and must precede it */
    json_t *mapping; /* its stripPath, rewrite, redirect and backends (site_mapping.h) */
    bool is_routeless;
    json_t *route;    /* its fields, borrowed from the output; NULL: it has none yet */
    json_t *fallback; /* likewise, of its fallback route */
    json_t *page;     /* likewise, of the route that has its maintenance page for other paths */
};

struct site_tree {
    struct site_output *out;
    const struct site_block *site;
    const char *name;
    VEC_OF(
        struct site_tree_path *); /* in the order of the file; then covers, parts, the site's own */
    size_t comparisons;
};

/* Adds a written path. The caller fills in the block and the name. */
struct site_tree_path *site_tree_add(struct site_tree *t, const char *pattern);

/* Adds a cover or a part, which takes a reference to pattern. Its errors name the place of from. */
struct site_tree_path *site_tree_derive(struct site_tree *t, enum site_tree_kind kind,
                                        struct path_pattern *pattern, struct site_tree_path *from);

/* Deletes all but the first n paths. */
void site_tree_truncate(struct site_tree *t, size_t n);
void site_tree_finish(struct site_tree *t);

/* Sets above and near of all paths. */
void site_tree_link(struct site_tree *t);

/* Sorts a list of linked paths, the widest first. */
void site_tree_sort(struct site_tree_list *list);

/* Counts one comparison of two paths. Returns false at the limit, which is a problem. */
bool site_tree_may_compare(struct site_tree *t);

/* Returns the path's methods, when, listeners or order, or else the site's. NULL means any. */
json_t *site_tree_condition(const struct site_tree *t, const struct site_tree_path *p,
                            const char *name);

/* Returns true if the path has its own methods, when or listeners. */
bool site_tree_has_conditions(const struct site_tree_path *p);

/* Returns true if each request that meets the conditions of inner meets those of outer. */
bool site_tree_keeps_conditions(const struct site_tree_path *outer,
                                const struct site_tree_path *inner);

bool site_tree_is_above(const struct site_tree_path *outer, const struct site_tree_path *inner);

/* Returns true for two written paths with the same pattern, such as the entries of a list. */
bool site_tree_are_siblings(const struct site_tree_path *a, const struct site_tree_path *b);

#endif
