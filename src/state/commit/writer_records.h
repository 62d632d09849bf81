/* Writer records: what a file wrote into a resource (state/change/apply/change_writer.h). The META
 * key is the prefix, the resource's key, NUL and a slot. */
#ifndef STATE_COMMIT_WRITER_RECORDS_H
#define STATE_COMMIT_WRITER_RECORDS_H

#include "core/base/buf.h"
#include "state/commit/engine.h"

#define WRITER_RECORDS_PREFIX STR("init\0record\0")

/* A record of no writer, which all releases treat as absent. Unlike a deletion, writing it cannot
 * fail on some nodes only. */
#define WRITER_RECORDS_TOMBSTONE STR("{\"id\":\"-\"}")

/* The slot of a cluster node's file is this and the node's name. */
#define WRITER_RECORDS_NODE "node "

/* Appends the prefix of the records of a resource. Returns false if out is full. */
bool writer_records_prefix(struct buf *out, struct str resource)
    __attribute__((warn_unused_result));

/* Returns the resource's key in a record's key, and sets *slot. */
struct str writer_records_split(struct str key, struct str *slot);

/* Removes the records of a resource that op deletes: a new one of that name is not the file's. */
enum err_code writer_records_remove(struct store_write *w, const struct engine_op *op,
                                    struct err *e) __attribute__((warn_unused_result));

#endif
