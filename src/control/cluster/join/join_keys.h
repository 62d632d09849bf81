/* Encryption keys in a join: a server names its keys, and a member rejects it if it lacks the
 * active one. This only gives an early error; without the key the server could not load the
 * state. */
#ifndef CONTROL_CLUSTER_JOIN_JOIN_KEYS_H
#define CONTROL_CLUSTER_JOIN_JOIN_KEYS_H

#include "config/file/config.h"

struct store;

/* Adds the ids of the configured keys to a join request. */
void join_keys_add(json_t *request, const struct config *c);

/* Returns CONFLICT if the request does not name the store's active key. */
enum err_code join_keys_check(struct store *s, const json_t *request, struct err *e)
    __attribute__((warn_unused_result));

#endif
