#include "state/change/validate/domains/change_claims.h"

#include <stdlib.h>

#include "config/routing/host_index.h"
#include "config/routing/host_pattern.h"
#include "core/base/log.h"
#include "core/base/mem.h"

#define DOMAINS    STR("domain\0")
#define NAMESPACES STR("namespace\0\0")

enum { LOGGED_MAX = 50, LOG_STEPS_MAX = 20 * 1000 * 1000 };

/* The key of a domain that changed since the index was updated. */
struct stale {
    struct hmap_node node;
    char key[];
};

struct change_claims {
    struct host_index *index; /* NULL until it is needed */
    struct hmap stale;
    /* The index and the stale keys reflect all changes up to here. A snapshot may be newer: the
     * store commits before the change is reported. */
    uint64_t revision;
    bool is_partial; /* a read has failed */
};

struct change_claims *change_claims_create(void)
{
    return mem_alloc(sizeof(struct change_claims));
}

static void drop_stale(struct change_claims *c, struct hmap_node *n)
{
    hmap_remove(&c->stale, n);
    free(container_of(n, struct stale, node));
}

static void clear(struct change_claims *c)
{
    for (struct hmap_node *n = hmap_any(&c->stale); n != NULL; n = hmap_any(&c->stale))
        drop_stale(c, n);
    hmap_finish(&c->stale);
    hmap_init(&c->stale);
    host_index_destroy(c->index);
    c->index = NULL;
}

void change_claims_destroy(struct change_claims *c)
{
    clear(c);
    free(c);
}

void change_claims_on_applied(struct change_claims *c, const struct engine_applied *applied)
{
    if (applied->reset)
        clear(c);
    if (c->index == NULL)
        return;
    for (size_t i = 0; i < applied->key_count; i++) {
        const struct str key = applied->keys[i].key;
        if (applied->keys[i].table != STORE_RESOURCES || !str_starts(key, DOMAINS) ||
            hmap_get(&c->stale, key) != NULL)
            continue;
        struct stale *s = mem_alloc(sizeof(*s) + key.len);
        memcpy(s->key, key.p, key.len);
        hmap_add(&c->stale, &s->node, (struct str){s->key, key.len});
    }
    if (applied->revision > c->revision)
        c->revision = applied->revision;
}

/* Workers do not serve a domain that cannot be decoded, so it claims nothing. */
static bool add_stored(void *user, struct str key, struct str value)
{
    struct err e = {0};
    struct model_resource *r = model_decode_stored(MODEL_DOMAIN, store_value_json(value), &e);
    if (r != NULL)
        host_index_add(user, key, &r->domain);
    model_destroy(r);
    return true;
}

const struct host_index *change_claims_get(struct change_claims *c, struct store_read *read)
{
    struct str value = {0};
    if (c->is_partial && store_read_error(read, NULL) == ERR_OK)
        clear(c);
    if (c->index == NULL) {
        c->index = host_index_create();
        c->revision = store_revision(read);
        store_each(read, STORE_RESOURCES, DOMAINS, STR(""), add_stored, c->index);
    }
    for (struct hmap_node *n = hmap_any(&c->stale); n != NULL; n = hmap_any(&c->stale)) {
        host_index_remove(c->index, n->key);
        if (store_get(read, STORE_RESOURCES, n->key, &value))
            (void)add_stored(c->index, n->key, value);
        drop_stale(c, n);
    }
    c->is_partial = store_read_error(read, NULL) != ERR_OK;
    return c->index;
}

/* --- guards --- */

struct guarding {
    struct change_view *view;
    uint64_t revision;
};

static void guard_domains(const struct guarding *g, struct str ns)
{
    struct buf prefix;
    buf_init(&prefix, STORE_KEY_MAX);
    if (model_key(&prefix, &(struct model_ref){.kind = MODEL_DOMAIN, .ns = ns}))
        change_view_guard_range(g->view, buf_str(&prefix), g->revision);
    buf_finish(&prefix);
}

static bool on_namespace(void *user, struct str key, struct str value)
{
    (void)value;
    guard_domains(user, str_skip(key, NAMESPACES.len));
    return true;
}

/* The commit engine tracks ranges per kind and namespace, so this takes one guard per namespace. */
void change_claims_guard(const struct change_claims *c, struct change_view *v)
{
    struct guarding g = {v, c->revision};
    change_view_guard_range(v, NAMESPACES, c->revision);
    guard_domains(&g, STR("default")); /* it need not be stored */
    store_each(change_view_read(v), STORE_RESOURCES, NAMESPACES, STR(""), on_namespace, &g);
}

/* --- overlap report at startup --- */

struct survey {
    const struct host_index *index;
    const struct host_index_claim *claim;
    size_t found;
    uint64_t steps;
};

/* Each pair is seen from the claim with the deeper zone, or from both if the zones are equal. */
static bool compare_claims(void *user, const struct host_index_claim *other)
{
    struct survey *s = user;
    const struct host_index_claim *own = s->claim;
    const bool wins = host_rank_compare(&own->rank, &other->rank) < 0;
    if (++s->steps > LOG_STEPS_MAX)
        return false;
    if (str_eq(own->rank.ns, other->rank.ns) ||
        (wins && str_eq(host_pattern_zone(own->pattern), host_pattern_zone(other->pattern))))
        return true;
    const enum host_pattern_overlap overlap =
        host_pattern_overlaps(own->pattern, other->pattern, &s->steps);
    const struct host_index_claim *first = wins ? own : other;
    const struct host_index_claim *second = wins ? other : own;
    /* A nonzero tier was assigned with the other patterns in view. */
    if (overlap == HOST_PATTERN_DISJOINT ||
        (overlap == HOST_PATTERN_UNKNOWN && second->rank.tier > 0))
        return true;
    if (s->found++ < LOGGED_MAX) {
        log_warn("state",
                 "domain %.*s/%.*s (%s) %s domain %.*s/%.*s (%s) of another namespace and takes "
                 "precedence",
                 STR_ARG(first->rank.ns), STR_ARG(first->rank.name), first->text,
                 overlap == HOST_PATTERN_OVERLAP ? "overlaps" : "may overlap",
                 STR_ARG(second->rank.ns), STR_ARG(second->rank.name), second->text);
    }
    return true;
}

static bool survey_claim(void *user, const struct host_index_claim *claim)
{
    struct survey *s = user;
    s->claim = claim;
    return host_index_each_covering(s->index, claim->pattern, compare_claims, s);
}

struct owners {
    struct str first; /* namespace */
    bool several;
};

static bool on_owner(void *user, struct str key, struct str value)
{
    struct owners *o = user;
    struct model_ref ref = {0};
    (void)value;
    if (!model_key_parse(key, &ref))
        return true;
    if (o->first.len == 0)
        o->first = ref.ns;
    o->several = !str_eq(o->first, ref.ns);
    return !o->several;
}

void change_claims_log_overlaps(struct change_claims *c, struct store_read *read)
{
    struct owners owners = {0};
    store_each(read, STORE_RESOURCES, DOMAINS, STR(""), on_owner, &owners);
    if (!owners.several)
        return;
    struct survey s = {.index = change_claims_get(c, read)};
    const bool complete = host_index_each_in_namespace(s.index, STR(""), survey_claim, &s);
    if (s.found > LOGGED_MAX)
        log_warn("state", "%zu more host patterns overlap across namespaces", s.found - LOGGED_MAX);
    if (!complete)
        log_warn("state", "too many host patterns to check all of them for overlaps");
}
