/* Cluster check: the conditions for a node's start that need no other node. The start and
 * dgate-server --check share it. */
#ifndef CONTROL_CLUSTER_JOIN_CLUSTER_CHECK_H
#define CONTROL_CLUSTER_JOIN_CLUSTER_CHECK_H

#include <stdint.h>

#include "core/base/err.h"

struct config;

/* Changes nothing. admin_port is the bound or the configured one. */
enum err_code cluster_check_config(const struct config *config, int64_t admin_port, struct err *e)
    __attribute__((warn_unused_result));

/* Also checks what the start finds when it opens etcd's executable, data and client files. */
enum err_code cluster_check_all(const struct config *config, struct err *e)
    __attribute__((warn_unused_result));

#endif
