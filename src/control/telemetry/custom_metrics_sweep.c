/* Custom metrics sweep: frees the series of deleted modules, and those that a changed module no
 * longer updates (node_metrics_expire()). */
#include <stdlib.h>

#include "config/model/model.h"
#include "config/model/modules/builtin_modules.h"
#include "config/model/reserved_name.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/io/timeout.h"
#include "core/shm/node_metrics.h"
#include "core/shm/node_segment.h"
#include "state/commit/engine.h"
#include "state/commit/job.h"
#include "state/store/store.h"

enum { INTERVAL_MS = 10000, AFTER_CHANGE_MS = 200, BATCH = 200 };

struct sweep {
    struct node_metrics *table;
    struct store *store;
    struct timeout timer;
    uint32_t at;     /* the next slot of the current pass */
    bool is_changed; /* a module has changed since the last pass began */
};

/* Returns 0 if the resource does not exist. */
static uint64_t revision_of(struct store_read *read, struct model_ref ref)
{
    struct buf key;
    struct str value = {0};
    buf_init(&key, STORE_KEY_MAX);
    const bool exists =
        model_key(&key, &ref) && store_get(read, STORE_RESOURCES, buf_str(&key), &value);
    buf_finish(&key);
    return exists ? store_value_revision(value) : 0;
}

/* A shipped or built-in module is not in the store. Its series last as long as the namespace. */
static void check(const struct sweep *s, struct store_read *read,
                  const struct node_metrics_series *series)
{
    const struct str ns = str_of(series->ns);
    const struct str name = str_of(series->module);
    uint64_t revision =
        revision_of(read, (struct model_ref){.kind = MODEL_MODULE, .ns = ns, .name = name});
    if (revision == 0 &&
        (str_starts(name, STR(RESERVED_NAME_MODULE_PREFIX)) || builtin_modules_has_prefix(name)))
        revision = revision_of(read, (struct model_ref){.kind = MODEL_NAMESPACE, .name = ns});
    if (store_read_error(read, NULL) == ERR_OK)
        node_metrics_expire(s->table, series->id, revision, now_wall_ms());
}

static void on_timer(struct timeout *t)
{
    struct sweep *s = container_of(t, struct sweep, timer);
    struct store_read *read = NULL;
    struct node_metrics_series series;
    size_t n = 0;
    if (s->at == 0)
        s->is_changed = false;
    if (store_read_begin(s->store, &read, NULL) == ERR_OK) {
        (void)store_read_set_decrypting(read, false); /* only the revisions are needed */
        for (; n < BATCH && node_metrics_next(s->table, &s->at, &series); n++)
            check(s, read, &series);
        store_read_close(read);
    }
    if (n == BATCH) {
        timeout_set(t, 1);
        return;
    }
    s->at = 0;
    timeout_set(t, s->is_changed ? AFTER_CHANGE_MS : INTERVAL_MS);
}

static void *create_job(const struct job_env *env)
{
    struct node_metrics *table = node_segment_metrics(env->node);
    if (table->capacity == 0)
        return NULL;
    struct sweep *s = mem_alloc(sizeof(*s));
    *s = (struct sweep){.table = table, .store = env->store};
    timeout_init(&s->timer, env->loop, on_timer);
    timeout_set(&s->timer, INTERVAL_MS);
    return s;
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    struct sweep *s = job;
    struct model_ref ref;
    for (size_t i = 0; !s->is_changed && i < applied->key_count; i++) {
        const struct engine_key *k = &applied->keys[i];
        s->is_changed = k->table == STORE_RESOURCES && model_key_parse(k->key, &ref) &&
                        ref.kind == MODEL_MODULE;
        if (s->is_changed && s->at == 0)
            timeout_set(&s->timer, AFTER_CHANGE_MS);
    }
}

static void destroy_job(void *job)
{
    struct sweep *s = job;
    timeout_finish(&s->timer);
    free(s);
}

const struct job_type custom_metrics_sweep_job = {
    .name = "custom_metrics_sweep",
    .create = create_job,
    .applied = on_applied,
    .destroy = destroy_job,
};
