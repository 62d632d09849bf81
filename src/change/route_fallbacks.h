/* Route fallbacks: finds the route that gets the requests for a route's path when that route's
 * methods or conditions do not match. It knows the same pattern, and wildcards at a "/" above it. */
#ifndef CHANGE_ROUTE_FALLBACKS_H
#define CHANGE_ROUTE_FALLBACKS_H

#include "model/model.h"

/* A zeroed struct is empty. The members are private. */
struct route_fallbacks {
    json_t *by_path; /* arrays of indexes, by canonical pattern */
    VEC_OF(const struct model_route *);
};

/* Borrows the route. One with conditions is ignored. */
void route_fallbacks_add(struct route_fallbacks *f, const struct model_route *route);
void route_fallbacks_finish(struct route_fallbacks *f);

/* Returns a new array of the canonical patterns that match all that path matches, the most specific
 * first. The first is path's own. The array is empty for a regular expression. */
json_t *route_fallbacks_patterns(const char *path) __attribute__((warn_unused_result));

struct route_fallbacks_match {
    const struct model_route *route; /* NULL: none */
    bool is_explicit;                /* it has the first pattern, and lists the method */
};

/* Returns the winner for a request with the method on one of route's hosts and listeners. */
struct route_fallbacks_match route_fallbacks_find(const struct route_fallbacks *f,
                                                  const struct model_route *route,
                                                  const json_t *patterns, const char *method);

/* Returns true if the route's methods have exactly that entry. */
bool route_fallbacks_lists(const struct model_route *route, const char *method);

#endif
