/* Cluster start: reconciles the cluster directory with the configuration, after an operator has
 * wiped, cloned or moved the node. Internal to the cluster node; all functions run within
 * cluster_open(). */
#ifndef CONTROL_CLUSTER_CLUSTER_START_H
#define CONTROL_CLUSTER_CLUSTER_START_H

#include <stdbool.h>

#include "core/base/err.h"

struct cluster;

/* Reads the node's identity. Renews a certificate that is for another host, and drops the files of
 * a node that must be admitted again. */
enum err_code cluster_start_prepare(struct cluster *c, struct err *e)
    __attribute__((warn_unused_result));

/* For a node that is not admitted: sets *ret to whether it creates a cluster. May wait for
 * others. */
enum err_code cluster_start_elect(struct cluster *c, bool *ret, struct err *e)
    __attribute__((warn_unused_result));

/* Fails if another machine runs this node's etcd member. */
enum err_code cluster_start_check_twin(struct cluster *c, struct err *e)
    __attribute__((warn_unused_result));

#endif
