/* Route guards: what keeps anonymous clients out of a route. These are the guards that its policies
 * report (restrictions_names()), and mTLS if every way to the route requires it. */
#ifndef CONTROL_ADMIN_DIAGNOSE_ROUTE_GUARDS_H
#define CONTROL_ADMIN_DIAGNOSE_ROUTE_GUARDS_H

#include "state/change/gaps/mtls_hosts.h"

struct store_read;

/* Caches the last namespace, so pass routes in the order of the store. Set read, and zero the
 * rest. */
struct route_guards {
    struct store_read *read;
    json_t *namespace; /* {"name", "policies"} */
    struct mtls_hosts hosts;
    json_t *listeners; /* by name: whether it requires mTLS; null if the domains decide */
};

void route_guards_finish(struct route_guards *g);

/* Returns a new array of names. route needs only policies, guards, hosts, when, tags and default_ports. listeners may be
 * NULL. */
json_t *route_guards_of(struct route_guards *g, struct str ns, const struct model_route *route,
                        const json_t *listeners);

/* Returns a stored resource as a new JSON value, or NULL. It is faster than decoding it. */
json_t *route_guards_read(struct store_read *read, const struct model_ref *ref);

#endif
