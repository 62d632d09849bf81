/* Gap scope: the resources of one namespace that the gap checks read. */
#ifndef STATE_CHANGE_GAPS_GAP_SCOPE_H
#define STATE_CHANGE_GAPS_GAP_SCOPE_H

#include "config/model/policies/guard_settings.h"
#include "config/routing/route_samples.h"
#include "state/change/change_server.h"
#include "state/change/gaps/gap_terms.h"
#include "state/change/gaps/mtls_hosts.h"

struct store_read;

/* The inputs of a check. A change runs only the checks that it can affect. */
enum gap_scope_input {
    GAP_SCOPE_RESOURCE = 1,
    GAP_SCOPE_NAMESPACE = 2,
    GAP_SCOPE_DOMAINS = 4,
    GAP_SCOPE_SERVICE = 8,
    GAP_SCOPE_ALL = 15,
};

struct gap_scope_route {
    const struct model_route *model;
    unsigned inputs;              /* those that have changed; 0: it is only a neighbor */
    const char *path;             /* in its request, such as "routes[3]"; or NULL */
    struct gap_terms_route terms; /* the result of gap_terms_classify(); zero until it is needed */
};

struct gap_scope_posting {
    uint32_t term;
    uint32_t route;
};

struct gap_scope {
    /* The owner sets these, which are borrowed, and adds the routes and the domains. */
    const struct model_namespace *ns; /* NULL: not declared */
    struct store_read *read;
    /* Returns the resource that a request puts in place of the stored one, a cached one, or NULL. May be NULL. */
    const struct model_resource *(*find_decoded)(void *user, const struct model_ref *ref);
    void *user;
    struct change_server server;
    json_t *claims;     /* see gap_claims.h; may be NULL */
    bool is_exhaustive; /* no work limit; only the paths make routes neighbors */
    VEC_OF(struct gap_scope_route);

    char mtls_domain[MODEL_NAME_MAX + 1]; /* one that requires a client certificate, or "" */
    char open_domain[MODEL_NAME_MAX + 1]; /* one that does not, or "" */
    struct mtls_hosts hosts;
    size_t searches; /* for sample requests, so far */

    /* Private, and built on first use: */
    json_t *facts;
    struct {
        char service[MODEL_NAME_MAX + 1];
        json_t *endpoints;
    } recent[2]; /* the last two results of gap_scope_endpoints() */
    struct {
        VEC_OF(struct model_resource *); /* NULL: it does not exist */
        json_t *positions;               /* by name */
    } fallbacks;                         /* stored routes, for gap_scope_target() */
    struct route_samples samples;
    struct {
        VEC_OF(struct gap_scope_posting);
        bool is_built;
        bool has_changed;
    } guards;
};

void gap_scope_finish(struct gap_scope *s);

/* Returns true if the route's settings have changed, those that it inherits, or its service. */
static inline bool gap_scope_is_changed(const struct gap_scope *s, size_t index)
{
    return (s->v[index].inputs & (GAP_SCOPE_RESOURCE | GAP_SCOPE_NAMESPACE | GAP_SCOPE_SERVICE)) !=
           0;
}

/* Add a domain to the scope. text is its stored JSON, and is borrowed. */
void gap_scope_add_domain(struct gap_scope *s, const struct model_domain *d);
void gap_scope_add_stored_domain(struct gap_scope *s, struct str name, struct str text);

/* Returns the endpoints of a route's service as a borrowed object: "localhost:3000" has the path of
 * its URL. A service without URLs, or of another namespace, is its own endpoint. */
json_t *gap_scope_endpoints(struct gap_scope *s, const char *ns, const char *service);

/* The same for a service of any namespace. */
json_t *gap_scope_service_endpoints(struct gap_scope *s, const struct model_ref *service);

/* Returns these bits for a module that is not built in. */
enum gap_scope_module {
    GAP_SCOPE_PROGRAM = 2,
    GAP_SCOPE_CHOOSES_SERVICE = 4,
    GAP_SCOPE_WORKER = 8,
    GAP_SCOPE_RESPONDS = 16 /* it is known to be a program, or to have a requestHandler */
};
unsigned gap_scope_module(struct gap_scope *s, const char *ns, const char *name);

/* Returns the route whose service or folder gets the requests of a route: its fallback route, unless
 * one of its modules responds, or else itself. */
const struct model_route *gap_scope_target(struct gap_scope *s, const struct model_route *route);

/* Returns gap_terms_classify() of a route. The second also reads the namespace and the service. */
struct gap_terms_route gap_scope_terms(struct gap_scope *s, size_t index);
struct gap_terms_route gap_scope_classify(struct gap_scope *s, size_t index);

/* --- after the last route was added --- */

/* Returns the routers. Their routes have the same indexes. */
struct route_samples *gap_scope_samples(struct gap_scope *s);

struct gap_scope_indexes {
    VEC_OF(size_t);
};

/* Returns the guarded routes near a route, where one of the two has changed. The caller finishes the
 * result. Unless the scope is exhaustive, its size is bounded, so that the work for all routes is linear. */
struct gap_scope_indexes gap_scope_guards_near(struct gap_scope *s, size_t index);

#endif
