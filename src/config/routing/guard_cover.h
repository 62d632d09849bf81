/* Guard cover: a guard belongs to its host and path. This compares the route of a request with each
 * guard that covers the request. Workers, writes and explanations all ask here.
 *
 * Each check returns FOUND if the route lacks a guard, NO_PATH if not, or TOO_COMPLEX. */
#ifndef CONFIG_ROUTING_GUARD_COVER_H
#define CONFIG_ROUTING_GUARD_COVER_H

#include "config/routing/guard_claim.h"

/* The last groups of marks that a route satisfied. Zero it when the route's settings change. */
struct guard_cover_memo {
    struct guard_cover_pass {
        uint64_t serial;
        const struct path_pattern *pattern;
        char method[8];
    } v[4];
    unsigned next;
};

struct guard_cover {
    const struct router *router;
    struct guard_settings (*settings_of)(const void *target); /* of a resolved target */
    struct guard_settings own;                                /* of the request's route */
    struct guard_cover_memo *memo;                            /* of that route; may be NULL */

    /* The result, with ROUTER_FOUND. It is borrowed from the routes. */
    void *guarded; /* the target that has the guard; NULL: the namespace */
    struct restrictions_lack lack;
    struct guard_claim_fix fix;
};

/* For a request that has matched that pattern of the route. */
enum router_result guard_cover_check(struct guard_cover *c, const struct router_request *request,
                                     struct path_pattern *pattern);

/* For a request that a module of the route has changed. m is its match, or NULL if it has none. */
enum router_result guard_cover_check_moved(struct guard_cover *c,
                                           const struct router_request *request,
                                           const struct router_match *m);

/* Another path for which an upstream may take that of a request (config/routing/path_ambiguity.h). */
struct guard_cover_reading {
    const struct router_request *request; /* with that path */
    const struct router_match *match;     /* NULL: none */
    struct str original;                  /* a guard that covers this path too does not count */
    bool only_guards;                     /* see restrictions_guard_spellings() */
};

enum router_result guard_cover_check_reading(struct guard_cover *c,
                                             const struct guard_cover_reading *r);

/* Writes the result: "the auth of route admin, which route upload lacks; repeat it, or set ...".
 * It names no route of another namespace. */
enum { GUARD_COVER_TEXT_SIZE = 768 };
const char *guard_cover_describe(const struct guard_cover *c, char out[GUARD_COVER_TEXT_SIZE]);

#endif
