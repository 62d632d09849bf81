/* Gap check: the state of the checks of one route. A check returns true after it has described its
 * first finding. Private to this folder. */
#ifndef STATE_CHANGE_GAPS_GAP_CHECK_H
#define STATE_CHANGE_GAPS_GAP_CHECK_H

#include "state/change/gaps/gap_scope.h"

enum { GAP_CHECK_TEXT_SIZE = 1100 };

struct gap_check {
    struct gap_scope *scope;
    size_t index;
    const struct model_route *route;
    struct guard_settings settings;
    struct gap_scope_indexes guards; /* near it */

    char field[64];
    char text[GAP_CHECK_TEXT_SIZE];
    struct model_ref other; /* a second route that the text names; without a name: none */
};

/* Records a finding, and returns true. */
bool gap_check_found(struct gap_check *c, const char *field, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds the second route to that finding, and returns true. */
bool gap_check_name_other(struct gap_check *c, const char *ns, const char *route);

/* Returns the settings of a route that has only those of the namespace. */
struct guard_settings gap_check_namespace(const struct gap_check *c);

/* Returns true if the route's tag or its condition on clients says who may use it. */
bool gap_check_is_public(const struct model_route *route);

/* Like gap_check_found(), for an identity header that a route sets. route is NULL for its namespace. */
bool gap_check_found_identity(struct gap_check *c, const char *header, const char *ns,
                              const char *route);

/* Returns true if the route's policies let requests reach a service. */
bool gap_check_forwards(const struct gap_check *c);

/* Returns the first of the names whose header the upstream can get from the client, or NULL. Modules
 * may remove any. */
const char *gap_check_first_passed(const struct gap_check *c, const json_t *names);

#endif
