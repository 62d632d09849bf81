/* Catalog service: one version of a service, shared by reference between the catalog and requests.
 * It is immutable except for the state of its balancer and its cached handles. */
#ifndef CATALOG_CATALOG_SERVICE_H
#define CATALOG_CATALOG_SERVICE_H

#include "base/arena.h"
#include "node/node_health.h"
#include "node/node_series.h"

struct balancer;
struct endpoint_set;
struct model_resource;
struct model_service;
struct node_segment;
struct retry_budget;
struct tls_client_config;
struct upstream_url;

/* Read-only outside the catalog. */
struct catalog_service {
    uint32_t refs;
    struct model_resource *resource;
    const struct model_service *model; /* points into resource */
    struct endpoint_set *endpoints;
    struct arena arena;        /* for urls */
    struct upstream_url *urls; /* the valid endpoints, parsed */
    size_t url_count;
    struct tls_client_config *tls_config;    /* may be NULL */
    struct balancer *balancer;               /* picks an index into urls */
    struct node_health_handle *health;       /* one per URL; NULL without a node segment */
    struct node_health_policy health_policy; /* passive health check settings */
    struct node_series_handle series;        /* per-service statistics */
    struct retry_budget *retry_budget;       /* of this worker */
};

/* Takes ownership of r, a service. Invalid URLs are logged and skipped. node may be NULL, which
 * disables health tracking. */
struct catalog_service *catalog_service_create(struct model_resource *r,
                                               const struct node_segment *node);
struct catalog_service *catalog_service_ref(struct catalog_service *s);
void catalog_service_unref(struct catalog_service *s);

/* Copies the balancer position of old, if both have the same URLs and weights. */
void catalog_service_inherit(struct catalog_service *s, const struct catalog_service *old);

#endif
