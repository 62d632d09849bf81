/* A namespace holds its resources, its documents and its idempotency records.
 *
 * Resources and documents are counted in the store, and only when it is nearly full. A count stops
 * at a fixed number of keys, and is reused for a multiple of the time that it took.
 *
 * The key of an idempotency record is a hash, so the store cannot attribute it. Each node adds up
 * the records that it has written since its start and that have not expired.
 */
#include "state/change/pipeline/store_shares.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "state/change/change_neighbors.h"
#include "state/change/stored_resource.h"

enum {
    KEY_OVERHEAD = 24,              /* LMDB's node and the revision */
    COUNTED_KEYS_MAX = 1000 * 1000, /* more keys count as the whole reserve */
    COUNT_REUSE_FACTOR = 50,
    RECORD_HOURS = CHANGE_IDEMPOTENCY_TTL_MS / MS_PER_HOUR + 1,
};

struct store_shares_owner {
    struct hmap_node node; /* by name */
    char *ns;
    int64_t growth;   /* of the plan that is being admitted; else 0 */
    bool is_listed;   /* in that plan's claim */
    size_t claims;    /* that refer to it */
    uint64_t pending; /* bytes of those claims */
    uint64_t stored;  /* the last count, plus later commits */
    uint64_t recount_ns;
    uint64_t records[RECORD_HOURS]; /* bytes, by the hour in which they were written */
};

struct store_shares {
    struct hmap owners;
    uint64_t pending; /* of all owners */
    uint64_t hour;    /* of the newest records */
};

/* --- owners --- */

static struct store_shares_owner *owner_of(struct store_shares *s, struct str ns)
{
    struct hmap_node *n = hmap_get(&s->owners, ns);
    if (n != NULL)
        return container_of(n, struct store_shares_owner, node);
    struct store_shares_owner *o = mem_alloc(sizeof(*o));
    o->ns = mem_dup(ns.p, ns.len);
    hmap_add(&s->owners, &o->node, (struct str){o->ns, ns.len});
    return o;
}

static void remove_owner(struct store_shares *s, struct store_shares_owner *o)
{
    assert(o->claims == 0);
    hmap_remove(&s->owners, &o->node);
    free(o->ns);
    free(o);
}

static uint64_t record_bytes(const struct store_shares_owner *o)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < RECORD_HOURS; i++)
        sum += o->records[i];
    return sum;
}

/* Once an hour, drops expired records and idle owners. */
static void expire(struct store_shares *s)
{
    const uint64_t hour = now_mono_ns() / (uint64_t)NS_PER_HOUR;
    if (hour == s->hour)
        return;
    struct {
        VEC_OF(struct store_shares_owner *);
    } idle = {0};
    hmap_for_each (n, &s->owners) {
        struct store_shares_owner *o = container_of(n, struct store_shares_owner, node);
        for (uint64_t i = 1; i <= hour - s->hour && i <= RECORD_HOURS; i++)
            o->records[(s->hour + i) % RECORD_HOURS] = 0;
        if (o->claims == 0 && record_bytes(o) == 0)
            vec_push(&idle, o);
    }
    for (size_t i = 0; i < idle.n; i++)
        remove_owner(s, idle.v[i]);
    vec_finish(&idle);
    s->hour = hour;
}

struct store_shares *store_shares_create(void)
{
    return mem_alloc(sizeof(struct store_shares));
}

void store_shares_destroy(struct store_shares *s)
{
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&s->owners)) != NULL)
        remove_owner(s, container_of(n, struct store_shares_owner, node));
    hmap_finish(&s->owners);
    free(s);
}

/* --- counting --- */

struct count {
    uint64_t bytes;
    uint64_t bytes_max;
    size_t keys;
};

static bool count_key(void *user, struct str key, struct str value)
{
    struct count *c = user;
    c->bytes += key.len + value.len + KEY_OVERHEAD;
    if (++c->keys >= COUNTED_KEYS_MAX)
        c->bytes = c->bytes_max;
    return c->bytes < c->bytes_max;
}

static void recount(struct store_shares_owner *o, struct store_read *read, uint64_t bytes_max)
{
    const uint64_t began_ns = now_mono_ns();
    if (began_ns < o->recount_ns)
        return;
    struct count c = {.bytes_max = bytes_max};
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT && c.bytes < bytes_max; kind++) {
        struct buf prefix;
        buf_init(&prefix, STORE_KEY_MAX);
        if (kind != MODEL_NAMESPACE &&
            buf_addf(&prefix, "%s%c%s%c", model_kind_name(kind), '\0', o->ns, '\0')) {
            store_each(read, stored_resource_table(kind), buf_str(&prefix), STR(""), count_key, &c);
        }
        buf_finish(&prefix);
    }
    if (store_read_error(read, NULL) != ERR_OK)
        return;
    o->stored = c.bytes;
    o->recount_ns = began_ns + (now_mono_ns() - began_ns) * COUNT_REUSE_FACTOR;
}

bool store_shares_is_tight(const struct store_shares *s, struct store_read *read)
{
    const struct store_usage usage = store_usage(read);
    return store_free_bytes(&usage, s->pending) < store_reserve(&usage);
}

/* --- claims --- */

static struct store_shares_owner *list_owner(struct store_shares *s,
                                             struct store_shares_claim *claim,
                                             const struct model_ref *ref)
{
    struct store_shares_owner *o = owner_of(s, ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns);
    if (!o->is_listed)
        vec_push(claim, ((struct store_shares_charge){.owner = o}));
    o->is_listed = true;
    return o;
}

static int64_t growth_of(struct store_read *read, const struct change_part *part, size_t written)
{
    struct str old = {0};
    const size_t extra = part->key.len + KEY_OVERHEAD;
    const bool exists = !part->range && store_get(read, part->table, part->key, &old);
    return (int64_t)(written > 0 ? written + extra : 0) -
           (int64_t)(exists ? store_value_json(old).len + extra : 0);
}

static void fill_claim(struct store_shares *s, struct store_read *read,
                       const struct change_plan *plan, struct store_shares_claim *claim)
{
    const struct change_plan_input *in = change_plan_input_of(plan);
    for (size_t i = 0; i < in->n; i++) {
        const struct change_part *part = &in->parts[i];
        struct store_shares_owner *o = list_owner(s, claim, &part->ref);
        if (!part->same)
            o->growth += growth_of(read, part, change_plan_value_size(plan, i));
    }
    /* The record of a DELETE is small, and must not get it rejected. */
    if (in->record != NULL && in->n > 0 && in->parts[0].command == CHANGE_PUT)
        claim->v[0].record_bytes = in->record->key.len + in->record->value.len + KEY_OVERHEAD;
    for (size_t i = 0; i < claim->n; i++) {
        struct store_shares_charge *c = &claim->v[i];
        struct store_shares_owner *o = c->owner;
        c->bytes = (o->growth > 0 ? (uint64_t)o->growth : 0) + c->record_bytes;
        o->growth = 0;
        o->is_listed = false;
        o->claims++;
        o->pending += c->bytes;
        s->pending += c->bytes;
    }
}

enum err_code store_shares_admit(struct store_shares *s, struct store_read *read,
                                 const struct change_plan *plan, bool is_rollback,
                                 struct store_shares_claim *claim, struct err *e)
{
    assert(claim->n == 0);
    expire(s);
    fill_claim(s, read, plan, claim);
    const struct store_usage usage = store_usage(read);
    const uint64_t reserve = store_reserve(&usage);
    const uint64_t left = store_free_bytes(&usage, s->pending);
    const uint64_t checked_below = is_rollback ? reserve / 2 : reserve;
    for (size_t i = 0; left < checked_below && i < claim->n; i++) {
        struct store_shares_owner *o = claim->v[i].owner;
        /* Accounts belong to no namespace. */
        if (claim->v[i].bytes == 0 || o->ns[0] == '\0' ||
            !change_neighbors_exist(read, o->node.key))
            continue;
        recount(o, read, reserve);
        if (o->stored + o->pending + record_bytes(o) > left) {
            store_shares_release(s, claim, false);
            return err_set(e, ERR_NO_SPACE,
                           "the store is nearly full, and namespace %s is over its share: delete "
                           "some of its resources or documents, or raise limits.store_map_mb",
                           o->ns);
        }
    }
    return ERR_OK;
}

void store_shares_release(struct store_shares *s, struct store_shares_claim *claim,
                          bool is_committed)
{
    for (size_t i = 0; i < claim->n; i++) {
        const struct store_shares_charge *c = &claim->v[i];
        struct store_shares_owner *o = c->owner;
        o->claims--;
        o->pending -= c->bytes;
        s->pending -= c->bytes;
        if (is_committed) {
            o->stored += c->bytes - c->record_bytes;
            o->records[s->hour % RECORD_HOURS] += c->record_bytes;
        }
    }
    vec_finish(claim);
    *claim = (struct store_shares_claim){0};
}
