/* Store scrub: reads all records again and again, slowly, and then all pages. It reports the first
 * that is damaged, or that this release cannot decode. */
#include <stdlib.h>

#include "config/model/model.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/io/timeout.h"
#include "process/scoreboard.h"
#include "state/change/change_reader.h"
#include "state/change/pipeline/change.h"
#include "state/commit/job.h"
#include "state/store/store_checksum.h"

enum {
    STEP_BYTES = 128 * 1024,
    STEP_MS = 200,
    PAUSE_MS = 10 * 1000,      /* between two passes */
    SMALL_BYTES = 1024 * 1024, /* the pages of such a store are read without a thread */
};

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_STORE_SCRUB};

struct scrub {
    struct store *store;
    struct scoreboard *scoreboard;
    struct timeout timer;
    bool has_decoded; /* one pass has decoded all; the checksums show that this still holds */
    enum store_table table;
    struct str from;         /* key of the next step; owned */
    struct err found;        /* in this pass */
    struct store_read *read; /* during a step */
    size_t bytes;            /* read in this step */
    struct change_reader *reader;
    struct verification *verification; /* NULL: none is running */
};

/* It may outlive the scrub, but not the store. */
struct verification {
    struct scrub *scrub; /* NULL: it was destroyed */
    struct store *store;
    struct err found;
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
    if (s->table <= STORE_DOCUMENTS &&
        store_checksum_check(s->read, s->table, key, &s->found) == ERR_OK && !s->has_decoded)
        decode(key, value, &s->found);
    return s->found.code == ERR_OK;
}

/* For dgate-server --ready. */
static void publish_damage(const struct scrub *s)
{
    atomic_store(&s->scoreboard->is_store_damaged, store_is_damaged(s->store, NULL) ? 1U : 0U);
}

static void report(const struct scrub *s, const struct err *e)
{
    if (job_failures_get(&SUBJECT) == NULL && !store_is_damaged(s->store, NULL)) /* it logs that */
        log_error("state", "%s", e->msg);
    job_failures_put(&(struct job_failures_entry){.subject = SUBJECT,
                                                  .error = str_of(e->msg),
                                                  .failed_ms = now_wall_ms(),
                                                  .next_ms = now_wall_ms() + PAUSE_MS,
                                                  .is_outage = true});
}

static void end_pass(struct scrub *s)
{
    if (s->found.code == ERR_OK)
        store_clear_damage(s->store);
    publish_damage(s);
    if (store_is_damaged(s->store, &s->found) || s->found.code != ERR_OK) {
        report(s, &s->found);
    } else {
        s->has_decoded = true;
        job_failures_clear(&SUBJECT);
    }
    s->found.code = ERR_OK;
    s->table = STORE_RESOURCES;
    timeout_set(&s->timer, PAUSE_MS);
}

static void verify(void *user)
{
    struct verification *v = user;
    (void)!store_verify(v->store, &v->found);
}

static void on_verified(void *user, bool is_closed)
{
    struct verification *v = user;
    struct scrub *s = v->scrub;
    if (s != NULL) {
        s->verification = NULL;
        if (v->found.code == ERR_IO)
            s->found = v->found;
        if (!is_closed)
            end_pass(s);
    }
    free(v);
}

static void verify_pages(struct scrub *s, bool is_small)
{
    struct verification *v = mem_alloc(sizeof(*v));
    *v = (struct verification){.scrub = s, .store = s->store};
    s->verification = v;
    timeout_clear(&s->timer);
    if (is_small) {
        verify(v);
        on_verified(v, false);
    } else {
        change_reader_run(s->reader, verify, on_verified, v);
    }
}

/* Returns true at the end of the last table, or at the first problem. */
static bool read_step(struct scrub *s)
{
    for (s->bytes = 0; s->table < STORE_TABLE_COUNT; s->table++) {
        const struct str from = s->from;
        s->from = (struct str){0};
        store_each(s->read, s->table, STR(""), from, check_record, s);
        str_free(from);
        if (s->from.len > 0)
            return false;
        if (store_read_error(s->read, &s->found) != ERR_OK || s->found.code != ERR_OK)
            break;
    }
    return true;
}

static void on_timer(struct timeout *t)
{
    struct scrub *s = container_of(t, struct scrub, timer);
    struct err damage = {0};
    timeout_set(t, STEP_MS);
    const bool is_open = store_read_begin(s->store, &s->read, NULL) == ERR_OK;
    publish_damage(s);
    if (store_is_damaged(s->store, &damage)) /* another reader may have found it */
        report(s, &damage);
    if (!is_open)
        return;
    const bool is_small = store_usage(s->read).used <= SMALL_BYTES;
    const bool is_done = read_step(s);
    store_read_close(s->read);
    if (is_done)
        verify_pages(s, is_small);
}

static void *create_job(const struct job_env *env)
{
    struct scrub *s = mem_alloc(sizeof(*s));
    *s = (struct scrub){.store = env->store,
                        .scoreboard = env->scoreboard,
                        .table = STORE_RESOURCES,
                        .reader = change_get_reader(env->changes)};
    timeout_init(&s->timer, env->loop, on_timer);
    timeout_set(&s->timer, STEP_MS);
    return s;
}

static void destroy_job(void *job)
{
    struct scrub *s = job;
    if (s->verification != NULL)
        s->verification->scrub = NULL;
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
