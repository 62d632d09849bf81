/* Item i has the path "[i]", which the write path puts before the path of each of its problems. */
#include "control/kube/control/set_writer.h"

#include <stdio.h>

#include "control/kube/client/api_backoff.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "state/change/pipeline/change.h"
#include "state/change/validate/change_set.h"

#define SET STR("kubernetes")

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_KUBERNETES,
                                                    .item = {"changes", sizeof("changes") - 1}};

enum { PATH_SIZE = 24, PROBLEM_SIZE = 1024, COMPILER_RETRIES = 1, SPACE_RETRIES = 3 };

static void reject(struct set_writer *w, size_t index, const char *problem)
{
    char label[MODEL_LABEL_SIZE];
    model_ref_label(&w->batch->v[index].ref, label);
    log_warn("kubernetes", "%s was rejected: %s", label, problem);
    kube_state_reject(w->options.state, index, problem);
    w->rejections++;
}

/* Returns the problem's item and sets *field, or returns the batch's size. */
static size_t item_of(const struct set_writer *w, const struct model_problem *p, const char **field)
{
    const struct str path = str_of(p->path);
    const size_t end = str_index(path, ']', 0);
    uint64_t index = 0;
    if (!str_starts(path, STR("[")) || end == path.len ||
        !str_to_u64(str_slice(path, 1, end), w->batch->n - 1, &index))
        return w->batch->n;
    *field = p->path + end + (p->path[end + 1] == '.' ? 2 : 1);
    return (size_t)index;
}

/* Rejects either the routes or the other items that have problems. */
static bool reject_problems(struct set_writer *w, const struct model_problems *problems,
                            bool of_routes)
{
    bool any = false;
    for (size_t i = 0; i < problems->n; i++) {
        const char *field = "";
        const size_t index = item_of(w, &problems->v[i], &field);
        char text[PROBLEM_SIZE];
        if (index == w->batch->n || (w->batch->v[index].ref.kind == MODEL_ROUTE) != of_routes)
            continue;
        if (problems->v[i].code == MODEL_PROBLEM_COMPILE_ERROR)
            field = "";
        (void)snprintf(text, sizeof(text), "%.200s%s%.800s", field, *field != '\0' ? ": " : "",
                       problems->v[i].text);
        reject(w, index, text);
        any = true;
    }
    return any;
}

/* An error without problems begins with the label of its resource, if it has one. */
static bool reject_named(struct set_writer *w, const struct err *e)
{
    const bool may_pass = e->code == ERR_INTERNAL || e->code == ERR_UNAVAILABLE;
    if (may_pass && w->failures < COMPILER_RETRIES)
        return false;
    for (size_t i = 0; i < w->batch->n; i++) {
        char label[MODEL_LABEL_SIZE];
        model_ref_label(&w->batch->v[i].ref, label);
        const size_t len = strlen(label);
        if (strncmp(e->msg, label, len) == 0 && (e->msg[len] == ':' || e->msg[len] == ' ')) {
            reject(w, i, e->msg);
            return true;
        }
    }
    if (w->batch->n == 1 && e->code != ERR_NO_SPACE && e->code != ERR_IO && !may_pass) {
        reject(w, 0, e->msg);
        return true;
    }
    return false;
}

/* The retries wait for workers to release old pages. */
static bool reject_largest(struct set_writer *w, const struct err *e)
{
    if (e->code != ERR_NO_SPACE || w->failures < SPACE_RETRIES ||
        !kube_state_shed(w->options.state, "the pod's store has no space for it"))
        return false;
    log_warn("kubernetes", "the store is full: some new resources with certificates are rejected");
    w->rejections++;
    return true;
}

static void close_written(struct set_writer *w)
{
    w->batch = NULL;
    w->failures = 0;
    w->options.on_written(w->options.user);
    w->options.on_idle(w->options.user);
}

/* A route's problem may only follow from that of its module or listener, so those go first. */
static void on_done(void *user, const struct change_result *result)
{
    struct set_writer *w = user;
    if (result->error.code == ERR_OK) {
        w->changes++;
        job_failures_clear(&SUBJECT);
        close_written(w);
        return;
    }
    const bool is_stopping = result->error.code == ERR_CANCELED;
    const bool has_rejected =
        !is_stopping && (reject_problems(w, &result->problems, false) ||
                         reject_problems(w, &result->problems, true) ||
                         reject_named(w, &result->error) || reject_largest(w, &result->error));
    kube_state_abort(w->options.state);
    w->batch = NULL;
    if (has_rejected) {
        if (result->error.code != ERR_NO_SPACE)
            w->failures = 0;
        w->options.on_idle(w->options.user);
    } else if (!is_stopping) {
        if (result->error.code == ERR_NO_SPACE)
            kube_state_split(w->options.state);
        log_error("kubernetes", "cannot apply the changes, retrying: %s", result->error.msg);
        const uint64_t ms = api_backoff_ms(++w->failures, 0);
        job_failures_set(&SUBJECT, (int64_t)ms, "cannot apply the changes from Kubernetes: %s",
                         result->error.msg);
        timeout_set(&w->retry, ms);
    }
}

static void submit(struct set_writer *w)
{
    const size_t n = w->batch->n;
    struct change_item *items = mem_calloc(n, sizeof(items[0]));
    char(*paths)[PATH_SIZE] = mem_calloc(n, sizeof(paths[0]));
    for (size_t i = 0; i < n; i++) {
        struct kube_change *c = &w->batch->v[i];
        (void)snprintf(paths[i], PATH_SIZE, "[%zu]", i);
        items[i] = (struct change_item){.command = c->is_delete ? CHANGE_DELETE : CHANGE_PUT,
                                        .resource = c->resource,
                                        .ref = c->ref,
                                        .path = paths[i]};
        c->resource = NULL;
    }
    const struct change_request request = {.items = items,
                                           .item_count = n,
                                           .source = SET,
                                           .set = SET,
                                           .adopt = true,
                                           .is_derived = true};
    change_submit(w->options.changes, &request, on_done, w);
    free(paths);
    free(items);
}

void set_writer_run(struct set_writer *w)
{
    if (w->batch != NULL || timeout_is_set(&w->retry))
        return;
    w->batch = kube_state_run(w->options.state);
    if (w->batch != NULL && w->batch->n > 0)
        submit(w);
    else if (w->batch != NULL)
        close_written(w);
}

static bool adopt_member(void *user, struct str key)
{
    struct model_ref ref = {0};
    if (model_key_parse(key, &ref))
        kube_state_adopt(user, &ref);
    return true;
}

void set_writer_adopt(const struct set_writer *w)
{
    struct store_read *read = NULL;
    struct err e = {0};
    if (store_read_begin(w->options.store, &read, &e) == ERR_OK)
        change_set_each(read, SET, adopt_member, w->options.state);
    if (read == NULL || store_read_end(read, &e) != ERR_OK)
        log_error("kubernetes", "cannot read the stored resources, so some may not be deleted: %s",
                  e.msg);
}

static void on_retry(struct timeout *t)
{
    const struct set_writer *w = container_of(t, struct set_writer, retry);
    w->options.on_idle(w->options.user);
}

void set_writer_init(struct set_writer *w, const struct set_writer_options *options)
{
    *w = (struct set_writer){.options = *options};
    timeout_init(&w->retry, options->loop, on_retry);
}

void set_writer_finish(struct set_writer *w)
{
    timeout_finish(&w->retry);
}
