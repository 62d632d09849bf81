/* Initial resources in a cluster: the first node that starts with a changed proxy.init_resources
 * applies it. Each node records a hash of its last file, so a restart with an old file reverts
 * nothing. A joining node adopts the cluster's state. The same record tells the other nodes
 * which ports this one closes to sockets (process/closed_ports.h). */
#ifndef CONTROL_FILE_SYNC_INIT_NODE_H
#define CONTROL_FILE_SYNC_INIT_NODE_H

#include "control/file_sync/init_resources.h"

struct engine;
struct launch;

struct init_node {
    struct change_sink *sink; /* borrowed until done is called, like all pointers here */
    struct store *store;
    struct engine *engine;
    const struct config *config;
    const char *node_id;           /* NULL: the server is standalone */
    bool bootstraps;               /* this node may be bootstrapping the cluster */
    const bool *is_stopping;       /* when true, the engine may be gone */
    const struct launch *launch;   /* for the closed ports; NULL: none are recorded */
    const json_t *nodes;           /* as in struct init_resources_request */
    enum init_resources_lack lack; /* likewise */
    struct init_settled *settled;  /* likewise */
};

/* Returns true if another node, present or not, last had a file with other resources. */
bool init_node_has_rival(struct store_read *read, const struct config *config, const char *node,
                         const struct init_hash *file);

/* Calls fn with the name, record and revision of each node that has a record. */
typedef void (*init_node_fn)(void *user, struct str name, json_t *record, uint64_t revision);
void init_node_each(struct store_read *read, init_node_fn fn, void *user);

/* The member of a record that says since when its node is gone, in Unix milliseconds. */
#define INIT_NODE_GONE_AT "goneAt"

/* Like init_resources_run(), for a cluster node too. */
void init_node_apply(const struct init_node *node, init_resources_done done, void *user);

#endif
