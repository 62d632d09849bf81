/* Cluster node internals, shared by cluster.c, which owns them, and its parts. */
#ifndef CONTROL_CLUSTER_CLUSTER_INTERNAL_H
#define CONTROL_CLUSTER_CLUSTER_INTERNAL_H

#include "control/cluster/join/bootstrap_election.h"
#include "control/cluster/join/cluster_files.h"
#include "control/cluster/join/cluster_options.h"
#include "control/cluster/join/join_messages.h"
#include "control/cluster/join/node_identity.h"
#include "state/etcd/etcd_binary.h"

enum {
    CLUSTER_TEXT_MAX = 64 * 1024,
    CLUSTER_URL_SIZE = NODE_IDENTITY_URL_SIZE,
    CLUSTER_NODE_SIZE = NODE_IDENTITY_NAME_SIZE
};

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

    struct node_identity identity;
    bool is_identity_unsaved;
    bool is_rejoining;   /* a former member, whose new etcd member has not started yet */
    uint64_t resumed_id; /* the member whose data etcd was started from; 0: a new one, or unknown */
    struct etcd_request *successor_check;
    struct timeout successor_retry;
    void (*on_no_successor)(struct cluster *c);
    struct bootstrap_election election;
    bool is_elected;
    struct etcd_twin *twin;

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

/* Runs the loop until cluster_wake(), and returns the error in c; or CANCELED if the server has
 * stopped. Only within cluster_open(). */
enum err_code cluster_wait(struct cluster *c, struct err *e) __attribute__((warn_unused_result));
void cluster_wake(struct cluster *c);

/* Registers with etcd as a learner, then starts the local member. */
void cluster_join_etcd(struct cluster *c);

/* Returns the client URLs of the voters as last seen; "" if they are unknown. */
const char *cluster_stored_voters(const struct cluster *c);

/* Returns true while the local member has a peer URL that the others do not know. */
bool cluster_has_moved(const struct cluster *c);

#endif
