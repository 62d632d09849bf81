/* Cluster options: the arguments of cluster_open(), shared by cluster.c and its parts. */
#ifndef CONTROL_CLUSTER_JOIN_CLUSTER_OPTIONS_H
#define CONTROL_CLUSTER_JOIN_CLUSTER_OPTIONS_H

#include "config/file/config.h"
#include "core/base/err.h"

struct cluster;
struct loop;
struct resolver;

typedef void (*cluster_done_fn)(void *user, const struct err *e);

struct cluster_options {
    struct loop *loop;
    const struct config *config; /* has cluster.enabled; borrowed, as is resolver */
    struct resolver *resolver;
    int64_t admin_port; /* as bound; on Kubernetes the health port, through which pods join */
    bool was_member;    /* the store has a position in a cluster's log */
    bool is_serving;    /* workers are: only the control process starts again */
    /* For a server that runs while it joins: true once its shutdown is complete. May be NULL. */
    const bool *has_stopped;
    void (*on_cluster_changed)(
        void *user); /* the directory has changed: close and reopen the node */
    /* cluster_open() is about to wait for other servers, perhaps for long. May repeat. */
    void (*on_waiting)(void *user, struct cluster *c);
    void *user;
};

#endif
