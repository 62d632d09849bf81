/* Node certificates: keeps this node's CA bundle, certificate and CA key in step with the CA
 * registry, renews the certificate, and drives rotations while the node votes. */
#ifndef CONTROL_CLUSTER_NODE_CERTS_H
#define CONTROL_CLUSTER_NODE_CERTS_H

#include "core/base/err.h"

struct ca_registry;
struct cluster;
struct node_certs;

/* c is borrowed, and has its files and its etcd client. Create this before etcd starts: it renews
 * a certificate that expired while the node was down. revoked is called once, from the loop, when
 * the node learns that it was removed. */
struct node_certs *node_certs_create(struct cluster *c, void (*revoked)(struct cluster *c));
void node_certs_destroy(struct node_certs *n); /* n may be NULL */

struct ca_registry *node_certs_registry(const struct node_certs *n);

/* Returns why the other nodes reject this node's certificate, or NULL. n may be NULL. */
const char *node_certs_problem(const struct node_certs *n);

#endif
