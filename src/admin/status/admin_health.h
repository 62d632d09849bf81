/* Upstream health: this node's view of the upstreams of a service. */
#ifndef ADMIN_STATUS_ADMIN_HEALTH_H
#define ADMIN_STATUS_ADMIN_HEALTH_H

#include <jansson.h>

struct admin_request;
struct model_service;
struct node_segment;

/* Returns a new {"name", "namespace", "urls", "discovery"}. */
json_t *admin_health_describe(struct node_segment *node, const struct model_service *s);

void admin_health_get(struct admin_request *rq);

/* Lists the health of all services, ordered by name. */
void admin_health_list(struct admin_request *rq);

#endif
