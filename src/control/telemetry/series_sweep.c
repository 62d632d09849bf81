#include "control/telemetry/series_sweep.h"

#include <stdlib.h>

#include "config/model/model.h"
#include "control/telemetry/named_series.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/io/timeout.h"
#include "core/shm/node_segment.h"
#include "state/commit/job.h"
#include "state/store/store.h"

enum { FULL_DENOMINATOR = 8, FULL_NUMERATOR = 7 }; /* scan only when 7/8 of the slots are used */

struct series_sweep {
    struct node_segment *node;
    struct store *store;
    uint64_t interval_ms;
    struct timeout timeout;
    bool *gone; /* per slot, at the last scan; NULL: no scan yet */
    uint32_t gone_count;
};

/* Series keys of all existing resources. */
struct live_keys {
    const struct node_segment *node;
    VEC_OF(uint64_t);
};

static int compare(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a;
    const uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static enum node_series_kind series_of(enum model_kind kind)
{
    if (kind == MODEL_ROUTE)
        return NODE_SERIES_ROUTE;
    if (kind == MODEL_SERVICE)
        return NODE_SERIES_SERVICE;
    if (kind == MODEL_MODULE)
        return NODE_SERIES_MODULE;
    return kind == MODEL_NAMESPACE ? NODE_SERIES_NAMESPACE : NODE_SERIES_SERVER;
}

static bool add_live_keys(void *user, struct str key, struct str value)
{
    struct live_keys *k = user;
    struct model_ref ref;
    (void)value;
    const enum node_series_kind kind =
        model_key_parse(key, &ref) ? series_of(ref.kind) : NODE_SERIES_SERVER;
    const uint32_t parts = kind == NODE_SERIES_MODULE ? NAMED_SERIES_FUNCTIONS : 1;
    for (uint32_t i = 0; kind != NODE_SERIES_SERVER && i < parts; i++)
        vec_push(k, node_segment_series_key(k->node, kind, i, ref.ns, ref.name));
    return true;
}

static uint32_t count_used(const struct node_series *t)
{
    uint32_t n = 0;
    for (uint32_t i = NODE_SERIES_FIRST; i < node_series_end(t); i++)
        n += node_series_key(t, i) != 0 ? 1 : 0;
    return n;
}

static void sweep(struct series_sweep *s, const struct live_keys *k)
{
    struct node_series *t = node_segment_series(s->node);
    const uint32_t end = node_series_end(t);
    bool *gone = mem_calloc(end + 1, sizeof(*gone));
    bool *freed = mem_calloc(end + 1, sizeof(*freed));
    for (uint32_t i = NODE_SERIES_FIRST; i < end; i++) {
        const uint64_t key = node_series_key(t, i);
        gone[i] =
            key != 0 && (k->n == 0 || bsearch(&key, k->v, k->n, sizeof(*k->v), compare) == NULL);
        freed[i] = gone[i] && i < s->gone_count && s->gone[i];
    }
    const uint32_t count = node_series_free(t, freed, end);
    for (uint32_t i = 0; i < end; i++)
        gone[i] = gone[i] && !freed[i];
    if (count > 0)
        log_debug("control", "freed %u series of deleted resources", (unsigned)count);
    free(freed);
    free(s->gone);
    s->gone = gone;
    s->gone_count = end;
}

static void scan(struct series_sweep *s)
{
    const struct node_series *t = node_segment_series(s->node);
    struct store_read *read = NULL;
    struct err e = {0};
    if ((uint64_t)count_used(t) * FULL_DENOMINATOR < (uint64_t)t->capacity * FULL_NUMERATOR ||
        store_read_begin(s->store, &read, &e) != ERR_OK)
        return;
    struct live_keys k = {.node = s->node};
    store_each(read, STORE_RESOURCES, STR(""), STR(""), add_live_keys, &k);
    const bool is_read = store_read_end(read, NULL) == ERR_OK;
    if (k.n > 0)
        qsort(k.v, k.n, sizeof(*k.v), compare);
    if (is_read)
        sweep(s, &k);
    vec_finish(&k);
}

static void on_timer(struct timeout *t)
{
    struct series_sweep *s = container_of(t, struct series_sweep, timeout);
    scan(s);
    timeout_set(t, s->interval_ms);
}

struct series_sweep *series_sweep_create(struct loop *loop, struct node_segment *node,
                                         struct store *store, uint64_t interval_ms)
{
    struct series_sweep *s = mem_alloc(sizeof(*s));
    *s = (struct series_sweep){.node = node, .store = store, .interval_ms = interval_ms};
    timeout_init(&s->timeout, loop, on_timer);
    if (node_series_enabled(node_segment_series(node)))
        timeout_set(&s->timeout, interval_ms);
    return s;
}

void series_sweep_destroy(struct series_sweep *s)
{
    if (s == NULL)
        return;
    timeout_finish(&s->timeout);
    free(s->gone);
    free(s);
}

/* The job (state/commit/job.h). */

enum { JOB_INTERVAL_MS = 10000 };

static void *create_job(const struct job_env *env)
{
    return series_sweep_create(env->loop, env->node, env->store, JOB_INTERVAL_MS);
}

static void destroy_job(void *job)
{
    series_sweep_destroy(job);
}

const struct job_type series_sweep_job = {
    .name = "series_sweep",
    .create = create_job,
    .destroy = destroy_job,
};
