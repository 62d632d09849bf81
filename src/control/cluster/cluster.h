/* Cluster node: this server's etcd member, the join procedure and the shared log.
 *
 * The first start bootstraps a cluster, or joins one through the configured members. Later starts
 * resume the existing membership. */
#ifndef CONTROL_CLUSTER_CLUSTER_H
#define CONTROL_CLUSTER_CLUSTER_H

#include "config/file/config.h"
#include "control/cluster/join/cluster_options.h"
#include "core/base/err.h"

struct cluster;
struct shared_log;
struct tls_client_config_source;

/* Runs the loop until this node is a member; blocks for as long as no other node responds. Returns
 * CANCELED if the server is stopped meanwhile. */
enum err_code cluster_open(const struct cluster_options *options, struct cluster **ret,
                           struct err *e) __attribute__((warn_unused_result));

/* Replaces the CA and the client certificate for later requests to an external etcd. */
void cluster_set_external_tls(struct cluster *c, const struct tls_client_config_source *pem);

/* Creates the shared log. Call once; the caller closes it. */
struct shared_log *cluster_log(struct cluster *c);

/* Returns true if this server bootstrapped the cluster. */
bool cluster_is_bootstrap_node(const struct cluster *c);
bool cluster_is_new(const struct cluster *c); /* true if it created its log during this start */
const char *cluster_node_id(const struct cluster *c);

/* Returns a name that is unique to this cluster's log. */
struct str cluster_log_name(const struct cluster *c);

/* Transfers leadership and stops etcd. c is freed before closed is called. */
void cluster_close(struct cluster *c, void (*closed)(void *user), void *user);
void cluster_destroy(struct cluster *c); /* immediate; c may be NULL */

/* Returns true if this node runs an etcd that is not responding. */
bool cluster_is_etcd_unresponsive(const struct cluster *c);

/* Returns why etcd denies this node access, or NULL. */
const char *cluster_access_problem(const struct cluster *c);

/* Returns why this node permanently rejects changes, or NULL if it accepts them. */
const char *cluster_rejection_reason(const struct cluster *c);

/* Returns why this node has no quorum and what to do, if it knows more than that; or NULL. */
const char *cluster_quorum_advice(const struct cluster *c);

/* Returns why the local member could not be started, or NULL. */
const char *cluster_member_problem(const struct cluster *c);

/* Returns the peer URL of the member that this node runs or is about to run, or "". */
const char *cluster_peer_url(const struct cluster *c);

/* Starts joining as an etcd member, unless this node already is one. */
enum err_code cluster_become_member(struct cluster *c, struct err *e)
    __attribute__((warn_unused_result));

#endif
