/* Site replacement: an applied site replaces each stored site with which it shares an address
 * (config/file/sites/site_members.h). A stored site without tags may be the sum of several files, so
 * it loses paths only with --prune, and settings only with --exact. */
#ifndef PROGRAMS_CLI_APPLY_PLAN_SITES_H
#define PROGRAMS_CLI_APPLY_PLAN_SITES_H

#include "programs/cli/client/client.h"

/* The caller sets the first group of members, and zeroes the rest. */
struct plan_sites {
    json_t *body;          /* of the request */
    const json_t *origins; /* of its lists; may be NULL */
    const char *ns;        /* of resources that name none; may be NULL */

    json_t *strays;     /* by "NAMESPACE/NAME": the other stored routes on the sites' addresses */
    json_t *new_guards; /* the routes of the body that guard their pattern for the first time */
    json_t *others;     /* the stored routes of other tagged sites that the body does not list */
    json_t *taken;      /* by "NAMESPACE/TAG": a route of such a site whose name a site uses */
};

void plan_sites_finish(struct plan_sites *p);

/* Makes the body remove the routes, fields and credentials that only the replaced sites have.
 * Reports an error if it cannot find them, or if they need an option that the body lacks. */
enum exit_status plan_sites_close(struct client *c, struct plan_sites *p);

/* Drops the strays that the plan deletes. Reports an error and returns false if another one would
 * bypass a new guard, or if a site would overwrite a route of another that stays. */
bool plan_sites_check(struct plan_sites *p, const json_t *plan);

/* Prints a warning for each remaining stray. */
void plan_sites_warn(const struct plan_sites *p);

#endif
