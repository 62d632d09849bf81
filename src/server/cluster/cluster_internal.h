/* Cluster node internals, shared by cluster.c, which owns them, and its parts. */
#ifndef SERVER_CLUSTER_CLUSTER_INTERNAL_H
#define SERVER_CLUSTER_CLUSTER_INTERNAL_H

#include "etcd/etcd_binary.h"
#include "server/cluster/cluster_files.h"
#include "server/cluster/cluster_options.h"
#include "server/cluster/join_messages.h"

enum { CLUSTER_TEXT_MAX = 64 * 1024, CLUSTER_URL_SIZE = 320, CLUSTER_NODE_SIZE = 65 };

struct cluster {
    struct cluster_options options;
    const struct config_cluster *config;
    char log_name[2 * CLUSTER_NODE_SIZE];
    char node[CLUSTER_NODE_SIZE];
    struct cluster_files files;
    struct etcd_binary program;
    struct etcd_process *process; /* NULL: etcd is external or stopped */
    struct etcd_client *client;
    struct etcd_members *members;
    char client_url[CLUSTER_URL_SIZE];
    char peer_url[CLUSTER_URL_SIZE];

    struct join_client *admission;
    struct cluster_files next; /* of the cluster being joined */
    struct etcd_join *join;
    struct err error;
    bool waiting; /* cluster_open() is running the loop */

    struct node_certs *certs; /* NULL: etcd is external */
    struct revocation *removal;
    bool is_removed; /* another member removed this node */
    struct etcd_force_new *force_new;
    cluster_done_fn done; /* completes a recovery, or a move to another cluster */
    void *done_user;
    struct etcd_move_leader *move_leader; /* set while closing */
    void (*closed)(void *user);
    void *closed_user;
};

static inline struct join_messages cluster_identity(const struct cluster *c)
{
    return (struct join_messages){.cluster = c->config->name,
                                  .token = c->config->token,
                                  .node = c->node,
                                  .host = c->config->host};
}

#endif
