/* Endpoint selection: picks a healthy endpoint with the service's load-balancing algorithm, and
 * reports the outcome to the passive health checks. A URL from fetchUpstream bypasses both. */
#ifndef PROXY_REQUEST_FORWARD_PROXY_BALANCER_H
#define PROXY_REQUEST_FORWARD_PROXY_BALANCER_H

#include "config/model/policies/policies_variables.h"
#include "proxy/request/proxy_request.h"

/* Step BALANCE: proxy_balancer_first(). Before that it waits for the first answer of service
 * discovery, for at most the connect timeout. */
enum proxy_action proxy_balancer_step(struct proxy_request *r);

/* Replaces r->service if discovery has changed its endpoints since the route was matched. Returns
 * false while discovery or DNS has no answer yet. Call it only before proxy_balancer_first(). */
bool proxy_balancer_refresh(struct proxy_request *r);

/* Picks the endpoint for the first attempt. If none is healthy, it picks among all endpoints, or
 * fails if the service has failFast, or a module has set it for the request. */
enum proxy_action proxy_balancer_first(struct proxy_request *r);

/* Sets attempt.url for a retry, preferring healthy endpoints that were not tried yet. Returns false
 * if the service has failFast and no endpoint is healthy. */
bool proxy_balancer_next(struct proxy_request *r) __attribute__((warn_unused_result));

/* The same among the untried addresses of the current URL. Returns false if there is none. */
bool proxy_balancer_next_address(struct proxy_request *r) __attribute__((warn_unused_result));

/* Excludes the current endpoint from retries after a timeout. Returns false if no endpoint is
 * left. */
bool proxy_balancer_exclude(struct proxy_request *r) __attribute__((warn_unused_result));

/* Counts the attempt as a request in flight, if the algorithm needs that. */
void proxy_balancer_begin(struct proxy_request *r);

/* Undoes that count when the upstream exchange ends or is canceled. Also releases an unused
 * half-open probe, and the attempt's place in the concurrency limits of the service. */
void proxy_balancer_end(struct proxy_request *r);

/* Call it when attempt.up fails before its response head, while it is still attached. If it has
 * connected by name, the failure may then count for one address (proxy_replicas.h). */
void proxy_balancer_locate_failure(struct proxy_request *r);

/* Report the outcome to the passive health checks: attempt.head arrived, or attempt.reset ended the
 * attempt before that. */
void proxy_balancer_on_response(struct proxy_request *r);
void proxy_balancer_on_failure(struct proxy_request *r);

/* Returns the key for consistent hashing: the value of hash_on, or else the client address. */
struct str proxy_balancer_hash_key(const struct proxy_request *r, const struct variable *hash_on);

/* Picks an endpoint of s for a detached request: one that is sent alongside r, such as a mirrored
 * request. It honors the health and the algorithm of s. A detached request does not report to
 * passive health checks, so it uses a half-open endpoint without claiming the probe. Returns NULL
 * if s has no endpoint, or has failFast and no healthy one. */
const struct upstream_url *proxy_balancer_pick_detached(const struct proxy_request *r,
                                                        struct catalog_service *s);

/* Returns the URL to connect to for such a pick: url itself, or a copy with one of its addresses. */
const struct upstream_url *proxy_balancer_address_detached(const struct proxy_request *r,
                                                           const struct catalog_service *s,
                                                           const struct upstream_url *url);

/* A detached request's entry in an endpoint's requests in flight. */
struct proxy_balancer_count {
    bool counted;
    uint32_t slot; /* in node_counts */
};

/* Counts a detached request to url, an endpoint of s, until proxy_balancer_end_detached(). */
struct proxy_balancer_count proxy_balancer_begin_detached(const struct proxy *p,
                                                          const struct catalog_service *s,
                                                          const struct upstream_url *url);
void proxy_balancer_end_detached(const struct proxy *p, struct proxy_balancer_count count);

#endif
