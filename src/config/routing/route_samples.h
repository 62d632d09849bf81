/* Route samples: the routes of one namespace in routers, and sample requests for them. */
#ifndef CONFIG_ROUTING_ROUTE_SAMPLES_H
#define CONFIG_ROUTING_ROUTE_SAMPLES_H

#include "config/model/model.h"
#include "config/routing/router.h"
#include "core/base/buf.h"
#include "core/base/vec.h"
#include "core/codec/http/http_head.h"

enum { ROUTE_SAMPLES_VARIANTS = 4 };

/* The target of a router. */
struct route_samples_route {
    const struct model_route *model;
    struct route_rule *rule; /* may be NULL */
    VEC_OF(struct path_pattern *);
    struct {
        VEC_OF(struct path_pattern *);
    } covers; /* of those patterns, after route_samples_add_guards(); empty without guards */
};

struct route_samples_listener {
    const char *name; /* "": proxy.port */
    struct router *router;
};

struct route_samples {
    struct route_samples_route *routes;
    size_t route_count;
    VEC_OF(struct route_samples_listener);
};

/* One request for a route. The variants fill its wildcards differently. */
struct route_samples_sample {
    const struct route_samples_route *route;
    const struct router *router;
    const struct path_pattern *pattern;
    struct str method;
    struct str host;
    size_t variant;
};

/* Makes room for n routes, which are added one by one, and borrowed. */
void route_samples_init(struct route_samples *s, size_t n);
void route_samples_add(struct route_samples *s, const struct model_route *route);
void route_samples_finish(struct route_samples *s);

/* Marks the paths that the guards of the routes cover (config/routing/guard_cover.h). Call it once. */
void route_samples_add_guards(struct route_samples *s);

/* Returns the number of a route's combinations of listener, path and method. */
size_t route_samples_count(const struct route_samples_route *r);

/* Returns the first variant of one of them. Its host is the route's first, if it has any. */
struct route_samples_sample route_samples_at(struct route_samples *s,
                                             const struct route_samples_route *r, size_t index);

/* Calls fn with the sample's request, unless none can be made. has_regex: the variants cannot stand
 * for all paths of the pattern. */
typedef void (*route_samples_fn)(void *user, const struct route_samples_sample *sample,
                                 const struct router_request *request, bool has_regex);
void route_samples_send(const struct route_samples_sample *s, route_samples_fn fn, void *user);

/* Returns the router of one of the route's listeners. The ports of "proxy" follow the last. */
struct router *route_samples_router(struct route_samples *c, const struct model_route *r,
                                    size_t listener);

/* Returns the router of a listener that serves both routes, or NULL. */
struct router *route_samples_common_router(struct route_samples *s,
                                           const struct route_samples_route *a,
                                           const struct route_samples_route *b);

/* Take a route out of one of its routers, and put it back. */
void route_samples_remove(struct router *router, const struct route_samples_route *r);
void route_samples_restore(struct router *router, struct route_samples_route *r);

/* A request whose method and path the caller sets. It must not move. */
struct route_samples_request {
    struct router_request request;
    struct http_head head; /* its target is only the query: "?a=1&" */
    struct arena arena;
    struct buf target;
};

void route_samples_request_init(struct route_samples_request *r, struct str host);
void route_samples_request_finish(struct route_samples_request *r);

/* Adds what the conditions of both routes need. The first decides where both test one name. */
void route_samples_request_meet(struct route_samples_request *r,
                                const struct route_samples_route *first,
                                const struct route_samples_route *second);

#endif
