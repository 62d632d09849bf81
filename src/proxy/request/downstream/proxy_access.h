/* Server-wide access rules: the client allow list, the allowed hosts and HTTPS redirects. They are
 * compiled once from the configuration and checked before routing. The steps are skipped if there
 * are no rules. */
#ifndef PROXY_REQUEST_DOWNSTREAM_PROXY_ACCESS_H
#define PROXY_REQUEST_DOWNSTREAM_PROXY_ACCESS_H

#include "proxy/request/proxy_request.h"

struct router_request;

/* Compiles the rules. Invalid entries are logged and match nothing. */
void proxy_access_init(struct proxy_access *a, const struct proxy_options *options);
void proxy_access_finish(struct proxy_access *a);

/* Replaces the hosts that are redirected to HTTPS. hosts may be NULL. */
void proxy_access_set_https_hosts(struct proxy_access *a, const struct model_strings *hosts);

/* Step ALLOW_LIST: rejects a client that is not on the allow list with 403. */
enum proxy_action proxy_access_client(struct proxy_request *r);

/* Part of MATCH, for a request with a route and with r->claims. Rejects it if the claims keep it from
 * a route with further guards, because the client could have invented them for that. */
enum proxy_action proxy_access_check_claims(struct proxy_request *r,
                                            const struct router_request *request);

/* Step HOST: rejects a host that is not allowed with 403, or redirects to HTTPS with 307. */
enum proxy_action proxy_access_host(struct proxy_request *r);

/* Step REDIRECT_HTTPS: the same redirect, for a route with redirectHttps. */
enum proxy_action proxy_access_route(struct proxy_request *r);

#endif
