/* DGate 1's admin.replication and DGate 2's cluster, as keys of ours. What the file says about those itself holds. */
#ifndef CONFIG_OLD_CLUSTER_H
#define CONFIG_OLD_CLUSTER_H

#include <jansson.h>

#include "config/report.h"

/* As old_keys_settle(). */
void old_cluster_settle(json_t *tree, struct report *r);

#endif
