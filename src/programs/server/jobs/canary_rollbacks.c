/* Canary rollbacks: stores those of this node's workers, and marks the stored ones in shared memory.
 * So a rollback survives a restart and reaches all nodes. Its entry ends when the route or a module
 * changes. */
#include <stdlib.h>

#include "control/admin/resources/canary_reports.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/io/tick.h"
#include "core/shm/node_canaries.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_slots.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/job.h"

enum { POLL_MS = 1000, DRAIN_MS = 2000, SEPARATE_DAYS = 90, HEX = 16 };

struct job {
    struct admin_node_env env;
    struct job_state state;
    struct node_canaries *table;
    struct timeout timeout;
    uint64_t rollbacks; /* node_canaries_rollbacks() at the last pass */
    unsigned writes;    /* in progress */
    bool needs_pass;
    bool has_failed; /* the last write */
    bool is_stopping;
    bool is_destroyed; /* the last write frees it */
    void (*drained)(void *user);
    void *drain_user;
};

static uint64_t key_of(struct str name)
{
    char *text = mem_dup(name.p, name.len);
    const uint64_t key = strtoull(text, NULL, HEX);
    free(text);
    return key > NODE_BUSY ? key : NODE_BUSY + 1;
}

static void end_drain(struct job *j)
{
    void (*done)(void *user) = j->drained;
    j->drained = NULL;
    if (done != NULL)
        done(j->drain_user);
}

static void on_written(void *user, const struct engine_result *result)
{
    struct job *j = user;
    const bool has_failed = result->outcome != ENGINE_COMMITTED;
    if (has_failed && !j->has_failed)
        log_warn("canary", "cannot update the stored canary rollbacks: %s", result->error.msg);
    j->has_failed = has_failed;
    j->needs_pass |= has_failed;
    if (--j->writes > 0)
        return;
    if (j->is_destroyed)
        free(j);
    else if (j->is_stopping)
        timeout_set(&j->timeout, 0);
}

/* A NULL report deletes the entry. Pods may have different resources, so their entries expire
 * instead. */
static void write_entry(struct job *j, const char *name, const json_t *report)
{
    const struct system_entries_write w = {
        .kind = SYSTEM_ENTRIES_CANARY,
        .name = str_of(name),
        .value = report,
        .ttl_ms = j->state.is_separate ? (uint64_t)SEPARATE_DAYS * MS_PER_DAY : 0};
    j->writes++;
    system_entries_write(j->state.engine, j->state.store, &w, on_written, j);
}

/* Without may_write, it only marks, and another pass follows. */
static void run_pass(struct job *j, bool may_write)
{
    struct store_read *read = NULL;
    if (store_read_begin(j->env.store, &read, NULL) != ERR_OK)
        return;
    j->needs_pass = !may_write;
    j->rollbacks = node_canaries_rollbacks(j->table);
    struct canary_reports all = canary_reports_read(&j->env, read, true);
    if (store_read_end(read, NULL) != ERR_OK) {
        canary_reports_finish(&all);
        return;
    }
    json_each_member (name, report, all.stored) {
        if (!json_is_null(report) || j->state.is_separate)
            (void)node_canaries_roll_back(j->table, key_of(str_of(name)), (uint64_t)now_wall_ms());
        else if (may_write)
            write_entry(j, name, NULL);
    }
    json_each_member (name, report, all.local) {
        if (json_is_null(report))
            node_canaries_remove(j->table, key_of(str_of(name)));
        else if (may_write)
            write_entry(j, name, report);
    }
    canary_reports_finish(&all);
}

static void on_timeout(struct timeout *t)
{
    struct job *j = container_of(t, struct job, timeout);
    if (j->is_stopping) {
        end_drain(j);
        return;
    }
    if (j->needs_pass || j->rollbacks != node_canaries_rollbacks(j->table))
        run_pass(j, j->writes == 0);
    tick_set(t, POLL_MS);
}

static void follow_entry(struct job *j, struct str key, struct str name)
{
    struct store_read *read = NULL;
    struct str value = {0};
    if (store_read_begin(j->state.store, &read, NULL) != ERR_OK)
        return;
    if (store_get(read, STORE_ENTRIES, key, &value))
        (void)node_canaries_roll_back(j->table, key_of(name), (uint64_t)now_wall_ms());
    else if (store_read_error(read, NULL) == ERR_OK)
        node_canaries_remove(j->table, key_of(name));
    store_read_close(read);
}

/* A module is checked at once, so that a canary which is deleted and created again starts afresh. */
static void on_applied(void *job, const struct engine_applied *applied)
{
    struct job *j = job;
    bool is_urgent = applied->reset;
    for (size_t i = 0; i < applied->key_count; i++) {
        const struct engine_key *k = &applied->keys[i];
        struct str name = {0};
        if (k->table == STORE_RESOURCES) {
            j->needs_pass = true;
            is_urgent |= str_starts(k->key, STR("module\0"));
        } else if (k->table == STORE_ENTRIES &&
                   system_entries_key_is(k->key, SYSTEM_ENTRIES_CANARY, &name)) {
            follow_entry(j, k->key, name);
        }
    }
    j->needs_pass |= is_urgent;
    if (is_urgent && !j->is_stopping)
        timeout_set(&j->timeout, 0);
}

static void *create_job(const struct job_env *env)
{
    struct job *j = mem_alloc(sizeof(*j));
    *j = (struct job){.env = {.store = env->store,
                              .state_store = env->state.is_separate ? env->state.store : NULL,
                              .node = env->node},
                      .state = env->state,
                      .table = node_segment_canaries(env->node),
                      .needs_pass = true};
    run_pass(j, false);
    timeout_init(&j->timeout, env->loop, on_timeout);
    timeout_set(&j->timeout, POLL_MS);
    return j;
}

static void drain(void *job, bool replaced, void (*done)(void *user), void *user)
{
    struct job *j = job;
    j->is_stopping = true;
    j->drained = done;
    j->drain_user = user;
    if (!replaced) /* a successor finds them in shared memory */
        run_pass(j, true);
    if (j->writes > 0)
        timeout_set(&j->timeout, DRAIN_MS);
    else
        end_drain(j);
}

static void destroy(void *job)
{
    struct job *j = job;
    timeout_finish(&j->timeout);
    j->is_destroyed = true;
    if (j->writes == 0)
        free(j);
}

const struct job_type canary_rollbacks_job = {
    .name = "canary_rollbacks",
    .follows_state = true,
    .create = create_job,
    .applied = on_applied,
    .drain = drain,
    .destroy = destroy,
};
