/* Module chain check: validates the modules of a route together. It finds imports that the route
 * does not list, several modules that choose the upstream, and functions that are never called.
 * js/runtime/program.ts and called.ts link by the same rules. Used by change/ and dgate-runtime. */
#ifndef CHANGE_VALIDATE_CHANGE_CHAIN_H
#define CHANGE_VALIDATE_CHANGE_CHAIN_H

#include "change/validate/validation_cache.h"

enum { CHANGE_CHAIN_TEXT_MAX = 1024 };

enum change_chain_level {
    CHANGE_CHAIN_ERROR,
    /* Earlier releases accepted it: only a warning if the route already has that module source. */
    CHANGE_CHAIN_ERROR_IF_NEW,
    CHANGE_CHAIN_WARNING,
};

/* Reports one problem of the route's module `index`, and of module `other` if that differs. text is
 * valid during the call. */
typedef void (*change_chain_fn)(void *user, size_t index, size_t other,
                                enum change_chain_level level, const char *text);

/* facts has one element per module of the route, NULL for a missing module. */
void change_chain_check(const struct model_route *route, const struct change_module *const *facts,
                        change_chain_fn report, void *user);

#endif
