/* Store scrub: reads all resources and documents again and again, slowly, and reports the first
 * that is damaged or that this release cannot decode. */
#include <stdlib.h>

#include "config/model/model.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/io/timeout.h"
#include "state/commit/job.h"
#include "state/store/store_checksum.h"

enum {
    STEP_BYTES = 128 * 1024,
    STEP_MS = 200,
    PAUSE_MS = 10 * 1000, /* between two passes */
};

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_STORE_SCRUB};

struct scrub {
    struct store *store;
    struct timeout timer;
    bool has_decoded; /* one pass has decoded all; the checksums show that this still holds */
    enum store_table table;
    struct str from;         /* key of the next step; owned */
    struct err found;        /* in this pass */
    struct store_read *read; /* during a step */
    size_t bytes;            /* read in this step */
};

static void decode(struct str key, struct str value, struct err *e)
{
    struct model_ref ref;
    struct err why = {0};
    char label[STORE_CHECKSUM_LABEL_SIZE];
    if (value.len > STEP_BYTES || !model_key_parse_all(key, &ref) || ref.kind == MODEL_DOCUMENT)
        return;
    struct model_resource *r = model_decode_stored(ref.kind, store_value_json(value), &why);
    if (r == NULL) {
        (void)err_set(e, ERR_INVALID, "the stored %s is not in effect, because it is invalid: %s",
                      store_checksum_label(key, label), why.msg);
    }
    model_destroy(r);
}

static bool check_record(void *user, struct str key, struct str value)
{
    struct scrub *s = user;
    if (s->bytes >= STEP_BYTES) {
        s->from = (struct str){mem_dup(key.p, key.len), key.len};
        return false;
    }
    s->bytes += key.len + value.len;
    if (store_checksum_check(s->read, s->table, key, &s->found) == ERR_OK && !s->has_decoded)
        decode(key, value, &s->found);
    return s->found.code == ERR_OK;
}

static void end_pass(struct scrub *s)
{
    if (s->found.code == ERR_OK) {
        s->has_decoded = true;
        job_failures_clear(&SUBJECT);
    } else {
        if (job_failures_get(&SUBJECT) == NULL)
            log_error("state", "%s", s->found.msg);
        job_failures_put(&(struct job_failures_entry){.subject = SUBJECT,
                                                      .error = str_of(s->found.msg),
                                                      .failed_ms = now_wall_ms(),
                                                      .next_ms = now_wall_ms() + PAUSE_MS,
                                                      .is_outage = true});
    }
    s->found.code = ERR_OK;
    s->table = STORE_RESOURCES;
    timeout_set(&s->timer, PAUSE_MS);
}

static void on_timer(struct timeout *t)
{
    struct scrub *s = container_of(t, struct scrub, timer);
    const struct str from = s->from;
    timeout_set(t, STEP_MS);
    if (store_read_begin(s->store, &s->read, NULL) != ERR_OK)
        return;
    s->from = (struct str){0};
    s->bytes = 0;
    store_each(s->read, s->table, STR(""), from, check_record, s);
    store_read_close(s->read);
    str_free(from);
    if (s->from.len > 0)
        return;
    if (s->table == STORE_RESOURCES && s->found.code == ERR_OK)
        s->table = STORE_DOCUMENTS;
    else
        end_pass(s);
}

static void *create_job(const struct job_env *env)
{
    struct scrub *s = mem_alloc(sizeof(*s));
    *s = (struct scrub){.store = env->store, .table = STORE_RESOURCES};
    timeout_init(&s->timer, env->loop, on_timer);
    timeout_set(&s->timer, STEP_MS);
    return s;
}

static void destroy_job(void *job)
{
    struct scrub *s = job;
    timeout_finish(&s->timer);
    str_free(s->from);
    free(s);
}

const struct job_type store_scrub_job = {
    .name = "store_scrub",
    .start_when = JOB_START_READY,
    .create = create_job,
    .destroy = destroy_job,
};
