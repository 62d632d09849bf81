/* Harness route: one route and its modules, in a catalog and proxy of their own. The client is in
 * memory, and so is the upstream unless a real one is requested. */
#ifndef PROGRAMS_RUNTIME_HARNESS_ROUTE_H
#define PROGRAMS_RUNTIME_HARNESS_ROUTE_H

#include "http/mock/exchange_mem.h"
#include "programs/runtime/harness.h"
#include "programs/runtime/sources.h"

/* With harness.is_gateway, only this host is in memory. Policies reach the others. */
#define HARNESS_ROUTE_MEMORY_HOST "echo.invalid"

struct harness_route;

/* Creates a route. fields are a route's admin API fields, without namespace, service and modules;
 * paths and methods default to all. NULL fields mean an internal program, which skips the chain
 * checks of a server. service holds a service's fields; NULL: no service. modules are compiled, in
 * the route's order. real connects to real upstreams. Returns NULL and adds problems on failure. */
struct harness_route *harness_route_create(struct harness *s, const json_t *fields,
                                           const json_t *service, const struct source_list *modules,
                                           bool real, struct model_problems *problems);

/* Adds services that modules may choose: an array of their fields, or NULL. Returns false and adds
 * problems on failure. */
bool harness_route_add_services(struct harness_route *r, const json_t *services,
                                struct model_problems *problems)
    __attribute__((warn_unused_result));

/* Gives the namespace these fields, which may be NULL. Returns false and adds problems on failure. */
bool harness_route_set_namespace(struct harness_route *r, const json_t *fields,
                                 struct model_problems *problems)
    __attribute__((warn_unused_result));

/* Lets ctx.fetchRoute() of r's modules reach target, which must outlive r. */
void harness_route_add_target(struct harness_route *r, struct harness_route *target);

/* Destroys the route and drops requests in progress. Accepts NULL. */
void harness_route_destroy(struct harness_route *r);

/* Submits a request with its complete body, from the client address. Copies head, which may need at
 * most 256 KiB. The route owns the result until harness_route_release(). */
struct exchange *harness_route_request(struct harness_route *r, const struct http_head *head,
                                       struct str body, const char *address);

/* Releases a request in any state, as if its client had disconnected. */
void harness_route_release(struct harness_route *r, struct exchange *x);

/* Stops logging failures. */
void harness_route_silence(struct harness_route *r);

/* Returns the reason why the request failed or its response was aborted. Returns NULL if it was
 * not, or if the peer aborted it. Valid until the request is released. */
const char *harness_route_error(const struct harness_route *r, const struct exchange *x);

/* Delivers all pending in-memory events. Returns false if there were none. */
bool harness_route_pump(struct harness_route *r);

/* Returns true if the response is complete or aborted. */
bool harness_route_is_done(const struct exchange *x);

/* Returns the next in-memory upstream exchange whose request is complete, or NULL. Respond as in
 * http/mock/exchange_mem.h, unless it has ended meanwhile (x->done). */
struct exchange *harness_route_next_upstream(struct harness_route *r);

/* Links the modules for a request with that head. Returns false and fills e on failure; every such
 * request would get a 500. Also returns true if the route does not match. */
bool harness_route_link(struct harness_route *r, const struct http_head *head, struct err *e);

/* Returns true if a module or upstream has failed in any request so far. */
bool harness_route_failed(const struct harness_route *r);

/* Adds modules that the route does not list, for its policies. */
void harness_route_add_modules(struct harness_route *r, const struct source_list *modules);

#endif
