/* Path cover: the paths that a guard on a pattern covers, which are its own and all below them. */
#ifndef CONFIG_ROUTING_PATH_COVER_H
#define CONFIG_ROUTING_PATH_COVER_H

#include <stdbool.h>

struct path_pattern;

/* Returns a new reference to a pattern for those paths. That is p itself if it ends with a wildcard,
 * or has no room for one. A last segment such as "*.sql" also matches in subfolders. */
struct path_pattern *path_cover_create(struct path_pattern *p) __attribute__((warn_unused_result));

/* Returns true if other matches each path of guarded, and also paths that guarded does not cover. */
bool path_cover_is_wider(struct path_pattern *other, struct path_pattern *guarded);

/* Like path_sets_contains(), and quick for patterns with different literal starts. */
bool path_cover_contains(struct path_pattern *outer, struct path_pattern *inner);

#endif
