#include "control/kube/control/namespace_owners.h"

#include <stdlib.h>

#include "control/kube/client/api_backoff.h"
#include "control/kube/client/api_path.h"
#include "control/kube/client/kube_call.h"
#include "control/kube/kube_run.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/log_limit.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_path.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "state/change/change_log.h"
#include "state/change/kv/kv_value.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/job.h"
#include "state/store/store_clock.h"

enum {
    RETRY_MS = 1000,
    DELETED_DAYS = 7, /* the entry of a deleted Namespace stops pods that missed the deletion */
    VALUE_MAX = 1024,
};

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_KUBERNETES,
                                                    .item = {"state", sizeof("state") - 1}};

struct namespace_owners {
    struct api_client *client;
    struct job_state state;
    json_t *uids;   /* of the watched Namespaces, by name */
    json_t *listed; /* the same for the list in progress; NULL: none is */
    bool is_listed;
    struct model_strings withheld;
    void (*on_change)(void *user);
    void *user;
    struct loop_task task;
    struct timeout retry;
    bool is_busy; /* with the call or a proposal */
    struct kube_call call;
    uint32_t failures;         /* of calls, consecutive */
    char *suspect;             /* the namespace of the call */
    uint64_t suspect_revision; /* of its entry */
    bool is_sweeping;          /* the proposal deletes its state */
    struct log_limit log;
};

static void schedule(struct namespace_owners *o)
{
    loop_schedule(api_client_loop(o->client), &o->task);
}

/* Returns "" for a Namespace that this pod does not see. */
static struct str watched_uid(const struct namespace_owners *o, struct str ns)
{
    return json_text_str(json_object_getn(o->uids, ns.p, ns.len));
}

/* --- writes --- */

/* A proposal that is being built. It owns its keys and values. */
struct write {
    struct engine_op ops[ENGINE_OPS_MAX];
    struct engine_guard guards[ENGINE_OPS_MAX];
    size_t op_count;
    size_t guard_count;
};

static struct str take(struct buf *b, bool fits)
{
    struct str text = {0};
    assert(fits); /* names and UIDs are short: see namespace_owners_put() */
    text.p = buf_take(b, &text.len);
    return text;
}

static struct str system_key(enum system_entries_kind kind, struct str name)
{
    struct buf b;
    buf_init(&b, STORE_KEY_MAX);
    return take(&b, system_entries_key(&b, kind, name));
}

static void set_owner(struct write *w, struct str ns, struct str uid, uint64_t revision,
                      uint64_t expires_ms)
{
    struct buf json;
    struct buf value;
    json_t *entry = json_pack("{s:o}", "uid", json_text_string(uid));
    buf_init(&json, VALUE_MAX);
    buf_init(&value, VALUE_MAX);
    const bool fits =
        json_text_write(&json, entry) && kv_value_write(&value, expires_ms, buf_str(&json));
    const struct str key = system_key(SYSTEM_ENTRIES_NAMESPACE_OWNER, ns);
    w->ops[w->op_count++] = (struct engine_op){
        .type = ENGINE_PUT, .table = STORE_ENTRIES, .key = key, .value = take(&value, fits)};
    w->guards[w->guard_count++] =
        (struct engine_guard){ENGINE_GUARD_REVISION, STORE_ENTRIES, key, revision};
    buf_finish(&json);
    json_decref(entry);
}

/* Deletes the namespace's module storage, quota counts and schedule states. */
static void delete_state(struct write *w, struct str ns)
{
    const struct model_ref modules = {.kind = MODEL_MODULE, .ns = ns};
    struct buf storage;
    struct buf usage;
    struct buf schedules;
    buf_init(&storage, STORE_KEY_MAX);
    buf_init(&usage, STORE_KEY_MAX);
    buf_init(&schedules, STORE_KEY_MAX);
    const struct str prefixes[] = {
        take(&storage, kv_value_key(&storage, ns, STR(""))),
        take(&usage,
             system_entries_key(&usage, SYSTEM_ENTRIES_USAGE, ns) && buf_add(&usage, STR("\0"))),
        take(&schedules, system_entries_key(&schedules, SYSTEM_ENTRIES_SCHEDULE, STR("")) &&
                             model_key(&schedules, &modules)),
    };
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++) {
        w->ops[w->op_count++] = (struct engine_op){
            .type = ENGINE_DELETE_PREFIX, .table = STORE_ENTRIES, .key = prefixes[i]};
    }
}

static void on_written(void *user, const struct engine_result *result)
{
    struct namespace_owners *o = user;
    if (result->outcome == ENGINE_COMMITTED && o->is_sweeping)
        log_info("kubernetes", "deleted the shared state of the former Namespace %s", o->suspect);
    o->is_busy = false;
    o->is_sweeping = false;
    timeout_set(&o->retry, result->outcome == ENGINE_COMMITTED ? 0 : RETRY_MS);
}

static void propose(struct namespace_owners *o, const struct write *w)
{
    char id[CHANGE_LOG_ID_SIZE];
    change_log_new_id(id);
    const struct engine_proposal p = {.id = str_of(id),
                                      .ops = w->ops,
                                      .op_count = w->op_count,
                                      .guards = w->guards,
                                      .guard_count = w->guard_count,
                                      .priority = STORE_DISK_UPDATE};
    o->is_busy = true;
    engine_propose(o->state.engine, &p, on_written, o);
    for (size_t i = 0; i < w->op_count; i++) {
        str_free(w->ops[i].key);
        str_free(w->ops[i].value);
    }
}

/* --- the check of a suspect --- */

static bool read_expiry(const struct namespace_owners *o, uint64_t *ret)
{
    struct store_read *read = NULL;
    if (store_read_begin(o->state.store, &read, NULL) != ERR_OK)
        return false;
    const struct store_clock clock = store_clock_of(read);
    *ret = store_clock_ms(&clock) + (uint64_t)DELETED_DAYS * MS_PER_DAY;
    return store_read_end(read, NULL) == ERR_OK;
}

static bool is_owner(const struct namespace_owners *o, struct str ns, struct str uid)
{
    struct store_read *read = NULL;
    if (store_read_begin(o->state.store, &read, NULL) != ERR_OK)
        return true;
    json_t *entry = system_entries_get(read, SYSTEM_ENTRIES_NAMESPACE_OWNER, ns, NULL);
    const bool is_same = str_eq(json_text_member(entry, "uid"), uid);
    json_decref(entry);
    return store_read_end(read, NULL) != ERR_OK || is_same;
}

/* uid is that of the Namespace as the API server has it now; "": there is none. */
static void sweep_if_gone(struct namespace_owners *o, struct str uid)
{
    const struct str ns = str_of(o->suspect);
    struct write w = {0};
    uint64_t expires_ms = 0;
    if (!str_eq(uid, watched_uid(o, ns)) || is_owner(o, ns, uid) ||
        (uid.len == 0 && !read_expiry(o, &expires_ms)))
        return;
    delete_state(&w, ns);
    set_owner(&w, ns, uid, o->suspect_revision, expires_ms);
    o->is_sweeping = true;
    propose(o, &w);
}

static void on_fetched(struct kube_call *call, const struct kube_call_result *result)
{
    struct namespace_owners *o = container_of(call, struct namespace_owners, call);
    json_t *object = result->ok ? api_text_object(result->body) : NULL;
    const struct str uid = str_of(json_path_text(object, "metadata.uid"));
    o->is_busy = false;
    timeout_set(&o->retry, RETRY_MS);
    if (uid.len > 0 || result->status == 404) {
        o->failures = 0;
        job_failures_clear(&SUBJECT);
        sweep_if_gone(o, uid);
    } else {
        const char *why = result->ok ? "the response is malformed" : result->error;
        const uint64_t ms =
            api_backoff_for_status(result->status, ++o->failures, result->retry_after_ms);
        timeout_set(&o->retry, ms);
        job_failures_set(&SUBJECT, (int64_t)ms, "cannot read Namespace %s: %s", o->suspect, why);
        if (log_limit_allows(&o->log))
            log_warn("kubernetes", "cannot read Namespace %s, retrying: %s", o->suspect, why);
    }
    json_decref(object);
}

static void fetch(struct namespace_owners *o, struct str ns, uint64_t revision)
{
    struct buf path;
    buf_init(&path, API_PATH_MAX);
    free(o->suspect);
    o->suspect = mem_dup(ns.p, ns.len);
    o->suspect_revision = revision;
    o->is_busy = api_path_object(&path, kube_kind_of(KUBE_NAMESPACE), STR(""), ns);
    if (o->is_busy) {
        kube_call_start(&o->call, o->client,
                        &(struct kube_call_options){
                            .method = "GET", .target = buf_str(&path), .done = on_fetched});
    }
    buf_finish(&path);
}

/* --- the comparison of the entries with the watched Namespaces --- */

struct review {
    const struct namespace_owners *owners;
    struct model_strings withheld;
    json_t *unowned;    /* the watched Namespaces without an entry */
    struct str suspect; /* an entry whose owner this pod does not see; empty: none */
    uint64_t suspect_revision;
    bool is_foreign; /* the state is that of another Kubernetes cluster */
};

static bool review_entry(void *user, struct str key, struct str value)
{
    struct review *r = user;
    struct str ns = {0};
    if (!system_entries_key_is(key, SYSTEM_ENTRIES_NAMESPACE_OWNER, &ns))
        return false;
    json_t *entry = json_text_parse(kv_value_json(value), NULL);
    const struct str watched = watched_uid(r->owners, ns);
    const bool differs = !str_eq(json_text_member(entry, "uid"), watched);
    json_decref(entry);
    (void)json_object_deln(r->unowned, ns.p, ns.len);
    /* This Namespace cannot be deleted, so its UID identifies the cluster. */
    r->is_foreign |= differs && watched.len > 0 && str_eq(ns, STR("kube-system"));
    if (differs && watched.len > 0)
        vec_push(&r->withheld, mem_dup(ns.p, ns.len));
    if (differs && (r->suspect.len == 0 || watched.len > 0)) { /* a live Namespace goes first */
        r->suspect = ns;
        r->suspect_revision = store_value_revision(value);
    }
    return true;
}

static void set_withheld(struct namespace_owners *o, struct model_strings withheld)
{
    bool is_same = withheld.n == o->withheld.n;
    for (size_t i = 0; is_same && i < withheld.n; i++)
        is_same = strcmp(withheld.v[i], o->withheld.v[i]) == 0;
    model_strings_finish(&o->withheld);
    o->withheld = withheld;
    if (!is_same && o->on_change != NULL)
        o->on_change(o->user);
}

static void claim(struct namespace_owners *o, json_t *unowned)
{
    struct write w = {0};
    json_each_member (name, uid, unowned) {
        if (w.op_count < ENGINE_OPS_MAX)
            set_owner(&w, str_of(name), json_text_str(uid), 0, 0);
    }
    propose(o, &w);
}

static void act(struct namespace_owners *o, const struct review *r)
{
    struct engine_status status = {0};
    const bool has_unowned = json_object_size(r->unowned) > 0;
    engine_status_get(o->state.engine, &status);
    if (!has_unowned && r->suspect.len == 0)
        job_failures_clear(&SUBJECT);
    else if (!status.is_coordinator || !status.writable)
        timeout_set(&o->retry, RETRY_MS);
    else if (has_unowned)
        claim(o, r->unowned);
    else if (o->failures == 0 || !timeout_is_set(&o->retry))
        fetch(o, r->suspect, r->suspect_revision);
}

/* All Namespaces would look deleted, although the other cluster may still use their state. */
static void withhold_all(struct namespace_owners *o)
{
    static const char why[] = "the shared state belongs to another Kubernetes cluster, and is not "
                              "used: give this release another cluster.name, or new etcd volumes";
    struct model_strings all = {0};
    json_each_member (name, uid, o->uids) {
        vec_push(&all, mem_strdup(name));
    }
    set_withheld(o, all);
    job_failures_set(&SUBJECT, JOB_FAILURES_NO_RETRY, "%s", why);
    if (log_limit_allows(&o->log))
        log_error("kubernetes", "%s", why);
}

static void review(struct namespace_owners *o)
{
    struct store_read *read = NULL;
    if (!o->is_listed)
        return;
    if (store_read_begin(o->state.store, &read, NULL) != ERR_OK) {
        timeout_set(&o->retry, RETRY_MS);
        return;
    }
    struct review r = {.owners = o, .unowned = json_copy(o->uids)};
    const struct str prefix = system_key(SYSTEM_ENTRIES_NAMESPACE_OWNER, STR(""));
    store_each(read, STORE_ENTRIES, prefix, STR(""), review_entry, &r);
    if (store_read_error(read, NULL) != ERR_OK) {
        model_strings_finish(&r.withheld);
        timeout_set(&o->retry, RETRY_MS);
    } else if (r.is_foreign) {
        model_strings_finish(&r.withheld);
        withhold_all(o);
    } else {
        set_withheld(o, r.withheld);
        if (!o->is_busy)
            act(o, &r);
    }
    store_read_close(read);
    str_free(prefix);
    json_decref(r.unowned);
}

static void on_task(struct loop_task *t)
{
    review(container_of(t, struct namespace_owners, task));
}

static void on_retry(struct timeout *t)
{
    review(container_of(t, struct namespace_owners, retry));
}

/* --- events --- */

void namespace_owners_begin_list(struct namespace_owners *o)
{
    json_decref(o->listed);
    o->listed = json_object();
}

void namespace_owners_end_list(struct namespace_owners *o)
{
    if (o->listed == NULL)
        return;
    json_decref(o->uids);
    o->uids = o->listed;
    o->listed = NULL;
    o->is_listed = true;
    review(o); /* before any worker can serve */
}

void namespace_owners_put(struct namespace_owners *o, const json_t *object)
{
    const char *name = json_path_text(object, "metadata.name");
    const char *uid = json_path_text(object, "metadata.uid");
    if (name[0] == '\0' || strlen(name) > MODEL_NAME_MAX || uid[0] == '\0' ||
        strlen(uid) > MODEL_NAME_MAX)
        return;
    if (o->listed != NULL)
        json_put_string(o->listed, name, uid);
    if (str_eq(watched_uid(o, str_of(name)), str_of(uid)))
        return;
    json_put_string(o->uids, name, uid);
    schedule(o);
}

void namespace_owners_remove(struct namespace_owners *o, const json_t *object)
{
    (void)json_object_del(o->uids, json_path_text(object, "metadata.name"));
    schedule(o);
}

void namespace_owners_applied(struct namespace_owners *o, const struct engine_applied *applied)
{
    struct str ns = {0};
    if (applied->reset) /* at once, because the workers may be about to use the state */
        review(o);
    for (size_t i = 0; i < applied->key_count; i++) {
        if (applied->keys[i].table == STORE_ENTRIES &&
            system_entries_key_is(applied->keys[i].key, SYSTEM_ENTRIES_NAMESPACE_OWNER, &ns))
            schedule(o);
    }
}

const struct model_strings *namespace_owners_withheld(struct namespace_owners *o,
                                                      void (*on_change)(void *user), void *user)
{
    o->on_change = on_change;
    o->user = user;
    return &o->withheld;
}

struct namespace_owners *namespace_owners_create(struct api_client *client,
                                                 const struct job_state *state)
{
    struct namespace_owners *o = mem_alloc(sizeof(*o));
    o->client = client;
    o->state = *state;
    o->uids = json_object();
    o->task.run = on_task;
    timeout_init(&o->retry, api_client_loop(client), on_retry);
    return o;
}

void namespace_owners_destroy(struct namespace_owners *o)
{
    if (o == NULL)
        return;
    kube_call_cancel(&o->call);
    loop_unschedule(&o->task);
    timeout_finish(&o->retry);
    job_failures_clear(&SUBJECT);
    model_strings_finish(&o->withheld);
    json_decref(o->uids);
    json_decref(o->listed);
    free(o->suspect);
    free(o);
}
