/* Path ambiguity: finds the route whose guards a request would bypass, if what it gets is at another
 * path than the one that was routed (docs/internals/design/routing.md). */
#ifndef CONFIG_ROUTING_PATH_AMBIGUITY_H
#define CONFIG_ROUTING_PATH_AMBIGUITY_H

#include "config/model/policies/guard_settings.h"
#include "config/routing/router.h"

struct guard_cover;

/* Bit flags: the readings that the configuration adds. */
enum path_ambiguity_option {
    PATH_AMBIGUITY_CASE = 1,
    PATH_AMBIGUITY_TRAILING_SLASH = 2,
    PATH_AMBIGUITY_ALL = PATH_AMBIGUITY_CASE | PATH_AMBIGUITY_TRAILING_SLASH,
};

struct path_ambiguity {
    const struct router *router;
    const struct router_request *request;
    void *target; /* the request's route */
    unsigned options;
    /* Returns true if target has every guard of the other route. */
    bool (*covers)(struct path_ambiguity *a, void *other);
    /* For the guards that cover a reading. Required if the router has marks. */
    struct guard_cover *cover;
    void *user;

    /* During covers: the path that selects the other route, and its match. */
    struct str reading;
    const struct router_match *match;
    const void *redirector; /* the last route whose redirect has the request as its target */

    void *bypassed; /* the result, with ROUTER_FOUND */
};

/* For covers: guard_settings_cover(), except that a redirect does not guard its own target. */
bool path_ambiguity_covers(struct path_ambiguity *a, struct guard_settings own,
                           struct guard_settings other);

/* Tries each reading of the request's path (config/routing/path_readings.h). m is the request's
 * match, and own has the settings of its route. Returns FOUND, NO_PATH if no guard is bypassed, or
 * TOO_COMPLEX. */
enum router_result path_ambiguity_check(struct path_ambiguity *a, const struct router_match *m,
                                        struct guard_settings own);

/* The same for one normalized path, which the request gets in place of its own. */
enum router_result path_ambiguity_check_at(struct path_ambiguity *a, struct str path);

#endif
