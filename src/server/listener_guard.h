/* Listener guard: the gateway's own listeners that modules and services may not connect to.
 *
 * Modules stay away from the admin API unless admin.allow_modules is set. The health port asks for
 * no credential, so while it serves the metrics of all namespaces it is closed to modules. With
 * admin.auth_method it is closed to services too, which any editor can make.
 */
#ifndef SERVER_LISTENER_GUARD_H
#define SERVER_LISTENER_GUARD_H

#include <jansson.h>

#include "http/own_listener.h"

struct launch;

/* Must not be moved: its members point at each other. */
struct listener_guard {
    struct own_listener admin; /* followed by metrics: all that is closed to modules */
    struct own_listener metrics;
    const struct own_listener *of_services; /* NULL: nothing is closed to them */
};

void listener_guard_init(struct listener_guard *g, const struct launch *l);
void listener_guard_finish(struct listener_guard *g);

/* The listeners that modules may not reach, as a new array of "ADDRESS:PORT". */
json_t *listener_guard_list(const struct launch *l);

#endif
