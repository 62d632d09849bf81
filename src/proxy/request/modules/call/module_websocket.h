/* WebSockets of modules: gives them the client's connection, and the upstream's after its 101. A
 * request whose modules take neither keeps the byte tunnel (proxy/request/forward/proxy_tunnel.h).
 *
 * The request and its run last as long as the client's connection. That closes with 1012 when the
 * worker drains, or when the route no longer runs the request's program (module_restart.h). */
#ifndef PROXY_REQUEST_MODULES_CALL_MODULE_WEBSOCKET_H
#define PROXY_REQUEST_MODULES_CALL_MODULE_WEBSOCKET_H

#include "proxy/request/proxy_request.h"

/* script_stream_ops.connect_websocket and report_websocket */
const char *module_websocket_connect(void *user, enum script_side side, struct websocket *ws);
void module_websocket_report(void *user, const char *error);

/* Returns true if a module has a connection for the client. Requires r->modules. */
bool module_websocket_has_client(const struct proxy_request *r);

/* Makes r->response.head the 101 of that connection, with these headers. Fails the request unless
 * it is a valid handshake. */
enum proxy_action module_websocket_accept(struct proxy_request *r, struct http_headers headers);

/* Connects the module to the client, after that head was sent. */
void module_websocket_open(struct proxy_request *r);

/* Step RELAY of such a request: handles the idle timeout. */
enum proxy_action module_websocket_relay(struct proxy_request *r);

/* Closes the open connection with 1008. No further message passes in either direction. */
void module_websocket_revoke(struct proxy_request *r, struct str reason);

/* Describes the client's connection for a trace. Returns false if a is full. */
bool module_websocket_describe(const struct proxy_request *r, struct arena *a, struct str *ret)
    __attribute__((warn_unused_result));

/* Ends the request's use of both connections. Requires r->modules->websocket. */
void module_websocket_finish(struct proxy_request *r);

#endif
