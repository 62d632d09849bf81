/* Node formats: the newest store format that all nodes of a cluster read.
 *
 * A node is not live between two control processes, although its workers serve. So a node of an
 * older version still counts for NODE_FORMATS_GRACE_MS after it has left. */
#ifndef STATE_REPLICATION_NODE_FORMATS_H
#define STATE_REPLICATION_NODE_FORMATS_H

#include <stdint.h>

#include "core/base/vec.h"
#include "state/replication/shared_log.h"

enum {
    NODE_FORMATS_GRACE_MS = 30000,
    NODE_FORMATS_LAST_RELEASE = 16, /* its STORE_FORMAT */
};

/* Returns UNAVAILABLE, with advice, if n is older than the last release, or states no format. A
 * node does not start beside such a node. */
enum err_code node_formats_check(const struct shared_log_node *n, struct err *e)
    __attribute__((warn_unused_result));

struct node_formats_node {
    char *id;
    uint64_t format;
    uint64_t until_ms; /* UINT64_MAX while it is live */
};

/* The nodes whose format is below STORE_FORMAT. Starts zeroed. */
struct node_formats {
    VEC_OF(struct node_formats_node);
};

void node_formats_finish(struct node_formats *f);

/* After a change of the live nodes, call node_formats_begin(), and node_formats_add() for each. user
 * is the struct node_formats. */
void node_formats_begin(struct node_formats *f, uint64_t now_ms);
bool node_formats_add(void *user, const struct shared_log_node *n);

/* Returns 0 if all nodes read STORE_FORMAT. */
uint64_t node_formats_oldest(const struct node_formats *f, uint64_t now_ms);

#endif
