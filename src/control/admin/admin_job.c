#include "control/admin/admin_job.h"

#include "control/admin/admin_response.h"
#include "state/change/change_reader.h"
#include "state/store/store.h"

enum { SMALL_STORE_BYTES = 256 * 1024 };

static void cancel(struct admin_request *rq)
{
    atomic_store(&rq->job->is_canceled, true);
}

static const struct admin_request_hooks hooks = {.cleanup = cancel};

static void work(void *user)
{
    struct admin_job *job = user;
    struct store_read *read = NULL;
    if (atomic_load(&job->is_canceled) ||
        store_read_begin(job->options.store, &read, &job->error) != ERR_OK)
        return;
    job->work(job, read);
    (void)!store_read_end(read, &job->error);
}

static void on_done(void *user, bool is_closed)
{
    struct admin_job *job = user;
    struct admin_request *rq = job->rq;
    if (is_closed)
        (void)err_set(&job->error, ERR_CANCELED, "the server is stopping");
    rq->hooks = NULL;
    rq->job = NULL;
    if (admin_request_end_change(rq)) {
        if (job->error.code != ERR_OK)
            admin_response_err(rq, &job->error);
        else
            job->respond(job);
    }
    job->destroy(job);
}

static bool is_small(struct store *store)
{
    struct store_read *read = NULL;
    if (store_read_begin(store, &read, NULL) != ERR_OK)
        return true; /* work() reports the error */
    const struct store_usage usage = store_usage(read);
    store_read_close(read);
    return usage.tables[STORE_RESOURCES] + usage.tables[STORE_DOCUMENTS] <= SMALL_STORE_BYTES;
}

void admin_job_start(struct admin_request *rq, struct admin_job *job)
{
    job->rq = rq;
    job->options = rq->admin->options;
    rq->job = job;
    rq->hooks = &hooks;
    admin_request_begin_change(rq);
    if (job->options.changes != NULL && (job->is_slow || !is_small(job->options.store))) {
        change_reader_run(change_get_reader(job->options.changes), work, on_done, job);
        return;
    }
    work(job);
    on_done(job, false);
}
