/* Active key: changes the key that the store's secrets are encrypted with
 * (state/store/store_encryption.h). An empty id turns encryption off. */
#ifndef STATE_COMMIT_ACTIVE_KEY_H
#define STATE_COMMIT_ACTIVE_KEY_H

#include "core/encryption/keyring.h"
#include "state/commit/engine.h"

/* Proposes the change, guarded by the record's revision. change_id is as in engine_proposal. */
void active_key_propose(struct engine *g, const struct keyring_id *id, bool is_wide,
                        uint64_t revision, const char *change_id, engine_done_fn done, void *user);

/* Changes the key without a revision. Only for a store that has no commit engine and follows no
 * cluster log. */
enum err_code active_key_set(struct store *s, const struct keyring_id *id, bool is_wide,
                             struct err *e) __attribute__((warn_unused_result));

/* Returns true if op changes the active key. */
bool active_key_is_changed_by(const struct engine_op *op);
bool active_key_may_have_changed(const struct engine_applied *applied);

#endif
