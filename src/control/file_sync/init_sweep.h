/* Sweep of departed nodes: the coordinator deletes what a node has recorded about its file, once it
 * has been gone for a day. An etcd member that is down has not departed. */
#ifndef CONTROL_FILE_SYNC_INIT_SWEEP_H
#define CONTROL_FILE_SYNC_INIT_SWEEP_H

#include "state/commit/engine.h"

struct cluster;
struct init_sweep;
struct loop;

/* All arguments are borrowed. */
struct init_sweep *init_sweep_create(struct loop *loop, const struct cluster *cluster,
                                     struct engine *engine, struct store *store);

/* Call after the commit engine has closed. s may be NULL. */
void init_sweep_destroy(struct init_sweep *s);

#endif
