#include "control/file_sync/init_missing.h"

#include <stdlib.h>

#include "config/model/model.h"
#include "control/file_sync/init_hash.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "state/change/apply/change_writer.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/change_set.h"

enum { NAMED_MAX = 10 };

struct entry {
    struct hmap_node node;
    char *key;
};

struct search {
    const struct init_missing *file;
    struct store_read *read;
    struct str set;
    struct buf names;
    size_t count;
};

void init_missing_finish(struct init_missing *m)
{
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&m->has)) != NULL) {
        struct entry *one = container_of(n, struct entry, node);
        hmap_remove(&m->has, n);
        free(one->key);
        free(one);
    }
    hmap_finish(&m->has);
}

void init_missing_add(struct init_missing *m, struct str key)
{
    if (hmap_get(&m->has, key) != NULL)
        return;
    struct entry *one = mem_alloc(sizeof(*one));
    one->key = mem_dup(key.p, key.len);
    hmap_add(&m->has, &one->node, (struct str){one->key, key.len});
}

bool init_missing_contains(const struct init_missing *m, struct str key)
{
    return hmap_get(&m->has, key) != NULL;
}

static bool is_member(const struct search *s, struct str resource)
{
    uint64_t revision = 0;
    char *set = s->set.len > 0 ? change_set_of(s->read, resource, &revision) : NULL;
    const bool member = set != NULL && str_eq(str_of(set), s->set);
    free(set);
    return member;
}

static bool add_if_missing(void *user, struct str key, struct str value)
{
    struct search *s = user;
    struct model_ref ref;
    struct str stored = {0};
    const struct str resource = str_skip(key, INIT_HASH_PREFIX.len);
    (void)value;
    if (!model_key_parse(resource, &ref) || hmap_get(&s->file->has, key) != NULL ||
        !store_get(s->read, stored_resource_table(ref.kind), resource, &stored) ||
        is_member(s, resource) ||
        (s->file->prunes_owned && change_writer_is_owned(s->read, resource)))
        return true;
    if (s->count++ >= NAMED_MAX)
        return true;
    char label[MODEL_LABEL_SIZE];
    model_ref_label(&ref, label);
    return buf_addf(&s->names, "%s%s", s->names.len > 0 ? ", " : "", label);
}

void init_missing_log(const struct init_missing *m, struct store_read *read, struct str set)
{
    struct search s = {.file = m, .read = read, .set = set};
    char more[40] = "";
    buf_init(&s.names, (size_t)NAMED_MAX * (MODEL_LABEL_SIZE + 2));
    store_each(read, STORE_META, INIT_HASH_PREFIX, STR(""), add_if_missing, &s);
    if (s.count > NAMED_MAX)
        (void)snprintf(more, sizeof(more), " and %zu more", s.count - NAMED_MAX);
    if (s.count > 0) {
        log_warn("state",
                 "%s no longer has %.*s%s: these remain until deleted through "
                 "the admin API",
                 m->name, STR_ARG(buf_str(&s.names)), more);
    }
    buf_finish(&s.names);
}
