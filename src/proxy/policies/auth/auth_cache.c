#include "proxy/policies/auth/auth_cache.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/model.h"
#include "core/base/fair_pool.h"
#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_size.h"
#include "core/codec/json/json_view.h"
#include "core/credentials/credential.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policies/auth/auth_config.h"
#include "proxy/policies/auth/auth_state.h"
#include "proxy/policy_api/policy_caller.h"

enum {
    CACHE_BYTES = 32 * 1024 * 1024,
    ENTRY_BYTES = 32,    /* for the allocator and the map */
    CALLER_BYTES = 4096, /* added to the size of each session */
    DOCUMENT_MAX = 128 * 1024,
    KEY_MAX = 4096,
    SESSION_KEY_SIZE = CREDENTIAL_ID_SIZE + sizeof(uint64_t),
};

struct entry {
    struct hmap_node node;
    struct fair_pool_item item;
    uint64_t revision;
    struct policy_caller *caller; /* of a session; else NULL */
    int64_t until_ms;             /* likewise */
    size_t data_len;
    char bytes[]; /* the data, then the key */
};

struct auth_cache {
    const struct proxy_request *failed; /* whose read has failed; only compared */
    struct hmap entries;
    struct fair_pool pool;
    struct buf key; /* scratch space */
};

static void remove_entry(struct auth_cache *c, struct entry *m)
{
    hmap_remove(&c->entries, &m->node);
    fair_pool_remove(&m->item);
    policy_caller_unref(m->caller);
    free(m);
}

void auth_cache_destroy(struct auth_cache *c)
{
    if (c == NULL)
        return;
    for (struct hmap_node *n = hmap_any(&c->entries); n != NULL; n = hmap_any(&c->entries))
        remove_entry(c, container_of(n, struct entry, node));
    hmap_finish(&c->entries);
    fair_pool_finish(&c->pool);
    buf_finish(&c->key);
    free(c);
}

static struct auth_cache *cache_of(const struct proxy_request *r)
{
    struct auth_worker *w = auth_state_worker(r->proxy);
    if (w->callers == NULL) {
        w->callers = mem_alloc(sizeof(*w->callers));
        fair_pool_init(&w->callers->pool, CACHE_BYTES);
        buf_init(&w->callers->key, KEY_MAX);
    }
    return w->callers;
}

static uint64_t revision_of(const struct proxy_request *r, struct str key)
{
    const struct proxy_options *o = &r->proxy->options;
    return o->revision != NULL ? o->revision(o->store_user, key) : 0;
}

static struct entry *find(const struct auth_cache *c, struct str key)
{
    struct hmap_node *n = hmap_get(&c->entries, key);
    return n != NULL ? container_of(n, struct entry, node) : NULL;
}

/* Evicts before it adds, so that the new entry can be used. old is the key's entry, or NULL. */
static struct entry *replace(const struct proxy_request *r, struct entry *old, struct str key,
                             struct str data)
{
    struct auth_cache *c = cache_of(r);
    struct fair_pool_item *victim = NULL;
    if (old != NULL)
        remove_entry(c, old);
    while ((victim = fair_pool_victim(&c->pool)) != NULL)
        remove_entry(c, container_of(victim, struct entry, item));
    const size_t size = sizeof(struct entry) + data.len + key.len;
    struct entry *m = mem_alloc(size);
    char *at = m->bytes;
    m->data_len = str_copy_to(&at, data).len;
    hmap_add(&c->entries, &m->node, str_copy_to(&at, key));
    fair_pool_add(&c->pool, &m->item, str_of(auth_state_config(r)->ns), ENTRY_BYTES + size);
    return m;
}

/* --- credentials and secrets --- */

void auth_cache_note_failure(const struct proxy_request *r)
{
    cache_of(r)->failed = r;
}

bool auth_cache_take_failure(const struct proxy_request *r)
{
    struct auth_cache *c = cache_of(r);
    const bool has_failed = c->failed == r;
    c->failed = NULL;
    return has_failed;
}

static struct str read_data(const struct proxy_request *r, enum model_kind kind,
                            struct str collection, struct str name)
{
    const struct proxy_options *o = &r->proxy->options;
    const struct model_ref ref = {
        .kind = kind, .ns = str_of(r->route->model->ns), .collection = collection, .name = name};
    struct auth_cache *c = cache_of(r);
    buf_clear(&c->key);
    if (o->read_resource == NULL || !model_key(&c->key, &ref))
        return STR("");
    const struct str key = buf_str(&c->key);
    const uint64_t revision = revision_of(r, key);
    struct entry *m = find(c, key);
    if (m != NULL && m->revision == revision) {
        fair_pool_touch(&m->item);
        return (struct str){m->bytes, m->data_len};
    }
    struct buf stored;
    struct str data = STR("");
    buf_init(&stored, DOCUMENT_MAX);
    const enum err_code code = o->read_resource(o->store_user, &ref, &stored);
    if (code == ERR_UNAVAILABLE)
        auth_cache_note_failure(r);
    if (code == ERR_OK) {
        m = replace(r, m, key, json_view_find(buf_str(&stored), STR("data")));
        m->revision = revision;
        data = (struct str){m->bytes, m->data_len};
    } else if (m != NULL) {
        remove_entry(c, m);
    }
    buf_finish(&stored);
    return data;
}

struct str auth_cache_credential(const struct proxy_request *r, struct str id)
{
    return read_data(r, MODEL_DOCUMENT, auth_state_config(r)->collection, id);
}

struct str auth_cache_secret(const struct proxy_request *r, struct str name)
{
    return read_data(r, MODEL_SECRET, (struct str){0}, name);
}

uint64_t auth_cache_credential_revision(const struct proxy_request *r, struct str id)
{
    const struct model_ref ref = {.kind = MODEL_DOCUMENT,
                                  .ns = str_of(r->route->model->ns),
                                  .collection = auth_state_config(r)->collection,
                                  .name = id};
    struct buf *key = &cache_of(r)->key;
    buf_clear(key);
    return model_key(key, &ref) ? revision_of(r, buf_str(key)) : 0;
}

/* --- sessions --- */

/* Has the hash of the secret, and the policy's serial, so policies never share a session's entry. No
 * store key begins like it. */
static struct str session_key(const struct proxy_request *r, struct str secret,
                              char key[SESSION_KEY_SIZE])
{
    const uint64_t serial = auth_state_config(r)->serial;
    const struct str id = credential_id(secret, key);
    memcpy(key + id.len, &serial, sizeof(serial));
    return (struct str){key, id.len + sizeof(serial)};
}

struct policy_caller *auth_cache_get_session(const struct proxy_request *r, struct str secret)
{
    char key[SESSION_KEY_SIZE];
    struct entry *m = find(cache_of(r), session_key(r, secret, key));
    if (m == NULL)
        return NULL;
    if (m->revision == revision_of(r, STR("")) && m->until_ms > now_wall_ms()) {
        fair_pool_touch(&m->item);
        return policy_caller_ref(m->caller);
    }
    remove_entry(cache_of(r), m);
    return NULL;
}

void auth_cache_put_session(const struct proxy_request *r, struct str secret,
                            struct policy_caller *caller, int64_t until_ms)
{
    char space[SESSION_KEY_SIZE];
    const struct str key = session_key(r, secret, space);
    struct entry *m = replace(r, find(cache_of(r), key), key, STR(""));
    m->revision = revision_of(r, STR(""));
    m->caller = policy_caller_ref(caller);
    m->until_ms = until_ms;
    fair_pool_resize(&m->item, CALLER_BYTES + caller->claims.len +
                                   json_size_estimate(caller->groups) +
                                   json_size_estimate(caller->session_claims) +
                                   json_string_length(caller->access_token));
}
