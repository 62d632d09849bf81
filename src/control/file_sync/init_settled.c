#include "control/file_sync/init_settled.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_hash.h"
#include "state/change/stored_resource.h"

struct entry {
    struct hmap_node node;
    uint64_t revision;
    size_t key_len;
    char id[JSON_HASH_SIZE];
    char key[];
};

static struct str make_id(enum model_kind kind, const char *hash, char out[JSON_HASH_SIZE])
{
    out[0] = (char)kind;
    memcpy(out + 1, hash, JSON_HASH_SIZE - 1);
    return (struct str){out, JSON_HASH_SIZE};
}

void init_settled_finish(struct init_settled *s)
{
    for (struct hmap_node *n = hmap_any(&s->entries); n != NULL; n = hmap_any(&s->entries)) {
        hmap_remove(&s->entries, n);
        free(container_of(n, struct entry, node));
    }
    hmap_finish(&s->entries);
    *s = (struct init_settled){0};
}

void init_settled_add(struct init_settled *s, enum model_kind kind, const char *hash,
                      struct str key, uint64_t revision)
{
    struct entry *e = mem_alloc(sizeof(*e) + key.len);
    const struct str id = make_id(kind, hash, e->id);
    e->revision = revision;
    e->key_len = key.len;
    memcpy(e->key, key.p, key.len);
    if (hmap_get(&s->entries, id) == NULL)
        hmap_add(&s->entries, &e->node, id);
    else
        free(e);
}

uint64_t init_settled_find(const struct init_settled *s, struct store_read *read,
                           enum model_kind kind, const char *hash, struct str *key)
{
    char id[JSON_HASH_SIZE];
    struct str value = {0};
    struct hmap_node *n = hmap_get(&s->entries, make_id(kind, hash, id));
    if (n == NULL)
        return 0;
    const struct entry *e = container_of(n, struct entry, node);
    const uint64_t revision = e->revision != 0 ? e->revision : s->written;
    *key = (struct str){e->key, e->key_len};
    const bool is_stored = store_get(read, stored_resource_table(kind), *key, &value);
    return is_stored && store_value_revision(value) == revision ? revision : 0;
}
