#include "config/routing/guarded_paths.h"

#include <stdlib.h>

#include "config/routing/path_pattern.h"
#include "config/routing/path_readings.h"
#include "core/base/mem.h"

enum { BUCKETS = 251 };

struct guarded_paths {
    int total;
    int variable;            /* patterns whose first segment is not literal */
    int by_segment[BUCKETS]; /* the others */
};

static struct str first_segment(struct str path)
{
    const struct str rest = str_skip(path, path.len > 0);
    return str_slice(rest, 0, str_index(rest, '/', 0));
}

static size_t bucket_of(struct str path)
{
    const struct str segment = first_segment(path);
    size_t hash = 0;
    for (size_t i = 0; i < segment.len; i++)
        hash = hash * 31 + (unsigned char)str_lower(segment.p[i]);
    return hash % BUCKETS;
}

static bool starts_literally(struct str pattern)
{
    const struct str segment = first_segment(pattern);
    for (size_t i = 0; i < segment.len; i++) {
        if (strchr("abcdefghijklmnopqrstuvwxyz0123456789-_.", str_lower(segment.p[i])) == NULL)
            return false;
    }
    return str_starts(pattern, STR("/"));
}

void guarded_paths_count(struct guarded_paths **g, struct str pattern, int change)
{
    if (*g == NULL)
        *g = mem_alloc(sizeof(**g));
    if (starts_literally(pattern))
        (*g)->by_segment[bucket_of(pattern)] += change;
    else if (!path_pattern_text_is_all(pattern)) /* every other route is an exception to it */
        (*g)->variable += change;
    (*g)->total += change;
    if ((*g)->total == 0) {
        free(*g);
        *g = NULL;
    }
}

bool guarded_paths_may_have(const struct guarded_paths *g, struct str path)
{
    return g->variable > 0 || g->by_segment[bucket_of(path)] > 0 || !path_readings_is_plain(path);
}
