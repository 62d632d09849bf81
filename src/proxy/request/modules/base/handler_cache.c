#include "proxy/request/modules/base/handler_cache.h"

#include <stdlib.h>

#include "core/base/fair_pool.h"
#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_size.h"
#include "proxy/catalog/catalog_lookup.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy_caller.h"
#include "script/vm/script_clock.h"

enum {
    CACHE_BYTES = 16 * 1024 * 1024,
    ENTRY_BYTES = 32,    /* for the allocator and the map */
    CALLER_BYTES = 1024, /* for a caller's struct and names */
    KEY_MAX = 40 * 1024,
};

struct entry {
    struct hmap_node node;
    struct fair_pool_item item;
    struct handler_cache_result result;
    uint64_t revision;
    int64_t from_ms; /* a clock that is set back must not extend it */
    int64_t until_ms;
    char bytes[]; /* the edits, then the key */
};

struct handler_cache {
    struct hmap entries;
    struct fair_pool pool;
    struct buf scratch;
};

static void remove_entry(struct handler_cache *c, struct entry *m)
{
    hmap_remove(&c->entries, &m->node);
    fair_pool_remove(&m->item);
    policy_caller_unref(m->result.caller);
    free(m);
}

void handler_cache_destroy(struct handler_cache *c)
{
    if (c == NULL)
        return;
    for (struct hmap_node *n = hmap_any(&c->entries); n != NULL; n = hmap_any(&c->entries))
        remove_entry(c, container_of(n, struct entry, node));
    hmap_finish(&c->entries);
    fair_pool_finish(&c->pool);
    buf_finish(&c->scratch);
    free(c);
}

static struct handler_cache *cache_of(struct proxy *p)
{
    if (p->handler_cache == NULL) {
        p->handler_cache = mem_alloc(sizeof(*p->handler_cache));
        fair_pool_init(&p->handler_cache->pool, CACHE_BYTES);
        buf_init(&p->handler_cache->scratch, KEY_MAX);
    }
    return p->handler_cache;
}

/* Module tests may stop the clock. */
static int64_t now_ms(const struct proxy *p)
{
    const struct script_clock *clock = script_vm_clock(catalog_lookup_vm(p->catalog));
    return clock->stopped ? (int64_t)clock->wall_ms : now_wall_ms();
}

static bool is_expired(const struct entry *m, int64_t now)
{
    return now < m->from_ms || now >= m->until_ms;
}

uint64_t handler_cache_revision(const struct proxy_request *r)
{
    const struct proxy_options *o = &r->proxy->options;
    const struct model_ref all = {.kind = MODEL_SECRET, .ns = str_of(r->route->model->ns)};
    struct buf *key = &cache_of(r->proxy)->scratch;
    buf_clear(key);
    return o->revision != NULL && model_key(key, &all) ? o->revision(o->store_user, buf_str(key))
                                                       : 0;
}

/* Returns the key in the scratch space, or empty if it is too long. */
static struct str join(struct handler_cache *c, const struct handler_cache_key *key)
{
    size_t size = sizeof(key->identity) + key->count;
    for (size_t i = 0; i < key->count; i++)
        size += key->parts[i].len;
    buf_clear(&c->scratch);
    char *const start = buf_reserve(&c->scratch, size);
    if (start == NULL)
        return STR("");
    char *at = start;
    (void)str_copy_to(&at, (struct str){(const char *)&key->identity, sizeof(key->identity)});
    for (size_t i = 0; i < key->count; i++) {
        (void)str_copy_to(&at, key->parts[i]);
        *at++ = '\n';
    }
    return (struct str){start, size};
}

static struct entry *find(const struct handler_cache *c, struct str key)
{
    struct hmap_node *n = hmap_get(&c->entries, key);
    return n != NULL ? container_of(n, struct entry, node) : NULL;
}

struct handler_cache_result *handler_cache_find(const struct proxy_request *r,
                                                const struct handler_cache_key *key)
{
    struct handler_cache *c = cache_of(r->proxy);
    struct entry *m = key->identity != 0 && c->entries.count > 0 ? find(c, join(c, key)) : NULL;
    if (m == NULL)
        return NULL;
    if (is_expired(m, now_ms(r->proxy)) || m->revision != handler_cache_revision(r)) {
        remove_entry(c, m);
        return NULL;
    }
    fair_pool_touch(&m->item);
    return &m->result;
}

/* Each put removes up to two expired entries, so unused ones go before the cache is full. */
static void evict(struct handler_cache *c, int64_t now)
{
    struct fair_pool_item *item = NULL;
    for (int i = 0; i < 2 && (item = fair_pool_next(&c->pool)) != NULL; i++) {
        if (is_expired(container_of(item, struct entry, item), now))
            remove_entry(c, container_of(item, struct entry, item));
    }
    while ((item = fair_pool_victim(&c->pool)) != NULL)
        remove_entry(c, container_of(item, struct entry, item));
}

static size_t size_of_caller(const struct policy_caller *caller)
{
    return caller != NULL ? CALLER_BYTES + caller->id.len + caller->claims.len +
                                json_size_estimate(caller->groups)
                          : 0;
}

void handler_cache_put(const struct proxy_request *r, const struct handler_cache_key *key,
                       const struct handler_cache_result *result, uint64_t revision,
                       int64_t until_ms)
{
    struct handler_cache *c = cache_of(r->proxy);
    const int64_t now = now_ms(r->proxy);
    const struct str joined = join(c, key);
    if (key->identity == 0 || joined.len == 0 || until_ms <= now)
        return;
    struct entry *m = find(c, joined);
    if (m != NULL)
        remove_entry(c, m);
    const size_t size = sizeof(*m) + result->edits.len + joined.len;
    m = mem_alloc(size);
    char *at = m->bytes;
    m->result.edits = str_copy_to(&at, result->edits);
    if (result->caller != NULL)
        m->result.caller = policy_caller_ref(result->caller);
    m->revision = revision;
    m->from_ms = now;
    m->until_ms = until_ms;
    hmap_add(&c->entries, &m->node, str_copy_to(&at, joined));
    fair_pool_add(&c->pool, &m->item, str_of(r->route->model->ns),
                  ENTRY_BYTES + size + size_of_caller(result->caller));
    evict(c, now);
}
