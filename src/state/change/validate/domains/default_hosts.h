/* Default hosts: the hosts for which namespace "default" has a route, although no domain claims
 * them. A new domain would take their requests. Internal to change/. */
#ifndef STATE_CHANGE_VALIDATE_DOMAINS_DEFAULT_HOSTS_H
#define STATE_CHANGE_VALIDATE_DOMAINS_DEFAULT_HOSTS_H

#include "state/store/store.h"

struct host_index;

/* Returns a new index with the hosts of those routes; "*" for a route without hosts. is_fallback:
 * "default" gets the unclaimed hosts on the default ports, and not only on its listeners. */
struct host_index *default_hosts_index(struct store_read *read, bool is_fallback)
    __attribute__((warn_unused_result));

#endif
