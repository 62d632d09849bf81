/* Closed listeners: those that expect the PROXY protocol, and have no proxy to take it from. */
#ifndef STATE_CHANGE_GAPS_CLOSED_LISTENERS_H
#define STATE_CHANGE_GAPS_CLOSED_LISTENERS_H

#include <stdbool.h>

struct store;

/* UNTIL 0.4: for a server without proxy.trusted_proxies. Logs an error for each such listener, where
 * 0.3.0 takes the header from any peer. Returns false if there is one. */
bool closed_listeners_check_upgrade(struct store *store) __attribute__((warn_unused_result));

#endif
