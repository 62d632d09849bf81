#include "control/admin/diagnose/route_health.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/admin/diagnose/admin_failures.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/diagnose/route_guards.h"
#include "core/base/container.h"
#include "core/base/hash.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_recoveries.h"
#include "core/shm/node_segment.h"
#include "state/store/store.h"

enum {
    FAILING_PERCENT = 50,   /* of server errors */
    REJECTING_PERCENT = 90, /* of all errors */
    DEGRADED_PERCENT = 10,  /* of server errors */
    SENT_MAX = 500,         /* routes that a node sends to another with their details */
    DIGESTS_MAX = 40000,    /* further routes, of which it sends only a digest and the state */
    DIGEST_LEN = ROUTE_HEALTH_DIGEST_SIZE - 1,
};

static const char *const names[] = {
    [ROUTE_HEALTH_IDLE] = "idle",           [ROUTE_HEALTH_UNKNOWN] = "unknown",
    [ROUTE_HEALTH_HEALTHY] = "healthy",     [ROUTE_HEALTH_DEGRADED] = "degraded",
    [ROUTE_HEALTH_REJECTING] = "rejecting", [ROUTE_HEALTH_FAILING] = "failing",
};

struct series {
    uint64_t key;
    uint32_t slot;
};

struct listing {
    struct node_segment *node;
    struct store_read *read;
    struct str route; /* empty: all */
    enum route_health_state least;
    bool has_overflow; /* routes without a series of their own may have had requests */
    bool has_collected;
    int64_t now_ms;
    json_t *items;
    VEC_OF(struct series); /* sorted by key */
};

static int compare_keys(const void *a, const void *b)
{
    const struct series *x = a;
    const struct series *y = b;
    return (x->key > y->key) - (x->key < y->key);
}

static uint32_t total_of(struct node_series_recent r)
{
    return r.successes + r.client_errors + r.server_errors;
}

static void index_series(struct listing *l)
{
    const struct node_series *s = node_segment_series(l->node);
    l->has_overflow = !node_series_enabled(s) ||
                      total_of(node_series_read_recent(s, node_series_overflow(NODE_SERIES_ROUTE),
                                                       l->now_ms)) > 0;
    for (uint32_t slot = NODE_SERIES_FIRST; slot < node_series_end(s); slot++)
        vec_push(l, ((struct series){node_series_key(s, slot), slot}));
    if (l->n > 0)
        qsort(l->v, l->n, sizeof(*l->v), compare_keys);
}

static enum route_health_state classify(struct node_series_recent r)
{
    const uint32_t total = total_of(r);
    if (total == 0)
        return ROUTE_HEALTH_IDLE;
    if (r.server_errors * 100 >= total * FAILING_PERCENT)
        return ROUTE_HEALTH_FAILING;
    if ((r.server_errors + r.client_errors) * 100 >= total * REJECTING_PERCENT)
        return ROUTE_HEALTH_REJECTING;
    return r.server_errors * 100 >= total * DEGRADED_PERCENT ? ROUTE_HEALTH_DEGRADED
                                                             : ROUTE_HEALTH_HEALTHY;
}

static bool is_fixed_response(const json_t *failure)
{
    return str_eq(json_text_member(failure, "source"), STR("policy")) &&
           str_eq(json_text_member(failure, "name"), STR("respond"));
}

static bool is_guard_module(struct str stored_route, struct str module)
{
    json_t *route = json_text_parse(store_value_json(stored_route), NULL);
    const json_t *guards = json_object_get(route, "guards");
    bool is_guard = false;
    for (size_t i = 0; !is_guard && i < json_array_size(guards); i++) {
        const json_t *g = json_array_get(guards, i);
        is_guard =
            str_eq(json_is_string(g) ? json_text_str(g) : json_text_member(g, "name"), module);
    }
    json_decref(route);
    return is_guard;
}

static bool is_guard_rejection(const struct node_failures_entry *e, struct str stored_route)
{
    if (str_eq(e->source, STR("policy")))
        return str_eq(e->name, STR("auth")) || str_eq(e->name, STR("access")) ||
               str_eq(e->name, STR("oidc"));
    if (str_eq(e->source, STR("upstream")))
        return false;
    return e->status == 401 || e->status == 403 ||
           (str_eq(e->source, STR("module")) && is_guard_module(stored_route, e->name));
}

/* Redirects do not count: those to HTTPS and to a login page precede the guard's decision. */
static bool has_admitted(struct listing *l, uint32_t slot)
{
    struct node_series_sums sums = {0};
    if (!l->has_collected)
        node_series_collect(node_segment_series(l->node));
    l->has_collected = true;
    node_series_read(node_segment_series(l->node), slot, &sums);
    return sums.counts[NODE_SERIES_1XX] > 0 || sums.counts[NODE_SERIES_2XX] > 0 ||
           sums.counts[NODE_SERIES_UPSTREAM_NS] > 0;
}

static bool has_service_recovered(const struct listing *l, struct str ns, struct str stored_route,
                                  int64_t since_ms)
{
    json_t *route = json_text_parse(store_value_json(stored_route), NULL);
    const struct model_ref ref = {
        .kind = MODEL_SERVICE, .ns = ns, .name = json_text_member(route, "service")};
    json_t *service = ref.name.len > 0 ? route_guards_read(l->read, &ref) : NULL;
    bool has_recovered = false;
    json_each (url, json_object_get(service, "urls"))
        has_recovered =
            has_recovered || node_recoveries_since(l->node, json_text_str(url), since_ms);
    json_decref(service);
    json_decref(route);
    return has_recovered;
}

/* Returns true if the last server error found the upstream gone, and it has come back. */
static bool is_outage_over(const struct listing *l, uint64_t key, struct str ns, struct str value)
{
    char text[NODE_FAILURES_TEXT_MAX];
    struct node_failures_entry e;
    if (!node_failures_newest(node_segment_failures(l->node), key, false, text, &e))
        return false;
    if (str_eq(e.code, STR("no_healthy_upstream")))
        return has_service_recovered(l, ns, value, e.time_ms);
    return str_starts(e.code, STR("upstream_connect_")) &&
           node_recoveries_since(l->node, e.upstream, e.time_ms);
}

/* series may be NULL. */
static struct node_series_recent read_recent(const struct listing *l, const struct series *series,
                                             struct str ns, struct str value)
{
    struct node_series_recent r = {0};
    if (series != NULL)
        r = node_series_read_recent(node_segment_series(l->node), series->slot, l->now_ms);
    if (series != NULL && r.server_errors > 0 && is_outage_over(l, series->key, ns, value))
        r.server_errors = 0;
    return r;
}

static void on_route(void *user, const struct model_ref *ref, struct str value)
{
    struct listing *l = user;
    if (l->route.len > 0 && !str_eq(l->route, ref->name))
        return;
    const struct series wanted = {.key = admin_failures_key(l->node, ref->ns, ref->name)};
    const struct series *found =
        l->n > 0 ? bsearch(&wanted, l->v, l->n, sizeof(*l->v), compare_keys) : NULL;
    const struct node_series_recent r = read_recent(l, found, ref->ns, value);
    const enum route_health_state state =
        found == NULL && l->has_overflow ? ROUTE_HEALTH_UNKNOWN : classify(r);
    if (state < l->least)
        return;
    json_t *item = json_pack("{s:o, s:o, s:s}", "namespace", json_text_string(ref->ns), "name",
                             json_text_string(ref->name), "health", names[state]);
    if (total_of(r) > 0) {
        json_put(item, "recent",
                 json_pack("{s:i, s:i, s:i}", "ok", (int)r.successes, "clientErrors",
                           (int)r.client_errors, "serverErrors", (int)r.server_errors));
    }
    char text[NODE_FAILURES_TEXT_MAX];
    struct node_failures_entry e;
    if (found != NULL && state > ROUTE_HEALTH_HEALTHY &&
        node_failures_newest(node_segment_failures(l->node), wanted.key,
                             state == ROUTE_HEALTH_REJECTING, text, &e)) {
        json_t *failure = admin_failures_encode(&e, ref->ns, ref->name);
        json_put(item, "failure", failure);
        if (is_fixed_response(failure) || (r.server_errors == 0 && is_guard_rejection(&e, value) &&
                                           !has_admitted(l, found->slot)))
            json_put_bool(item, "expected", true);
    }
    json_push(l->items, item);
}

json_t *route_health_list(struct node_segment *node, struct store_read *read, const json_t *args,
                          enum route_health_state least)
{
    struct listing l = {.node = node,
                        .read = read,
                        .route = json_text_member(args, "route"),
                        .least = least,
                        .now_ms = now_wall_ms(),
                        .items = json_array()};
    index_series(&l);
    node_gather_each(read, args, MODEL_ROUTE, on_route, &l);
    vec_finish(&l);
    return l.items;
}

enum route_health_state route_health_state_of(const json_t *item)
{
    const struct str name = json_text_member(item, "health");
    size_t i = ARRAY_LEN(names) - 1;
    while (i > 0 && !str_eq(name, str_of(names[i])))
        i--;
    return (enum route_health_state)i;
}

static int worst_first(const json_t *a, const json_t *b)
{
    return (int)route_health_state_of(b) - (int)route_health_state_of(a);
}

const char *route_health_digest(struct str ns, struct str name, char out[ROUTE_HEALTH_DIGEST_SIZE])
{
    (void)snprintf(out, ROUTE_HEALTH_DIGEST_SIZE, "%010" PRIx64,
                   hash_bytes(hash_bytes(0, ns), name) >> (64 - 4 * DIGEST_LEN));
    return out;
}

/* Returns a new string: for each item after the first SENT_MAX, its digest and its state's digit. */
static json_t *digests_of(const json_t *items)
{
    struct buf text;
    bool fits = true;
    buf_init(&text, (size_t)DIGESTS_MAX * (DIGEST_LEN + 1));
    for (size_t i = SENT_MAX; fits && i < json_array_size(items); i++) {
        char digest[ROUTE_HEALTH_DIGEST_SIZE];
        const json_t *item = json_array_get(items, i);
        (void)route_health_digest(json_text_member(item, "namespace"),
                                  json_text_member(item, "name"), digest);
        digest[DIGEST_LEN] = (char)('0' + route_health_state_of(item));
        fits = buf_add(&text, (struct str){digest, sizeof(digest)});
    }
    json_t *digests = json_text_string(buf_str(&text));
    buf_finish(&text);
    return digests;
}

void route_health_add_digests(json_t *by_digest, const json_t *result, const char *node)
{
    const struct str text = json_text_member(result, "digests");
    for (size_t at = 0; at + DIGEST_LEN < text.len; at += DIGEST_LEN + 1) {
        const size_t state = (size_t)(text.p[at + DIGEST_LEN] - '0');
        if (state < ARRAY_LEN(names) &&
            state > route_health_state_of(json_object_getn(by_digest, text.p + at, DIGEST_LEN))) {
            (void)json_object_setn_new(
                by_digest, text.p + at, DIGEST_LEN,
                json_pack("{s:s, s:s}", "health", names[state], "node", node));
        }
    }
}

json_t *route_health_find(const struct admin_node_env *env, const json_t *args, struct err *e)
{
    struct store_read *read = NULL;
    if (store_read_begin(env->store, &read, e) != ERR_OK)
        return NULL;
    json_t *items = route_health_list(env->node, read, args, ROUTE_HEALTH_HEALTHY);
    if (store_read_end(read, e) != ERR_OK) {
        json_decref(items);
        return NULL;
    }
    node_gather_sort(items, worst_first);
    json_t *digests = digests_of(items);
    while (json_array_size(items) > SENT_MAX)
        (void)json_array_remove(items, json_array_size(items) - 1);
    return json_pack("{s:o, s:o}", "items", items, "digests", digests);
}
