/* Early response: the response of the respond or redirect policy. If the namespace has modules, it
 * is held while their requestModifiers run. The request still skips route limits, authentication
 * and the route's own modules. */
#ifndef PROXY_DOWNSTREAM_EARLY_RESPONSE_H
#define PROXY_DOWNSTREAM_EARLY_RESPONSE_H

#include "proxy/proxy_request.h"

/* Sends the response, or holds it and jumps to LINK_PROGRAM. The headers and the body must last as
 * long as the request. */
enum proxy_action early_response_send(struct proxy_request *r, uint16_t status,
                                      const struct http_headers *headers, struct str body);

/* Step RELEASE_RESPONSE: sends the held response, with the headers that modules have set. */
enum proxy_action early_response_release(struct proxy_request *r);

#endif
