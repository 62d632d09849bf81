/* etcd join: adds this node as a learner to a running etcd cluster. It is promoted to a voter once
 * it has caught up (etcd_members.h). It waits while a node is too old (node_formats.h): a member that
 * is stopped again would count against the quorum. */
#ifndef STATE_ETCD_MANAGED_ETCD_JOIN_H
#define STATE_ETCD_MANAGED_ETCD_JOIN_H

#include "core/base/err.h"
#include "core/base/str.h"

struct etcd_binary;
struct etcd_client;
struct etcd_join;
struct loop;

struct etcd_join_options {
    struct loop *loop;
    struct etcd_client *client; /* connected to the existing cluster; borrowed */
    struct str cluster;         /* cluster.name */
    struct str name;
    bool was_member; /* a member with its name is replaced, wherever it is, unless it responds */
    struct str peer_url;
    const struct etcd_binary *binary; /* borrowed; CONFLICT if its version does not fit */
    /* members is the initial cluster for the process ("NAME=URL,..."), valid during the call. On
     * CONFLICT (another member has the name or the URL) it is NULL. The join is already freed.
     * Other failures are logged and retried. */
    void (*done)(void *user, const char *members, const struct err *e);
    void *user;
};

/* Only a node without etcd data may call this: an existing member with the same name and URL is
 * taken to be this node before it lost its data, and is removed. Never NULL. */
struct etcd_join *etcd_join_start(const struct etcd_join_options *options);
void etcd_join_cancel(struct etcd_join *j); /* j may be NULL */

#endif
