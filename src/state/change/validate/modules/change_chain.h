/* Module chain check: validates the modules of a route together. It finds imports that the route
 * does not list or that a library lacks, several modules that choose the upstream, and functions
 * that are never called. js/runtime/route_modules.ts and called.ts link by the same rules. Used by
 * change/, workers, doctor and dgate-runtime. */
#ifndef STATE_CHANGE_VALIDATE_MODULES_CHANGE_CHAIN_H
#define STATE_CHANGE_VALIDATE_MODULES_CHANGE_CHAIN_H

#include "state/change/validate/validation_cache.h"

enum { CHANGE_CHAIN_TEXT_MAX = 1024 };

enum change_chain_level {
    CHANGE_CHAIN_ERROR,
    /* Earlier releases accepted it: only a warning if the route already has that module source. */
    CHANGE_CHAIN_ERROR_IF_NEW,
    CHANGE_CHAIN_SKIPPED_GUARD, /* the same, and the requests of such a stored route fail */
    CHANGE_CHAIN_WARNING,       /* not reported if the route has the tag "accept:handler_skipped" */
};

/* Reports one problem of the route's module `index`, and of module `other` if that differs. text is
 * valid during the call. */
typedef void (*change_chain_fn)(void *user, size_t index, size_t other,
                                enum change_chain_level level, const char *text);

/* facts has one element per module of the route, NULL for a missing module. */
void change_chain_check(const struct model_route *route, const struct change_module *const *facts,
                        change_chain_fn report, void *user);

/* Returns true if an import turns a listed module's guard off; e, with ERR_CONFLICT, then names the fix. modules has one
 * element per module of the route, NULL for a missing one. Like any known mistake, it does not count
 * for a route of the Docker provider or the Kubernetes controller. */
bool change_chain_skips_guard(const struct model_route *route,
                              const struct model_module *const *modules, struct err *e);

/* Returns true if the route lists the module only because another one imports it. */
bool change_chain_is_library(const struct model_route *route,
                             const struct change_module *const *facts, const char *name);

/* A canary, which takes the place of the route's module `index`. */
struct change_chain_canary {
    size_t index;
    const char *name;
    const struct change_module *facts;
};

/* Reports the problems that the route has only with the canary. */
void change_chain_check_canary(const struct model_route *route,
                               const struct change_module *const *facts,
                               const struct change_chain_canary *canary, change_chain_fn report,
                               void *user);

/* Returns a reported text without the name of the route, with which it begins. */
const char *change_chain_problem_of(const struct model_route *route, const char *text);

#endif
