/* Owner history: the set membership and the writer records of a resource before each change, so
 * that a rollback can restore them. It is part of the resource history (state/commit/history.h).
 *
 * The META key is "owner\0", the big-endian revision, and the key of the membership or the record.
 * The value is its earlier JSON; empty: absent. */
#ifndef STATE_COMMIT_OWNER_HISTORY_H
#define STATE_COMMIT_OWNER_HISTORY_H

#include "state/commit/engine.h"

/* Records the owners that op replaces, or whose resource it changes, and adds their size to *bytes.
 * Call it before op is applied, and after history_record(). */
enum err_code owner_history_record(struct store_write *w, uint64_t revision,
                                   const struct engine_op *op, uint64_t *bytes, struct err *e)
    __attribute__((warn_unused_result));

/* Drops all up to and including that revision. */
enum err_code owner_history_drop(struct store_write *w, uint64_t revision, struct err *e)
    __attribute__((warn_unused_result));

struct owner_history_entry {
    uint64_t revision;
    struct str resource; /* its key */
    struct str key;      /* of the membership or the record */
    struct str value;
};

/* Calls fn for the entries after that revision, oldest first. */
typedef void (*owner_history_fn)(void *user, const struct owner_history_entry *entry);
void owner_history_each_after(struct store_read *read, uint64_t revision, owner_history_fn fn,
                              void *user);

#endif
