/* Once a second, one transaction polls the log's head, the current snapshot and the live nodes. It
 * needs a quorum, so it also detects the loss of one. */
#include "state/etcd/etcd_log.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "state/etcd/etcd_calls.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/etcd_compaction.h"
#include "state/etcd/etcd_defrag.h"
#include "state/etcd/etcd_folder.h"
#include "state/etcd/etcd_keys.h"
#include "state/etcd/etcd_leader.h"
#include "state/etcd/etcd_nodes.h"
#include "state/etcd/etcd_snapshot.h"
#include "state/etcd/etcd_space.h"
#include "state/etcd/etcd_watch.h"

enum {
    POLL_INTERVAL_MS = 1000,
    POLL_TIMEOUT_MS = 1500,
    REQUEST_MAX = 4096,
    SIGHTINGS = 4,
    /* Overhead charged per batch. etcd needs an eighth of this, but every batch costs time when a
     * node catches up. It limits the log of a small state to 32,768 batches. */
    BATCH_COST = 2048,
};

/* The log had at most count batches at that loop time. */
struct sighting {
    uint64_t count;
    uint64_t at_ms;
};

struct etcd_log {
    struct shared_log log;
    struct loop *loop;
    struct etcd_client *client;
    struct etcd_keys keys;
    struct etcd_calls *calls;
    struct etcd_watch *follow;
    struct etcd_nodes *nodes;
    struct etcd_folder node_keys;
    struct etcd_leader *leader;
    struct etcd_compaction *compaction;
    struct etcd_defrag *defrag;
    struct etcd_space space;
    struct etcd_request *poll_state;
    struct sighting poll_start;           /* last.count when that poll was sent */
    struct sighting sightings[SIGHTINGS]; /* of the last polls, newest first */
    struct timeout timer;
    bool writable;
    uint64_t term;
    struct shared_log_position last;
    uint64_t total;             /* approximate size of all batches ever written */
    uint64_t total_at_snapshot; /* total when the snapshot being written was started */
    struct etcd_snapshot snapshot;
    struct loop_task end; /* runs the steps of closing */
    bool has_left;
    void (*closed)(void *user);
    void *closed_user;
};

static_assert(offsetof(struct etcd_log, log) == 0, "etcd_log_of_const() relies on it");

static struct etcd_log *etcd_log_of(struct shared_log *log)
{
    return container_of(log, struct etcd_log, log);
}

static const struct etcd_log *etcd_log_of_const(const struct shared_log *log)
{
    return (const struct etcd_log *)(const void *)log;
}

/* --- polling --- */

static void update_head(struct etcd_log *l, const struct etcd_pair *head)
{
    const bool went_back = head->version < l->poll_start.count;
    uint64_t total = 0;
    if (str_to_u64(head->value, UINT64_MAX, &total) && total > l->total)
        l->total = total;
    if (head->version > l->last.count || went_back)
        l->last = (struct shared_log_position){.count = head->version, .mark = head->modified};
    if (went_back)
        etcd_watch_verify(l->follow);
    memmove(l->sightings + 1, l->sightings, sizeof(l->sightings) - sizeof(l->sightings[0]));
    l->sightings[0] = (struct sighting){.count = head->version, .at_ms = l->poll_start.at_ms};
}

static void poll_state(struct etcd_log *l);

static void on_polled(void *user, const struct etcd_response *a)
{
    struct etcd_log *l = user;
    struct etcd_txn_response txn;
    struct etcd_range_response heads;
    struct etcd_range_response snapshot;
    struct etcd_range_response chosen;
    struct etcd_range_response nodes;
    struct etcd_pair head = {0};
    l->poll_state = NULL;
    const bool ok = a->error.code == ERR_OK && etcd_message_read_txn(a->message, &txn) &&
                    etcd_message_next_range(&txn.rest, &heads) &&
                    etcd_message_next_range(&txn.rest, &snapshot) &&
                    etcd_message_next_range(&txn.rest, &chosen) &&
                    etcd_message_next_range(&txn.rest, &nodes);
    if (!ok) {
        etcd_folder_finish(&l->node_keys);
    } else if (!etcd_folder_update(&l->node_keys, &nodes)) {
        poll_state(l);
        return;
    }
    bool changed = ok != l->writable;
    if (changed && !ok) {
        log_warn("cluster", "quorum lost: this node serves its current state and rejects changes");
    } else if (changed && l->term > 0) {
        log_info("cluster", "quorum restored");
    }
    l->writable = ok;
    if (ok) {
        (void)etcd_message_next_pair(&heads.rest, &head);
        update_head(l, &head);
        l->snapshot = etcd_snapshot_read(snapshot.rest);
        changed = changed || l->term != txn.term;
        changed = etcd_nodes_update(l->nodes, chosen.rest, l->node_keys.pairs) || changed;
        l->term = txn.term;
        etcd_watch_check_progress(l->follow, head.version);
    } else {
        changed = etcd_nodes_step_down(l->nodes) || changed;
        etcd_watch_check_progress(l->follow, 0); /* the watched member may have been removed */
    }
    if (changed)
        l->log.events->changed(l->log.user);
}

static void poll_state(struct etcd_log *l)
{
    struct etcd_key key;
    struct buf message;
    buf_init(&message, REQUEST_MAX);
    const char *const single[] = {"head", "snapshot", "chosen"};
    for (size_t i = 0; i < sizeof(single) / sizeof(single[0]); i++) {
        const struct str name = etcd_keys_format(&l->keys, &key, "%s", single[i]);
        etcd_message_then_range(&message, &(struct etcd_range){.key = name});
    }
    etcd_folder_poll(&l->node_keys, &message, etcd_keys_format(&l->keys, &key, "nodes/"), false);
    const struct etcd_request_spec q = {
        .method = ETCD_TXN, .message = buf_str(&message), .timeout_ms = POLL_TIMEOUT_MS};
    l->poll_start = (struct sighting){.count = l->last.count, .at_ms = loop_now_ms(l->loop)};
    l->poll_state = etcd_client_send(l->client, &q, on_polled, l);
    buf_finish(&message);
}

static void on_timer(struct timeout *t)
{
    struct etcd_log *l = container_of(t, struct etcd_log, timer);
    timeout_set(&l->timer, POLL_INTERVAL_MS);
    if (l->poll_state == NULL)
        poll_state(l);
    etcd_nodes_set_eligible(l->nodes, !etcd_watch_is_lost(l->follow));
    etcd_nodes_tick(l->nodes);
    etcd_leader_tick(l->leader, l->term);
    if (l->writable)
        etcd_space_tick(&l->space);
    if (etcd_nodes_is_coordinator(l->nodes)) {
        etcd_compaction_tick(l->compaction, &l->snapshot);
    }
    /* A full etcd cannot elect a coordinator. */
    if (etcd_nodes_is_coordinator(l->nodes) || etcd_nodes_lack_coordinator(l->nodes))
        etcd_defrag_tick(l->defrag);
}

/* --- following --- */

static void on_batch(void *user, const struct shared_log_batch *b)
{
    struct etcd_log *l = user;
    if (b->position.count > l->last.count) {
        l->last = b->position;
        l->total += b->bytes.len + BATCH_COST;
    }
    struct shared_log_batch dated = *b;
    for (size_t i = 0; i < SIGHTINGS && dated.earliest_ms == 0; i++) {
        if (l->sightings[i].count < b->position.count)
            dated.earliest_ms = l->sightings[i].at_ms;
    }
    l->log.events->batch(l->log.user, &dated);
}

static void on_verified(void *user)
{
    struct etcd_log *l = user;
    l->log.events->changed(l->log.user);
}

static void on_truncated(void *user)
{
    struct etcd_log *l = user;
    l->log.events->truncated(l->log.user);
}

static void log_follow(struct shared_log *log, struct shared_log_position from)
{
    etcd_watch_start(etcd_log_of(log)->follow, from);
}

static void log_pause(struct shared_log *log, bool paused)
{
    etcd_watch_pause(etcd_log_of(log)->follow, paused);
}

/* --- requests --- */

static void log_append(struct shared_log *log, struct str session, uint64_t number,
                       struct str bytes, shared_log_done_fn done, void *user)
{
    struct etcd_log *l = etcd_log_of(log);
    const struct shared_log_batch b = {.position.count = etcd_watch_count(l->follow),
                                       .session = session,
                                       .number = number,
                                       .bytes = bytes};
    etcd_calls_append(l->calls, &b, l->total + bytes.len + BATCH_COST, done, user);
}

static void log_put_chunk(struct shared_log *log, struct str id, uint64_t n, struct str bytes,
                          shared_log_done_fn done, void *user)
{
    struct etcd_log *l = etcd_log_of(log);
    if (n == 0)
        l->total_at_snapshot = l->total;
    etcd_calls_put_chunk(l->calls, id, n, bytes, done, user);
}

static void log_put_snapshot(struct shared_log *log, const struct shared_log_snapshot *s,
                             shared_log_done_fn done, void *user)
{
    struct etcd_log *l = etcd_log_of(log);
    const struct etcd_snapshot snapshot = etcd_snapshot_from_shared(s, l->total_at_snapshot);
    etcd_calls_put_snapshot(l->calls, &snapshot, done, user);
}

static void log_get_snapshot(struct shared_log *log, etcd_calls_snapshot_fn done, void *user)
{
    etcd_calls_get_snapshot(etcd_log_of(log)->calls, done, user);
}

static void log_get_chunk(struct shared_log *log, struct str id, uint64_t n,
                          etcd_calls_chunk_fn done, void *user)
{
    etcd_calls_get_chunk(etcd_log_of(log)->calls, id, n, done, user);
}

static void log_describe(struct shared_log *log, struct str description)
{
    etcd_nodes_describe(etcd_log_of(log)->nodes, description);
}

/* --- status --- */

static void log_status(const struct shared_log *log, struct shared_log_status *ret)
{
    const struct etcd_log *l = etcd_log_of_const(log);
    const uint64_t before = l->snapshot.total;
    *ret = (struct shared_log_status){
        .writable = l->writable,
        .is_full = l->writable && l->space.is_full,
        .is_unverified = etcd_watch_is_unverified(l->follow),
        .is_duplicate = etcd_nodes_is_duplicate(l->nodes),
        .outdated_node = l->writable ? etcd_nodes_outdated(l->nodes) : NULL,
        .is_coordinator = etcd_nodes_is_coordinator(l->nodes),
        .bytes = l->total > before ? l->total - before : 0,
        .last = l->last,
        .term = l->term,
        .leader = l->writable ? etcd_leader_name(l->leader) : STR("")};
}

static void log_each_node(const struct shared_log *log,
                          bool (*fn)(void *user, const struct shared_log_node *n), void *user)
{
    etcd_nodes_each(etcd_log_of_const(log)->nodes, fn, user);
}

/* --- closing: complete all calls, revoke the lease, then free --- */

static void on_left(void *user)
{
    struct etcd_log *l = user;
    l->has_left = true;
    loop_schedule(l->loop, &l->end);
}

static void on_end(struct loop_task *t)
{
    struct etcd_log *l = container_of(t, struct etcd_log, end);
    void (*closed)(void *) = l->closed;
    void *user = l->closed_user;
    if (!l->has_left) {
        etcd_calls_destroy(l->calls);
        l->calls = NULL;
        etcd_nodes_leave(l->nodes, on_left, l);
        return;
    }
    etcd_watch_destroy(l->follow);
    etcd_nodes_destroy(l->nodes);
    etcd_folder_finish(&l->node_keys);
    etcd_leader_destroy(l->leader);
    etcd_compaction_destroy(l->compaction);
    etcd_defrag_destroy(l->defrag);
    etcd_space_finish(&l->space);
    timeout_finish(&l->timer);
    free(l);
    closed(user);
}

static void log_close(struct shared_log *log, void (*closed)(void *user), void *user)
{
    struct etcd_log *l = etcd_log_of(log);
    assert(l->closed == NULL);
    l->closed = closed;
    l->closed_user = user;
    etcd_watch_stop(l->follow);
    timeout_clear(&l->timer);
    etcd_client_cancel(l->poll_state);
    l->poll_state = NULL;
    loop_schedule(l->loop, &l->end);
}

static const struct shared_log_impl impl = {
    .follow = log_follow,
    .pause = log_pause,
    .append = log_append,
    .status = log_status,
    .put_chunk = log_put_chunk,
    .put_snapshot = log_put_snapshot,
    .get_snapshot = log_get_snapshot,
    .get_chunk = log_get_chunk,
    .describe = log_describe,
    .each_node = log_each_node,
    .close = log_close,
};

struct shared_log *etcd_log_create(const struct etcd_log_options *options)
{
    struct etcd_log *l = mem_alloc(sizeof(*l));
    assert(options->node_id.len > 0 && options->node_id.len <= ETCD_LOG_NODE_MAX);
    l->log.impl = &impl;
    l->loop = options->loop;
    l->client = options->client;
    l->end.run = on_end;
    etcd_keys_init(&l->keys, options->name);
    l->calls = etcd_calls_create(l->client, &l->keys);
    l->follow = etcd_watch_create(&(struct etcd_watch_owner){.loop = l->loop,
                                                             .client = l->client,
                                                             .keys = &l->keys,
                                                             .batch = on_batch,
                                                             .truncated = on_truncated,
                                                             .verified = on_verified,
                                                             .user = l});
    l->nodes = etcd_nodes_create(l->client, &l->keys, options->node_id, options->is_non_voting);
    l->leader = etcd_leader_create(l->client);
    l->compaction = etcd_compaction_create(l->client, &l->keys, options->ownership);
    l->defrag = etcd_defrag_create(l->client, options->ownership);
    l->space.client = l->client;
    timeout_init(&l->timer, l->loop, on_timer);
    timeout_set(&l->timer, 0);
    return &l->log;
}
