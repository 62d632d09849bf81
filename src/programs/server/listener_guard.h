/* Listener guard: the gateway's own listeners that modules and services may not connect to.
 *
 * Modules cannot reach the admin API unless admin.allow_modules is set. Services cannot while it has
 * no login, because their connections belong to the server's user, who is an admin.
 *
 * The health port requires no credential, so it is closed to modules while it serves the metrics of
 * all namespaces. With admin.auth_method it is also closed to services, because any editor can
 * create one. */
#ifndef PROGRAMS_SERVER_LISTENER_GUARD_H
#define PROGRAMS_SERVER_LISTENER_GUARD_H

#include <jansson.h>

#include "http/protected_listener.h"

struct launch;

/* Must not be moved: its members point at each other. */
struct listener_guard {
    struct protected_listener admin; /* head of the list that is closed to modules */
    struct protected_listener metrics;
    struct protected_listener for_services; /* head of the list that is closed to services */
};

void listener_guard_init(struct listener_guard *g, const struct launch *l);
void listener_guard_finish(struct listener_guard *g);

/* Returns the listeners that are closed to modules, as a new array of "ADDRESS:PORT". */
json_t *listener_guard_list(const struct launch *l);

#endif
