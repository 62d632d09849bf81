/* State machine of every commit engine: applies proposals in order within the caller's write
 * transaction. It is deterministic: the result depends only on the store and the proposals, so
 * equal histories produce equal stores. Internal to engine/ and cluster/.
 *
 * META keys; numbers are big-endian u64:
 *   "format"          store format: the highest of the "needs\0" records
 *   "needs\0" KEY     the format that resource KEY needs, if above the floor; and the floor itself,
 *                     see state/commit/format_floor.h
 *   "revision"        revision of the last change
 *   "hash"            64-bit FNV-1a of all applied changes: for each its revision, operations
 *                     (type, table, key, value) and log entry, with their lengths. Equal
 *                     histories have equal hashes.
 *   "clock", "time"   see state/store/store_clock.h
 *   "cluster_id"      32 random hexadecimal digits, created with the store
 *   "log_first"       oldest change that is still in the change log
 *   "id\0" ID         revision of that proposal, while it is remembered
 *   "rev\0" REVISION  the reverse mapping
 *   "kept"            last revision written by a version that maintains sets
 *                     (state/commit/set_members.h) and history
 *   "was\0", "wrote\0", "history_first", "history_bytes"  see state/commit/history.h
 *   "owner\0" ...     see state/commit/owner_history.h
 *   "sum\0" ...       see state/store/store_checksum.h
 *   "stage\0" ...     see state/commit/staged.h
 *   "place", "session\0", "part\0"  see state/replication/log_applier.h
 *   "used\0" DIGEST   last use of that token, in ms; see state/change/pipeline/change.h
 *   "range\0" TABLE PREFIX  last revision that wrote or deleted a key with that prefix;
 *                     TABLE is one byte, 'r' or 'd' */
#ifndef STATE_COMMIT_STATE_MACHINE_H
#define STATE_COMMIT_STATE_MACHINE_H

#include "state/commit/engine.h"
#include "state/commit/staged.h"
#include "state/store/store_clock.h"

struct state_machine {
    struct store_write *w;
    uint64_t revision;
    uint64_t hash;
    uint64_t log_first; /* oldest revision in the change log */
    uint64_t log_count;
    uint64_t log_bytes;     /* when the transaction began */
    uint64_t history_bytes; /* when the transaction began */
    uint64_t id_first;      /* oldest revision whose id is remembered */
    /* Only the ids of this many recent changes count, even if older ones are still stored. Set by
     * the caller; 0: all count. */
    uint64_t ids;
    size_t changes;
    uint64_t format;
    bool format_may_fall;
};

void state_machine_begin(struct state_machine *r, struct store_write *w);

/* The outcome of a proposal. */
struct state_machine_outcome {
    struct engine_result result;
    bool applied;         /* written just now, so it must be reported */
    struct staged staged; /* the stage that it committed; the outcome's owner finishes it */
};

/* Applies p. After an error the transaction must be aborted. */
enum err_code state_machine_execute(struct state_machine *r, const struct engine_proposal *p,
                                    struct state_machine_outcome *ret, struct err *e)
    __attribute__((warn_unused_result));

/* Retention limits. */
struct state_machine_retention {
    uint64_t log; /* change-log entries */
    /* Changes whose ids are remembered. Must be equal on all nodes: it decides whether an id is a
     * duplicate. */
    uint64_t ids;
    uint64_t history_bytes; /* size of the resource history */
};

/* Records the store's revision, hash and format after the proposals, and compacts old data. */
enum err_code state_machine_end(struct state_machine *r, const struct state_machine_retention *keep,
                                const struct store_clock *clock, struct err *e)
    __attribute__((warn_unused_result));

/* The part of state_machine_end() that records the format. */
enum err_code state_machine_write_format(struct state_machine *r, struct err *e)
    __attribute__((warn_unused_result));

/* Returns the revision of the proposal with that id, or 0 if it is unknown. */
uint64_t state_machine_find_id(struct store_read *read, struct str id);

#endif
