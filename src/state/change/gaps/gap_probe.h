/* Gap probes: search for a request that passes a guarded route through another. The real router
 * confirms each result. */
#ifndef STATE_CHANGE_GAPS_GAP_PROBE_H
#define STATE_CHANGE_GAPS_GAP_PROBE_H

#include "state/change/gaps/gap_scope.h"

enum { GAP_PROBE_TEXT_SIZE = 256 };

struct gap_probe {
    struct gap_scope *scope;
    size_t guarded; /* indexes in the scope */
    size_t other;
    /* Returns true if a route that ranks between the two lacks the guard as well. */
    bool (*lacks_too)(struct gap_probe *p, size_t index);

    /* Results: */
    char request[GAP_PROBE_TEXT_SIZE]; /* "GET app.example.com/admin/upload" */
    char path
        [GAP_PROBE_TEXT_SIZE]; /* the guarded route's pattern, or its path for the same resource */
};

static inline const struct model_route *gap_probe_guarded(const struct gap_probe *p)
{
    return p->scope->v[p->guarded].model;
}

static inline const struct model_route *gap_probe_other(const struct gap_probe *p)
{
    return p->scope->v[p->other].model;
}

/* Finds a request of the guarded route that the other takes. */
bool gap_probe_taken(struct gap_probe *p);

/* Finds a request that the other sends to an upstream path or file of the guarded route. */
bool gap_probe_rewritten(struct gap_probe *p);

/* Sets other to the route that gets one path of the guarded route, with that method and without its
 * conditions. */
bool gap_probe_fallback(struct gap_probe *p, size_t path, const char *method,
                        bool *is_same_pattern);

/* Returns true if a request for the route's host, path and method can miss it. */
bool gap_probe_has_conditions(const struct model_route *route);

/* Finds a request for a guarded path that the other gets: with that method, unless it lists that for
 * the same pattern; or, if method is NULL, without the guarded route's conditions. */
bool gap_probe_missed(struct gap_probe *p, const char *method);

/* Returns the route for the remaining paths of the host that both serve, or NULL. */
const struct model_route *gap_probe_catch_all(struct gap_probe *p);

/* Returns true if the other's patterns seem to lie within those of the guarded route. */
bool gap_probe_is_within(struct gap_probe *p);

#endif
