/* Program reload: replaces a discarded program (script_discard.h). The discarded one serves while
 * top-level code of its replacement awaits, and if that fails to load. */
#ifndef SCRIPT_MODULES_SCRIPT_RELOAD_H
#define SCRIPT_MODULES_SCRIPT_RELOAD_H

#include "script/script.h"

/* In a program. */
struct script_reload {
    struct route_modules *next; /* a reference to the replacement while it starts; may be NULL */
    uint32_t failures;
    uint64_t retry_ns;
    uint64_t warmup_ns;  /* CPU time above the limit in the first run that needed and survived it */
    uint64_t grant_ns;   /* see run_state_take_grant() */
    bool is_replacement; /* it starts in place of another program, which still serves */
};

/* Returns true if the program's owner must call script_reload_step() before it uses p. */
bool script_reload_is_needed(const struct route_modules *p);

/* Advances the replacement of *p, the owner's reference, and updates it. The other arguments are
 * those of route_modules_create(). Returns the program for a new request, borrowed. Returns NULL,
 * and clears *p, if the owner must create the program as for the first time. */
struct route_modules *script_reload_step(struct route_modules **p, const struct model_route *route,
                                         const struct model_module *const *modules, size_t count);

/* Returns the replacement of p if one is starting, else p. */
struct route_modules *script_reload_newest(struct route_modules *p);

/* Returns true if p failed to start as a replacement, so that the route has another program. */
bool script_reload_has_failed(const struct route_modules *p);

/* Returns true if p's replacement has loaded, so that p gets no more requests. */
bool script_reload_has_loaded(const struct route_modules *p);

#endif
