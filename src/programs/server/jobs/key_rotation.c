/* Key rotation: makes the configured key the active one (state/store/store_encryption.h), once
 * every process of every member wants it. This also turns encryption on and off. */
#include <stdlib.h>

#include "control/admin/ops/admin_encryption.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/prometheus.h"
#include "core/io/timeout.h"
#include "process/server_keys.h"
#include "state/change/change_log.h"
#include "state/change/pipeline/change.h"
#include "state/commit/active_key.h"
#include "state/commit/job.h"
#include "state/store/store_encryption.h"

/* Each attempt writes to the cluster log, so a long wait slows down. */
enum { FAST_MS = 500, FAST_ATTEMPTS = 60, SLOW_MS = 5000 };

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_KEY_ROTATION};

struct key_rotation {
    struct store *store;
    struct engine *engine;
    const struct admin_node_env *local;
    const struct admin_cluster_host *cluster;
    struct keyring_id wanted;
    struct keyring_id active;
    const struct change_sink *changes; /* NULL: the store has no resources, so it stays narrow */
    bool is_wide;
    uint64_t revision; /* of the record that names the active key */
    struct admin_node_call *call;
    bool is_busy; /* a call or a proposal is in progress */
    unsigned attempts;
    struct err reported; /* why it waits, as last logged */
    struct timeout timer;
};

static bool is_pending(const struct key_rotation *k)
{
    return strcmp(k->active.text, k->wanted.text) != 0;
}

static bool can_be_wide(const struct key_rotation *k)
{
    return k->is_wide || (k->changes != NULL &&
                          change_readable_format(k->changes) >= STORE_ENCRYPTION_WIDE_FORMAT);
}

/* An earlier release has written the record. */
static bool is_narrow(const struct key_rotation *k)
{
    return k->active.text[0] != '\0' && !k->is_wide && k->changes != NULL;
}

static void read_active(struct key_rotation *k)
{
    struct store_read *read = NULL;
    struct str value = {0};
    if (store_read_begin(k->store, &read, NULL) != ERR_OK)
        return;
    const struct keyring_id active = store_encryption_active(read);
    const bool is_wide = store_encryption_is_wide(read);
    const uint64_t revision = store_get(read, STORE_RESOURCES, STORE_ENCRYPTION_RECORD, &value)
                                  ? store_value_revision(value)
                                  : 0;
    if (store_read_end(read, NULL) != ERR_OK)
        return;
    k->active = active;
    k->is_wide = is_wide;
    k->revision = revision;
}

static void log_active(const struct key_rotation *k)
{
    if (k->active.text[0] != '\0')
        log_info("encryption", "secrets are encrypted with the key %s", k->active.text);
    else
        log_warn("encryption", "secrets are not encrypted%s", is_pending(k) ? " yet" : "");
}

/* why is NULL if there is nothing to report. */
static void retry(struct key_rotation *k, const char *why)
{
    if (why != NULL && is_pending(k) && strcmp(why, k->reported.msg) != 0) {
        log_warn("encryption", "cannot change the key yet: %s", why);
        (void)err_set(&k->reported, ERR_UNAVAILABLE, "%s", why);
    }
    k->is_busy = false;
    const unsigned pause_ms = k->attempts++ < FAST_ATTEMPTS ? FAST_MS : SLOW_MS;
    if (why != NULL && is_pending(k))
        job_failures_set(&SUBJECT, pause_ms, "cannot change the encryption key yet: %s", why);
    timeout_set(&k->timer, pause_ms);
}

static void on_proposed(void *user, const struct engine_result *result)
{
    retry(user, result->outcome == ENGINE_COMMITTED ? NULL : result->error.msg);
}

static void on_described(void *user, const struct admin_node_call_result *result)
{
    char id[CHANGE_LOG_ID_SIZE];
    struct key_rotation *k = user;
    json_t *blockers = admin_encryption_blockers(k->local, result);
    k->call = NULL;
    if (json_array_size(blockers) > 0 || !(is_pending(k) || (is_narrow(k) && can_be_wide(k)))) {
        retry(k, json_string_value(json_array_get(blockers, 0)));
    } else {
        change_log_new_id(id);
        active_key_propose(k->engine, &k->wanted, can_be_wide(k), k->revision, id, on_proposed, k);
    }
    json_decref(blockers);
}

static void on_timer(struct timeout *t)
{
    struct key_rotation *k = container_of(t, struct key_rotation, timer);
    struct engine_status status = {0};
    if ((!is_pending(k) && !is_narrow(k)) || k->is_busy)
        return;
    engine_status_get(k->engine, &status);
    if (!is_pending(k) && (!status.is_coordinator || !can_be_wide(k))) {
        timeout_set(t, SLOW_MS);
        return;
    }
    if (!status.is_coordinator) { /* the coordinator may lack the key, and then reports nothing */
        job_failures_set(&SUBJECT, FAST_MS,
                         "cannot change the encryption key yet: another node coordinates that, "
                         "once all nodes have the key");
    }
    if (!status.is_coordinator || !k->local->are_keys_settled(k->local->user)) {
        timeout_set(t, FAST_MS);
        return;
    }
    const struct admin_node_call_spec spec = {.name = "encryption", .args = json_object()};
    k->is_busy = true;
    k->call = admin_node_call_start(k->cluster, k->store, &spec, on_described, k);
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    struct key_rotation *k = job;
    const struct keyring_id before = k->active;
    if (!active_key_may_have_changed(applied))
        return;
    read_active(k);
    if (strcmp(before.text, k->active.text) != 0)
        log_active(k);
    if (!is_pending(k))
        job_failures_clear(&SUBJECT);
    timeout_set(&k->timer, FAST_MS);
}

static bool write_gauge(struct buf *out, const char *name, const char *help, bool value)
{
    return prometheus_family(out, name, PROMETHEUS_GAUGE, help) &&
           prometheus_sample(out, name, NULL, value ? 1 : 0);
}

static bool write_metrics(const void *job, struct buf *out)
{
    const struct key_rotation *k = job;
    return write_gauge(out, "dgate_encryption_active", "1 if stored secrets are encrypted.",
                       k->active.text[0] != '\0') &&
           write_gauge(out, "dgate_encryption_pending",
                       "1 if this node's first key is not the active one yet.", is_pending(k));
}

static void *create_job(const struct job_env *env)
{
    if (store_keys(env->state.store)->n == 0)
        return NULL;
    struct key_rotation *k = mem_alloc(sizeof(*k));
    *k = (struct key_rotation){.store = env->state.store,
                               .engine = env->state.engine,
                               .changes = env->state.is_separate ? NULL : env->changes,
                               .local = env->local,
                               .cluster = env->cluster,
                               .wanted = server_keys_wanted(env->config)};
    read_active(k);
    log_active(k);
    timeout_init(&k->timer, env->loop, on_timer);
    timeout_set(&k->timer, 0);
    return k;
}

static void destroy_job(void *job)
{
    struct key_rotation *k = job;
    admin_node_call_cancel(k->call);
    timeout_finish(&k->timer);
    free(k);
}

const struct job_type key_rotation_job = {
    .name = "key_rotation",
    .stop_when = JOB_STOP_AFTER_CHANGES,
    .follows_state = true,
    .create = create_job,
    .applied = on_applied,
    .write_metrics = write_metrics,
    .destroy = destroy_job,
};
