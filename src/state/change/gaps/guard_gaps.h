/* Guard gaps: valid configurations in which a guard or a limit lets more through than it seems to.
 * The start, check and writes warn about them, and doctor lists them. The same goes for the known mistakes
 * (config/routing/known_mistakes.h) of stored resources.
 * docs/guides/security/guards.md names each. */
#ifndef STATE_CHANGE_GAPS_GUARD_GAPS_H
#define STATE_CHANGE_GAPS_GUARD_GAPS_H

#include "config/routing/known_mistakes.h"
#include "state/change/gaps/gap_scope.h"

struct guard_gaps_finding {
    struct model_ref subject;
    const char *path; /* as in struct gap_scope_route */
    const char *field;
    const char *text;       /* ends with the name of the gap */
    const char *gap;        /* that name; NULL for a known mistake */
    struct model_ref other; /* a second route that the text names; without a name: none */
};

/* Returns the routes that a finding is about, as a new [{namespace, name}]. */
json_t *guard_gaps_routes(const struct guard_gaps_finding *f) __attribute__((warn_unused_result));

/* The finding is valid during the call. Returns false if it wants no more routes checked. */
typedef bool (*guard_gaps_fn)(void *user, const struct guard_gaps_finding *f);

/* Runs the checks of the scope's routes that read a changed input. */
void guard_gaps_check_routes(struct gap_scope *s, guard_gaps_fn fn, void *user);

/* Reports only the written routes that get 403 for one of their own patterns, or that make a way
 * around a guard of their host. The texts name no gap. */
void guard_gaps_check_written(struct gap_scope *s, guard_gaps_fn fn, void *user);

/* Reports the first way around a guard of their host that the routes of that service have, and that
 * workers do not close. */
void guard_gaps_check_service(struct gap_scope *s, const char *name, guard_gaps_fn fn, void *user);

/* Checks a namespace or a service. Other kinds have no gaps of their own. */
void guard_gaps_check_resource(const struct model_resource *r, guard_gaps_fn fn, void *user);

/* Like known_mistakes_of_route(), but knows where clients have certificates. */
bool guard_gaps_find_mistake(struct gap_scope *s, const struct model_route *route,
                             struct known_mistake *ret);

#endif
