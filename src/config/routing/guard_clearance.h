/* Guard clearance: proves, once for each change of a router's marks, that the plain paths
 * (config/routing/path_readings.h) of a route bypass no guard. Most requests then skip the checks of
 * config/routing/guard_cover.h and config/routing/path_ambiguity.h. It ignores the settings of
 * namespaces. */
#ifndef CONFIG_ROUTING_GUARD_CLEARANCE_H
#define CONFIG_ROUTING_GUARD_CLEARANCE_H

#include "config/routing/guard_cover.h"

enum { GUARD_CLEARANCE_TEXTS_SIZE = 58 };

/* The proof for one pattern, router and host. */
struct guard_clearance_proof {
    uint64_t version; /* router_marks_version() */
    const struct path_pattern *pattern;
    const void *hosts;   /* as in struct router_match */
    uint64_t subfolders; /* the bits of those that may have marks */
    uint32_t folder_len; /* of the pattern */
    bool is_valid; /* no mark in that folder or above it matters, unless texts stands for it */
    bool rewrites; /* the route changes the path, and its host has marks */
    /* Texts in lower case, each with its length before it, and then 0. The remaining marks match only paths that have one. */
    char texts[GUARD_CLEARANCE_TEXTS_SIZE];
};

/* The cached proofs of one route. Discard them when the route's settings change. */
struct guard_clearance {
    struct guard_cover_memo memo;
    uint32_t count;
    uint32_t next;
    struct guard_clearance_proof v[];
};

/* free() frees the result. */
struct guard_clearance *guard_clearance_create(const struct model_route *route);

/* Returns the proof for a match, or NULL. */
static inline const struct guard_clearance_proof *guard_clearance_find(
    const struct guard_clearance *x, uint64_t version, const struct router_match *m)
{
    for (const struct guard_clearance_proof *p = x->v; p < x->v + x->count; p++) {
        if (p->pattern == m->pattern && p->hosts == m->hosts && p->version == version)
            return p;
    }
    return NULL;
}

/* Adds that proof, in place of the oldest. c has the route of the match. */
const struct guard_clearance_proof *guard_clearance_add(struct guard_clearance *x,
                                                        const struct guard_cover *c,
                                                        const struct router_request *request,
                                                        const struct router_match *m);

/* Returns true if a folder of the request's path, below that of the proof, has a mark. */
bool guard_clearance_meets_mark(const struct guard_clearance_proof *p, const struct router *router,
                                const struct router_request *request);

/* Returns true if the path has one of the proof's texts, in any letter case. */
bool guard_clearance_has_text(const struct guard_clearance_proof *p, struct str path);

/* Returns true if the request, whose path is plain, needs neither check. */
static inline bool guard_clearance_holds(const struct guard_clearance_proof *p,
                                         const struct router *router,
                                         const struct router_request *request)
{
    return p->is_valid && (p->texts[0] == 0 || !guard_clearance_has_text(p, request->path)) &&
           (p->subfolders == 0 ||
            (p->subfolders & guarded_paths_bit(str_skip(request->path, p->folder_len))) == 0 ||
            !guard_clearance_meets_mark(p, router, request));
}

#endif
