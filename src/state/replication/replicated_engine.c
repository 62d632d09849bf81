/* Batches from the log are queued in records and applied on a pool thread, many per transaction.
 * The loop then reports them, and the proposal queue completes this node's proposals.
 *
 * If applying fails (a full disk), the node stops following the log: it retries the same batches
 * every second and rejects local proposals meanwhile. The other nodes continue without it, so it
 * must never skip a batch.
 *
 * If the log no longer has the next batch, the node loads the snapshot. The first node of a new log
 * writes the snapshot from its own store.
 *
 * If neither the log nor its snapshot continues the store's history, the node has diverged. It
 * keeps its store, rejects proposals, and checks every second for the right log or a recovery.
 * While half or more of the live nodes have diverged, the others reject changes too, because the
 * recovery will probably discard them. */
#include "state/replication/replicated_engine.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "state/commit/active_key.h"
#include "state/commit/commit_notify.h"
#include "state/commit/store_init.h"
#include "state/replication/discarded_state.h"
#include "state/replication/lineage.h"
#include "state/replication/log_applier.h"
#include "state/replication/node_formats.h"
#include "state/replication/proposal_queue.h"
#include "state/replication/snapshot_loader.h"
#include "state/replication/snapshot_maker.h"
#include "state/replication/stage_sweep.h"

enum {
    APPLY_RECORDS = 512,
    APPLY_BYTES = 4 * 1024 * 1024,
    WAITING_BYTES = 16 * 1024 * 1024, /* size of the queued records above which the log is paused */
    TIMEOUT_MS = 4000,
    SWEEP_MS = 10 * 60 * 1000,
    RETRY_MS = 1000, /* after a failure */
    POLL_MS = 20,    /* for the first node list */
    SNAPSHOT_BYTES = 64 * 1024 * 1024,
    SNAPSHOT_INTERVAL_MS = 100, /* minimum interval, because the log may report its new size late */
    SNAPSHOT_RETRY_MS = 10 * 1000, /* after a failed snapshot */
};

struct replicated {
    struct engine engine;
    struct loop *loop;
    struct store *store;
    struct shared_log *log;
    struct proposal_queue *queue;
    void (*on_broadcast)(void *user, const struct broadcast *n);
    struct state_machine_retention keep;
    struct store_clock clock;
    uint64_t revision;
    struct shared_log_position position;
    bool has_position; /* the store has a position in this cluster's log */
    uint64_t goal;     /* see struct lineage */
    bool bootstraps;

    bool is_following; /* batches are arriving */
    struct ilist records;
    size_t records_bytes; /* includes those being applied */
    bool paused;
    struct log_applier_batch *applying[APPLY_RECORDS];
    size_t applying_count;
    bool busy; /* a pool thread is applying them */
    struct err outcome;

    struct err problem; /* OK: none */
    bool is_diverged;
    bool is_duplicate;
    bool is_outnumbered;      /* by diverged nodes */
    struct err outdated_node; /* OK: none; see struct shared_log_status */
    struct timeout retry;
    struct timeout sweep;
    struct stage_sweep stages;
    struct node_formats formats;

    struct snapshot_loader *loader;
    struct snapshot_loader_state loading;
    struct snapshot_maker *maker;
    void (*on_snapshot)(void *user, const struct err *e); /* of replicated_engine_snapshot() */
    void *on_snapshot_user;
    uint64_t snapshot_bytes; /* log size that triggers the next snapshot */
    uint64_t snapshot_bytes_min;
    uint64_t snapshot_ms; /* earliest time of the next snapshot */

    bool closing;
    bool idle; /* closing, and all calls have completed */
    struct loop_task finish;
    void (*closed)(void *user);
    void *closed_user;
};

static const struct err DIVERGED = {
    .code = ERR_UNAVAILABLE,
    .msg =
        "this node is ahead of the cluster log, which was wiped or set back: it serves its state "
        "and rejects changes; run dgate cluster recover NODE against the node whose state "
        "the cluster should keep"};
static const struct err DUPLICATE = {
    .code = ERR_UNAVAILABLE,
    .msg =
        "another live node has this node_id: give this node a node_id of its own and restart it"};
static const struct err OUTNUMBERED = {
    .code = ERR_UNAVAILABLE,
    .msg = "half or more of the nodes are ahead of the cluster log, so changes could get lost: run "
           "dgate cluster recover NODE against the node whose state the cluster should keep"};

static void step(struct replicated *r);
static void follow(struct replicated *r);

/* --- failures --- */

/* Returns why this node must stay out of the cluster although it can follow the log, or NULL. */
static const struct err *exclusion_of(const struct replicated *r)
{
    if (r->outdated_node.code != ERR_OK)
        return &r->outdated_node;
    return r->is_duplicate ? &DUPLICATE : NULL;
}

static void update_rejection(struct replicated *r)
{
    const struct err *own = r->is_outnumbered ? &OUTNUMBERED : NULL;
    if (r->problem.code == ERR_OK)
        proposal_queue_set_rejection(r->queue, exclusion_of(r) != NULL ? exclusion_of(r) : own);
}

static void fail(struct replicated *r, const struct err *e)
{
    if (strcmp(r->problem.msg, e->msg) != 0)
        log_error("cluster", "this node has stopped replicating: %s", e->msg);
    r->problem = *e;
    proposal_queue_set_rejection(r->queue, e);
    timeout_set(&r->retry, RETRY_MS);
}

static void recover(struct replicated *r)
{
    if (r->problem.code == ERR_OK)
        return;
    log_info("cluster", "this node has resumed replicating");
    r->problem = (struct err){0};
    r->is_diverged = false;
    r->loading = (struct snapshot_loader_state){.backup_dir = r->loading.backup_dir};
    update_rejection(r);
}

static void diverge(struct replicated *r)
{
    r->is_diverged = true;
    proposal_queue_abandon(r->queue, &DIVERGED);
    fail(r, &DIVERGED);
}

static void set_duplicate(struct replicated *r, bool is_duplicate)
{
    if (is_duplicate && !r->is_duplicate)
        log_error("cluster", "%s", DUPLICATE.msg);
    r->is_duplicate = is_duplicate;
    update_rejection(r);
}

static void set_outdated_node(struct replicated *r, const struct err *e)
{
    if (e != NULL && strcmp(r->outdated_node.msg, e->msg) != 0)
        log_warn("cluster", "waiting to start: %s", e->msg);
    r->outdated_node = e != NULL ? *e : (struct err){0};
    update_rejection(r);
}

struct census {
    struct store *store;
    size_t nodes;
    size_t diverged; /* and not overruled by a recovery that this node has applied */
};

static bool count_node(void *user, const struct shared_log_node *n)
{
    struct census *c = user;
    struct lineage own = {0};
    json_t *description = json_text_parse(n->description, NULL);
    c->nodes++;
    if (json_get_bool(description, "diverged") && lineage_read(c->store, &own, NULL) == ERR_OK &&
        (uint64_t)json_get_int(description, "recovery") >= own.recovery)
        c->diverged++;
    json_decref(description);
    return true;
}

static void check_outnumbered(struct replicated *r)
{
    struct census c = {.store = r->store};
    replicated_engine_each_node(&r->engine, count_node, &c);
    const bool is_outnumbered = c.diverged > 0 && 2 * c.diverged >= c.nodes;
    if (is_outnumbered && !r->is_outnumbered && r->problem.code == ERR_OK)
        log_error("cluster", "%s", OUTNUMBERED.msg);
    r->is_outnumbered = is_outnumbered;
    update_rejection(r);
}

static void on_retry(struct timeout *t)
{
    struct replicated *r = container_of(t, struct replicated, retry);
    if (r->is_diverged && !r->is_following && r->maker == NULL && !r->closing)
        follow(r);
    step(r);
}

/* --- applying --- */

static void apply_on_thread(void *user)
{
    struct replicated *r = user;
    r->outcome = (struct err){0};
    if (log_applier_apply(r->store, r->applying, r->applying_count, &r->keep, &r->clock,
                          &r->outcome) == ERR_OK)
        r->outcome.code = ERR_OK; /* any error left here belongs to a rejected proposal */
}

static void notify_applied(struct replicated *r, const struct log_applier_batch *record)
{
    const bool others = !proposal_queue_is_own(r->queue, record);
    for (size_t i = 0; i < record->proposals.n && record->state == LOG_APPLIER_DONE; i++) {
        const struct state_machine_outcome *o = &record->outcomes[i];
        struct broadcast message;
        if (r->on_broadcast != NULL && broadcast_read(&record->proposals.v[i], &message)) {
            message.is_own = !others;
            if (record->earliest_ms != 0)
                message.age_max_ms = loop_now_ms(r->loop) - record->earliest_ms;
            if (message.age_ms > message.age_max_ms)
                message.age_ms = message.age_max_ms;
            r->on_broadcast(r->engine.user, &message);
        }
        if (!o->applied)
            continue;
        r->revision = o->result.revision;
        if (record->proposals.v[i].op_count == 1 &&
            active_key_is_changed_by(record->proposals.v[i].ops))
            r->snapshot_bytes = 0; /* drops the batches that the new key does not cover */
        commit_notify_change(&r->engine, &record->proposals.v[i], o, others);
    }
}

static void pause_log(struct replicated *r)
{
    const bool paused = r->records_bytes > (r->paused ? WAITING_BYTES / 2 : WAITING_BYTES);
    if (paused != r->paused && r->log != NULL)
        shared_log_pause(r->log, paused);
    r->paused = paused;
}

static void on_batches_applied(void *user)
{
    struct replicated *r = user;
    r->busy = false;
    if (r->outcome.code != ERR_OK) {
        fail(r, &r->outcome);
        step(r);
        return;
    }
    recover(r);
    const size_t n = r->applying_count;
    r->applying_count = 0;
    if (r->is_outnumbered)
        check_outnumbered(r);
    for (size_t i = 0; i < n; i++) {
        struct log_applier_batch *record = r->applying[i];
        if (record->state == LOG_APPLIER_MALFORMED) {
            log_error("cluster", "batch %llu of the cluster log is malformed: all nodes skip it",
                      (unsigned long long)record->position.count);
        }
        notify_applied(r, record);
        r->position = record->position;
        r->position.number = record->number;
        memcpy(r->position.session, record->session, sizeof(r->position.session));
        r->records_bytes -= record->len;
        proposal_queue_on_applied(r->queue, record);
        log_applier_destroy(record);
    }
    pause_log(r);
    step(r);
}

/* Returns true if the transaction must end with its current records. */
static bool is_transaction_full(const struct replicated *r)
{
    const struct log_applier_batch *last =
        r->applying_count > 0 ? r->applying[r->applying_count - 1] : NULL;
    return r->applying_count == APPLY_RECORDS ||
           (last != NULL && broadcast_may_be_exact((struct str){last->bytes, last->len}));
}

static void start_apply(struct replicated *r)
{
    size_t bytes = 0;
    struct ilist_node *n = NULL;
    while (bytes < APPLY_BYTES && !is_transaction_full(r) && (n = ilist_pop(&r->records)) != NULL) {
        struct log_applier_batch *record = container_of(n, struct log_applier_batch, node);
        r->applying[r->applying_count++] = record;
        bytes += record->len;
    }
    r->busy = true;
    loop_work(r->loop, apply_on_thread, on_batches_applied, r);
}

static void drop_records(struct replicated *r)
{
    struct ilist_node *n = NULL;
    for (size_t i = 0; i < r->applying_count; i++)
        log_applier_destroy(r->applying[i]);
    while ((n = ilist_pop(&r->records)) != NULL)
        log_applier_destroy(container_of(n, struct log_applier_batch, node));
    r->applying_count = 0;
    r->records_bytes = 0;
}

/* --- snapshots --- */

static void follow(struct replicated *r)
{
    r->is_following = true;
    proposal_queue_open(r->queue);
    shared_log_follow(r->log, r->position);
    pause_log(r);
}

static void schedule_next_snapshot(struct replicated *r, uint64_t bytes)
{
    r->snapshot_bytes = 2 * bytes > r->snapshot_bytes_min ? 2 * bytes : r->snapshot_bytes_min;
    r->snapshot_ms = loop_now_ms(r->loop) + SNAPSHOT_INTERVAL_MS;
}

static void report_compaction(const struct err *e)
{
    const struct job_failures_subject subject = {.job = JOB_FAILURES_CLUSTER_MAINTENANCE,
                                                 .item = STR("compaction")};
    if (e->code == ERR_OK || e->code == ERR_CONFLICT) {
        job_failures_clear(&subject);
    } else if (e->code != ERR_CANCELED) {
        job_failures_set(&subject, JOB_FAILURES_NO_RETRY, "cannot compact the cluster log: %s",
                         e->msg);
    }
}

static void on_snapshot_written(void *user, uint64_t bytes, const struct err *e)
{
    struct replicated *r = user;
    r->maker = NULL;
    r->snapshot_ms = loop_now_ms(r->loop) + SNAPSHOT_RETRY_MS;
    if (r->on_snapshot != NULL)
        r->on_snapshot(r->on_snapshot_user, e);
    r->on_snapshot = NULL;
    report_compaction(e);
    if (e->code == ERR_OK)
        schedule_next_snapshot(r, bytes);
    else if (e->code == ERR_CONFLICT) /* another node was faster */
        log_debug("cluster", "%s", e->msg);
    else if (e->code != ERR_CANCELED && r->has_position)
        log_warn("cluster", "cannot compact the cluster log: %s", e->msg);
    else if (e->code != ERR_CANCELED)
        fail(r, e);
    step(r);
}

static void make_snapshot(struct replicated *r)
{
    r->maker = snapshot_maker_start(r->loop, r->store, r->log, 0, on_snapshot_written, r);
}

bool replicated_engine_snapshot(struct engine *g, uint64_t recovery,
                                void (*done)(void *user, const struct err *e), void *user)
{
    struct replicated *r = container_of(g, struct replicated, engine);
    if (r->closing || r->maker != NULL || r->loader != NULL)
        return false;
    r->on_snapshot = done;
    r->on_snapshot_user = user;
    r->maker = snapshot_maker_start(r->loop, r->store, r->log, recovery, on_snapshot_written, r);
    return true;
}

static bool find_diverged(void *user, const struct shared_log_node *n)
{
    bool *found = user;
    json_t *description = json_text_parse(n->description, NULL);
    *found = json_get_bool(description, "diverged");
    json_decref(description);
    return !*found;
}

bool replicated_engine_has_diverged_node(const struct engine *g)
{
    bool found = false;
    replicated_engine_each_node(g, find_diverged, &found);
    return found;
}

/* An empty log with diverged nodes was wiped: the cluster's state is theirs, not this node's. */
static void bootstrap(struct replicated *r)
{
    struct shared_log_status status = {0};
    struct err e = {0};
    shared_log_status(r->log, &status);
    if (!status.writable) {
        timeout_set(&r->retry, POLL_MS);
    } else if (replicated_engine_has_diverged_node(&r->engine)) {
        (void)err_set(&e, ERR_UNAVAILABLE,
                      "the cluster log was wiped, but other nodes have its state: run dgate "
                      "cluster recover NODE against one of them");
        fail(r, &e);
    } else {
        log_info("cluster", "this node bootstraps the cluster");
        make_snapshot(r); /* then it is loaded, as on all nodes */
    }
}

static void on_load_failed(struct replicated *r, const struct err *e)
{
    const bool is_foreign = e->code == ERR_NOT_FOUND || e->code == ERR_CONFLICT;
    if (e->code == ERR_NOT_FOUND && r->bootstraps && !r->has_position)
        bootstrap(r);
    else if (r->has_position && !r->loading.is_left_behind && (is_foreign || r->is_diverged))
        diverge(r);
    else
        fail(r, e);
}

static void on_loaded(void *user, const struct shared_log_position *position, uint64_t bytes,
                      const struct err *e)
{
    struct replicated *r = user;
    r->loader = NULL;
    if (e->code != ERR_OK && e->code != ERR_CANCELED)
        on_load_failed(r, e);
    if (e->code != ERR_OK) {
        step(r);
        return;
    }
    check_outnumbered(r);
    recover(r);
    schedule_next_snapshot(r, bytes);
    r->has_position = true;
    struct lineage loaded = {.position = *position, .revision = r->revision};
    (void)!lineage_read(r->store, &loaded, NULL);
    r->position = loaded.position;
    r->goal = loaded.goal;
    r->revision = loaded.revision;
    log_info("cluster", "loaded the cluster snapshot at revision %llu",
             (unsigned long long)r->revision);
    commit_notify_reset(&r->engine, r->revision);
    proposal_queue_on_loaded(r->queue);
    follow(r);
    step(r);
}

static void load_snapshot(struct replicated *r)
{
    drop_records(r);
    r->loader = snapshot_loader_start(r->loop, r->store, r->log, &r->loading, on_loaded, r);
}

static bool wants_snapshot(const struct replicated *r)
{
    struct shared_log_status status = {0};
    shared_log_status(r->log, &status);
    return status.is_coordinator && status.writable && status.bytes >= r->snapshot_bytes &&
           loop_now_ms(r->loop) >= r->snapshot_ms;
}

/* --- closing --- */

static void on_finish(struct loop_task *t)
{
    struct replicated *r = container_of(t, struct replicated, finish);
    drop_records(r);
    proposal_queue_destroy(r->queue);
    timeout_finish(&r->retry);
    timeout_finish(&r->sweep);
    node_formats_finish(&r->formats);
    engine_notify_closed(&r->engine, r->closed, r->closed_user);
    free(r);
}

static void on_log_closed(void *user)
{
    struct replicated *r = user;
    loop_schedule(r->loop, &r->finish);
}

static void on_idle(void *user)
{
    struct replicated *r = user;
    r->idle = true;
    step(r);
}

/* Closes the log once no snapshot work is running. */
static void end(struct replicated *r)
{
    if (r->maker != NULL)
        snapshot_maker_cancel(r->maker);
    if (r->loader != NULL)
        snapshot_loader_cancel(r->loader);
    if (r->maker != NULL || r->loader != NULL || r->log == NULL)
        return;
    struct shared_log *log = r->log;
    r->log = NULL;
    r->is_following = false;
    shared_log_close(log, on_log_closed, r);
}

/* --- scheduling --- */

/* Starts the next piece of work, unless one is running. */
static void step(struct replicated *r)
{
    if (r->busy)
        return;
    if (r->idle) {
        end(r);
        return;
    }
    if (r->loader != NULL || timeout_is_set(&r->retry))
        return;
    if (r->is_following && r->maker == NULL && !r->closing && wants_snapshot(r))
        make_snapshot(r);
    if (r->applying_count > 0 || !ilist_empty(&r->records))
        start_apply(r);
    else if (!r->is_following && r->maker == NULL)
        load_snapshot(r);
}

static void on_batch(void *user, const struct shared_log_batch *b)
{
    struct replicated *r = user;
    if (!r->is_following)
        return;
    struct log_applier_batch *record = log_applier_create(b);
    ilist_push(&r->records, &record->node);
    r->records_bytes += record->len;
    pause_log(r);
    step(r);
}

static void on_truncated(void *user)
{
    struct replicated *r = user;
    r->is_following = false;
    step(r);
}

static void prune_backups(const struct replicated *r)
{
    if (r->loading.backup_dir != NULL && r->loader == NULL)
        discarded_state_prune(r->loading.backup_dir);
}

static void on_sweep(struct timeout *t)
{
    struct replicated *r = container_of(t, struct replicated, sweep);
    struct engine_status status = {0};
    engine_status_get(&r->engine, &status);
    if (status.is_coordinator)
        stage_sweep_run(&r->stages, r->store, &r->engine);
    prune_backups(r);
    timeout_set(t, SWEEP_MS);
}

static void on_changed(void *user)
{
    struct replicated *r = user;
    struct shared_log_status status = {0};
    if (r->log != NULL)
        shared_log_status(r->log, &status);
    check_outnumbered(r);
    if (r->is_diverged && r->is_following && !status.is_unverified)
        recover(r); /* the right log is back */
    set_duplicate(r, status.is_duplicate);
    set_outdated_node(r, status.outdated_node);
    node_formats_begin(&r->formats, loop_now_ms(r->loop));
    replicated_engine_each_node(&r->engine, node_formats_add, &r->formats);
    proposal_queue_on_changed(r->queue);
    step(r);
}

static const struct shared_log_events EVENTS = {
    .batch = on_batch, .truncated = on_truncated, .changed = on_changed};

/* --- commit engine interface --- */

static void replicated_propose(struct engine *g, const struct engine_proposal *p,
                               engine_done_fn done, void *user)
{
    struct replicated *r = container_of(g, struct replicated, engine);
    const bool is_cure = r->is_outnumbered && exclusion_of(r) == NULL &&
                         r->problem.code == ERR_OK && p->op_count == 1 &&
                         p->ops[0].table == STORE_META &&
                         str_eq(p->ops[0].key, LINEAGE_RECOVERY_KEY);
    if (is_cure)
        proposal_queue_set_rejection(r->queue, NULL);
    proposal_queue_propose(r->queue, p, done, user);
    if (is_cure)
        update_rejection(r);
}

static void replicated_lookup(struct engine *g, struct str id, engine_done_fn done, void *user)
{
    proposal_queue_lookup(container_of(g, struct replicated, engine)->queue, id, done, user);
}

static bool replicated_barrier(struct engine *g, engine_done_fn done, void *user)
{
    proposal_queue_barrier(container_of(g, struct replicated, engine)->queue, done, user);
    return true;
}

void replicated_engine_status_get(const struct engine *g, struct replicated_engine_status *ret)
{
    const struct replicated *r = (const void *)g;
    const struct err *exclusion = exclusion_of(r);
    *ret = (struct replicated_engine_status){
        .is_failing = r->problem.code != ERR_OK && !r->is_diverged,
        .is_diverged = r->is_diverged,
        .is_excluded = exclusion != NULL || r->loading.is_left_behind,
        .position = r->position,
        .problem = exclusion != NULL ? exclusion->msg : r->problem.msg};
    if (r->log != NULL)
        shared_log_status(r->log, &ret->log);
    ret->is_following = r->is_following && ret->problem[0] == '\0' && !ret->log.is_unverified;
    ret->is_outnumbered = r->is_outnumbered && ret->problem[0] == '\0';
    if (ret->is_outnumbered)
        ret->problem = OUTNUMBERED.msg;
    struct lineage own = {0};
    if (r->is_diverged && lineage_read(r->store, &own, NULL) == ERR_OK)
        ret->recovery = own.recovery;
}

void replicated_engine_describe(struct engine *g, struct str description)
{
    struct replicated *r = container_of(g, struct replicated, engine);
    if (r->log != NULL)
        shared_log_describe(r->log, description);
}

void replicated_engine_each_node(const struct engine *g,
                                 bool (*fn)(void *user, const struct shared_log_node *n),
                                 void *user)
{
    const struct replicated *r = (const void *)g;
    if (r->log != NULL)
        shared_log_each_node(r->log, fn, user);
}

struct node_visit {
    engine_node_fn fn;
    void *user;
};

static bool visit_node(void *user, const struct shared_log_node *n)
{
    const struct node_visit *v = user;
    return v->fn(v->user, n->id);
}

static void replicated_each_node(const struct engine *g, engine_node_fn fn, void *user)
{
    replicated_engine_each_node(g, visit_node, &(struct node_visit){fn, user});
}

static void replicated_engine_status(const struct engine *g, struct engine_status *ret)
{
    const struct replicated *r = (const void *)g;
    struct replicated_engine_status s;
    replicated_engine_status_get(g, &s);
    *ret = (struct engine_status){
        .revision = r->revision,
        .has_state = r->has_position ? r->position.count >= r->goal : r->bootstraps,
        .writable = s.is_following && s.log.writable && !s.is_outnumbered && !r->closing,
        .is_coordinator = s.is_following && !s.is_outnumbered && s.log.is_coordinator,
        .kind = "replicated",
        .pending = proposal_queue_pending(r->queue),
        .oldest_format = node_formats_oldest(&r->formats, loop_now_ms(r->loop)),
    };
}

static void replicated_close(struct engine *g, void (*closed)(void *user), void *user)
{
    struct replicated *r = container_of(g, struct replicated, engine);
    assert(!r->closing);
    r->closing = true;
    timeout_clear(&r->sweep);
    r->closed = closed;
    r->closed_user = user;
    proposal_queue_close(r->queue, on_idle, r);
}

static const struct engine_impl REPLICATED = {
    .propose = replicated_propose,
    .lookup = replicated_lookup,
    .barrier = replicated_barrier,
    .status = replicated_engine_status,
    .each_node = replicated_each_node,
    .close = replicated_close,
};

static_assert(offsetof(struct replicated, engine) == 0,
              "replicated_engine_status_get() relies on it");

static enum err_code read_position(struct replicated *r, struct err *e)
{
    struct lineage own;
    const enum err_code code = lineage_read(r->store, &own, e);
    if (code != ERR_OK)
        return code;
    r->has_position = own.has_position;
    r->position = own.position;
    r->goal = own.goal;
    return ERR_OK;
}

enum err_code replicated_engine_has_followed(struct store *store, bool *ret, struct err *e)
{
    struct lineage own;
    const enum err_code code = lineage_read(store, &own, e);
    if (code == ERR_OK)
        *ret = own.has_position;
    return code;
}

static void no_batch(void *user, const struct shared_log_batch *b)
{
    (void)user;
    (void)b;
}

static void no_event(void *user)
{
    (void)user;
}

static void on_closed(void *user)
{
    bool *closed = user;
    *closed = true;
}

/* Closes the log synchronously when creating the commit engine fails. */
static void close_now(struct loop *loop, struct shared_log *log)
{
    static const struct shared_log_events NOTHING = {no_batch, no_event, no_event};
    bool closed = false;
    log->events = &NOTHING;
    shared_log_close(log, on_closed, &closed);
    while (!closed)
        loop_turn(loop, true);
}

enum err_code replicated_engine_create(struct loop *loop, struct store *store,
                                       struct shared_log *log,
                                       const struct replicated_engine_options *options,
                                       struct engine **ret, struct err *e)
{
    struct replicated *r = mem_alloc(sizeof(*r));
    struct store_init_result initial = {0};
    const uint64_t bytes_min = options->snapshot_bytes;
    r->engine = (struct engine){
        .impl = &REPLICATED, .on_applied = options->on_applied, .user = options->user};
    r->loop = loop;
    r->store = store;
    r->log = log;
    log->events = &EVENTS;
    log->user = r;
    enum err_code code = store_init_node(store, options->joins, options->name, &initial, e);
    if (code == ERR_OK)
        code = read_position(r, e);
    if (code != ERR_OK) {
        close_now(loop, log);
        free(r);
        return code;
    }
    r->revision = initial.revision;
    r->clock = initial.clock;
    r->keep = (struct state_machine_retention){.log = options->log_keep > 0 ? options->log_keep : 1,
                                               .ids = ENGINE_IDS_RETAINED,
                                               .history_bytes = options->history_bytes};
    r->bootstraps = options->bootstraps;
    r->loading.backup_dir = options->backup_dir;
    prune_backups(r);
    r->on_broadcast = options->on_broadcast;
    r->snapshot_bytes_min = bytes_min > 0 ? bytes_min : SNAPSHOT_BYTES;
    r->snapshot_bytes = r->snapshot_bytes_min;
    ilist_init(&r->records);
    timeout_init(&r->retry, loop, on_retry);
    timeout_init(&r->sweep, loop, on_sweep);
    timeout_set(&r->sweep, SWEEP_MS);
    r->finish.run = on_finish;
    r->queue = proposal_queue_create(loop, store, log,
                                     options->timeout_ms > 0 ? options->timeout_ms : TIMEOUT_MS);
    proposal_queue_on_changed(r->queue);
    if (r->has_position)
        follow(r);
    else
        step(r);
    *ret = &r->engine;
    return ERR_OK;
}
