/* Replicated commit engine, for a cluster node: proposals go into the shared log, and every node
 * applies that log. A node that was offline catches up from the log or its snapshot. */
#ifndef STATE_REPLICATION_REPLICATED_ENGINE_H
#define STATE_REPLICATION_REPLICATED_ENGINE_H

#include "state/commit/engine.h"
#include "state/replication/broadcast.h"
#include "state/replication/shared_log.h"

struct loop;

struct replicated_engine_options {
    uint64_t log_keep;      /* as in state/commit/local_engine.h, for this node's store */
    uint64_t history_bytes; /* likewise */
    /* Bootstrap a log without a snapshot from this store. Otherwise the node waits for a
     * snapshot. */
    bool bootstraps;
    bool joins;      /* reset the store's position in the log that it followed before */
    struct str name; /* The log's name. A position in a log of another name is reset too. */
    const char
        *backup_dir; /* gets a copy of the store before it is discarded; borrowed; may be NULL */
    uint64_t snapshot_bytes;      /* log size that triggers a new snapshot; 0: the default */
    uint32_t timeout_ms;          /* timeout of proposals, lookups and barriers; 0: the default */
    engine_applied_fn on_applied; /* as in engine.h; may be NULL */
    /* includes this node's broadcasts; may be NULL */
    void (*on_broadcast)(void *user, const struct broadcast *n);
    void *user;
};

/* Takes ownership of the log; on failure closes it before returning. The store is borrowed, and
 * nothing else may write to it while the commit engine exists. If the store belongs to no cluster
 * yet, the cluster's state replaces its content. */
enum err_code replicated_engine_create(struct loop *loop, struct store *store,
                                       struct shared_log *log,
                                       const struct replicated_engine_options *options,
                                       struct engine **ret, struct err *e)
    __attribute__((warn_unused_result));

/* Sets *ret to whether the store has a position in some cluster's log. */
enum err_code replicated_engine_has_followed(struct store *store, bool *ret, struct err *e)
    __attribute__((warn_unused_result));

struct replicated_engine_status {
    bool is_following;   /* the node is applying the log */
    bool is_failing;     /* it cannot apply the log or load its snapshot; it retries */
    bool is_diverged;    /* it has changes that the log lacks, and waits for a recovery */
    bool is_outnumbered; /* it follows, but rejects changes: half of the nodes have diverged */
    uint64_t recovery;   /* of a diverged node: the number of its last recovery */
    bool is_excluded;    /* its state, id or version does not fit: it should get no traffic */
    struct shared_log_position position; /* applied up to here */
    const char *problem; /* why it is not following, or ""; valid until the next loop iteration */
    struct shared_log_status log;
};

/* g must come from replicated_engine_create(). */
void replicated_engine_status_get(const struct engine *g, struct replicated_engine_status *ret);

/* Writes a snapshot now; recovery is as for snapshot_maker_start(). Returns false, without calling
 * done, if the engine is busy. */
bool replicated_engine_snapshot(struct engine *g, uint64_t recovery,
                                void (*done)(void *user, const struct err *e), void *user)
    __attribute__((warn_unused_result));

/* Returns true if a live node describes itself as diverged. */
bool replicated_engine_has_diverged_node(const struct engine *g);

/* Like shared_log_describe() and shared_log_each_node(). "format" in a description is the node's
 * STORE_FORMAT, "diverged" is true while it is, and "recovery" is then as in its status. */
void replicated_engine_describe(struct engine *g, struct str description);
void replicated_engine_each_node(const struct engine *g,
                                 bool (*fn)(void *user, const struct shared_log_node *n),
                                 void *user);

#endif
