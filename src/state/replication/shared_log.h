/* Shared log: the replicated log interface that state/replication/replicated_engine.c uses. Each
 * node appends batches, and every node receives all batches in the same order. The log also holds
 * one snapshot:
 * chunks of the store's content at some log position, so that earlier batches can be compacted.
 *
 * All calls and callbacks run on the loop; a callback never runs from within a call. Every request
 * completes exactly once, even if no other node responds: then as UNKNOWN or REJECTED within a
 * second or two. The commit engine retries. */
#ifndef STATE_REPLICATION_SHARED_LOG_H
#define STATE_REPLICATION_SHARED_LOG_H

#include "core/base/err.h"
#include "core/base/str.h"

enum {
    SHARED_LOG_SESSION_LEN = 16,          /* hexadecimal characters of a session id */
    SHARED_LOG_BYTES_MAX = 1024 * 1024,   /* of a batch */
    SHARED_LOG_CHUNK_MAX = 256 * 1024,    /* of a snapshot chunk */
    SHARED_LOG_DESCRIPTION_MAX = 4 * 1024 /* of a node description */
};

/* A position in the log. Batches are numbered without gaps. */
struct shared_log_position {
    uint64_t count; /* batches up to and including this one; 0: before the first */
    uint64_t mark;  /* the implementation's id of the position (etcd: mod_revision) */
    /* The batch at this position. Count and mark repeat in a log that was restored from a backup;
     * these do not. number is 0 if the batch is unknown. */
    char session[SHARED_LOG_SESSION_LEN];
    uint64_t number;
};

struct shared_log_batch {
    struct shared_log_position position;
    struct str session; /* the appender's session */
    /* Sequence number within the session, from 1. A retried append may arrive twice; the commit
     * engine deduplicates. */
    uint64_t number;
    struct str bytes;     /* like session, valid during the call */
    uint64_t earliest_ms; /* loop time before which it was not in the log; 0: unknown */
};

/* The current snapshot. */
struct shared_log_snapshot {
    struct str id; /* SHARED_LOG_SESSION_LEN characters */
    uint64_t chunks;
    struct shared_log_position position; /* last batch that it includes */
    /* For shared_log_put_snapshot(): the snapshot comes from another history. The log gives it a
     * new position after its last batch, which no follower can pass. */
    bool replaces_log;
};

enum shared_log_outcome {
    SHARED_LOG_DONE,
    /* This call wrote nothing and never will. The error is NO_SPACE, TOO_LARGE, CONFLICT, or
     * UNAVAILABLE if it was not sent. */
    SHARED_LOG_REJECTED,
    SHARED_LOG_UNKNOWN, /* it may have been written; a retry is safe */
};
typedef void (*shared_log_done_fn)(void *user, enum shared_log_outcome outcome,
                                   const struct err *e);

struct shared_log_events {
    /* Delivers the batches after the position given to follow(), in order and without gaps. */
    void (*batch)(void *user, const struct shared_log_batch *b);
    /* The log was compacted past that position, or does not contain it. No batch arrives until the
     * next follow(). */
    void (*truncated)(void *user);
    void (*changed)(void *user); /* shared_log_status() or the node list has changed */
};

struct shared_log_status {
    bool writable;      /* a quorum is reachable */
    bool is_full;       /* but it rejects appends for lack of space; a few seconds late */
    bool is_unverified; /* the followed position is not known to be in this log */
    bool is_duplicate;  /* another live node had this node's id first */
    /* Not NULL while this node, since its start, has seen a live node that node_formats_check()
     * rejects. Valid until the next event. */
    const struct err *outdated_node;
    /* This node is the coordinator, which runs singleton tasks such as snapshots and sweeps. Two
     * nodes may be for a moment. */
    bool is_coordinator;
    uint64_t bytes;                  /* approximate size of the batches since the snapshot */
    struct shared_log_position last; /* last known position */
    uint64_t term;                   /* Raft term; 0: unknown */
    struct str leader; /* the leader's node_id; empty: unknown. Valid until the next event */
};

/* A node that is live, or was a few seconds ago. */
struct shared_log_node {
    struct str id;          /* its node_id */
    struct str description; /* its latest description, in JSON */
};

struct shared_log;

struct shared_log_impl {
    void (*follow)(struct shared_log *l, struct shared_log_position from);
    void (*pause)(struct shared_log *l, bool paused);
    void (*append)(struct shared_log *l, struct str session, uint64_t number, struct str bytes,
                   shared_log_done_fn done, void *user);
    void (*status)(const struct shared_log *l, struct shared_log_status *ret);
    void (*put_chunk)(struct shared_log *l, struct str id, uint64_t n, struct str bytes,
                      shared_log_done_fn done, void *user);
    void (*put_snapshot)(struct shared_log *l, const struct shared_log_snapshot *s,
                         shared_log_done_fn done, void *user);
    void (*get_snapshot)(struct shared_log *l,
                         void (*done)(void *user, const struct shared_log_snapshot *s,
                                      const struct err *e),
                         void *user);
    void (*get_chunk)(struct shared_log *l, struct str id, uint64_t n,
                      void (*done)(void *user, struct str bytes, const struct err *e), void *user);
    void (*describe)(struct shared_log *l, struct str description);
    void (*each_node)(const struct shared_log *l,
                      bool (*fn)(void *user, const struct shared_log_node *n), void *user);
    void (*close)(struct shared_log *l, void (*closed)(void *user), void *user);
};

/* The base of every log; embedded as the first member of its struct. The commit engine sets events
 * and user before any other call. */
struct shared_log {
    const struct shared_log_impl *impl;
    const struct shared_log_events *events;
    void *user;
};

/* Starts delivering the batches after that position. May be called again at any time, which
 * discards batches in transit. */
static inline void shared_log_follow(struct shared_log *l, struct shared_log_position from)
{
    l->impl->follow(l, from);
}

/* Pauses or resumes delivery, for backpressure. A few more batches may still arrive. */
static inline void shared_log_pause(struct shared_log *l, bool paused)
{
    l->impl->pause(l, paused);
}

/* Appends a batch; bytes are copied. One batch is in flight at a time: the next number is used only
 * after this one was delivered. Of two appends with the same session and number, the first one
 * counts. */
static inline void shared_log_append(struct shared_log *l, struct str session, uint64_t number,
                                     struct str bytes, shared_log_done_fn done, void *user)
{
    assert(session.len == SHARED_LOG_SESSION_LEN && number > 0 &&
           bytes.len <= SHARED_LOG_BYTES_MAX);
    l->impl->append(l, session, number, bytes, done, user);
}

static inline void shared_log_status(const struct shared_log *l, struct shared_log_status *ret)
{
    l->impl->status(l, ret);
}

/* Writes chunk n (from 0) of a new snapshot. Chunks of snapshots that never become current are
 * removed later. */
static inline void shared_log_put_chunk(struct shared_log *l, struct str id, uint64_t n,
                                        struct str bytes, shared_log_done_fn done, void *user)
{
    assert(id.len == SHARED_LOG_SESSION_LEN && bytes.len <= SHARED_LOG_CHUNK_MAX);
    l->impl->put_chunk(l, id, n, bytes, done, user);
}

/* Makes a completely written snapshot current. The log may then drop the batches up to its
 * position, and the previous snapshot a minute later, because other nodes may be reading it. Fails
 * with CONFLICT if a snapshot of the same or a later position exists, so only the first node can
 * bootstrap the cluster with a snapshot at position 0. Repeating the same id is DONE. */
static inline void shared_log_put_snapshot(struct shared_log *l,
                                           const struct shared_log_snapshot *s,
                                           shared_log_done_fn done, void *user)
{
    l->impl->put_snapshot(l, s, done, user);
}

/* Gets the current snapshot. NULL with OK: there is none. NULL with an error: the read failed. The
 * result must not be stale: etcd reads it linearizably. */
static inline void shared_log_get_snapshot(
    struct shared_log *l,
    void (*done)(void *user, const struct shared_log_snapshot *s, const struct err *e), void *user)
{
    l->impl->get_snapshot(l, done, user);
}

/* Gets chunk n; bytes are valid during the callback. NOT_FOUND: another snapshot is now current. */
static inline void shared_log_get_chunk(struct shared_log *l, struct str id, uint64_t n,
                                        void (*done)(void *user, struct str bytes,
                                                     const struct err *e),
                                        void *user)
{
    l->impl->get_chunk(l, id, n, done, user);
}

/* Publishes this node's description, which each_node() eventually reports on all nodes. */
static inline void shared_log_describe(struct shared_log *l, struct str description)
{
    assert(description.len <= SHARED_LOG_DESCRIPTION_MAX);
    l->impl->describe(l, description);
}

/* Calls fn for each known node, including this one, ordered by id, until it returns false. */
static inline void shared_log_each_node(const struct shared_log *l,
                                        bool (*fn)(void *user, const struct shared_log_node *n),
                                        void *user)
{
    l->impl->each_node(l, fn, user);
}

/* Stops within a second, regardless of other nodes. Completes pending requests as UNKNOWN, then
 * frees l and calls closed. */
static inline void shared_log_close(struct shared_log *l, void (*closed)(void *user), void *user)
{
    l->impl->close(l, closed, user);
}

#endif
