/* gRPC health check: one call of grpc.health.v1.Health/Check, over HTTP/2. Only the status SERVING
 * with grpc-status 0 is a success. */
#ifndef PROXY_UPSTREAM_HEALTH_HEALTH_GRPC_H
#define PROXY_UPSTREAM_HEALTH_HEALTH_GRPC_H

#include "http/client/buffered_request.h"

struct model_service;
struct upstream_url;

struct health_grpc_options {
    struct http_client *client; /* borrowed during the start, like all pointers but user */
    const struct model_service *service;
    const struct upstream_url *url;
    struct tls_client_config *tls_config; /* may be NULL */
    /* Called once, from the loop, unless the check is canceled. why explains a failure, and code
     * is from endpoint_error_code(). */
    void (*done)(void *user, bool ok, const char *code, const char *why);
    void *user;
};

struct health_grpc;

/* Starts a check, without a deadline. It is freed before done is called. */
struct health_grpc *health_grpc_start(const struct health_grpc_options *options);

/* Accepts NULL. */
void health_grpc_cancel(struct health_grpc *g);

#endif
