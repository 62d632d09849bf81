/* Control process keys: prepares encryption at rest when the store opens. */
#ifndef SERVER_CONTROL_CONTROL_KEYS_H
#define SERVER_CONTROL_CONTROL_KEYS_H

#include "base/err.h"

struct control;
struct engine_applied;

/* Gives the keys to the open store, and fills their part of c->local. A store that follows no
 * cluster log gets the wanted key at once, so that no secret is written before. Call it before the
 * commit engine exists. */
enum err_code control_keys_open(struct control *c, struct err *e)
    __attribute__((warn_unused_result));

/* Keeps the cluster CA's key under the active key. Call it for each applied change. */
void control_keys_applied(struct control *c, const struct engine_applied *applied);

#endif
