/* Every step is a compare-and-set of the module's schedule state. A node claims a run by writing it
 * there with a random ID and a lease, and starts it only after it has read that ID back. So a claim
 * of unknown outcome is safe, and a node that dies loses at most its own runs. The worker's report
 * ends a run. Without a report, the end of the lease does; the worker has stopped it by then.
 *
 * Every node runs this job. The coordinator acts at once, and the others after FOLLOWER_MS, so
 * nothing waits for an election.
 *
 * Pods that share state get their modules at different times. So a pod that lacks a module leaves
 * its schedule state alone, which expires instead, and differing schedules never move the cursor
 * back. */
#include "programs/server/jobs/scheduler.h"

#include <stdlib.h>
#include <string.h>

#include "config/file/config.h"
#include "config/model/model.h"
#include "control/admin/admin_options.h"
#include "core/base/hmap.h"
#include "core/base/ilist.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/codec/prometheus.h"
#include "core/io/timeout.h"
#include "process/worker_links.h"
#include "programs/server/jobs/schedule_state.h"
#include "state/change/change_log.h"
#include "state/change/kv/kv_store.h"
#include "state/change/kv/system_entries.h"
#include "state/change/stored_resource.h"
#include "state/commit/job.h"
#include "state/store/store_clock.h"

enum {
    MINUTE_MS = 60 * 1000,
    TICK_MS = 500,
    SOON_MS = 5,
    FOLLOWER_MS = 2000,
    START_MS = 3000,        /* time for the claim and the fair queue, besides the wall limits */
    LEASE_MARGIN_MS = 2000, /* from the worker's deadline to the end of the lease */
    NAMESPACE_RUNS_MAX = 16,
    NAMESPACE_WRITES_MAX = 4,
    WRITES_MAX = 64,
    MANUAL_ATTEMPTS_MAX = 8,
    MESSAGE_MAX = 4096,
    SEPARATE_STATE_DAYS = 400, /* from the last write */
};

/* A namespace's use of this node. */
struct share {
    struct hmap_node node;
    char *ns;
    unsigned modules;
    unsigned runs;
    unsigned writes;
};

/* A module that has schedules or a schedule state. */
struct entry {
    struct ilist_node node;
    struct hmap_node by_key;
    struct share *share;
    struct str key;       /* owned */
    struct model_ref ref; /* points into key */
    uint64_t revision;    /* of the module as read; 0: it does not exist */
    struct schedule_state_module module;
    int64_t since;       /* the minute in which this revision was seen first */
    int64_t idle_minute; /* nothing is left to do in this minute */
    int64_t pending_ms;  /* since when a step is due; 0: none is */
    int64_t retry_ms;    /* no step before this time */
    unsigned writes;
    json_t *claim;           /* the MESSAGE_RUN of this node's claim; NULL: none */
    uint64_t claim_revision; /* of the state that the claim replaces */
    uint64_t state_revision; /* at the last step */
    bool is_started;
};

struct scheduler {
    struct job_env env;
    struct timeout timer;
    struct ilist entries;
    struct hmap by_key;
    struct hmap shares;
    struct ilist writes;
    unsigned write_count;
    bool needs_scan;
    uint64_t succeeded; /* what this process has recorded */
    uint64_t failed;
    uint64_t lost;
    uint64_t missed;
};

/* Snapshots of the modules and of their schedule states. They are the same, except on pods. */
struct view {
    struct store_read *modules;
    struct store_read *states;
};

/* A module's schedule state, as read and then changed. */
struct step {
    struct scheduler *scheduler;
    struct entry *entry;
    json_t *state;
    uint64_t revision; /* of the state; 0: none is stored */
    uint64_t clock_ms; /* the store clock */
    int64_t missed;    /* newly counted, like lost */
    bool lost;
    bool doubts_clock; /* the cursor stays until the other nodes confirm this node's time */
    int64_t rewound;   /* minutes by which the cursor went back, if positive */
};

/* A request for a manual run. */
struct manual {
    scheduler_done_fn done;
    void *user;
    unsigned attempts;
};

struct write {
    struct ilist_node node;
    struct step step; /* its scheduler is NULL once that is destroyed */
    uint64_t *counter;
    struct worker_links_call *report; /* awaits a reply; may be NULL */
    struct manual manual;             /* zero for any other write */
};

static int64_t mono_ms(void)
{
    return (int64_t)(now_mono_ns() / NS_PER_MS);
}

static void wake(struct scheduler *s)
{
    timeout_set(&s->timer, SOON_MS);
}

static bool has_failed(const struct view *v)
{
    return store_read_error(v->modules, NULL) != ERR_OK ||
           store_read_error(v->states, NULL) != ERR_OK;
}

static void end_view(const struct view *v)
{
    if (v->states != v->modules)
        store_read_close(v->states);
    store_read_close(v->modules);
}

static bool begin_view(const struct scheduler *s, struct view *ret)
{
    *ret = (struct view){0};
    if (store_read_begin(s->env.store, &ret->modules, NULL) != ERR_OK)
        return false;
    if (!s->env.state.is_separate)
        ret->states = ret->modules;
    else if (store_read_begin(s->env.state.store, &ret->states, NULL) != ERR_OK)
        store_read_close(ret->modules);
    return ret->states != NULL;
}

/* --- Entries --- */

static struct entry *find_entry(const struct scheduler *s, struct str key)
{
    struct hmap_node *n = hmap_get(&s->by_key, key);
    return n != NULL ? container_of(n, struct entry, by_key) : NULL;
}

static struct share *get_share(struct scheduler *s, struct str ns)
{
    struct hmap_node *n = hmap_get(&s->shares, ns);
    if (n != NULL)
        return container_of(n, struct share, node);
    struct share *share = mem_alloc(sizeof(*share));
    share->ns = mem_dup(ns.p, ns.len);
    hmap_add(&s->shares, &share->node, str_of(share->ns));
    return share;
}

/* Returns the entry of a module's key, marked for the next tick; or NULL for any other key. */
static struct entry *touch(struct scheduler *s, struct str key)
{
    struct model_ref ref;
    if (!model_key_parse(key, &ref) || ref.kind != MODEL_MODULE)
        return NULL;
    struct entry *e = find_entry(s, key);
    if (e == NULL) {
        e = mem_alloc(sizeof(*e));
        e->key = (struct str){mem_dup(key.p, key.len), key.len};
        (void)!model_key_parse(e->key, &e->ref);
        e->module.schedules = json_array();
        e->since = now_wall_ms() / MINUTE_MS;
        e->share = get_share(s, ref.ns);
        e->share->modules++;
        ilist_push(&s->entries, &e->node);
        hmap_add(&s->by_key, &e->by_key, e->key);
    }
    e->idle_minute = 0;
    e->retry_ms = 0;
    return e;
}

static void drop_claim(struct entry *e)
{
    e->share->runs -= e->claim != NULL ? 1 : 0;
    json_decref(e->claim);
    e->claim = NULL;
    e->is_started = false;
}

static void destroy_entry(struct scheduler *s, struct entry *e)
{
    drop_claim(e);
    schedule_state_report(&e->ref, NULL, NULL);
    if (--e->share->modules == 0) {
        hmap_remove(&s->shares, &e->share->node);
        free(e->share->ns);
        free(e->share);
    }
    ilist_remove(&e->node);
    hmap_remove(&s->by_key, &e->by_key);
    json_decref(e->module.schedules);
    str_free(e->key);
    free(e);
}

static bool on_stored_module(void *user, struct str key, struct str value)
{
    if (schedule_state_may_have_schedules(value))
        (void)touch(user, key);
    return true;
}

static bool on_stored_state(void *user, struct str key, struct str value)
{
    (void)value;
    if (system_entries_key_is(key, SYSTEM_ENTRIES_SCHEDULE, &key))
        (void)touch(user, key);
    return true;
}

static void scan(struct scheduler *s, const struct view *v)
{
    struct buf prefix;
    buf_init(&prefix, STORE_KEY_MAX);
    stored_resource_each_of_kind(v->modules, MODEL_MODULE, on_stored_module, s);
    if (system_entries_key(&prefix, SYSTEM_ENTRIES_SCHEDULE, STR("")))
        store_each(v->states, STORE_ENTRIES, buf_str(&prefix), STR(""), on_stored_state, s);
    buf_finish(&prefix);
    s->needs_scan = false;
}

/* Reads the state, and the module if it has changed. The caller releases step.state. */
static struct step read_step(struct scheduler *s, struct entry *e, const struct view *v)
{
    const struct store_clock clock = store_clock_of(v->states);
    struct step step = {.scheduler = s, .entry = e, .clock_ms = store_clock_ms(&clock)};
    struct str value = {0};
    const bool exists = store_get(v->modules, STORE_RESOURCES, e->key, &value);
    const uint64_t revision = exists ? store_value_revision(value) : 0;
    if (revision != e->revision) {
        json_decref(e->module.schedules);
        e->module = exists ? schedule_state_read_module(value)
                           : (struct schedule_state_module){.schedules = json_array()};
        e->revision = revision;
    }
    step.state = system_entries_get(v->states, SYSTEM_ENTRIES_SCHEDULE, e->key, &step.revision);
    if (step.state == NULL)
        step.state = json_object();
    schedule_state_report(&e->ref, step.state, e->module.schedules);
    return step;
}

/* --- Writes --- */

static void fail_manual(struct manual m, enum err_code code, const char *text)
{
    struct err e = {0};
    (void)err_set(&e, code, "%s", text);
    m.done(m.user, NULL, &e);
}

static void count_committed(const struct write *w)
{
    struct scheduler *s = w->step.scheduler;
    const struct model_ref *ref = &w->step.entry->ref;
    if (w->counter != NULL)
        ++*w->counter;
    s->missed += (uint64_t)w->step.missed;
    s->lost += w->step.lost ? 1 : 0;
    if (w->step.rewound > 0) {
        log_warn("control",
                 "the clock went back by %lld minutes: the schedules of module %.*s/%.*s resume",
                 (long long)w->step.rewound, STR_ARG(ref->ns), STR_ARG(ref->name));
    }
    if (w->step.missed > 0) {
        log_warn("control", "module %.*s/%.*s missed scheduled runs: %lld", STR_ARG(ref->ns),
                 STR_ARG(ref->name), (long long)w->step.missed);
    }
    if (w->step.lost) {
        log_warn("control", "a run of module %.*s/%.*s is lost: its worker reported no result",
                 STR_ARG(ref->ns), STR_ARG(ref->name));
    }
}

static void start_manual(struct scheduler *s, const struct model_ref *module, const char *cron,
                         struct manual m);

/* A claim can lose to any step, such as the first one after the module's upload. */
static void retry_manual(const struct write *w)
{
    struct entry *e = w->step.entry;
    json_t *lost = json_incref(e->claim);
    drop_claim(e);
    start_manual(w->step.scheduler, &e->ref, json_get_string(lost, "cron"), w->manual);
    json_decref(lost);
}

static void complete_manual(const struct write *w, const struct engine_result *result)
{
    const struct manual m = w->manual;
    if (result->outcome == ENGINE_COMMITTED)
        m.done(m.user, json_object_get(w->step.state, "run"), NULL);
    else if (result->outcome != ENGINE_CONFLICT)
        m.done(m.user, NULL, &result->error);
    else if (w->step.scheduler != NULL && m.attempts < MANUAL_ATTEMPTS_MAX)
        retry_manual(w);
    else
        fail_manual(m, ERR_UNAVAILABLE, "a concurrent change won: retry");
}

static void on_written(void *user, const struct engine_result *result)
{
    struct write *w = user;
    struct scheduler *s = w->step.scheduler;
    struct entry *e = w->step.entry;
    const bool is_committed = result->outcome == ENGINE_COMMITTED;
    ilist_remove(&w->node);
    if (s != NULL) {
        s->write_count--;
        e->share->writes--;
        e->writes--;
        e->idle_minute = 0;
        e->retry_ms = is_committed ? 0 : mono_ms() + TICK_MS;
        if (is_committed)
            count_committed(w);
        wake(s);
    }
    if (w->report != NULL)
        worker_links_reply(w->report, is_committed ? ERR_OK : ERR_UNAVAILABLE, STR("null"));
    if (w->manual.done != NULL)
        complete_manual(w, result);
    json_decref(w->step.state);
    free(w);
}

/* Stores the state, or deletes it, unless it has changed since it was read. */
static struct write *write_step(const struct step *step, bool deletes)
{
    struct scheduler *s = step->scheduler;
    struct write *w = mem_alloc(sizeof(*w));
    w->step = *step;
    json_incref(step->state);
    ilist_push(&s->writes, &w->node);
    s->write_count++;
    step->entry->share->writes++;
    step->entry->writes++;
    step->entry->pending_ms = 0;
    const uint64_t ttl_ms =
        s->env.state.is_separate ? (uint64_t)SEPARATE_STATE_DAYS * MS_PER_DAY : 0;
    const struct system_entries_write entry = {.kind = SYSTEM_ENTRIES_SCHEDULE,
                                               .name = step->entry->key,
                                               .value = deletes ? NULL : step->state,
                                               .ttl_ms = ttl_ms,
                                               .guarded = true,
                                               .revision = step->revision};
    if (ttl_ms != 0)
        kv_store_schedule_expiry(s->env.state.kv, ttl_ms);
    system_entries_write(s->env.state.engine, s->env.state.store, &entry, on_written, w);
    return w;
}

/* --- Runs --- */

static bool can_run(const struct step *step)
{
    const struct scheduler *s = step->scheduler;
    return step->entry->share->runs < NAMESPACE_RUNS_MAX && worker_links_can_run(s->env.links);
}

/* Adds a run to the state. Top-level code and scheduled() each have the wall limit. */
static void claim(struct step *step, int index, const char *cron, int64_t scheduled_ms)
{
    const struct job_env *env = &step->scheduler->env;
    struct entry *e = step->entry;
    const int64_t wall_ms =
        e->module.wall_ms > 0 ? e->module.wall_ms : env->config->limits.module_wall_ms;
    const int64_t limit_ms = 2 * wall_ms + START_MS;
    char id[CHANGE_LOG_ID_SIZE];
    change_log_new_id(id);
    const struct schedule_state_run run = {
        .id = id,
        .node = env->local->name,
        .index = index,
        .cron = cron,
        .scheduled_ms = scheduled_ms,
        .started_ms = now_wall_ms(),
        .until_ms = step->clock_ms + (uint64_t)limit_ms + LEASE_MARGIN_MS,
    };
    drop_claim(e);
    e->claim = json_pack("{s:s, s:o, s:o, s:s, s:I, s:I}", "id", id, "namespace",
                         json_text_string(e->ref.ns), "module", json_text_string(e->ref.name),
                         "cron", cron, "scheduledTime", (json_int_t)scheduled_ms, "deadline",
                         (json_int_t)mono_ms() + limit_ms);
    e->claim_revision = step->revision;
    e->share->runs++;
    schedule_state_begin(step->state, &run);
}

static bool is_running(const json_t *state, const json_t *message)
{
    const char *id = schedule_state_running(state);
    return id != NULL && str_eq(str_of(id), json_text_member(message, "id"));
}

/* Starts this node's claim once the store shows it, and drops the claim when it is over. A claim of
 * unknown outcome can commit until the state's revision changes. */
static void follow_claim(const struct step *step)
{
    struct entry *e = step->entry;
    if (e->claim == NULL)
        return;
    if (!is_running(step->state, e->claim)) {
        if (e->is_started || step->revision != e->claim_revision ||
            mono_ms() > json_get_int(e->claim, "deadline"))
            drop_claim(e);
        return;
    }
    struct buf text;
    buf_init(&text, MESSAGE_MAX);
    e->is_started = e->is_started || (json_text_write(&text, e->claim) &&
                                      worker_links_run(step->scheduler->env.links, buf_str(&text)));
    buf_finish(&text);
}

static bool may_move_cursor(const struct scheduler *s, int64_t minutes)
{
    const struct admin_cluster_host *cluster = s->env.cluster;
    return llabs(minutes) <= SCHEDULE_STATE_AHEAD_MINUTES_MAX ||
           cluster->allows_clock_step == NULL ||
           cluster->allows_clock_step(cluster->user, minutes < 0);
}

/* Ends a run whose lease is over, and counts missed runs. Returns true if the state has changed. */
static bool catch_up(struct step *step, int64_t minute)
{
    const struct entry *e = step->entry;
    const int64_t missed = json_get_int(step->state, "missed");
    step->lost = schedule_state_running(step->state) != NULL &&
                 (int64_t)step->clock_ms > json_get_int(step->state, "until");
    if (step->lost)
        schedule_state_end(step->state, NULL);
    const int64_t cursor = json_get_int(step->state, "minute");
    step->doubts_clock = !may_move_cursor(step->scheduler, minute - cursor);
    if (step->doubts_clock)
        return step->lost;
    const int64_t since = e->since < minute ? e->since : minute;
    const bool is_changed = schedule_state_advance(step->state, e->module.schedules, since, minute);
    step->missed = json_get_int(step->state, "missed") - missed;
    step->rewound = cursor - json_get_int(step->state, "minute");
    return is_changed || step->lost;
}

static bool is_my_turn(struct entry *e, bool is_coordinator)
{
    if (e->pending_ms == 0)
        e->pending_ms = mono_ms();
    return is_coordinator || mono_ms() - e->pending_ms >= FOLLOWER_MS;
}

/* Takes the next step of a module. May destroy its entry. */
static void take_step(struct step *step, int64_t minute, bool is_coordinator)
{
    struct entry *e = step->entry;
    if (step->revision != e->state_revision)
        e->pending_ms = 0; /* another node is at work */
    e->state_revision = step->revision;
    follow_claim(step);
    const bool is_separate = step->scheduler->env.state.is_separate;
    if ((step->revision == 0 || is_separate) && json_array_size(e->module.schedules) == 0 &&
        e->claim == NULL) {
        destroy_entry(step->scheduler, e);
        return;
    }
    const bool is_changed = catch_up(step, minute);
    const bool is_busy = schedule_state_running(step->state) != NULL;
    const bool deletes = e->revision == 0 && step->revision != 0 && !is_busy && !is_separate;
    const int due = is_busy ? -1 : schedule_state_due(step->state, minute);
    const bool claims = due >= 0 && can_run(step);
    if (!is_changed && !deletes && !claims) {
        e->pending_ms = 0;
        e->retry_ms = mono_ms() + (due >= 0 ? 0 : TICK_MS);
        if (!is_busy && due < 0 && e->claim == NULL && !step->doubts_clock)
            e->idle_minute = minute;
        return;
    }
    if (!is_my_turn(e, is_coordinator))
        return;
    if (claims) {
        claim(step, due, json_string_value(json_array_get(e->module.schedules, (size_t)due)),
              minute * MINUTE_MS);
    }
    (void)write_step(step, deletes);
}

/* An entry that has to wait for its namespace is not even read, unless it has a run here. */
static bool is_ready(const struct scheduler *s, const struct entry *e, int64_t minute)
{
    if (e->writes > 0 || e->idle_minute == minute || mono_ms() < e->retry_ms)
        return false;
    return e->claim != NULL ||
           (s->write_count < WRITES_MAX && e->share->writes < NAMESPACE_WRITES_MAX &&
            e->share->runs < NAMESPACE_RUNS_MAX);
}

static void on_tick(struct timeout *t)
{
    struct scheduler *s = container_of(t, struct scheduler, timer);
    const int64_t now = now_wall_ms();
    const int64_t left_ms = MINUTE_MS - now % MINUTE_MS;
    struct view view;
    struct engine_status status;
    if (s->needs_scan || !ilist_empty(&s->entries))
        timeout_set(t, (uint64_t)(left_ms < TICK_MS ? left_ms : TICK_MS));
    engine_status_get(s->env.state.engine, &status);
    if (!status.has_state || !status.writable || !begin_view(s, &view))
        return;
    if (s->needs_scan)
        scan(s, &view);
    struct ilist stepped; /* they go last, so that all get their turn at WRITES_MAX */
    ilist_init(&stepped);
    ilist_for_each_safe (n, next, &s->entries) {
        struct entry *e = container_of(n, struct entry, node);
        if (!is_ready(s, e, now / MINUTE_MS))
            continue;
        ilist_remove(n);
        ilist_push(&stepped, n);
        struct step step = read_step(s, e, &view);
        if (!has_failed(&view))
            take_step(&step, now / MINUTE_MS, status.is_coordinator);
        json_decref(step.state);
    }
    for (struct ilist_node *n = ilist_pop(&stepped); n != NULL; n = ilist_pop(&stepped))
        ilist_push(&s->entries, n);
    end_view(&view);
}

/* Reads a module's step outside a tick. Returns false if the store is unreadable. */
static bool read_now(struct scheduler *s, const struct model_ref *ref, struct step *ret)
{
    struct view view;
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    struct entry *e = model_key(&key, ref) ? touch(s, buf_str(&key)) : NULL;
    buf_finish(&key);
    wake(s);
    if (e == NULL || !begin_view(s, &view))
        return false;
    *ret = read_step(s, e, &view);
    const bool is_read = !has_failed(&view);
    if (!is_read)
        json_decref(ret->state);
    end_view(&view);
    return is_read;
}

static void start_manual(struct scheduler *s, const struct model_ref *module, const char *cron,
                         struct manual m)
{
    struct step step;
    if (s == NULL || !read_now(s, module, &step)) {
        fail_manual(m, ERR_UNAVAILABLE, "the scheduler is not running");
        return;
    }
    const struct entry *e = step.entry;
    const char *first = json_string_value(json_array_get(e->module.schedules, 0));
    (void)catch_up(&step, now_wall_ms() / MINUTE_MS);
    if (schedule_state_running(step.state) != NULL || (e->writes > 0 && e->claim != NULL)) {
        fail_manual(m, ERR_CONFLICT, "the previous run has not ended");
    } else if (!can_run(&step)) {
        fail_manual(m, ERR_UNAVAILABLE,
                    "no worker is available, or the namespace has too many runs in progress");
    } else {
        cron = cron != NULL ? cron : first;
        claim(&step, -1, cron != NULL ? cron : "", now_wall_ms());
        m.attempts++;
        write_step(&step, false)->manual = m;
    }
    json_decref(step.state);
}

void scheduler_run(struct scheduler *s, const struct model_ref *module, const char *cron,
                   scheduler_done_fn done, void *user)
{
    start_manual(s, module, cron, (struct manual){.done = done, .user = user});
}

/* --- The job (state/commit/job.h) --- */

/* Records a worker's MESSAGES_CALL_RUN_RESULT. The worker retries the call if it fails. */
static void on_result(void *job, struct worker_links_call *call, struct str args)
{
    struct scheduler *s = job;
    json_t *result = json_text_parse(args, NULL);
    const struct model_ref ref = {.kind = MODEL_MODULE,
                                  .ns = json_text_member(result, "namespace"),
                                  .name = json_text_member(result, "module")};
    struct step step = {0};
    if (!read_now(s, &ref, &step)) {
        worker_links_reply(call, ERR_UNAVAILABLE, STR("the schedule state cannot be read"));
    } else if (!is_running(step.state, result)) {
        worker_links_reply(call, ERR_OK, STR("null"));
    } else {
        schedule_state_end(step.state, result);
        struct write *w = write_step(&step, false);
        w->report = call;
        w->counter = json_object_get(result, "error") != NULL ? &s->failed : &s->succeeded;
    }
    json_decref(step.state);
    json_decref(result);
}

static void on_module_changed(struct scheduler *s, struct str key)
{
    struct model_ref ref;
    struct store_read *read = NULL;
    struct str value = {0};
    if (!model_key_parse(key, &ref) || ref.kind != MODEL_MODULE)
        return;
    if (find_entry(s, key) != NULL) {
        touch(s, key)->since = now_wall_ms() / MINUTE_MS;
    } else if (store_read_begin(s->env.store, &read, NULL) != ERR_OK) {
        s->needs_scan = true;
    } else if (store_get(read, STORE_RESOURCES, key, &value)) {
        (void)on_stored_module(s, key, value);
    }
    store_read_close(read);
    wake(s);
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    struct scheduler *s = job;
    for (size_t i = 0; i < applied->key_count; i++) {
        struct str key = applied->keys[i].key;
        if (applied->keys[i].table == STORE_RESOURCES)
            on_module_changed(s, key);
        else if (applied->keys[i].table == STORE_ENTRIES &&
                 system_entries_key_is(key, SYSTEM_ENTRIES_SCHEDULE, &key) && touch(s, key) != NULL)
            wake(s);
    }
    if (!applied->reset)
        return;
    ilist_for_each (n, &s->entries)
        touch(s, container_of(n, struct entry, node)->key)->since = now_wall_ms() / MINUTE_MS;
    s->needs_scan = true;
    wake(s);
}

static bool write_metrics(const void *job, struct buf *out)
{
    static const char name[] = "dgate_module_scheduled_runs_total";
    const struct scheduler *s = job;
    const char *const results[] = {"succeeded", "failed", "lost", "missed"};
    const uint64_t counts[] = {s->succeeded, s->failed, s->lost, s->missed};
    bool ok =
        prometheus_family(out, name, PROMETHEUS_COUNTER,
                          "Runs of scheduled modules that this node has recorded, by result.");
    for (size_t i = 0; i < ARRAY_LEN(results); i++) {
        const struct prometheus_label label = {"result", str_of(results[i])};
        ok = ok && prometheus_sample(out, name, &label, counts[i]);
    }
    return ok;
}

static void *create_job(const struct job_env *env)
{
    struct scheduler *s = mem_alloc(sizeof(*s));
    *s = (struct scheduler){.env = *env, .needs_scan = true};
    ilist_init(&s->entries);
    ilist_init(&s->writes);
    timeout_init(&s->timer, env->loop, on_tick);
    wake(s);
    return s;
}

static void destroy_job(void *job)
{
    struct scheduler *s = job;
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&s->writes)) != NULL)
        container_of(n, struct write, node)->step.scheduler = NULL;
    ilist_for_each_safe (at, next, &s->entries)
        destroy_entry(s, container_of(at, struct entry, node));
    hmap_finish(&s->by_key);
    hmap_finish(&s->shares);
    timeout_finish(&s->timer);
    free(s);
}

const struct job_type scheduler_job = {
    .name = "scheduler",
    .start_when = JOB_START_READY,
    .stop_when = JOB_STOP_EARLY,
    .follows_state = true,
    .create = create_job,
    .applied = on_applied,
    .call = on_result,
    .write_metrics = write_metrics,
    .destroy = destroy_job,
};
