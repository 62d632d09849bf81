/* Route target: the path that a route sends to an endpoint or folder, as far as its settings say. */
#ifndef CONFIG_ROUTING_ROUTE_TARGET_H
#define CONFIG_ROUTING_ROUTE_TARGET_H

#include "config/model/policies/guard_settings.h"
#include "config/model/routes/backends.h"
#include "config/routing/router.h"
#include "core/base/buf.h"

enum { ROUTE_TARGET_PATH_MAX = 8192 };

/* One endpoint or folder of a route. Its members are borrowed. */
struct route_target {
    struct str base;       /* the path of the endpoint's URL, or the folder */
    const json_t *rewrite; /* the section that sets the path; or NULL */
    const struct model_strings *paths;
    bool strips;
    bool has_hosts; /* the route restricts the host */
    bool is_folder;
};

/* The services that a route names: its own, the canary of split, and then its backends. */
size_t route_target_entry_count(const struct model_route *route);
struct backends_entry route_target_entry(struct guard_settings s, size_t index);

/* Returns one of a service's urls and then backupUrls, or NULL after the last. */
const char *route_target_url(const struct model_service *service, size_t index);

/* entry is one of the route's backends, or zero. */
struct route_target route_target_of(struct guard_settings s, struct backends_entry entry,
                                    const json_t *base);

/* Returns the first variable of rewrite.path whose value the client chooses, or an empty string. */
struct str route_target_chosen(const struct route_target *t);

/* Writes the path that the target gets for a matched one. If the client can steer it to wanted,
 * which may be empty, that is the result. */
bool route_target_path(const struct route_target *t, struct str path, const struct router_match *m,
                       struct str wanted, struct buf *out) __attribute__((warn_unused_result));

/* Returns a new pattern for the fixed start of the paths that t gets, without base. Returns NULL if
 * they have none. */
struct path_pattern *route_target_start(const struct route_target *t, struct str base)
    __attribute__((warn_unused_result));

struct route_target_search {
    bool (*leads_to)(void *user, struct str path, struct str wanted);
    void *user;
    size_t *searches; /* counts those of an automaton */
    size_t searches_max;
};

/* Proposes paths of the pattern that may become wanted, until leads_to confirms one. wanted begins
 * with the base. */
bool route_target_find_source(const struct route_target *t, const struct path_pattern *pattern,
                              struct str wanted, const struct route_target_search *s);

#endif
