/* Revocation: the admin API's operations that remove a node and rotate the CA, and their status.
 * c has a managed etcd, unless a function says otherwise. */
#ifndef CONTROL_CLUSTER_REVOCATION_H
#define CONTROL_CLUSTER_REVOCATION_H

#include <jansson.h>

#include "control/cluster/join/cluster_options.h"
#include "core/base/buf.h"

struct cluster;
struct revocation;

/* Removes a voting or non-voting node, which requests a rotation. done is called once. */
void revocation_remove(struct cluster *c, const char *node, cluster_done_fn done, void *user);

/* Frees a pending removal. Call after the node's certificates and members are destroyed. r may be
 * NULL. */
void revocation_destroy(struct revocation *r);

/* Requests a rotation. done is called once, when the request is stored. */
void revocation_rotate(struct cluster *c, cluster_done_fn done, void *user);

/* Returns a new object: the CA, the expiry times and the rotation. JSON null for an external
 * etcd. */
json_t *revocation_status(const struct cluster *c);

/* Appends the metrics; none for an external etcd. Returns false if out is full. */
bool revocation_write_metrics(const struct cluster *c, struct buf *out)
    __attribute__((warn_unused_result));

#endif
