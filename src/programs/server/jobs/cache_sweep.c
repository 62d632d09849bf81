/* Cache sweep: drops the cached values and responses of a deleted namespace, so that a new one of
 * the same name starts empty. */
#include <stdlib.h>

#include "config/model/model.h"
#include "core/base/hash_owner.h"
#include "core/base/mem.h"
#include "core/shm/node_cache.h"
#include "core/shm/node_http_cache.h"
#include "core/shm/node_segment.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/engine.h"
#include "state/commit/job.h"
#include "state/store/store.h"

struct sweep {
    struct node_segment *node;
    struct store *store;
};

static bool is_deleted_namespace(const struct sweep *s, struct str key, struct str *ns)
{
    struct store_read *read = NULL;
    struct model_ref ref;
    struct str value;
    if (!model_key_parse(key, &ref) || ref.kind != MODEL_NAMESPACE ||
        store_read_begin(s->store, &read, NULL) != ERR_OK)
        return false;
    const bool exists = store_get(read, STORE_RESOURCES, key, &value);
    *ns = ref.name;
    return store_read_end(read, NULL) == ERR_OK && !exists;
}

/* A pod may miss the deletion of a Kubernetes Namespace, but not the change of its owner entry. */
static bool ends_namespace(const struct sweep *s, const struct engine_key *k, struct str *ns)
{
    if (k->table == STORE_RESOURCES)
        return is_deleted_namespace(s, k->key, ns);
    return k->table == STORE_ENTRIES &&
           system_entries_key_is(k->key, SYSTEM_ENTRIES_NAMESPACE_OWNER, ns);
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    const struct sweep *s = job;
    for (size_t i = 0; i < applied->key_count; i++) {
        struct str ns = {0};
        if (!ends_namespace(s, &applied->keys[i], &ns))
            continue;
        const uint32_t owner = hash_owner_of(hash_owner_set(0, ns));
        node_cache_delete_owner(node_segment_cache(s->node), owner);
        node_cache_delete_owner(&node_segment_http_cache(s->node)->cache, owner);
    }
}

static void *create_job(const struct job_env *env)
{
    struct sweep *s = mem_alloc(sizeof(*s));
    *s = (struct sweep){.node = env->node, .store = env->store};
    return s;
}

const struct job_type cache_sweep_job = {
    .name = "cache_sweep",
    .follows_state = true,
    .create = create_job,
    .applied = on_applied,
    .destroy = free,
};
