/* Guard gaps: valid configurations in which a guard or a limit lets more through than it seems to.
 * A write warns about them, and doctor lists them. The checks read nothing but their arguments.
 * docs/reference/guard-gaps.md has a row for each. */
#ifndef CHANGE_GUARD_GAPS_H
#define CHANGE_GUARD_GAPS_H

#include "change/route_fallbacks.h"

/* What a check reads. A change runs only the checks that it can affect. */
enum guard_gaps_input {
    GUARD_GAPS_RESOURCE = 1,
    GUARD_GAPS_NAMESPACE = 2,
    GUARD_GAPS_DOMAINS = 4,
    GUARD_GAPS_ROUTES = 8,
    GUARD_GAPS_ALL = 15,
};

/* text is valid during the call. It ends with the name of the gap. */
typedef void (*guard_gaps_fn)(void *user, const char *field, const char *text);

/* The surroundings of the resources of one namespace. Zero it first. */
struct guard_gaps_scope {
    const json_t *policies;               /* of the namespace; borrowed; may be NULL */
    struct model_strings modules;         /* likewise; may be empty */
    char mtls_domain[MODEL_NAME_MAX + 1]; /* one that requires a client certificate, or "" */
    char open_domain[MODEL_NAME_MAX + 1]; /* one that does not, or "" */
    struct route_fallbacks routes;        /* the owner finishes it */
};

/* Add a domain to the scope. text is its stored JSON. */
void guard_gaps_add_domain(struct guard_gaps_scope *s, const struct model_domain *d);
void guard_gaps_add_stored_domain(struct guard_gaps_scope *s, struct str name, struct str text);

/* Returns true if the checks of the route read the scope's routes. */
bool guard_gaps_needs_routes(const struct guard_gaps_scope *s, const struct model_route *route);

/* Runs the checks that read one of the inputs. */
void guard_gaps_check_route(const struct guard_gaps_scope *s, const struct model_route *route,
                            unsigned inputs, guard_gaps_fn fn, void *user);

/* Checks a namespace or a service. Other kinds have no gaps of their own. */
void guard_gaps_check_resource(const struct model_resource *r, guard_gaps_fn fn, void *user);

/* Checks a namespace in which an account has these roles. */
void guard_gaps_check_team(const struct model_namespace *ns, const json_t *roles, guard_gaps_fn fn,
                           void *user);

#endif
