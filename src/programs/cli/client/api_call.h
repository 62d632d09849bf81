/* Checked API calls: requests that must succeed. Error responses are reported with a hint. */
#ifndef PROGRAMS_CLI_CLIENT_API_CALL_H
#define PROGRAMS_CLI_CLIENT_API_CALL_H

#include "config/model/model.h"
#include "programs/cli/client/client.h"

/* Like client_send(), but returns EXIT_STATUS_OK only for a 2xx response with a JSON body. */
enum exit_status api_call_send(struct client *c, const struct client_request *r,
                               struct client_response *ret);

/* UNTIL 0.4: like client_send(). A server that rejects the hidden values of an apply gets the rest. */
enum exit_status api_call_send_compatible(struct client *c, const struct client_request *r,
                                          struct client_response *ret);

/* Returns EXIT_STATUS_OK for a 2xx response with a JSON body. Otherwise reports the error. */
enum exit_status api_call_check(const struct client_response *a);

/* Like api_call_send(), for a resource, or for the list of its kind if the name is empty. Ignores
 * r->path. */
enum exit_status api_call_resource(struct client *c, const struct client_request *r,
                                   const struct model_ref *ref, struct client_response *ret);

/* Like api_call_send(), for the path BEFORE/NAME followed by after. Ignores r->path. */
enum exit_status api_call_named(struct client *c, const struct client_request *r,
                                const char *before, const struct model_ref *ref, const char *after,
                                struct client_response *ret);

/* POSTs the body of an apply or diff. ns is the default namespace for its resources, or NULL. */
enum exit_status api_call_plan(struct client *c, const char *path, const char *ns,
                               const json_t *body, const json_t *origins,
                               struct client_response *ret);

/* Reports an error response with a hint, and returns the matching exit status. */
enum exit_status api_call_report_error(const struct client_response *a);

/* Prints the "warnings" of a response. */
void api_call_print_warnings(const json_t *warnings);

/* Like api_call_send(), with ns as the query unless it is NULL. */
enum exit_status api_call_in_namespace(struct client *c, const struct client_request *r,
                                       const char *ns, struct client_response *ret);

#endif
