/* Inherited credentials: a request of ctx.fetchRoute() carries the credential that the client sent,
 * including what policies hide from modules. The target route verifies it like any other. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_CREDENTIAL_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_CREDENTIAL_H

#include "proxy/request/proxy_request.h"

/* Adds the credentials of parent to head, the request of r, whose route is known. What the module
 * has set takes precedence. The result borrows from parent. Returns false if the arena is full. */
bool module_credential_inherit(struct proxy_request *r, struct http_head *head,
                               const struct http_head *parent) __attribute__((warn_unused_result));

/* script_stream_ops.remove_credentials: removes Authorization, Cookie, and the headers and query
 * parameters from which the route's policies read a credential. */
bool module_credential_remove(void *request);

/* The same for r->headers and r->query, before modules run. */
bool module_credential_hide(struct proxy_request *r) __attribute__((warn_unused_result));

/* script_stream_ops.hide_client. */
void module_credential_hide_client(void *request);

#endif
