/* Snapshot encoding: serializes the whole store into chunks and loads it back. A node loads a
 * snapshot when it joins a cluster or has been offline for too long.
 *
 * The chunks form one gzip stream of: u8 version, u64 store format, cluster id; for each key in
 * order u8 1 + table, key, value; then u8 0. Numbers and bytes are encoded as in core/io/ipc.h. The
 * node's own clock, log position, goal and checksums are excluded. */
#ifndef STATE_REPLICATION_SNAPSHOT_H
#define STATE_REPLICATION_SNAPSHOT_H

#include "core/base/buf.h"
#include "state/replication/lineage.h"
#include "state/replication/shared_log.h"
#include "state/store/store.h"

struct snapshot_writer;

/* Starts a snapshot of the store's current state. *position gets its log position, or 0 if the
 * store belongs to no cluster. */
enum err_code snapshot_writer_create(struct store *store, struct snapshot_writer **ret,
                                     struct shared_log_position *position, struct err *e)
    __attribute__((warn_unused_result));
void snapshot_writer_destroy(struct snapshot_writer *w); /* w may be NULL */

/* Makes the snapshot that of a recovery with this number. Call before the first chunk. */
void snapshot_writer_set_recovery(struct snapshot_writer *w, uint64_t recovery);

/* Replaces the content of out with the next chunk. Returns false at the end. */
bool snapshot_writer_next(struct snapshot_writer *w, struct buf *out);

/* Returns the error of a failed read. The snapshot then lacks its end, and does not load. */
enum err_code snapshot_writer_error(const struct snapshot_writer *w, struct err *e)
    __attribute__((warn_unused_result));

struct snapshot_input {
    const struct buf *chunks;
    size_t n;
    struct shared_log_position position;
    uint64_t goal; /* see struct lineage */
};

/* Replaces the store's content with the snapshot and sets the log position, in one transaction.
 * Preserves the clock. Returns UNAVAILABLE if the snapshot needs a newer version, INVALID if it is
 * corrupt. Unless own is NULL, the snapshot must continue that history: otherwise returns CHANGED
 * for LINEAGE_REPLACES and CONFLICT for LINEAGE_DIVERGES. */
enum err_code snapshot_load(struct store *store, const struct snapshot_input *in,
                            const struct lineage *own, struct err *e)
    __attribute__((warn_unused_result));

#endif
