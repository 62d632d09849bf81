/* Offline link: connects the worker or the control process of an offline gateway to its owner. The
 * messages are those of proxy/simulation/test_traffic.h. There is one link per process, until it is
 * killed.
 *
 * "request" also has "id", and may have:
 *   admin    true: it is for the admin API
 *   secure, port, caller   see programs/server/worker/worker_offline.h
 *   probe    true: a tunnel or an event stream is aborted after its head
 *   length   a Content-Length without a body; the request is aborted when the body is read
 * "response" also has "trace". "upstream" also has "address", and "kind": service, mirror or fetch.
 * "cancel" aborts all exchanges, and is confirmed by "canceled". */
#ifndef PROGRAMS_SERVER_OFFLINE_OFFLINE_LINK_H
#define PROGRAMS_SERVER_OFFLINE_OFFLINE_LINK_H

#include <jansson.h>

#include "http/exchange.h"

struct loop;

/* Handles x like a request from the network. Returns NULL, or why it could not have arrived. */
typedef const char *(*offline_link_fn)(void *user, struct exchange *x, const json_t *request);

/* Call it before any HTTP client is used. Exits if the owner is gone. */
void offline_link_open(struct loop *loop, offline_link_fn handle, void *user);

/* Tells the owner that requests may come. */
void offline_link_announce(bool is_admin, const char *store_dir);

/* Returns a member of the open request from that address, and port unless it is 0; or "". */
struct str offline_link_find(struct str address, uint16_t port, const char *member);

/* Attaches a trace to the response of x. Ignores subrequests. */
void offline_link_set_trace(const struct exchange *x, struct str json);

#endif
