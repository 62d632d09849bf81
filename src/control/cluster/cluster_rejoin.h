/* Cluster rejoin: replaces this node's etcd member by a new one, when its data is of no use any
 * more. The node keeps its store and serves meanwhile. Internal to the cluster node. */
#ifndef CONTROL_CLUSTER_CLUSTER_REJOIN_H
#define CONTROL_CLUSTER_CLUSTER_REJOIN_H

#include "core/base/str.h"

struct cluster;

void cluster_rejoin_init(struct cluster *c);

/* Stops etcd, sets its data aside, and joins through voters, a list of client URLs. */
void cluster_rejoin_start(struct cluster *c, struct str voters);

/* Handles an etcd that has exited because its data is damaged or outdated; user is the cluster. */
void cluster_rejoin_on_damaged(void *user);

/* Handles an etcd that has exited because its member was removed. A disk snapshot from before a
 * rejoin names such a member too. The node rejoins if the cluster lists a later member at its
 * address, and calls removed if it does not. It asks until a member responds. */
void cluster_rejoin_if_replaced(struct cluster *c, void (*removed)(struct cluster *c));

/* Stops a join, or the check of cluster_rejoin_if_replaced(), without a callback. */
void cluster_rejoin_cancel(struct cluster *c);

/* Records that the local member starts without data, as a learner or as the first voter. */
void cluster_rejoin_on_new_member(struct cluster *c, bool is_learner);

/* Records a new member list, whose voters have these client URLs. */
void cluster_rejoin_on_members(struct cluster *c, struct str voters);

#endif
