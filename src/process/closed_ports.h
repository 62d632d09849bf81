/* Closed ports: the ports of a node that the sockets of modules never reach, whatever a rule
 * allows. They are those of the admin API, the health port and etcd, and the proxy's while it
 * trusts the PROXY protocol. */
#ifndef PROCESS_CLOSED_PORTS_H
#define PROCESS_CLOSED_PORTS_H

#include <jansson.h>

struct launch;

/* Returns this node's as a new array of numbers. */
json_t *closed_ports_list(const struct launch *l) __attribute__((warn_unused_result));

#endif
