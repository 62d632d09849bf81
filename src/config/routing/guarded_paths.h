/* Guarded paths: the patterns of one host whose routes have guard settings. It finds the guards that
 * cover a path. Its filter by literal folders spares most requests that search, and the one for other
 * spellings (config/routing/path_ambiguity.h). A change costs only the work for its own pattern. */
#ifndef CONFIG_ROUTING_GUARDED_PATHS_H
#define CONFIG_ROUTING_GUARDED_PATHS_H

#include "config/routing/router.h"
#include "core/base/vec.h"

struct guarded_paths;
struct route_table;

struct guarded_paths_mark {
    void *target;
    const struct route_rule *rule; /* may be NULL */
    struct path_pattern *pattern;
    struct path_pattern
        *cover; /* the paths that its guards cover; NULL: it has only other settings */
};

struct guarded_paths_marks {
    VEC_OF(struct guarded_paths_mark);
};

/* The marks with one cover. */
struct guarded_paths_group {
    struct guarded_paths_marks marks;
    uint64_t serial; /* changes with them, and is unique in the process */
};

/* Returns a number that no earlier call returned. */
uint64_t guarded_paths_serial(void);

/* *g is NULL while it has no mark. Adding takes a reference to the cover, and borrows the rest.
 * Removing returns false if the mark is absent. */
void guarded_paths_add(struct guarded_paths **g, const struct guarded_paths_mark *mark);
bool guarded_paths_remove(struct guarded_paths **g, void *target, struct path_pattern *pattern);
void guarded_paths_destroy(struct guarded_paths *g); /* g may be NULL */

/* Returns the table of the covers, whose targets are groups. */
const struct route_table *guarded_paths_covers(const struct guarded_paths *g);

/* Returns the whole literal segments with which a pattern begins, without a final slash. */
struct str guarded_paths_folder(const struct path_pattern *p);

/* Returns the bit of the first segment of a path, in any letter case. */
static inline uint64_t guarded_paths_bit(struct str path)
{
    unsigned hash = 0;
    for (size_t i = 1; i < path.len && path.p[i] != '/'; i++)
        hash = hash * 31 + ((unsigned char)path.p[i] | 0x20U);
    return (uint64_t)1 << hash % 61;
}

/* Calls fn for the marks in a folder and in those above it, in any letter case, until it returns
 * false. Returns all bits then. Otherwise returns the bits of the subfolders that have marks. */
uint64_t guarded_paths_each_above(const struct guarded_paths *g, struct str folder,
                                  bool (*fn)(void *user, const struct guarded_paths_mark *mark),
                                  void *user);

/* Returns true if a folder of the path that is longer than from bytes has a mark. */
bool guarded_paths_has_below(const struct guarded_paths *g, struct str path, size_t from);

#endif
