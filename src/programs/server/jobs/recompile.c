/* Recompilation after an upgrade: compiles the stored modules again, one at a time, so that they
 * benefit from the new compiler. A module that it rejects keeps its old compiled form and is
 * logged. In a cluster this also covers modules stored later by a node with an older compiler
 * generation. */
#include <stdlib.h>
#include <string.h>

#include "core/base/backoff.h"
#include "core/base/hmap.h"
#include "core/base/ilist.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_view.h"
#include "core/io/timeout.h"
#include "script/compiler/compiler.h"
#include "state/change/pipeline/change.h"
#include "state/commit/job.h"

enum { FIRST_RETRY_MS = 1000, LAST_RETRY_MS = 60000 };

/* A module that may need recompiling. */
struct candidate {
    struct ilist_node node;  /* in the queue */
    struct hmap_node by_key; /* in the queued map */
    /* True only at startup. Later, output of another compiler of the same generation is left alone,
     * or two nodes would replace each other's output forever. */
    bool any_compiler;
    struct str key; /* points into text */
    char text[];
};

struct recompile {
    struct change_sink *sink;
    struct store *store;
    struct ilist queue;
    struct hmap queued;
    struct candidate *submitted; /* NULL: no change in flight */
    struct timeout timer;
    uint64_t retry_ms;
    bool is_starting;
    size_t done;
};

static const struct str MODULE_KEYS = {"module", sizeof("module")};

static json_t *parse_member(const struct json_view *object, struct str name)
{
    const struct str text = json_view_get(object, name);
    return text.len > 0 ? json_text_parse(text, NULL) : NULL;
}

/* Each start asks this of each module, so the module is not decoded. */
static bool is_outdated(struct str stored, bool any_compiler)
{
    struct json_view compiled;
    if (!json_view_open_value(&compiled, json_view_find(stored, STR("compiled"))))
        return true;
    json_auto_t *generation = parse_member(&compiled, STR("generation"));
    if (json_integer_value(generation) != COMPILER_GENERATION)
        return json_integer_value(generation) < COMPILER_GENERATION;
    json_auto_t *by = parse_member(&compiled, STR("compiler"));
    return any_compiler && !str_eq(json_text_str(by), str_of(compiler_version()));
}

static void enqueue(struct recompile *c, struct str key, bool any_compiler)
{
    if (hmap_get(&c->queued, key) != NULL)
        return;
    struct candidate *m = mem_alloc(sizeof(*m) + key.len);
    memcpy(m->text, key.p, key.len);
    m->key = (struct str){m->text, key.len};
    m->any_compiler = any_compiler;
    ilist_push(&c->queue, &m->node);
    hmap_add(&c->queued, &m->by_key, m->key);
    if (c->submitted == NULL && !timeout_is_set(&c->timer))
        timeout_set(&c->timer, 0);
}

/* Returns NULL if the queue is empty. */
static struct candidate *dequeue(struct recompile *c)
{
    struct ilist_node *n = ilist_pop(&c->queue);
    if (n == NULL)
        return NULL;
    struct candidate *m = container_of(n, struct candidate, node);
    hmap_remove(&c->queued, &m->by_key);
    return m;
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct recompile *c = user;
    (void)value;
    enqueue(c, key, c->is_starting);
    return true;
}

static void enqueue_all(struct recompile *c)
{
    struct store_read *read = NULL;
    struct err e;
    if (store_read_begin(c->store, &read, &e) == ERR_OK)
        store_each(read, STORE_RESOURCES, MODULE_KEYS, STR(""), on_stored, c);
    store_read_close(read);
}

/* Returns the stored module, or NULL if it was deleted or is up to date. */
static struct model_resource *read_module(struct recompile *c, const struct candidate *m,
                                          uint64_t *revision)
{
    struct store_read *read = NULL;
    struct str value;
    struct err e;
    struct model_resource *r = NULL;
    if (store_read_begin(c->store, &read, &e) != ERR_OK)
        return NULL;
    if (store_get(read, STORE_RESOURCES, m->key, &value) &&
        is_outdated(store_value_json(value), m->any_compiler)) {
        *revision = store_value_revision(value);
        r = model_decode_stored(MODEL_MODULE, store_value_json(value), &e);
    }
    store_read_close(read);
    return r;
}

static struct job_failures_subject subject_of(struct str key)
{
    struct model_ref ref = {0};
    (void)!model_key_parse(key, &ref);
    return (struct job_failures_subject){JOB_FAILURES_RECOMPILE, "module", ref.ns, ref.name, {0}};
}

static void on_done(void *user, const struct change_result *result)
{
    struct recompile *c = user;
    const struct err *e = &result->error;
    if (e->code == ERR_CANCELED)
        return;
    struct candidate *m = c->submitted;
    const struct job_failures_subject subject = subject_of(m->key);
    uint64_t pause_ms = 0;
    c->submitted = NULL;
    if (e->code == ERR_OK) {
        c->done++;
        c->retry_ms = FIRST_RETRY_MS;
    } else if (e->code == ERR_UNAVAILABLE || e->code == ERR_UNKNOWN_OUTCOME ||
               e->code == ERR_NO_SPACE) {
        pause_ms = c->retry_ms;
        c->retry_ms = backoff_next(pause_ms, LAST_RETRY_MS);
        log_warn("state", "recompiling a module failed, next attempt in %llu ms: %s",
                 (unsigned long long)pause_ms, e->msg);
        job_failures_set(&subject, (int64_t)pause_ms, "cannot recompile it: %s", e->msg);
        enqueue(c, m->key, m->any_compiler);
    } else if (e->code != ERR_CHANGED) { /* else a newer write replaced it */
        log_warn("state", "cannot recompile, keeping the previous compiled code: %s", e->msg);
        job_failures_set(&subject, JOB_FAILURES_NO_RETRY,
                         "cannot recompile it, so the previous compiled code runs: %s", e->msg);
    }
    free(m);
    timeout_set(&c->timer, pause_ms);
}

static void compile_next(struct timeout *t)
{
    struct recompile *c = container_of(t, struct recompile, timer);
    struct candidate *m = NULL;
    while ((m = dequeue(c)) != NULL) {
        uint64_t revision = 0;
        struct model_resource *r = read_module(c, m, &revision);
        if (r == NULL) {
            free(m);
            continue;
        }
        char label[MODEL_LABEL_SIZE];
        const struct model_ref ref = model_ref_of(r);
        model_ref_label(&ref, label);
        struct change_item item = {
            .command = CHANGE_PUT, .resource = r, .path = label, .revision = revision};
        const struct change_request request = {
            .items = &item, .item_count = 1, .source = STR("upgrade")};
        c->submitted = m;
        change_submit(c->sink, &request, on_done, c);
        return;
    }
    if (c->done > 0)
        log_info("state", "modules of an earlier version that were compiled again: %zu", c->done);
    c->done = 0;
}

static void *create_job(const struct job_env *env)
{
    struct recompile *c = mem_alloc(sizeof(*c));
    *c = (struct recompile){
        .sink = env->changes, .store = env->store, .retry_ms = FIRST_RETRY_MS, .is_starting = true};
    ilist_init(&c->queue);
    hmap_init(&c->queued);
    timeout_init(&c->timer, env->loop, compile_next);
    enqueue_all(c);
    c->is_starting = false;
    return c;
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    struct recompile *c = job;
    if (applied->reset) {
        job_failures_clear_job(JOB_FAILURES_RECOMPILE);
        enqueue_all(c);
    }
    for (size_t i = 0; i < applied->key_count; i++) {
        const struct engine_key *k = &applied->keys[i];
        if (k->table != STORE_RESOURCES || !str_starts(k->key, MODULE_KEYS))
            continue;
        const struct job_failures_subject subject = subject_of(k->key);
        job_failures_clear(&subject);
        if (applied->others)
            enqueue(c, k->key, false);
    }
}

static void destroy_job(void *job)
{
    struct recompile *c = job;
    timeout_finish(&c->timer);
    while (!ilist_empty(&c->queue))
        free(dequeue(c));
    free(c->submitted);
    hmap_finish(&c->queued);
    free(c);
}

const struct job_type recompile_job = {
    .name = "recompile",
    .start_when = JOB_START_READY,
    .stop_when = JOB_STOP_AFTER_CHANGES, /* the sink cancels a pending change through on_done() */
    .create = create_job,
    .applied = on_applied,
    .destroy = destroy_job,
};
