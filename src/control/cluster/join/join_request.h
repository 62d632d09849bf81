/* Join request: posts to a member's admin API and parses the response. */
#ifndef CONTROL_CLUSTER_JOIN_JOIN_REQUEST_H
#define CONTROL_CLUSTER_JOIN_JOIN_REQUEST_H

#include <jansson.h>

#include "core/base/err.h"

struct join_request;
struct http_client;
struct loop;

/* response is the "data" member, borrowed; if it is NULL, e has the reason. The request is freed
 * after this callback. */
typedef void (*join_request_fn)(void *user, const json_t *response, const struct err *e);

/* address is "host:port", or an HTTP or HTTPS URL. done is called from the loop within three
 * seconds. Never returns NULL. */
struct join_request *join_request_start(struct loop *loop, struct http_client *client,
                                        const char *address, const json_t *body,
                                        join_request_fn done, void *user);
void join_request_cancel(struct join_request *a); /* a may be NULL */

/* Returns the HTTP status of the response, or 0 if there is none. For use in the callback. */
unsigned join_request_status(const struct join_request *a);

#endif
