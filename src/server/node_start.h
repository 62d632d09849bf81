/* The start of a node of a cluster: it catches up with the others, then the resources of its config file are applied. Where the cluster
 * takes no changes then, the node serves what it has, and they are applied as soon as that can be done.
 */
#ifndef SERVER_NODE_START_H
#define SERVER_NODE_START_H

#include "server/catch_up.h"
#include "server/init_node.h"

struct node_start {
    const struct cluster *cluster;
    struct init_node node;
    void (*current)(void *user); /* as of catch_up */
    /* Once: the node can serve, or e says why the resources are refused. A refusal after that is only logged. */
    init_resources_done done;
    void *user;

    struct catch_up catch_up;
    struct timeout again;
    bool is_done;
    bool has_complained;
    bool is_stopped;
};

/* s has the members before the gap, and lives as long as the engine. */
void node_start_begin(struct node_start *s, struct loop *loop);

/* Nothing more is begun or called. s may be zeroed. */
void node_start_stop(struct node_start *s);

#endif
