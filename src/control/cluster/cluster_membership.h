/* Cluster membership: the admin API's queries and operations on members. */
#ifndef CONTROL_CLUSTER_CLUSTER_MEMBERSHIP_H
#define CONTROL_CLUSTER_CLUSTER_MEMBERSHIP_H

#include <jansson.h>

#include "control/cluster/cluster.h"

/* Handles a join request. On failure returns NULL and sets e. */
json_t *cluster_membership_admit(struct cluster *c, const json_t *request, bool is_local,
                                 struct err *e) __attribute__((warn_unused_result));

/* Handles a join request while this node waits within cluster_open(). Only a survey succeeds. */
json_t *cluster_membership_respond_waiting(const struct cluster *c, const json_t *request,
                                           bool is_local, struct err *e)
    __attribute__((warn_unused_result));

/* Returns INVALID unless node, from which to recover the cluster, is this node. */
enum err_code cluster_membership_check_self(const struct cluster *c, const char *node,
                                            struct err *e) __attribute__((warn_unused_result));

/* Returns the last known etcd members as a new reference:
 * [{"id":...,"addr":...,"learner":...,"votes":...}]. */
json_t *cluster_membership_members(const struct cluster *c);

/* Remove the named member, or transfer leadership to it. done is called once. */
void cluster_membership_remove(struct cluster *c, const char *node, cluster_done_fn done,
                               void *user);
void cluster_membership_transfer(struct cluster *c, const char *node, cluster_done_fn done,
                                 void *user);

/* Requests a rotation of the CA. */
void cluster_membership_rotate(struct cluster *c, const char *unused, cluster_done_fn done,
                               void *user);

/* Recovers from a permanent loss of quorum by making this node the only member. node must name this
 * node. Fails with CONFLICT if a quorum still responds. */
void cluster_membership_recover(struct cluster *c, const char *node, cluster_done_fn done,
                                void *user);

/* Joins this single-node cluster to the cluster at address. A failure changes nothing. */
void cluster_membership_join(struct cluster *c, const char *address, cluster_done_fn done,
                             void *user);

/* Starts promoting a non-voting node to an etcd member. It votes a few seconds later. */
enum err_code cluster_membership_promote(struct cluster *c, struct err *e)
    __attribute__((warn_unused_result));

#endif
