/* Live nodes and coordinator election. Each node stores its description in etcd under a lease,
 * which expires soon after the node dies. The coordinator holds a key under the same lease. */
#ifndef STATE_ETCD_ETCD_NODES_H
#define STATE_ETCD_ETCD_NODES_H

#include "state/etcd/etcd_message.h"
#include "state/replication/shared_log.h"

struct etcd_client;
struct etcd_keys;
struct etcd_nodes;

/* client and keys are borrowed. A node that yields lets the others campaign first. Never NULL. */
struct etcd_nodes *etcd_nodes_create(struct etcd_client *client, const struct etcd_keys *keys,
                                     struct str node_id, bool yields);
void etcd_nodes_destroy(struct etcd_nodes *n); /* n may be NULL */

void etcd_nodes_describe(struct etcd_nodes *n, struct str description);

/* A node that is not eligible neither becomes nor stays the coordinator. */
void etcd_nodes_set_eligible(struct etcd_nodes *n, bool is_eligible);

/* Returns true while another live node has this node's id, and had it first. */
bool etcd_nodes_is_duplicate(const struct etcd_nodes *n);

/* Checks all nodes but own_id in a range of "nodes/" with node_formats_check(). */
enum err_code etcd_nodes_check_formats(const struct etcd_keys *keys, struct str own_id,
                                       struct str nodes, struct err *e)
    __attribute__((warn_unused_result));

/* Returns the result of that check if it has failed at every update, and otherwise NULL. Such a node
 * does not become the coordinator. An old node that starts later does not stop this one. */
const struct err *etcd_nodes_outdated(const struct etcd_nodes *n);

/* Call once a second: keeps the lease alive. */
void etcd_nodes_tick(struct etcd_nodes *n);

/* Updates the state from the ranges of "chosen" and "nodes/". Returns true if it changed. */
bool etcd_nodes_update(struct etcd_nodes *n, struct str chosen, struct str nodes);

/* Gives up the coordinator role after a failed poll. Returns true if this node had it. */
bool etcd_nodes_step_down(struct etcd_nodes *n);

bool etcd_nodes_is_coordinator(const struct etcd_nodes *n);   /* this node is the coordinator */
bool etcd_nodes_lack_coordinator(const struct etcd_nodes *n); /* there is no coordinator */
void etcd_nodes_each(const struct etcd_nodes *n,
                     bool (*fn)(void *user, const struct shared_log_node *node), void *user);

/* Revokes the lease, so that another node soon becomes coordinator. Calls ended when the request
 * has succeeded or failed. */
void etcd_nodes_leave(struct etcd_nodes *n, void (*ended)(void *user), void *user);

#endif
