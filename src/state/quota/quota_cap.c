#include "state/quota/quota_cap.h"

#include <stdlib.h>

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "state/quota/quota_calendar.h"
#include "state/quota/quota_record.h"
#include "state/store/store.h"

struct tally {
    struct hmap_node node; /* by namespace */
    size_t records;        /* an upper bound: a write may have replaced a record */
    bool is_full;
    struct str prefix; /* of its counts' keys in the month */
    char space[NODE_QUOTAS_KEY_MAX];
};

static void publish(const struct quota_cap *c)
{
    struct str prefixes[NODE_QUOTAS_FULL_MAX];
    size_t n = 0;
    hmap_for_each (node, &c->namespaces) {
        const struct tally *t = container_of(node, struct tally, node);
        if (t->is_full && n < NODE_QUOTAS_FULL_MAX)
            prefixes[n++] = t->prefix;
    }
    node_quotas_set_full(c->s->table, prefixes, n);
}

static void remove_tally(struct quota_cap *c, struct hmap_node *node)
{
    hmap_remove(&c->namespaces, node);
    free(container_of(node, struct tally, node));
}

void quota_cap_init(struct quota_cap *c, const struct quota_store *s, size_t records_max)
{
    *c = (struct quota_cap){.s = s, .records_max = records_max};
    publish(c);
}

void quota_cap_finish(struct quota_cap *c)
{
    struct hmap_node *node = NULL;
    while ((node = hmap_any(&c->namespaces)) != NULL)
        remove_tally(c, node);
    hmap_finish(&c->namespaces);
}

void quota_cap_forget(struct quota_cap *c, struct str ns)
{
    struct hmap_node *node = NULL;
    while ((node = ns.len > 0 ? hmap_get(&c->namespaces, ns) : hmap_any(&c->namespaces)) != NULL)
        remove_tally(c, node);
    publish(c);
}

bool quota_cap_note(struct quota_cap *c, const struct quota_record_key *key)
{
    const uint32_t month = quota_calendar_at(now_wall_ms()).month;
    if (month != c->month)
        quota_cap_forget(c, STR(""));
    c->month = month;
    if (key->month != month)
        return false;
    struct hmap_node *node = hmap_get(&c->namespaces, key->ns);
    struct tally *t = node != NULL ? container_of(node, struct tally, node) : mem_alloc(sizeof(*t));
    if (node == NULL) {
        t->records = c->records_max; /* not counted yet */
        t->prefix = node_quotas_prefix(
            quota_record_key(&(struct quota_record_key){.ns = key->ns, .month = month}, t->space));
        hmap_add(&c->namespaces, &t->node, str_slice(t->prefix, 0, key->ns.len));
    }
    t->records++;
    return !t->is_full && t->records >= c->records_max;
}

void quota_cap_update(struct quota_cap *c)
{
    struct store_read *read = NULL;
    struct buf prefix;
    if (store_read_begin(c->s->store, &read, NULL) != ERR_OK)
        return;
    buf_init(&prefix, STORE_KEY_MAX);
    hmap_for_each (node, &c->namespaces) {
        struct tally *t = container_of(node, struct tally, node);
        if (t->is_full || t->records < c->records_max)
            continue;
        buf_clear(&prefix);
        quota_record_store_key(&prefix, t->prefix, 0);
        t->records = store_count(read, STORE_ENTRIES, buf_str(&prefix));
        t->is_full = t->records >= c->records_max;
        if (t->is_full) {
            log_warn("quota",
                     "namespace %.*s has %zu usage records in this month (limits.usage_records); "
                     "its quotas reject new callers",
                     STR_ARG(node->key), t->records);
        }
    }
    buf_finish(&prefix);
    store_read_close(read);
    publish(c);
}
