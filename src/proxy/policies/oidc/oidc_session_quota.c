/* An index in memory has the namespace and size of each stored session. It is built when this node
 * first writes a session, and follows the applied changes from then on. A node evicts only after a
 * write of its own.
 */
#include "proxy/policies/oidc/oidc_session_quota.h"

#include <stdlib.h>

#include "config/file/config.h"
#include "core/base/fair_pool.h"
#include "core/base/log.h"
#include "core/base/log_limit.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/codec/json/json.h"
#include "core/io/loop.h"
#include "proxy/policies/oidc/oidc_session.h"
#include "state/change/kv/kv_value.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/job.h"

enum {
    STORE_DIVISOR = 16, /* sessions get 1/16 of the store */
    ENTRY_BYTES = 2048, /* added to each session's size; this also bounds the index */
    DELETES_MAX = 64,   /* at a time */
};

struct indexed {
    struct hmap_node node; /* by name */
    struct fair_pool_item item;
    char *name;
};

struct oidc_session_quota {
    struct loop *loop;
    struct store *store;
    struct engine *engine;
    struct hmap index;
    struct fair_pool pool;
    bool is_built;
    size_t deletes; /* proposed and not yet completed */
    struct loop_task evict;
    struct log_limit log;
};

static void drop(struct oidc_session_quota *q, struct hmap_node *n)
{
    struct indexed *s = container_of(n, struct indexed, node);
    hmap_remove(&q->index, n);
    fair_pool_remove(&s->item);
    free(s->name);
    free(s);
}

static void clear(struct oidc_session_quota *q)
{
    for (struct hmap_node *n = hmap_any(&q->index); n != NULL; n = hmap_any(&q->index))
        drop(q, n);
    q->is_built = false;
}

static void add(struct oidc_session_quota *q, struct str name, struct str value)
{
    const struct str text = kv_value_json(value);
    json_t *owner = oidc_session_owner(text);
    struct indexed *s = mem_alloc(sizeof(*s));
    s->name = mem_dup(name.p, name.len);
    hmap_add(&q->index, &s->node, (struct str){s->name, name.len});
    fair_pool_add(&q->pool, &s->item, json_text_str(owner), ENTRY_BYTES + text.len);
    json_decref(owner);
}

struct stored {
    struct str key;
    struct str value;
};

struct stored_list {
    VEC_OF(struct stored);
};

static bool collect(void *user, struct str key, struct str value)
{
    struct stored_list *list = user;
    vec_push(list, ((struct stored){key, value}));
    return true;
}

static int by_revision(const void *a, const void *b)
{
    const uint64_t x = store_value_revision(((const struct stored *)a)->value);
    const uint64_t y = store_value_revision(((const struct stored *)b)->value);
    return (x > y) - (x < y);
}

static void build(struct oidc_session_quota *q)
{
    struct store_read *read = NULL;
    struct stored_list list = {0};
    struct buf prefix;
    if (store_read_begin(q->store, &read, NULL) != ERR_OK)
        return;
    buf_init(&prefix, STORE_KEY_MAX);
    if (system_entries_key(&prefix, SYSTEM_ENTRIES_OIDC_SESSION, STR("")))
        store_each(read, STORE_ENTRIES, buf_str(&prefix), STR(""), collect, &list);
    if (list.n > 0)
        qsort(list.v, list.n, sizeof(list.v[0]), by_revision);
    for (size_t i = 0; i < list.n; i++)
        add(q, str_skip(list.v[i].key, prefix.len), list.v[i].value);
    q->is_built = true;
    vec_finish(&list);
    buf_finish(&prefix);
    if (store_read_end(read, NULL) != ERR_OK)
        clear(q);
}

static void on_deleted(void *user, const struct engine_result *result)
{
    struct oidc_session_quota *q = user;
    q->deletes--;
    if (result->outcome != ENGINE_COMMITTED && result->error.code != ERR_NOT_FOUND)
        clear(q); /* the session may still exist: the next write rebuilds the index */
    else if (q->is_built)
        loop_schedule(q->loop, &q->evict);
}

static void on_evict(struct loop_task *t)
{
    struct oidc_session_quota *q = container_of(t, struct oidc_session_quota, evict);
    struct fair_pool_item *victim = NULL;
    if (!q->is_built)
        build(q);
    while (q->deletes < DELETES_MAX && (victim = fair_pool_victim(&q->pool)) != NULL) {
        struct indexed *s = container_of(victim, struct indexed, item);
        const struct system_entries_write w = {.kind = SYSTEM_ENTRIES_OIDC_SESSION,
                                               .name = s->node.key};
        if (log_limit_allows(&q->log)) {
            log_warn("server",
                     "login sessions fill their part of the store (limits.store_map_mb): evicting "
                     "the oldest of namespace %.*s",
                     STR_ARG(fair_pool_owner_name(victim)));
        }
        q->deletes++;
        system_entries_write(q->engine, q->store, &w, on_deleted, q);
        drop(q, &s->node);
    }
}

struct oidc_session_quota *oidc_session_quota_create(struct loop *loop, struct store *store,
                                                     struct engine *engine, size_t store_bytes)
{
    struct oidc_session_quota *q = mem_alloc(sizeof(*q));
    q->loop = loop;
    q->store = store;
    q->engine = engine;
    q->evict.run = on_evict;
    fair_pool_init(&q->pool, store_bytes / STORE_DIVISOR);
    return q;
}

void oidc_session_quota_destroy(struct oidc_session_quota *q)
{
    if (q == NULL)
        return;
    loop_unschedule(&q->evict);
    clear(q);
    hmap_finish(&q->index);
    fair_pool_finish(&q->pool);
    free(q);
}

static void update(struct oidc_session_quota *q, struct str key, struct str name)
{
    struct store_read *read = NULL;
    struct str value = {0};
    struct hmap_node *existing = hmap_get(&q->index, name);
    if (existing != NULL)
        drop(q, existing);
    if (store_read_begin(q->store, &read, NULL) != ERR_OK) {
        clear(q);
        return;
    }
    if (store_get(read, STORE_ENTRIES, key, &value))
        add(q, name, value);
    if (store_read_end(read, NULL) != ERR_OK)
        clear(q);
}

void oidc_session_quota_applied(struct oidc_session_quota *q, const struct engine_applied *applied)
{
    struct str name = {0};
    if (applied->reset)
        clear(q);
    for (size_t i = 0; i < applied->key_count; i++) {
        const struct str key = applied->keys[i].key;
        if (applied->keys[i].table != STORE_ENTRIES || kv_value_key_ns(key).len > 0 ||
            !system_entries_key_is(key, SYSTEM_ENTRIES_OIDC_SESSION, &name))
            continue;
        if (q->is_built)
            update(q, key, name);
        if (!applied->others)
            loop_schedule(q->loop, &q->evict);
    }
}

/* The job (state/commit/job.h). */

static void *create_job(const struct job_env *env)
{
    const size_t store_bytes = (size_t)env->config->limits.store_map_mb * 1024 * 1024;
    return oidc_session_quota_create(env->loop, env->state.store, env->state.engine, store_bytes);
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    oidc_session_quota_applied(job, applied);
}

static void destroy_job(void *job)
{
    oidc_session_quota_destroy(job);
}

const struct job_type oidc_session_quota_job = {
    .name = "oidc_session_quota",
    .follows_state = true,
    .create = create_job,
    .applied = on_applied,
    .destroy = destroy_job,
};
