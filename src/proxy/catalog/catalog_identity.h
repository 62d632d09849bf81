/* Catalog identity: the identity headers that each upstream of a namespace trusts, from the tags and
 * policies of its routes. All routes of the namespace to such an upstream drop the client's. */
#ifndef PROXY_CATALOG_CATALOG_IDENTITY_H
#define PROXY_CATALOG_CATALOG_IDENTITY_H

#include "config/model/model.h"

struct catalog;
struct catalog_route;
struct catalog_service;

/* The owner sets catalog, ns, and a version above 0. The maps count the routes for each header. */
struct catalog_identity {
    const struct catalog *catalog;
    const char *ns;
    json_t *by_name;     /* {"Remote-User": 2} */
    json_t *by_service;  /* {"app": {"Remote-User": 2}} */
    json_t *by_endpoint; /* {"localhost:3000": {"Remote-User": 2}} */
    uint64_t version;    /* rises when a route may have to drop other headers */
};

void catalog_identity_finish(struct catalog_identity *x);

/* Returns the route's part of by_service as a new object, or NULL if it claims no header. */
json_t *catalog_identity_claims(const struct model_route *route)
    __attribute__((warn_unused_result));

/* sign is 1 for a route that enters the catalog, and -1 for one that leaves it. claims may be NULL. */
void catalog_identity_count_claims(struct catalog_identity *x, json_t *claims, int sign);

/* Call it with -1 before a service changes, and with 1 afterwards. name is as the routes spell it. */
void catalog_identity_count_service(struct catalog_identity *x, const char *name, int sign);

/* Returns the headers that the route drops, as the keys of an object, or NULL. It is borrowed until
 * the next update. */
json_t *catalog_identity_dropped(struct catalog_route *r);

/* Returns an opaque value for the headers that the route's modules get from the client, although
 * another upstream trusts them; or NULL. It is borrowed too. A reference may outlive the catalog. */
json_t *catalog_identity_exposed(struct catalog_route *r);

/* Returns those headers, as the keys of a borrowed object. */
json_t *catalog_identity_names(const json_t *exposed);

/* An upstream that a module chose. */
struct catalog_identity_target {
    const struct catalog_service *service; /* NULL: url */
    const char *service_name;
    struct str url;
    bool is_fetch; /* the headers policy does not apply */
};

/* Returns true if the target trusts that exposed header, and would get it. */
bool catalog_identity_is_forgeable(const json_t *exposed, const struct catalog_identity_target *to,
                                   const char *name);

#endif
