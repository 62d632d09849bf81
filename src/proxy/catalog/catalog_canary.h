/* Module canary: a new version of a module that replaces its base module for some callers of a
 * route. A route has at most one canary. */
#ifndef PROXY_CATALOG_CATALOG_CANARY_H
#define PROXY_CATALOG_CATALOG_CANARY_H

#include "core/base/vec.h"
#include "core/base/verdict.h"
#include "proxy/policy_api/traffic_selector.h"

struct model_module;
struct model_route;
struct route_modules;

/* The canary modules of a namespace. */
struct catalog_canaries {
    VEC_OF(const struct model_module *);
};

void catalog_canary_unregister(struct catalog_canaries *t, const struct model_module *m);

/* Returns the canary of the named module, or NULL. */
const struct model_module *catalog_canary_lookup(const struct catalog_canaries *t,
                                                 const char *module);

/* Read-only; valid until a module of the route changes. */
struct catalog_canary {
    const struct model_module *module;
    struct traffic_selector selector; /* selects the requests for the canary */
    struct verdict_limits limits;
    uint64_t key; /* canary_settings_key() */
    struct route_modules *program;
    bool link_failed; /* linking failed */
    uint32_t
        request_counts[2]; /* requests since its program started: [0] base version, [1] canary */
};

/* m replaces base, which may be NULL. */
struct catalog_canary *catalog_canary_create(const struct model_module *m,
                                             const struct model_module *base,
                                             const struct model_route *route);
void catalog_canary_destroy(struct catalog_canary *t); /* t may be NULL */

#endif
