/* Quota job: stores this node's quota counts once a second, or when a worker asks, and keeps the
 * quota table in step with what other nodes store. */
#include <stdlib.h>

#include "config/file/config.h"
#include "config/model/model.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/log_limit.h"
#include "core/base/mem.h"
#include "core/io/tick.h"
#include "core/shm/node_segment.h"
#include "process/worker_links.h"
#include "state/change/kv/kv_store.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/engine.h"
#include "state/commit/job.h"
#include "state/quota/quota_cap.h"
#include "state/quota/quota_record.h"
#include "state/quota/quota_store.h"
#include "state/quota/quota_writer.h"
#include "state/store/store.h"

enum { INTERVAL_MS = 1000 };

struct quota_job {
    struct quota_store s;
    struct kv_store *kv;
    bool is_separate;           /* see struct job_state */
    struct quota_writer writer; /* only then */
    struct timeout timer;
    struct quota_cap cap;
    struct timeout cap_timer;
    bool is_flushing;
    bool is_due;     /* the timer expired during the flush */
    bool has_failed; /* the last flush failed, so workers cannot hasten the next one */
    struct log_limit log;
    void (*drained)(void *user);
    void *drained_user;
};

static void on_flushed(void *user, const struct err *e)
{
    struct quota_job *j = user;
    const struct job_failures_subject subject = {.job = JOB_FAILURES_QUOTA_FLUSH};
    j->is_flushing = false;
    j->has_failed = e != NULL;
    if (e == NULL)
        job_failures_clear(&subject);
    else
        job_failures_set(&subject, INTERVAL_MS, "cannot store the quota counts: %s", e->msg);
    if (e != NULL && log_limit_allows(&j->log))
        log_warn("quota", "cannot store the quota counts: %s", e->msg);
    if (j->is_due && j->drained == NULL)
        timeout_set(&j->timer, e == NULL ? 0 : INTERVAL_MS);
}

static void on_timer(struct timeout *t)
{
    struct quota_job *j = container_of(t, struct quota_job, timer);
    if (j->is_separate)
        quota_writer_check(&j->writer);
    j->is_due = j->is_flushing;
    if (j->is_flushing)
        return;
    j->is_flushing = true;
    tick_set(&j->timer, INTERVAL_MS);
    quota_store_flush(&j->s, on_flushed, j);
}

static void on_cap_timer(struct timeout *t)
{
    quota_cap_update(&container_of(t, struct quota_job, cap_timer)->cap);
}

static void on_call(void *job, struct worker_links_call *call, struct str args)
{
    struct quota_job *j = job;
    (void)args;
    if (!j->has_failed && j->drained == NULL)
        timeout_set(&j->timer, 0);
    worker_links_reply(call, ERR_OK, STR(""));
}

static void forget_if_deleted(struct quota_job *j, struct str key)
{
    struct store_read *read = NULL;
    struct model_ref ref;
    struct str value;
    if (!model_key_parse(key, &ref) || ref.kind != MODEL_NAMESPACE ||
        store_read_begin(j->s.store, &read, NULL) != ERR_OK)
        return;
    const bool exists = store_get(read, STORE_RESOURCES, key, &value);
    if (store_read_end(read, NULL) == ERR_OK && !exists) {
        quota_store_delete_namespace(&j->s, ref.name, key);
        quota_cap_forget(&j->cap, ref.name);
    }
}

/* A separate state loses the records of a namespace as one prefix: "NAMESPACE\0". */
static void forget_if_swept(struct quota_job *j, struct str key)
{
    struct str prefix = {0};
    if (!system_entries_key_is(key, SYSTEM_ENTRIES_USAGE, &prefix) || !str_ends(prefix, STR("\0")))
        return;
    node_quotas_drop(j->s.table, prefix);
    quota_cap_forget(&j->cap, str_slice(prefix, 0, prefix.len - 1));
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    struct quota_job *j = job;
    if (applied->reset) {
        quota_store_refresh(&j->s, STR(""));
        quota_cap_forget(&j->cap, STR(""));
    }
    if (applied->reset && j->is_separate)
        quota_writer_check(&j->writer);
    for (size_t i = 0; i < applied->key_count; i++) {
        const struct engine_key *k = &applied->keys[i];
        struct quota_record_key parts;
        struct str key;
        uint64_t writer = 0;
        if (j->is_separate)
            forget_if_swept(j, k->key);
        if (k->table == STORE_RESOURCES && !j->is_separate) {
            forget_if_deleted(j, k->key);
        } else if (k->table == STORE_ENTRIES &&
                   quota_record_parse_store_key(k->key, &key, &writer) &&
                   quota_record_parse_key(key, &parts)) {
            quota_store_refresh(&j->s, key);
            kv_store_schedule_expiry(j->kv, quota_store_ttl_ms(&j->s, parts.month));
            if (quota_cap_note(&j->cap, &parts) && !timeout_is_set(&j->cap_timer))
                timeout_set(&j->cap_timer, INTERVAL_MS);
        }
    }
}

static void *create_job(const struct job_env *env)
{
    struct quota_job *j = mem_alloc(sizeof(*j));
    j->s = (struct quota_store){.store = env->state.store,
                                .engine = env->state.engine,
                                .table = node_segment_quotas(env->node),
                                .keep_days = env->config->limits.usage_days};
    j->kv = env->state.kv;
    j->is_separate = env->state.is_separate;
    j->writer = (struct quota_writer){.s = j->s, .node = env->node_name};
    if (!j->is_separate)
        node_quotas_set_writer(j->s.table, quota_record_writer(str_of(env->node_name)));
    quota_cap_init(&j->cap, &j->s, (size_t)env->config->limits.usage_records);
    timeout_init(&j->cap_timer, env->loop, on_cap_timer);
    timeout_init(&j->timer, env->loop, on_timer);
    timeout_set(&j->timer, 0);
    return j;
}

static void on_drained(void *user, const struct err *e)
{
    const struct quota_job *j = user;
    if (e != NULL)
        log_warn("quota", "cannot store the last quota counts: %s", e->msg);
    j->drained(j->drained_user);
}

/* The commit engine's timeout bounds the wait. */
static void drain_job(void *job, bool replaced, void (*done)(void *user), void *user)
{
    struct quota_job *j = job;
    (void)replaced;
    j->drained = done;
    j->drained_user = user;
    timeout_clear(&j->timer);
    quota_store_flush(&j->s, on_drained, j);
}

static void destroy_job(void *job)
{
    struct quota_job *j = job;
    timeout_finish(&j->timer);
    timeout_finish(&j->cap_timer);
    quota_cap_finish(&j->cap);
    free(j);
}

const struct job_type quota_job = {
    .name = "quota",
    .follows_state = true,
    .create = create_job,
    .applied = on_applied,
    .call = on_call,
    .drain = drain_job,
    .destroy = destroy_job,
};
