/* Fencing tokens: a lock's token is the revision of its change plus a stored offset.
 *
 * The offset only grows, so tokens increase whatever the clocks say. But a restore loses revisions,
 * also those after its backup. So a lock raises the offset when tokens lag behind the time in
 * microseconds, which revisions never outrun. JavaScript numbers hold that until the year 2255. */
#ifndef STATE_CHANGE_KV_FENCING_TOKEN_H
#define STATE_CHANGE_KV_FENCING_TOKEN_H

#include "core/base/buf.h"
#include "state/commit/engine.h"
#include "state/store/store.h"

/* The fencing part of a lock's proposal. A zeroed struct is empty. */
struct fencing_token {
    int64_t offset;
    struct buf key;
    struct engine_guard guard;
    bool raises; /* op must be proposed too */
    struct engine_op op;
};

/* Replaces the content of f. loaded_ms is the wall time at which this process got its state, and
 * asked_ms that of the call's first attempt. */
void fencing_token_plan(struct fencing_token *f, struct store_read *read, struct engine *engine,
                        int64_t loaded_ms, int64_t asked_ms);
void fencing_token_finish(struct fencing_token *f);

#endif
