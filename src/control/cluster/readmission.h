/* Readmission: a node that missed a rotation, or whose certificate expired, cannot reach etcd. It
 * gets a new certificate from the members in cluster.join, with the token, unless it was removed.
 *
 * The request is a join request with "authority": the fingerprint of the node's CA. */
#ifndef CONTROL_CLUSTER_READMISSION_H
#define CONTROL_CLUSTER_READMISSION_H

#include <jansson.h>
#include <stdbool.h>

#include "core/base/err.h"

struct ca_registry_view;
struct cluster;
struct readmission;

/* The arguments are PEM, valid during the call. All are NULL if the node was removed. */
typedef void (*readmission_fn)(void *user, const char *bundle, const char *cert, const char *key);

/* c is borrowed. */
struct readmission *readmission_create(const struct cluster *c, readmission_fn done, void *user);
void readmission_destroy(struct readmission *r);

/* Call with the result of each poll of the CA registry. Failures lead to requests. */
void readmission_on_poll(struct readmission *r, const struct err *e);

/* Returns why the node stays locked out, or NULL. */
const char *readmission_problem(const struct readmission *r);

/* For the member that responds. */
bool readmission_is_request(const json_t *request);

/* Takes the response to an authenticated request, and returns the one to send. On failure returns
 * NULL and sets e. */
json_t *readmission_respond(const struct cluster *c, const struct ca_registry_view *v,
                            const json_t *request, json_t *response, struct err *e)
    __attribute__((warn_unused_result));

#endif
