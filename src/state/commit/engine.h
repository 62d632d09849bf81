/* Commit engine: turns proposals into committed, applied changes. Callers do not know the
 * implementation: state/commit/local_engine.h, or state/replication/replicated_engine.h in a
 * cluster.
 *
 * A proposal carries guards: the state that its validation relied on. The commit engine either
 * commits it at the next revision R, applies it to the store together with R and its change-log
 * entry, and reports it; or rejects it without a trace. Revisions increase. In a cluster they are
 * the same on all nodes, and changes of other nodes are interleaved.
 *
 * Besides the keys that proposals write, every commit engine maintains these META keys for readers
 * of the store: "revision", "hash", "cluster_id", "log_first", "format", "needs\0...", "clock",
 * "time" and "range\0...". See state/commit/state_machine.h. */
#ifndef STATE_COMMIT_ENGINE_H
#define STATE_COMMIT_ENGINE_H

#include "core/base/err.h"
#include "core/base/str.h"
#include "state/store/store.h"

struct engine;

/* Limits of one proposal, in every implementation: operations, guards, and the bytes of all keys,
 * values, guards and the log entry (engine_proposal_bytes()). A larger proposal is rejected as
 * TOO_LARGE. */
enum { ENGINE_OPS_MAX = 100, ENGINE_GUARDS_MAX = 1000, ENGINE_BYTES_MAX = 4 * 1024 * 1024 };
enum { ENGINE_ID_MAX = 100 };
enum { ENGINE_IDS_RETAINED = 10 * 1000 }; /* number of changes whose ids a cluster remembers */

enum engine_op_type {
    ENGINE_PUT,
    ENGINE_DELETE,
    ENGINE_DELETE_PREFIX,
    /* applies the operations and guards staged under key (state/commit/staged.h) as part of this
     * change */
    ENGINE_COMMIT,
};

/* One write. The commit engine prefixes values of RESOURCES, DOCUMENTS (JSON) and ENTRIES (any
 * bytes) with the revision. A DELETE of an absent key rejects the whole proposal (NOT_FOUND); a
 * DELETE_PREFIX that matches nothing does not. A deleted resource leaves its set. A proposal names
 * a key at most once. Operations run in order, so a PUT under a prefix survives an earlier
 * DELETE_PREFIX. */
struct engine_op {
    enum engine_op_type type;
    /* RESOURCES, DOCUMENTS, ENTRIES, or META for "init\0...", "stage\0..." and "used\0..." keys */
    enum store_table table;
    struct str key;   /* DELETE_PREFIX: a complete prefix with its final NUL, as in engine_guard */
    struct str value; /* PUT only */
    /* PUT into RESOURCES: the store format that the value needs (state/store/store.h); 0: any */
    uint64_t format;
};

enum engine_guard_type {
    ENGINE_GUARD_REVISION, /* the key's revision is still `revision` (0: it is absent) */
    /* No key that starts with `key` was written or deleted after `revision`. `key` is a complete
     * prefix: kind\0ns\0 or document\0ns\0collection\0. Not for ENTRIES. */
    ENGINE_GUARD_RANGE,
};

struct engine_guard {
    enum engine_guard_type type;
    enum store_table table;
    struct str key;
    uint64_t revision;
};

/* A proposed change. engine_propose() copies everything. */
struct engine_proposal {
    /* Unique, 1 to ENGINE_ID_MAX bytes; for engine_lookup(). An id that is already committed is not
     * applied again: the result is COMMITTED with the original revision. */
    struct str id;
    const struct engine_op *ops;
    size_t op_count;
    const struct engine_guard *guards;
    size_t guard_count;
    /* The change-log entry, a JSON object; the commit engine adds "revision". May be empty if all
     * operations are on ENTRIES and META: such a change is not logged. */
    struct str log;
    enum store_disk_priority priority; /* on this node; it is not replicated */
};

enum engine_outcome {
    ENGINE_COMMITTED,
    ENGINE_CONFLICT, /* a guard failed: validate and propose again */
    /* Final, and nothing was written. The error is NO_SPACE, IO, TOO_LARGE, NOT_FOUND, INVALID or
     * UNAVAILABLE. */
    ENGINE_REJECTED,
    ENGINE_UNKNOWN, /* timed out, possibly committed: call engine_lookup() or retry */
};

struct engine_result {
    enum engine_outcome outcome;
    uint64_t revision; /* COMMITTED */
    struct err error;  /* all other outcomes */
};

/* Called exactly once per proposal, on the loop, never from within engine_propose(). On COMMITTED
 * the store already holds the change. */
typedef void (*engine_done_fn)(void *user, const struct engine_result *result);

/* engine_applied_fn is called on the loop for every applied change, in revision order, before the
 * proposal's done callback. keys lists the written or deleted keys of all tables except META; a key
 * that ends in NUL is the prefix of a DELETE_PREFIX. reset means that the whole store may have
 * changed. */
struct engine_key {
    enum store_table table;
    struct str key;
};
struct engine_applied {
    uint64_t revision;
    bool reset;
    bool others; /* another node proposed it */
    const struct engine_key *keys;
    size_t key_count;
};
typedef void (*engine_applied_fn)(void *user, const struct engine_applied *applied);

struct engine_status {
    uint64_t revision; /* last applied on this node */
    bool has_state;    /* false: a cluster node that has not loaded the cluster's state yet */
    bool writable;
    /* This node is the coordinator, which runs the cluster's singleton tasks. Two nodes may be for
     * a moment. */
    bool is_coordinator;
    const char *kind; /* "local", "replicated" */
    size_t pending;
    uint64_t oldest_format; /* newest store format that all nodes support; 0: this node's */
};

/* Gets the name of a live node; returns false to stop. */
typedef bool (*engine_node_fn)(void *user, struct str name);

/* The operations of a commit engine implementation. */
struct engine_impl {
    void (*propose)(struct engine *g, const struct engine_proposal *p, engine_done_fn done,
                    void *user);
    void (*lookup)(struct engine *g, struct str id, engine_done_fn done, void *user);
    bool (*barrier)(struct engine *g, engine_done_fn done, void *user); /* NULL: always false */
    void (*status)(const struct engine *g, struct engine_status *ret);
    void (*each_node)(const struct engine *g, engine_node_fn fn, void *user); /* may be NULL */
    void (*close)(struct engine *g, void (*closed)(void *user), void *user);
};

/* The base of every commit engine; embedded as the first member of its struct. */
struct engine {
    const struct engine_impl *impl;
    engine_applied_fn on_applied;
    void *user;
};

/* Proposes a change; done is always called. In a cluster it times out after a few seconds: REJECTED
 * (UNAVAILABLE) if the proposal was not sent, UNKNOWN if it was. */
void engine_propose(struct engine *g, const struct engine_proposal *p, engine_done_fn done,
                    void *user);

/* Looks up the outcome of the proposal with that id: COMMITTED with its revision; REJECTED
 * (NOT_FOUND) if it is not committed and will not be unless proposed again; or UNKNOWN as above.
 * Covers only the last ENGINE_IDS_RETAINED changes. */
void engine_lookup(struct engine *g, struct str id, engine_done_fn done, void *user);
/* Read barrier: waits until the store has every change that was committed on any node before this
 * call. The result is COMMITTED with the store's revision, or REJECTED (UNAVAILABLE). Returns
 * false, without calling done, if there is nothing to wait for, as always on a single node. */
bool engine_barrier(struct engine *g, engine_done_fn done, void *user)
    __attribute__((warn_unused_result));

void engine_status_get(const struct engine *g, struct engine_status *ret);

/* Calls fn for each node that is known to be live. A single node has none. */
void engine_each_node(const struct engine *g, engine_node_fn fn, void *user);

/* Returns the size that counts toward ENGINE_BYTES_MAX. */
size_t engine_proposal_bytes(const struct engine_proposal *p);

/* Validates a proposal; every commit engine rejects one that fails with this error. Returns OK,
 * TOO_LARGE, or INVALID (a key, prefix, table, id or log entry breaks the rules above). */
enum err_code engine_proposal_check(const struct engine_proposal *p, struct err *e)
    __attribute__((warn_unused_result));

/* Completes pending proposals as engine_propose() describes, calls closed on a later loop
 * iteration, and frees g. New proposals are rejected (UNAVAILABLE). Destroy the users of g in
 * closed: they may call g until it returns, but g is not writable, has no barrier and calls no
 * callbacks. */
void engine_close(struct engine *g, void (*closed)(void *user), void *user);

/* For implementations, before they free g: calls closed as described above. */
void engine_notify_closed(struct engine *g, void (*closed)(void *user), void *user);

#endif
