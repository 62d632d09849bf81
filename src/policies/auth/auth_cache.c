#include "policies/auth/auth_cache.h"

#include <stdlib.h>
#include <string.h>

#include "auth/credential.h"
#include "base/fair_pool.h"
#include "base/hmap.h"
#include "base/mem.h"
#include "base/now.h"
#include "codec/json/json_size.h"
#include "policies/auth/auth_config.h"
#include "policies/auth/auth_state.h"
#include "policy/policy_caller.h"

enum {
    CACHE_BYTES = 32 * 1024 * 1024,
    ENTRY_BYTES = 4096, /* added to the size of each caller */
    KEY_SIZE = CREDENTIAL_ID_SIZE + sizeof(uint64_t) + 1,
};

struct entry {
    struct hmap_node node;
    struct fair_pool_item item;
    struct policy_caller *caller;
    int64_t until_ms;
    char key[KEY_SIZE];
};

struct auth_cache {
    struct hmap entries;
    struct fair_pool pool;
    uint64_t revision; /* store revision that the entries belong to */
};

static void remove_entry(struct auth_cache *c, struct entry *m)
{
    hmap_remove(&c->entries, &m->node);
    fair_pool_remove(&m->item);
    policy_caller_unref(m->caller);
    free(m);
}

static void clear(struct auth_cache *c)
{
    for (struct hmap_node *n = hmap_any(&c->entries); n != NULL; n = hmap_any(&c->entries))
        remove_entry(c, container_of(n, struct entry, node));
}

void auth_cache_destroy(struct auth_cache *c)
{
    if (c == NULL)
        return;
    clear(c);
    hmap_finish(&c->entries);
    fair_pool_finish(&c->pool);
    free(c);
}

/* Builds the key from the credential's hash, so the credential itself is not stored, and the
 * policy's serial, so policies never share entries. The kind keeps a credential from skipping the
 * checks of its own method. */
static struct str key_of(const struct proxy_request *r, enum auth_config_kind kind,
                         struct str credential, char key[KEY_SIZE])
{
    const uint64_t serial = auth_state_config(r)->serial;
    const struct str id = credential_id(credential, key);
    memcpy(key + id.len, &serial, sizeof(serial));
    key[id.len + sizeof(serial)] = (char)kind;
    return (struct str){key, id.len + sizeof(serial) + 1};
}

static uint64_t revision_of(const struct proxy_request *r)
{
    const struct proxy_options *o = &r->proxy->options;
    return o->revision != NULL ? o->revision(o->store_user) : 0;
}

struct policy_caller *auth_cache_get(const struct proxy_request *r, enum auth_config_kind kind,
                                     struct str credential)
{
    struct auth_cache *c = auth_state_worker(r->proxy)->callers;
    char key[KEY_SIZE];
    if (c == NULL || c->revision != revision_of(r))
        return NULL;
    struct hmap_node *n = hmap_get(&c->entries, key_of(r, kind, credential, key));
    if (n == NULL)
        return NULL;
    struct entry *m = container_of(n, struct entry, node);
    if (m->until_ms > now_wall_ms()) {
        fair_pool_touch(&m->item);
        return policy_caller_ref(m->caller);
    }
    remove_entry(c, m);
    return NULL;
}

void auth_cache_put(struct proxy_request *r, enum auth_config_kind kind, struct str credential,
                    struct policy_caller *caller, int64_t until_ms)
{
    struct auth_worker *w = auth_state_worker(r->proxy);
    const uint64_t revision = revision_of(r);
    if (w->callers == NULL) {
        w->callers = mem_alloc(sizeof(*w->callers));
        fair_pool_init(&w->callers->pool, CACHE_BYTES);
    }
    struct auth_cache *c = w->callers;
    if (c->revision != revision)
        clear(c);
    c->revision = revision;
    struct entry *m = mem_alloc(sizeof(*m));
    const struct str key = key_of(r, kind, credential, m->key);
    struct hmap_node *old = hmap_get(&c->entries, key);
    if (old != NULL)
        remove_entry(c, container_of(old, struct entry, node));
    m->caller = policy_caller_ref(caller);
    m->until_ms = until_ms;
    hmap_add(&c->entries, &m->node, key);
    fair_pool_add(&c->pool, &m->item, str_of(auth_state_config(r)->ns),
                  ENTRY_BYTES + json_size_estimate(caller->json) +
                      json_string_length(caller->access_token));
    struct fair_pool_item *victim = NULL;
    while ((victim = fair_pool_victim(&c->pool)) != NULL)
        remove_entry(c, container_of(victim, struct entry, item));
}
