/* Waits until this node of a cluster has what the others have. */
#ifndef SERVER_CATCH_UP_H
#define SERVER_CATCH_UP_H

#include "io/timeout.h"

struct engine;

struct catch_up {
    struct timeout timer;
    const struct engine *engine;
    uint64_t since_ms;
    bool has_goal;
    uint64_t goal; /* batches that the log had when a quorum answered first */
    void (*done)(void *user, bool is_current);
    void *user;
};

/* engine is a replicated one. done comes once, from the loop: when it is current; or after ten seconds, when the store has a state that
 * can be served: no quorum answers then. Without a state it waits on. */
void catch_up_start(struct catch_up *c, struct loop *loop, const struct engine *engine,
                    void (*done)(void *user, bool is_current), void *user);
void catch_up_stop(struct catch_up *c); /* c may be zeroed */

#endif
