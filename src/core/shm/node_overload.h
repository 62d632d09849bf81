/* Overload records: the limits that recently rejected requests of a service, route or namespace on this
 * node. Workers write them, and `dgate doctor` reads them. They live in node_failures.h. */
#ifndef CORE_SHM_NODE_OVERLOAD_H
#define CORE_SHM_NODE_OVERLOAD_H

#include "core/shm/node_failures.h"

struct node_segment;

enum node_overload_kind {
    NODE_OVERLOAD_POOL,
    NODE_OVERLOAD_CONCURRENCY,
    NODE_OVERLOAD_DESCRIPTORS,
    NODE_OVERLOAD_TERMINATION,
    NODE_OVERLOAD_FETCH_POOL,
    NODE_OVERLOAD_SOCKETS,
};

struct node_overload_subject {
    enum node_overload_kind kind;
    struct str ns;
    struct str name; /* of the service; for a termination, of the route; else empty */
};

void node_overload_add(struct node_segment *s, const struct node_overload_subject *subject,
                       const char *reason);

/* Reads the newest record, or returns false if there is no recent one. Its strings point into
 * text. */
bool node_overload_recent(struct node_segment *s, const struct node_overload_subject *subject,
                          char text[NODE_FAILURES_TEXT_MAX], struct node_failures_entry *ret);

#endif
