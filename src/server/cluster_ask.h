/* Sends a question to the admin API of a member, and reads what it answers. */
#ifndef SERVER_CLUSTER_ASK_H
#define SERVER_CLUSTER_ASK_H

#include <jansson.h>

#include "base/err.h"

struct cluster_ask;
struct http_client;
struct loop;

/* answer: what is under "data", borrowed; NULL: e says why there is none. The question is over then. */
typedef void (*cluster_ask_fn)(void *user, const json_t *answer, const struct err *e);

/* address: "host:port", or an http or https URL. Comes from the loop, within three seconds. Never NULL. */
struct cluster_ask *cluster_ask_start(struct loop *loop, struct http_client *client,
                                      const char *address, const json_t *question,
                                      cluster_ask_fn done, void *user);
void cluster_ask_cancel(struct cluster_ask *a); /* a may be NULL */

#endif
