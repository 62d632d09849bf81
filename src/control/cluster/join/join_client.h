/* Cluster admission: requests this node's certificate from each configured member in turn. */
#ifndef CONTROL_CLUSTER_JOIN_JOIN_CLIENT_H
#define CONTROL_CLUSTER_JOIN_JOIN_CLIENT_H

#include "control/cluster/join/cluster_options.h"
#include "control/cluster/join/join_messages.h"

enum join_client_retry {
    JOIN_CLIENT_FOREVER,
    JOIN_CLIENT_ONCE, /* try each member once */
};

struct join_client_options {
    const struct cluster_options *server; /* borrowed, as are self and files */
    struct join_messages self;
    struct cluster_files *files; /* receives the certificate */
    const char *addresses;       /* comma-separated; copied */
    enum join_client_retry retry;
    /* Called once, from the loop, after the admission is freed. NOT_FOUND: no member responded, or
     * addresses names no other server. */
    cluster_done_fn done;
    void *user;
};

struct join_client *join_client_start(const struct join_client_options *options);
void join_client_cancel(struct join_client *a); /* a may be NULL */

#endif
