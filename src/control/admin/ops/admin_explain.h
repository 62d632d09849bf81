/* Route explanation: which route would serve a request, and why the others would not. */
#ifndef CONTROL_ADMIN_OPS_ADMIN_EXPLAIN_H
#define CONTROL_ADMIN_OPS_ADMIN_EXPLAIN_H

#include <jansson.h>

struct admin_request;

/* POST {"url", "method", "headers"}. The caller must be a viewer of the URL's namespace. */
void admin_explain_post(struct admin_request *rq);

/* run is borrowed, and so is why: a sentence, or NULL if the request reaches the route. */
typedef void (*admin_explain_test_fn)(struct admin_request *rq, const json_t *run, const char *why);

/* Finds out whether a client's request like that of run, the body of a module-run, would reach its
 * route. Calls done, unless the client is gone or has received an error. */
void admin_explain_test(struct admin_request *rq, json_t *run, admin_explain_test_fn done);

#endif
