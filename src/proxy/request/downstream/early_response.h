/* Early response: the response of the respond or redirect policy. It is held until the request has
 * passed the route's modules, other than those of policies. On a route with a guard, it also waits
 * for route limits and authentication. */
#ifndef PROXY_REQUEST_DOWNSTREAM_EARLY_RESPONSE_H
#define PROXY_REQUEST_DOWNSTREAM_EARLY_RESPONSE_H

#include "proxy/request/proxy_request.h"

/* Sends the response, or holds it and jumps to HOLD_RESPONSE. The headers must last as long as
 * the request, and the body as long as its policy. */
enum proxy_action early_response_send(struct proxy_request *r, uint16_t status,
                                      const struct http_headers *headers, struct str body);

/* The same for a redirect to HTTPS. It waits for no guard and no module of the route, or clients would send their credentials
 * over plain HTTP. */
enum proxy_action early_response_send_upgrade(struct proxy_request *r, uint16_t status,
                                              const struct http_headers *headers);

/* Step HOLD_RESPONSE: jumps to the first step that a held response waits for. */
enum proxy_action early_response_hold(struct proxy_request *r);

/* Step RELEASE_RESPONSE: starts the way back for the held response. */
enum proxy_action early_response_release(struct proxy_request *r);

#endif
