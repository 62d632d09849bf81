/* Joining host: the cluster operations of a server whose admin API runs before it has joined. Once
 * it has, they are those of control/cluster/ops/cluster_admin.h. */
#ifndef CONTROL_CLUSTER_OPS_JOINING_HOST_H
#define CONTROL_CLUSTER_OPS_JOINING_HOST_H

#include "control/admin/admin_options.h"

struct cluster;
struct cluster_admin;

/* All is borrowed, and the owner keeps it current. */
struct joining_host {
    const char *node;
    struct cluster *waiting;     /* the cluster that is being opened; may be NULL */
    struct cluster_admin *admin; /* NULL: the server has not joined */
};

/* The result never reports a stall, since accounts and resources are not replicated. */
struct admin_cluster_host joining_host_of(struct joining_host *h);

#endif
