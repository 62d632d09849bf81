/* Gap probes: search for a request that shows how a route relates to a guarded one. The real router
 * confirms each result. */
#ifndef STATE_CHANGE_GAPS_GAP_PROBE_H
#define STATE_CHANGE_GAPS_GAP_PROBE_H

#include "config/routing/guard_cover.h"
#include "state/change/gaps/gap_scope.h"

enum { GAP_PROBE_TEXT_SIZE = 256 };

struct gap_probe {
    struct gap_scope *scope;
    size_t guarded; /* indexes in the scope */
    size_t other;

    /* Results: */
    char request[GAP_PROBE_TEXT_SIZE]; /* "GET app.example.com/admin/upload" */
    char path[GAP_PROBE_TEXT_SIZE];    /* the guarded route's path for the same resource */
    char lack[GUARD_COVER_TEXT_SIZE];  /* guard_cover_describe() */
    bool is_closed;                    /* workers reject the rewritten request */
};

/* Returns true if each sample for one pattern of the other route gets 403. The guarded route selects
 * the host and the listener; it is the other one itself for the guards of the namespace. */
bool gap_probe_closes_pattern(struct gap_probe *p);

/* Finds any request of the other route that the guarded one covers, and that gets 403. */
bool gap_probe_closes_any(struct gap_probe *p);

/* Finds a request that the other sends to an upstream path or file of the guarded route. */
bool gap_probe_rewritten(struct gap_probe *p);

/* Returns the route for the remaining paths of the host that both serve, or NULL. */
const struct model_route *gap_probe_catch_all(struct gap_probe *p);

#endif
