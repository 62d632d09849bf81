/* Client response: the way back. A route's response passes the modules that await it, and leaves
 * through step SEND_HEAD. The upstream's gets there by the order of the steps, and every other by
 * proxy_response_begin(). */
#ifndef PROXY_REQUEST_DOWNSTREAM_PROXY_RESPONSE_H
#define PROXY_REQUEST_DOWNSTREAM_PROXY_RESPONSE_H

#include "proxy/request/proxy_request.h"

/* Step UPSTREAM_HEAD: validates the upstream's response head and rewrites its redirects. */
enum proxy_action proxy_response_head(struct proxy_request *r);

/* Starts the way back for r->response.head and the body in that source. If modules await it, they
 * get a copy of the head, and of a body in memory. PROXY_NEXT is only for a file: the head is sent,
 * and the caller sends the body. */
enum proxy_action proxy_response_begin(struct proxy_request *r, enum proxy_responder responder,
                                       enum proxy_source source);

/* The same for a short response that a policy makes. If no module awaits it, it is sent at once. */
enum proxy_action proxy_response_from_gateway(struct proxy_request *r, uint16_t status,
                                              const struct http_headers *own, struct str body);

/* Step SEND_HEAD: applies the response header rules, starts the filters and sends response.head. */
enum proxy_action proxy_response_send_head(struct proxy_request *r);

/* Step RELAY: streams the bodies in both directions. */
enum proxy_action proxy_response_relay(struct proxy_request *r);

/* Step MODULE_RESPONSE: starts the way back for a response that a module generated. */
enum proxy_action proxy_response_from_module(struct proxy_request *r);

/* Step SEND_FILE: sends a file that modules have left unread. */
enum proxy_action proxy_response_send_file(struct proxy_request *r);

/* Step SEND_BODY: sends response.body as the client's send window allows. */
enum proxy_action proxy_response_send_body(struct proxy_request *r);

/* Sends a complete response of the gateway past all modules. type may be empty. */
enum proxy_action proxy_response_send_local(struct proxy_request *r, uint16_t status,
                                            struct http_headers *headers, struct str type,
                                            struct str body);

/* Step ERROR: ends the work on a failed request. Aborts if a response head was already sent. */
enum proxy_action proxy_response_error(struct proxy_request *r);

/* Builds the headers that describe r->failure. Returns false at the arena's limit. */
bool proxy_response_error_headers(struct proxy_request *r, struct http_headers *ret)
    __attribute__((warn_unused_result));

/* Step SEND_ERROR: sends r->failure as a JSON or gRPC error. */
enum proxy_action proxy_response_send_error(struct proxy_request *r);

#endif
