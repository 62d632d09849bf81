/* Gap warnings: reports the guard gaps (state/change/gaps/guard_gaps.h) of a request. Internal to
 * change/. */
#ifndef STATE_CHANGE_VALIDATE_POLICIES_CHANGE_GAPS_H
#define STATE_CHANGE_VALIDATE_POLICIES_CHANGE_GAPS_H

#include "state/change/validate/domains/change_hosts.h"

struct route_index;
struct validation_cache;

/* Adds a problem for a route that would get 403 on its own path, and otherwise warnings. It reads a bounded number of stored resources for each namespace. The
 * configuration file has its own warnings (control/file_sync/init_gaps.h). */
void change_gaps_check(const struct change_hosts_request *r, struct validation_cache *facts,
                       struct route_index *routes, const struct change_server *server);

#endif
