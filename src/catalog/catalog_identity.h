/* Catalog identity: the identity headers that each upstream of a namespace trusts, from the tags of
 * its routes. All routes of the namespace to such an upstream drop the client's. */
#ifndef CATALOG_CATALOG_IDENTITY_H
#define CATALOG_CATALOG_IDENTITY_H

#include "model/model.h"

struct catalog_route;
struct catalog_service;
struct hmap;

/* The owner sets services, and a version above 0. Both maps count the routes for each header. */
struct catalog_identity {
    const struct hmap *services; /* the slots of the namespace */
    json_t *by_service;          /* {"app": {"Remote-User": 2}} */
    json_t *by_endpoint;         /* {"localhost:3000": {"Remote-User": 2}} */
    uint64_t version;            /* rises when a route may have to drop other headers */
};

void catalog_identity_finish(struct catalog_identity *x);

/* Returns the route's part of by_service as a new object, or NULL if it has no such tag. */
json_t *catalog_identity_claims(const struct model_route *route)
    __attribute__((warn_unused_result));

/* sign is 1 for what enters the catalog, and -1 for what leaves it. claims and service may be NULL. */
void catalog_identity_count_claims(struct catalog_identity *x, json_t *claims, int sign);
void catalog_identity_count_service(struct catalog_identity *x,
                                    const struct catalog_service *service, int sign);

/* Returns the headers that the route drops, as the keys of an object, or NULL. It is borrowed until
 * the next update. */
json_t *catalog_identity_dropped(struct catalog_route *r);

#endif
