/* Carries out batches of the log that a cluster shares: in their order, each once, with the place that the store is at then in the same
 * transaction. What comes of a batch depends on the log only, so that all nodes come to the same. Internal to cluster/.
 *
 * In META, beside what cluster/round.h says, numbers as big-endian u64:
 *   "place"                     how many batches the store has, and the log's mark
 *   "place_in"                  a hash of the name of that log
 *   "session\0" SESSION         the number of its last batch, and the batch of the log that it was
 *   "part\0" SESSION NUMBER     what came so far of proposals that take several batches
 */
#ifndef CLUSTER_RECORD_H
#define CLUSTER_RECORD_H

#include "base/ilist.h"
#include "cluster/batch.h"
#include "cluster/round.h"
#include "cluster/shared_log.h"

enum {
    /* A batch that comes so many batches after it was made is not carried out: then its session's last number can be forgotten. */
    RECORD_LATE = 100 * 1000,
};

enum record_state {
    RECORD_DONE,     /* outcomes says what came of each proposal */
    RECORD_PART,     /* kept until the last one comes */
    RECORD_REPEATED, /* it was here before */
    RECORD_TOO_LATE,
    RECORD_BAD, /* it is no batch */
};

/* One batch on its way into the store. */
struct record {
    struct ilist_node node;
    struct shared_log_place place;
    char session[SHARED_LOG_SESSION + 1];
    uint64_t number;
    char *bytes;
    size_t len;
    enum record_state state;
    struct buf joined; /* all parts; proposals point into it, or into bytes */
    struct batch_proposals proposals;
    struct round_outcome *outcomes;
    struct err
        *refused; /* of proposals that cannot be carried out on any node; NULL: there are none */
};

/* With its own copy of the bytes. */
struct record *record_create(const struct shared_log_batch *b);
void record_destroy(struct record *r);

/* Carries out n records in one transaction. When it fails the store is as before, and it may be tried again. UNAVAILABLE: a later
 * version of the program wrote one. */
enum err_code record_apply(struct store *store, struct record *const *records, size_t n,
                           const struct round_keep *keep, const struct store_clock *clock,
                           struct err *e) __attribute__((warn_unused_result));

/* Where the store is. False: it is of no cluster. */
bool record_place(struct store_read *read, struct shared_log_place *ret);
enum err_code record_put_place(struct store_write *w, const struct shared_log_place *p,
                               struct err *e) __attribute__((warn_unused_result));

/* The number of the last batch of that session that the store has; 0: none. */
uint64_t record_session(struct store_read *read, struct str session);

#endif
