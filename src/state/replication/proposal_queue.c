/* A job is queued, sent and completed. Jobs sent together form one batch; the next batch is built
 * when that one has come back from the log.
 *
 *   send     the queued jobs become the batch -> append
 *   append   DONE, UNKNOWN: the batch may arrive, and stays unchanged until it does;
 *            UNKNOWN also appends it again
 *            REJECTED, if it was never written: the jobs are requeued or rejected
 *            no prompt response: append again in parallel, because a leader that dies
 *            loses its pending requests
 *   applied  the jobs complete; for a fragmented batch, the next fragment -> append
 *
 * A job that times out completes without its batch: REJECTED if that cannot have been written,
 * otherwise UNKNOWN. */
#include "state/replication/proposal_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/backoff.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "state/replication/batch.h"
#include "state/replication/conflict_backoff.h"
#include "state/replication/log_session.h"

enum {
    BATCH_JOBS = 256,
    BATCH_BYTES = 256 * 1024,
    PART_BYTES = SHARED_LOG_BYTES_MAX - BATCH_HEADER_SIZE,
    BODY_MAX = 2 * ENGINE_BYTES_MAX,
    RETRY_MS = 20, /* backoff after a failed append; doubles up to RETRY_MAX_MS */
    RETRY_MAX_MS = 500,
    MISSING_MS = 3000, /* a written batch that has not come back is appended again after this */
    CLOSE_MS = 2000,
    HEDGE_MS = 200, /* an append without a response is sent again after this */
    HEDGES_MAX = 4,
    BACKOFF_MAX_MS = 200, /* longest conflict backoff */
};

enum job_type { JOB_PROPOSAL, JOB_LOOKUP, JOB_BARRIER };

struct job {
    struct ilist_node node;
    enum job_type type;
    char id[ENGINE_ID_MAX];
    size_t id_len;
    struct buf body; /* the encoded proposal */
    size_t index;    /* among the batch's proposals */
    uint64_t due_ms;
    uint64_t backoff_key; /* its key in the conflict backoff */
    struct engine_result result;
    engine_done_fn done;
    void *user;
};

struct proposal_queue {
    struct loop *loop;
    struct store *store;
    struct shared_log *log;
    uint32_t timeout_ms;
    struct ilist waiting;
    struct ilist sent;      /* jobs of the in-flight batch */
    struct ilist completed; /* jobs whose callback is due */
    size_t pending;
    struct loop_task notify;
    struct loop_task send;
    struct timeout retry;
    struct timeout due;
    struct timeout rest; /* ends the conflict backoff of a queued job */
    struct conflict_backoff backoff;
    bool open;
    struct err rejection;    /* OK: jobs are accepted */
    uint64_t quorum_lost_ms; /* when the quorum was lost; 0: there is one */

    char session[SHARED_LOG_SESSION_LEN + 1];
    uint64_t number; /* of the in-flight batch, or the last one */
    bool in_flight;  /* a batch is in flight */
    bool written;    /* it may have been written */
    unsigned calls;  /* its appends without a response */
    unsigned failures;
    unsigned hedges; /* parallel appends so far */
    uint64_t sent_ms;
    uint64_t rtt_ms; /* round-trip time of the last batch */
    struct buf body;
    size_t at; /* offset of the in-flight fragment */

    bool closing;
    bool ended; /* the log must not be called any more */
    void (*idle)(void *user);
    void *idle_user;
};

static struct str session_of(const struct proposal_queue *o)
{
    return (struct str){o->session, SHARED_LOG_SESSION_LEN};
}

/* --- completion --- */

static void finish_job(struct proposal_queue *o, struct job *j)
{
    ilist_remove(&j->node);
    ilist_push(&o->completed, &j->node);
    loop_schedule(o->loop, &o->notify);
}

static void reject(struct proposal_queue *o, struct job *j, const struct err *e)
{
    j->result = (struct engine_result){.outcome = ENGINE_REJECTED, .error = *e};
    finish_job(o, j);
}

static void commit(struct proposal_queue *o, struct job *j, uint64_t revision)
{
    j->result = (struct engine_result){.outcome = ENGINE_COMMITTED, .revision = revision};
    finish_job(o, j);
}

static void run_callbacks(struct proposal_queue *o)
{
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&o->completed)) != NULL) {
        struct job *j = container_of(n, struct job, node);
        o->pending--;
        j->done(j->user, &j->result);
        buf_finish(&j->body);
        free(j);
    }
    if (o->pending == 0)
        timeout_clear(&o->due);
    if (o->idle != NULL && o->pending == 0) {
        void (*idle)(void *user) = o->idle;
        o->idle = NULL;
        o->ended = true;
        timeout_clear(&o->retry);
        idle(o->idle_user);
    }
}

static void on_notify(struct loop_task *t)
{
    run_callbacks(container_of(t, struct proposal_queue, notify));
}

/* Completes a job that has timed out. */
static void expire(struct proposal_queue *o, struct job *j, bool maybe_written)
{
    struct engine_result *r = &j->result;
    r->outcome = maybe_written || j->type == JOB_LOOKUP ? ENGINE_UNKNOWN : ENGINE_REJECTED;
    if (j->type == JOB_BARRIER)
        r->outcome = ENGINE_REJECTED;
    if (r->outcome == ENGINE_REJECTED) {
        (void)err_set_reason(&r->error, ERR_REASON_NO_QUORUM,
                             "the cluster has no quorum%s: try again later",
                             j->type == JOB_BARRIER ? "" : ", so nothing was changed");
    } else {
        (void)err_set(&r->error, ERR_UNKNOWN_OUTCOME, "the cluster has no quorum");
    }
    finish_job(o, j);
}

static void arm_deadline(struct proposal_queue *o)
{
    uint64_t due = 0;
    const struct ilist *const lists[] = {&o->sent, &o->waiting};
    for (size_t i = 0; i < 2; i++) {
        if (ilist_empty(lists[i]))
            continue;
        const struct job *j = container_of(lists[i]->head.next, struct job, node);
        if (due == 0 || j->due_ms < due)
            due = j->due_ms;
    }
    const uint64_t now = loop_now_ms(o->loop);
    if (due != 0)
        timeout_set(&o->due, due > now ? due - now : 1);
    else
        timeout_clear(&o->due);
}

static void expire_list(struct proposal_queue *o, struct ilist *l, bool maybe_written)
{
    const uint64_t now = loop_now_ms(o->loop);
    ilist_for_each_safe (n, next, l) {
        struct job *j = container_of(n, struct job, node);
        if (j->due_ms > now)
            break;
        expire(o, j, maybe_written);
    }
}

static void on_due(struct timeout *t)
{
    struct proposal_queue *o = container_of(t, struct proposal_queue, due);
    expire_list(o, &o->sent, true);
    expire_list(o, &o->waiting, false);
    arm_deadline(o);
}

/* --- the in-flight batch --- */

struct call {
    struct proposal_queue *owner;
    uint64_t number;
};

static void append(struct proposal_queue *o);

static size_t part_len(const struct proposal_queue *o)
{
    const size_t rest = o->body.len - o->at;
    return rest < PART_BYTES ? rest : PART_BYTES;
}

static bool is_last_part(const struct proposal_queue *o)
{
    return o->at + part_len(o) == o->body.len;
}

/* Requeues the jobs of a batch that was not written. */
static void requeue(struct proposal_queue *o)
{
    o->in_flight = false;
    while (!ilist_empty(&o->sent)) {
        struct ilist_node *last = o->sent.head.prev;
        ilist_remove(last);
        ilist_push_front(&o->waiting, last);
    }
}

static void reject_sent(struct proposal_queue *o, const struct err *e)
{
    timeout_clear(&o->retry);
    o->in_flight = false;
    while (!ilist_empty(&o->sent))
        reject(o, container_of(o->sent.head.next, struct job, node), e);
    loop_schedule(o->loop, &o->send);
}

static void schedule_retry(struct proposal_queue *o)
{
    timeout_set(&o->retry, (uint64_t)backoff_doubled(++o->failures, RETRY_MS, RETRY_MAX_MS));
}

static void on_appended(void *user, enum shared_log_outcome outcome, const struct err *e)
{
    struct call *c = user;
    struct proposal_queue *o = c->owner;
    const bool current = o->in_flight && c->number == o->number;
    free(c);
    if (!current || o->ended)
        return;
    o->calls--;
    if (outcome == SHARED_LOG_DONE) {
        o->written = true;
        o->failures = 0;
        o->hedges = HEDGES_MAX;
        timeout_set(&o->retry, MISSING_MS);
    } else if (outcome == SHARED_LOG_UNKNOWN || o->written) {
        o->written = true;
        schedule_retry(o);
    } else if (o->calls > 0) { /* a parallel append may still write it */
        o->hedges = HEDGES_MAX;
    } else if (e->code == ERR_UNAVAILABLE) {
        requeue(o);
        schedule_retry(o);
    } else {
        reject_sent(o, e);
    }
}

static enum batch_kind kind_of(const struct proposal_queue *o)
{
    if (o->at == 0)
        return is_last_part(o) ? BATCH_WHOLE : BATCH_FIRST;
    return is_last_part(o) ? BATCH_LAST : BATCH_MORE;
}

static void append(struct proposal_queue *o)
{
    struct shared_log_status status = {0};
    struct call *c = mem_alloc(sizeof(*c));
    struct buf bytes;
    *c = (struct call){o, o->number};
    buf_init(&bytes, SHARED_LOG_BYTES_MAX);
    shared_log_status(o->log, &status);
    batch_write_header(&bytes, kind_of(o), status.last.count);
    const bool fits = buf_add(&bytes, str_slice(buf_str(&o->body), o->at, o->at + part_len(o)));
    assert(fits);
    o->calls++;
    if (o->hedges < HEDGES_MAX)
        timeout_set(&o->retry, HEDGE_MS);
    shared_log_append(o->log, session_of(o), o->number, buf_str(&bytes), on_appended, c);
    buf_finish(&bytes);
}

static void start_part(struct proposal_queue *o)
{
    o->number++;
    o->written = false;
    o->calls = 0;
    o->failures = 0;
    o->hedges = 0;
    o->sent_ms = loop_now_ms(o->loop);
    append(o);
}

static bool is_backing_off(struct proposal_queue *o, const struct job *j)
{
    const uint64_t now = loop_now_ms(o->loop);
    const uint64_t next = conflict_backoff_next_ms(&o->backoff, j->backoff_key);
    if (next > now && (!timeout_is_set(&o->rest) || next < o->rest.due_ms))
        timeout_set(&o->rest, next - now);
    return next > now;
}

static void send(struct proposal_queue *o)
{
    size_t n = 0;
    size_t proposals = 0;
    if (!o->open || o->ended || o->in_flight || ilist_empty(&o->waiting) ||
        timeout_is_set(&o->retry))
        return;
    buf_clear(&o->body);
    ilist_for_each_safe (at, next, &o->waiting) {
        struct job *j = container_of(at, struct job, node);
        if (n == BATCH_JOBS || (n > 0 && o->body.len + j->body.len > BATCH_BYTES))
            break;
        if (is_backing_off(o, j))
            continue;
        const bool fits = buf_add(&o->body, buf_str(&j->body));
        assert(fits);
        if (j->type == JOB_PROPOSAL)
            j->index = proposals++;
        ilist_remove(&j->node);
        ilist_push(&o->sent, &j->node);
        n++;
    }
    if (n == 0)
        return;
    o->in_flight = true;
    o->at = 0;
    start_part(o);
}

static void on_send(struct loop_task *t)
{
    send(container_of(t, struct proposal_queue, send));
}

static void on_backoff_end(struct timeout *t)
{
    send(container_of(t, struct proposal_queue, rest));
}

static void on_retry(struct timeout *t)
{
    struct proposal_queue *o = container_of(t, struct proposal_queue, retry);
    if (!o->in_flight)
        send(o);
    else if (o->calls == 0 || o->hedges++ < HEDGES_MAX)
        append(o);
}

/* --- applied batches --- */

/* Completes a job by looking up its id in the store. */
static void complete_by_id(struct proposal_queue *o, struct job *j, struct store_read *read)
{
    const uint64_t revision = state_machine_find_id(read, (struct str){j->id, j->id_len});
    struct engine_result *r = &j->result;
    if (revision != 0) {
        *r = (struct engine_result){.outcome = ENGINE_COMMITTED, .revision = revision};
    } else if (store_read_error(read, &r->error) != ERR_OK) {
        r->outcome = ENGINE_UNKNOWN;
    } else if (j->type == JOB_PROPOSAL) { /* rejected, or so old that its id is no longer stored */
        r->outcome = ENGINE_UNKNOWN;
        (void)err_set(&r->error, ERR_UNKNOWN_OUTCOME,
                      "the outcome was decided while this node was out of sync");
    } else {
        r->outcome = ENGINE_REJECTED;
        (void)err_set(&r->error, ERR_NOT_FOUND, "no change has the id %.*s", (int)j->id_len, j->id);
    }
    finish_job(o, j);
}

/* Completes the sent jobs. results has the proposals' outcomes; if NULL, their ids are looked up in
 * the store. */
static void complete_sent(struct proposal_queue *o, const struct state_machine_outcome *results)
{
    struct store_read *read = NULL;
    struct err e = {0};
    const uint64_t revision =
        store_read_begin(o->store, &read, &e) == ERR_OK ? store_revision(read) : 0;
    o->in_flight = false;
    timeout_clear(&o->retry);
    ilist_for_each_safe (n, next, &o->sent) {
        struct job *j = container_of(n, struct job, node);
        if (j->type == JOB_PROPOSAL && results != NULL) {
            j->result = results[j->index].result;
            conflict_backoff_record_own(&o->backoff, j->backoff_key,
                                        j->result.outcome == ENGINE_COMMITTED);
            finish_job(o, j);
        } else if (read == NULL || store_read_error(read, NULL) != ERR_OK) {
            expire(o, j, true);
        } else if (j->type == JOB_BARRIER) {
            commit(o, j, revision);
        } else {
            complete_by_id(o, j, read);
        }
    }
    store_read_close(read);
    loop_schedule(o->loop, &o->send);
}

static void next_part(struct proposal_queue *o)
{
    o->at += part_len(o);
    start_part(o);
}

bool proposal_queue_is_own(const struct proposal_queue *o, const struct log_applier_batch *r)
{
    return strcmp(r->session, o->session) == 0;
}

/* Backs off for two round trips: the loser needs one to retry, and may first wait for another. */
static void record_losses(struct proposal_queue *o, const struct log_applier_batch *r)
{
    const uint64_t backoff_ms = 2 * o->rtt_ms < BACKOFF_MAX_MS ? 2 * o->rtt_ms + 1 : BACKOFF_MAX_MS;
    for (size_t i = 0; r->state == LOG_APPLIER_DONE && i < r->proposals.n; i++) {
        if (r->outcomes[i].result.outcome == ENGINE_CONFLICT)
            conflict_backoff_record_conflict(&o->backoff, conflict_backoff_key(&r->proposals.v[i]),
                                             loop_now_ms(o->loop) + backoff_ms);
    }
}

void proposal_queue_on_applied(struct proposal_queue *o, const struct log_applier_batch *r)
{
    if (!proposal_queue_is_own(o, r)) {
        record_losses(o, r);
        return;
    }
    if (!o->in_flight || o->ended || r->number != o->number)
        return;
    o->rtt_ms = loop_now_ms(o->loop) - o->sent_ms;
    if (r->state == LOG_APPLIER_PART) {
        next_part(o);
    } else if (r->state == LOG_APPLIER_DONE) {
        complete_sent(o, r->outcomes);
        run_callbacks(o);
    } else if (r->state != LOG_APPLIER_DUPLICATE) {
        complete_sent(o, NULL);
        run_callbacks(o);
    }
}

void proposal_queue_on_loaded(struct proposal_queue *o)
{
    struct store_read *read = NULL;
    if (!o->in_flight || store_read_begin(o->store, &read, NULL) != ERR_OK)
        return;
    const bool applied = log_applier_session(read, session_of(o)) >= o->number;
    if (store_read_end(read, NULL) != ERR_OK)
        return;
    if (applied && is_last_part(o))
        complete_sent(o, NULL);
    else if (applied)
        next_part(o);
}

void proposal_queue_abandon(struct proposal_queue *o, const struct err *why)
{
    timeout_clear(&o->retry);
    o->in_flight = false;
    while (!ilist_empty(&o->sent)) {
        struct job *j = container_of(o->sent.head.next, struct job, node);
        expire(o, j, true);
        (void)err_set(&j->result.error, j->result.error.code, "%s", why->msg);
    }
    while (!ilist_empty(&o->waiting))
        reject(o, container_of(o->waiting.head.next, struct job, node), why);
}

/* --- jobs --- */

/* Returns true if jobs are accepted now; otherwise sets *e. */
static bool accepts_jobs(struct proposal_queue *o, struct err *e)
{
    *e = o->rejection;
    if (e->code == ERR_OK && o->quorum_lost_ms != 0 &&
        loop_now_ms(o->loop) >= o->quorum_lost_ms + o->timeout_ms) {
        (void)err_set_reason(e, ERR_REASON_NO_QUORUM,
                             "the cluster has no quorum, so nothing was changed: try again later");
    }
    return e->code == ERR_OK;
}

static struct job *job_create(struct proposal_queue *o, enum job_type type, engine_done_fn done,
                              void *user)
{
    struct job *j = mem_alloc(sizeof(*j));
    j->type = type;
    j->done = done;
    j->user = user;
    j->due_ms = loop_now_ms(o->loop) + o->timeout_ms;
    o->pending++;
    return j;
}

static void enqueue(struct proposal_queue *o, struct job *j)
{
    ilist_push(&o->waiting, &j->node);
    loop_schedule(o->loop, &o->send);
    if (!timeout_is_set(&o->due))
        arm_deadline(o);
}

static void set_id(struct job *j, struct str id)
{
    assert(id.len <= ENGINE_ID_MAX);
    memcpy(j->id, id.p, id.len);
    j->id_len = id.len;
}

void proposal_queue_propose(struct proposal_queue *o, const struct engine_proposal *p,
                            engine_done_fn done, void *user)
{
    struct job *j = job_create(o, JOB_PROPOSAL, done, user);
    struct err e = {0};
    if (!accepts_jobs(o, &e) || engine_proposal_check(p, &e) != ERR_OK ||
        store_check_disk(o->store, p->priority, 2 * engine_proposal_bytes(p), &e) != ERR_OK) {
        reject(o, j, &e);
        return;
    }
    set_id(j, p->id);
    j->backoff_key = conflict_backoff_key(p);
    buf_init(&j->body, BODY_MAX);
    batch_write_proposal(&j->body, p);
    enqueue(o, j);
}

/* Returns true if no outcome can be expected soon: the in-flight batch has timed out, or this node
 * cannot follow the log. */
static bool is_stuck(struct proposal_queue *o)
{
    struct err e = {0};
    return (o->in_flight && ilist_empty(&o->sent)) || !accepts_jobs(o, &e);
}

void proposal_queue_lookup(struct proposal_queue *o, struct str id, engine_done_fn done, void *user)
{
    struct job *j = job_create(o, JOB_LOOKUP, done, user);
    struct err e = {0};
    if (is_stuck(o)) {
        expire(o, j, true);
        return;
    }
    if (id.len > 0 && id.len <= ENGINE_ID_MAX) {
        set_id(j, id);
        enqueue(o, j);
        return;
    }
    (void)err_set(&e, ERR_NOT_FOUND, "invalid change id");
    reject(o, j, &e);
}

void proposal_queue_barrier(struct proposal_queue *o, engine_done_fn done, void *user)
{
    struct job *j = job_create(o, JOB_BARRIER, done, user);
    struct err e = {0};
    if (accepts_jobs(o, &e))
        enqueue(o, j);
    else
        reject(o, j, &e);
}

size_t proposal_queue_pending(const struct proposal_queue *o)
{
    return o->pending;
}

/* --- lifecycle --- */

void proposal_queue_open(struct proposal_queue *o)
{
    o->open = true;
    loop_schedule(o->loop, &o->send);
}

void proposal_queue_set_rejection(struct proposal_queue *o, const struct err *why)
{
    if (o->closing)
        return;
    o->rejection = why != NULL ? *why : (struct err){0};
    if (why != NULL && why->code != ERR_NO_SPACE)
        o->rejection.code = ERR_UNAVAILABLE;
}

void proposal_queue_on_changed(struct proposal_queue *o)
{
    struct shared_log_status status = {0};
    shared_log_status(o->log, &status);
    if (status.writable) {
        o->quorum_lost_ms = 0;
        if (o->failures > 0 && timeout_is_set(&o->retry))
            timeout_set(&o->retry, 1);
    } else if (o->quorum_lost_ms == 0) {
        o->quorum_lost_ms = loop_now_ms(o->loop);
    }
}

struct proposal_queue *proposal_queue_create(struct loop *loop, struct store *store,
                                             struct shared_log *log, uint32_t timeout_ms)
{
    struct proposal_queue *o = mem_calloc(1, sizeof(*o)); /* too large for a literal on the stack */
    o->loop = loop;
    o->store = store;
    o->log = log;
    o->timeout_ms = timeout_ms;
    o->notify.run = on_notify;
    o->send.run = on_send;
    ilist_init(&o->waiting);
    ilist_init(&o->sent);
    ilist_init(&o->completed);
    log_session_new(o->session);
    buf_init(&o->body, BODY_MAX + BATCH_BYTES);
    timeout_init(&o->retry, loop, on_retry);
    timeout_init(&o->due, loop, on_due);
    timeout_init(&o->rest, loop, on_backoff_end);
    return o;
}

void proposal_queue_destroy(struct proposal_queue *o)
{
    assert(o->pending == 0);
    loop_unschedule(&o->notify);
    loop_unschedule(&o->send);
    timeout_finish(&o->retry);
    timeout_finish(&o->due);
    timeout_finish(&o->rest);
    buf_finish(&o->body);
    free(o);
}

void proposal_queue_close(struct proposal_queue *o, void (*idle)(void *user), void *user)
{
    const uint64_t due = loop_now_ms(o->loop) + CLOSE_MS;
    struct ilist *const lists[] = {&o->sent, &o->waiting};
    o->closing = true;
    o->idle = idle;
    o->idle_user = user;
    (void)err_set(&o->rejection, ERR_UNAVAILABLE, "the server is stopping");
    for (size_t i = 0; i < 2; i++) {
        ilist_for_each (n, lists[i]) {
            struct job *j = container_of(n, struct job, node);
            if (j->due_ms > due)
                j->due_ms = due;
        }
    }
    arm_deadline(o);
    loop_schedule(o->loop, &o->notify);
}
