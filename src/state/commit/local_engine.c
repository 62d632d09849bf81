/* Each proposal becomes a job. While a batch of jobs runs on a pool thread, new jobs queue up for
 * the next batch. A batch is one write transaction. Each job's guards are checked against the
 * transaction's view, which includes earlier jobs of the batch; then the job is written at the next
 * revision. One commit makes all jobs durable, and the loop reports them in order.
 *
 * A failed transaction keeps no change. If a single job may be the cause (no space), each job is
 * retried alone so that the others can succeed. A disk failure rejects them all. */
#include "state/commit/local_engine.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/ilist.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "state/commit/commit_notify.h"
#include "state/commit/state_machine.h"
#include "state/commit/store_init.h"

enum {
    BATCH_JOBS = 256,
    BATCH_BYTES = 4 * 1024 * 1024,
};

enum job_type {
    JOB_PROPOSAL,
    JOB_LOOKUP,
    JOB_REJECTED, /* already has its result; queued only to keep the order */
};

struct job {
    struct ilist_node node;
    enum job_type type;
    struct engine_proposal proposal; /* points into bytes */
    size_t size;
    engine_done_fn done;
    void *user;
    struct state_machine_outcome outcome;
    char bytes[];
};

struct local {
    struct engine engine;
    struct loop *loop;
    struct store *store;
    struct state_machine_retention keep;
    struct store_clock clock;
    struct ilist waiting;          /* jobs of the next batches */
    struct job *batch[BATCH_JOBS]; /* owned by the pool thread while working */
    size_t batch_count;
    bool working;
    size_t pending;    /* jobs in waiting and batch */
    uint64_t revision; /* last one reported */
    bool closing;
    void (*closed)(void *user);
    void *closed_user;
};

static void start_batch(struct local *l);

/* --- jobs --- */

static size_t round_up(size_t n)
{
    return (n + 15) & ~(size_t)15;
}

/* Creates a job with a deep copy of p. */
static struct job *job_create(const struct engine_proposal *p)
{
    size_t ops_size = round_up(p->op_count * sizeof(p->ops[0]));
    size_t guards_size = round_up(p->guard_count * sizeof(p->guards[0]));
    size_t size = engine_proposal_bytes(p);
    struct job *j = mem_alloc(sizeof(*j) + 16 + ops_size + guards_size + size);
    char *at = (char *)j + round_up(sizeof(*j));
    struct engine_op *ops = (void *)at;
    struct engine_guard *guards = (void *)(at + ops_size);
    at += ops_size + guards_size;
    for (size_t i = 0; i < p->op_count; i++) {
        ops[i] = p->ops[i];
        ops[i].key = str_copy_to(&at, p->ops[i].key);
        ops[i].value = str_copy_to(&at, p->ops[i].value);
    }
    for (size_t i = 0; i < p->guard_count; i++) {
        guards[i] = p->guards[i];
        guards[i].key = str_copy_to(&at, p->guards[i].key);
    }
    j->proposal = (struct engine_proposal){
        .id = str_copy_to(&at, p->id),
        .ops = ops,
        .op_count = p->op_count,
        .guards = guards,
        .guard_count = p->guard_count,
        .log = str_copy_to(&at, p->log),
        .priority = p->priority,
    };
    j->size = size;
    return j;
}

static void enqueue(struct local *l, struct job *j, engine_done_fn done, void *user)
{
    j->done = done;
    j->user = user;
    ilist_push(&l->waiting, &j->node);
    l->pending++;
    if (!l->working)
        start_batch(l);
}

/* Discards the outcome of a job whose transaction failed. */
static void discard_outcome(struct job *j)
{
    staged_finish(&j->outcome.staged);
    j->outcome = (struct state_machine_outcome){0};
}

static enum err_code reject(struct job *j, const struct err *e)
{
    discard_outcome(j);
    j->outcome.result = (struct engine_result){.outcome = ENGINE_REJECTED, .error = *e};
    return ERR_OK;
}

/* --- one transaction, on the pool thread --- */

static enum store_disk_priority lowest_priority(struct job *const *jobs, size_t n)
{
    enum store_disk_priority lowest = STORE_DISK_DELETE;
    for (size_t i = 0; i < n; i++) {
        if (jobs[i]->type == JOB_PROPOSAL && jobs[i]->proposal.priority < lowest)
            lowest = jobs[i]->proposal.priority;
    }
    return lowest;
}

/* Executes the proposals among n jobs in one transaction. On failure nothing was written and all
 * their results are invalid. */
static enum err_code run_once(struct local *l, struct job *const *jobs, size_t n, struct err *e)
{
    struct store_write *w = NULL;
    struct state_machine r;
    enum err_code code = store_write_begin(l->store, &w, e);
    if (code != ERR_OK)
        return code;
    store_write_set_priority(w, lowest_priority(jobs, n));
    state_machine_begin(&r, w);
    for (size_t i = 0; i < n && code == ERR_OK; i++)
        if (jobs[i]->type == JOB_PROPOSAL)
            code = state_machine_execute(&r, &jobs[i]->proposal, &jobs[i]->outcome, e);
    if (code == ERR_OK && r.changes > 0)
        code = state_machine_end(&r, &l->keep, &l->clock, e);
    if (store_write_error(w, NULL) != ERR_OK) /* it may have caused a rejection */
        code = store_write_error(w, e);
    if (code != ERR_OK || r.changes == 0) {
        store_write_abort(w);
        return code;
    }
    return store_write_commit(w, e);
}

/* Retries once when the store is full: a reader that was killed may be pinning old pages. */
static enum err_code run(struct local *l, struct job *const *jobs, size_t n, struct err *e)
{
    enum err_code code = run_once(l, jobs, n, e);
    if (code != ERR_NO_SPACE || store_reap_readers(l->store) == 0)
        return code;
    for (size_t i = 0; i < n; i++)
        discard_outcome(jobs[i]);
    return run_once(l, jobs, n, e);
}

/* Returns true if some jobs of the failed batch may succeed when executed one by one. */
static bool worth_splitting(enum err_code code)
{
    return code != ERR_IO && code != ERR_UNAVAILABLE;
}

static void run_batch(struct local *l)
{
    struct err e = {0};
    enum err_code code = run(l, l->batch, l->batch_count, &e);
    if (code == ERR_OK)
        return;
    bool split = l->batch_count > 1 && worth_splitting(code);
    for (size_t i = 0; i < l->batch_count; i++) {
        struct job *j = l->batch[i];
        if (j->type != JOB_PROPOSAL)
            continue;
        discard_outcome(j);
        if (!split || run(l, &j, 1, &e) != ERR_OK)
            (void)reject(j, &e);
    }
}

static void run_lookup(struct local *l, struct job *j)
{
    struct store_read *r = NULL;
    j->outcome.result.outcome = ENGINE_UNKNOWN;
    if (store_read_begin(l->store, &r, &j->outcome.result.error) != ERR_OK)
        return;
    const uint64_t revision = state_machine_find_id(r, j->proposal.id);
    if (revision != 0) {
        j->outcome.result =
            (struct engine_result){.outcome = ENGINE_COMMITTED, .revision = revision};
    } else {
        struct err e = {0};
        (void)err_set(&e, ERR_NOT_FOUND, "no change has the id %.*s", STR_ARG(j->proposal.id));
        (void)reject(j, &e);
    }
    if (store_read_end(r, &j->outcome.result.error) != ERR_OK)
        j->outcome.result.outcome = ENGINE_UNKNOWN;
}

/* Lookups run after the proposals, so that they see what the batch committed. */
static void on_work(void *user)
{
    struct local *l = user;
    bool proposals = false;
    for (size_t i = 0; i < l->batch_count; i++)
        proposals = proposals || l->batch[i]->type == JOB_PROPOSAL;
    if (proposals)
        run_batch(l);
    for (size_t i = 0; i < l->batch_count; i++)
        if (l->batch[i]->type == JOB_LOOKUP)
            run_lookup(l, l->batch[i]);
}

/* --- on the loop --- */

static void finish(struct local *l)
{
    engine_notify_closed(&l->engine, l->closed, l->closed_user);
    free(l);
}

static void on_work_done(void *user)
{
    struct local *l = user;
    for (size_t i = 0; i < l->batch_count; i++) {
        struct job *j = l->batch[i];
        if (j->outcome.applied) {
            l->revision = j->outcome.result.revision;
            commit_notify_change(&l->engine, &j->proposal, &j->outcome, false);
        }
        l->pending--;
        j->done(j->user, &j->outcome.result);
        staged_finish(&j->outcome.staged);
        free(j);
    }
    l->batch_count = 0;
    l->working = false;
    if (!ilist_empty(&l->waiting))
        start_batch(l);
    else if (l->closing)
        finish(l);
}

static void start_batch(struct local *l)
{
    size_t bytes = 0;
    struct ilist_node *n = NULL;
    assert(!l->working);
    while (l->batch_count < BATCH_JOBS && bytes < BATCH_BYTES &&
           (n = ilist_pop(&l->waiting)) != NULL) {
        struct job *j = container_of(n, struct job, node);
        l->batch[l->batch_count++] = j;
        bytes += j->size;
    }
    l->working = true;
    loop_work(l->loop, on_work, on_work_done, l);
}

static void local_propose(struct engine *g, const struct engine_proposal *p, engine_done_fn done,
                          void *user)
{
    struct local *l = container_of(g, struct local, engine);
    struct err e = {0};
    enum err_code code = l->closing ? err_set(&e, ERR_UNAVAILABLE, "the server is stopping")
                                    : engine_proposal_check(p, &e);
    struct job *j = job_create(code == ERR_OK ? p : &(struct engine_proposal){.id = STR("")});
    j->type = code == ERR_OK ? JOB_PROPOSAL : JOB_REJECTED;
    if (code != ERR_OK)
        (void)reject(j, &e);
    enqueue(l, j, done, user);
}

static void local_lookup(struct engine *g, struct str id, engine_done_fn done, void *user)
{
    struct local *l = container_of(g, struct local, engine);
    struct err e = {0};
    if (id.len > ENGINE_ID_MAX) {
        (void)err_set(&e, ERR_NOT_FOUND, "the change id is too long");
        id = STR("");
    }
    struct job *j = job_create(&(struct engine_proposal){.id = id});
    j->type = e.code == ERR_OK ? JOB_LOOKUP : JOB_REJECTED;
    if (e.code != ERR_OK)
        (void)reject(j, &e);
    enqueue(l, j, done, user);
}

static void local_status(const struct engine *g, struct engine_status *ret)
{
    const struct local *l = (const void *)g;
    *ret = (struct engine_status){
        .revision = l->revision,
        .has_state = true,
        .writable = !l->closing,
        .is_coordinator = true,
        .kind = "local",
        .pending = l->pending,
    };
}

static void local_close(struct engine *g, void (*closed)(void *user), void *user)
{
    struct local *l = container_of(g, struct local, engine);
    assert(!l->closing);
    l->closing = true;
    l->closed = closed;
    l->closed_user = user;
    if (!l->working)
        start_batch(l); /* an empty batch, so that closed is called from the loop */
}

static const struct engine_impl LOCAL = {
    .propose = local_propose,
    .lookup = local_lookup,
    .status = local_status,
    .close = local_close,
};

static_assert(offsetof(struct local, engine) == 0, "local_status() relies on it");

enum err_code local_engine_create(struct loop *loop, struct store *store,
                                  const struct local_engine_options *options, struct engine **ret,
                                  struct err *e)
{
    struct local *l = mem_alloc(sizeof(*l));
    l->engine =
        (struct engine){.impl = &LOCAL, .on_applied = options->on_applied, .user = options->user};
    l->loop = loop;
    l->store = store;
    const uint64_t log_keep = options->log_keep > 0 ? options->log_keep : 1;
    l->keep = (struct state_machine_retention){log_keep, log_keep, options->history_bytes};
    ilist_init(&l->waiting);
    struct store_init_result initial = {0};
    enum err_code code = store_init_standalone(store, &initial, e);
    if (code != ERR_OK) {
        free(l);
        return code;
    }
    l->revision = initial.revision;
    l->clock = initial.clock;
    *ret = &l->engine;
    return ERR_OK;
}
