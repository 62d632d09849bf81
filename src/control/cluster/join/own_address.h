/* Own address check: detects addresses that refer to this server. */
#ifndef CONTROL_CLUSTER_JOIN_OWN_ADDRESS_H
#define CONTROL_CLUSTER_JOIN_OWN_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

/* address is "host:port" or a URL. It matches host (the advertised name), localhost, the machine's
 * host name or one of its interface addresses. Does no DNS lookups. */
bool own_address_is(const char *address, const char *host, int64_t port);

/* Returns true if the comma-separated list has an address that does not match. */
bool own_address_has_others(const char *list, const char *host, int64_t port);

/* Returns true if address is a DNS name whose first label is node. */
bool own_address_resembles(const char *address, const char *node);

#endif
