#include "proxy/catalog/catalog_entry.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/model_listener.h"
#include "config/routing/guard_claim.h"
#include "config/routing/path_pattern.h"
#include "config/routing/route_rule.h"
#include "config/routing/router.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "proxy/catalog/catalog_identity.h"
#include "proxy/catalog/catalog_reserved.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/packed_json.h"

struct patterns {
    VEC_OF(struct path_pattern *);
};

static char no_order[] = "";
static struct catalog_entry_details no_details = {.match.order = no_order}; /* never written */

static const char *json_of(const struct catalog_entry *e)
{
    return (const char *)(e->patterns + e->pattern_count);
}

static const char *next_string(const char *s)
{
    return s + strlen(s) + 1;
}

const char *catalog_entry_ns(const struct catalog_entry *e)
{
    return json_of(e) + e->json_len;
}

const char *catalog_entry_name(const struct catalog_entry *e)
{
    return next_string(catalog_entry_ns(e));
}

static const char *first_method(const struct catalog_entry *e)
{
    return next_string(catalog_entry_name(e));
}

/* --- creation --- */

static bool has_pattern(const struct patterns *list, struct str canonical)
{
    for (size_t i = 0; i < list->n; i++)
        if (str_eq(path_pattern_canonical(list->v[i]), canonical))
            return true;
    return false;
}

static void compile_patterns(const struct model_route *model, struct patterns *list)
{
    for (size_t i = 0; i < model->paths.n; i++) {
        struct err e;
        struct path_pattern *p = NULL;
        if (path_pattern_create(str_of(model->paths.v[i]), &p, &e) != ERR_OK) {
            log_error("proxy", "route %s/%s: path %s is not served: %s", model->ns, model->name,
                      model->paths.v[i], e.msg);
        } else if (has_pattern(list, path_pattern_canonical(p))) {
            path_pattern_unref(p);
        } else {
            vec_push(list, p); /* NOLINT(bugprone-sizeof-expression): a list of pointers */
        }
    }
}

static bool is_duplicate(const struct model_strings *list, size_t at)
{
    for (size_t i = 0; i < at; i++)
        if (strcmp(list->v[i], list->v[at]) == 0)
            return true;
    return false;
}

static size_t strings_size(const struct model_route *model)
{
    size_t size = strlen(model->ns) + 1 + strlen(model->name) + 1 + 1;
    for (size_t i = 0; i < model->methods.n; i++)
        size += strlen(model->methods.v[i]) + 1;
    return size;
}

/* to is zeroed. */
static void write_strings(char *to, const struct model_route *model)
{
    to = stpcpy(to, model->ns) + 1;
    to = stpcpy(to, model->name) + 1;
    for (size_t i = 0; i < model->methods.n; i++) {
        if (!is_duplicate(&model->methods, i))
            to = stpcpy(to, model->methods.v[i]) + 1;
    }
}

static struct model_strings copy_strings(const struct model_strings *from)
{
    struct model_strings list = {.n = from->n, .cap = from->n};
    if (from->n > 0)
        list.v = mem_calloc(from->n, sizeof(char *));
    for (size_t i = 0; i < from->n; i++)
        list.v[i] = mem_strdup(from->v[i]);
    return list;
}

static bool reserves_paths(const struct policy_table *table, const json_t *policies)
{
    struct catalog_reserved reserved = {0};
    if (policies != NULL)
        catalog_reserved_add(&reserved, table, policies);
    if (reserved.n == 0)
        return false;
    catalog_reserved_remove(&reserved, table, policies);
    return true;
}

static void add_details(struct catalog_entry *e, const struct policy_table *table,
                        struct model_resource *r)
{
    const struct model_route_match *match = &r->route.match;
    const bool reserves = reserves_paths(table, r->route.policies);
    json_t *claims = catalog_identity_claims(&r->route);
    e->details = &no_details;
    if (!reserves && claims == NULL && e->json_len > 0 && r->route.listeners.n == 0 &&
        match->hosts.n == 0 && match->when == NULL && str_of(match->order).len == 0)
        return;
    struct catalog_entry_details *d = mem_alloc(sizeof(*d));
    d->match = (struct model_route_match){
        .hosts = copy_strings(&match->hosts),
        .when = json_incref(match->when),
        .digest = match->digest,
        .order = str_of(match->order).len > 0 ? mem_strdup(match->order) : no_order};
    d->listeners = copy_strings(&r->route.listeners);
    d->rule = route_rule_create_for(&d->match, catalog_entry_ns(e), catalog_entry_name(e));
    d->reserving = reserves ? json_incref(r->route.policies) : NULL;
    d->claims = claims;
    d->resource = e->json_len == 0 ? r : NULL;
    e->details = d;
}

struct catalog_entry *catalog_entry_create(struct catalog_entry_owner *owner,
                                           const struct policy_table *policies,
                                           struct model_resource *r, struct str json)
{
    assert(r->kind == MODEL_ROUTE && json.len <= UINT32_MAX);
    const struct model_route *model = &r->route;
    struct patterns patterns = {0};
    char *packed = mem_alloc(json.len + 1);
    json = (struct str){packed, packed_json_pack(json, packed)};
    compile_patterns(model, &patterns);
    assert(patterns.n <= UINT16_MAX);
    struct catalog_entry *e = mem_alloc(sizeof(*e) + patterns.n * sizeof(struct path_pattern *) +
                                        json.len + strings_size(model));
    e->owner = owner;
    e->refs = 1;
    e->json_len = (uint32_t)json.len;
    e->pattern_count = (uint16_t)patterns.n;
    e->has_paths = model->paths.n > 0;
    e->has_policies = model->policies != NULL;
    e->guard_reach = guard_claim_reach_of(model) & 3U;
    e->uses_default_ports = model_listener_uses_default_ports(model);
    for (size_t i = 0; i < patterns.n; i++)
        e->patterns[i] = patterns.v[i];
    vec_finish(&patterns);
    char *text = (char *)(e->patterns + e->pattern_count);
    if (json.len > 0)
        memcpy(text, json.p, json.len);
    free(packed);
    write_strings(text + json.len, model);
    add_details(e, policies, r);
    if (json.len > 0)
        model_destroy(r);
    return e;
}

struct catalog_entry *catalog_entry_ref(struct catalog_entry *e)
{
    assert(e->refs > 0);
    e->refs++;
    return e;
}

static void destroy_details(struct catalog_entry_details *d)
{
    route_rule_destroy(d->rule);
    model_strings_finish(&d->match.hosts);
    json_decref(d->match.when);
    if (d->match.order != no_order)
        free(d->match.order);
    model_strings_finish(&d->listeners);
    json_decref(d->reserving);
    json_decref(d->claims);
    model_destroy(d->resource);
    free(d);
}

void catalog_entry_unref(struct catalog_entry *e)
{
    if (e == NULL || --e->refs > 0)
        return;
    catalog_route_unref(e->route);
    for (size_t i = 0; i < e->pattern_count; i++)
        path_pattern_unref(e->patterns[i]);
    if (e->details != &no_details)
        destroy_details(e->details);
    free(e);
}

/* --- the route --- */

static __attribute__((noinline)) void build(struct catalog_entry *e)
{
    struct err error = {0};
    struct model_resource *r = e->details->resource;
    if (r != NULL) {
        e->details->resource = NULL;
    } else {
        const struct str json = packed_json_unpack((struct str){json_of(e), e->json_len});
        r = model_decode_stored(MODEL_ROUTE, json, &error);
        str_free(json);
    }
    if (r == NULL)
        abort(); /* the same text was decoded before */
    e->route = e->owner->build(e->owner, r);
    e->route->eviction.entry = e;
    catalog_route_keep_patterns(e->route, e->patterns, e->pattern_count);
}

struct catalog_route *catalog_entry_route(struct catalog_entry *e)
{
    if (e->route == NULL)
        build(e);
    e->route->eviction.was_used = true;
    return e->route;
}

void catalog_entry_drop_route(struct catalog_entry *e)
{
    assert(catalog_entry_can_rebuild(e));
    catalog_route_unref(e->route);
    e->route = NULL;
}

/* --- routers --- */

static void *resolve(void *target)
{
    return catalog_entry_route(target);
}

struct router *catalog_entry_create_router(void)
{
    struct router *router = router_create();
    router_set_resolver(router, resolve);
    return router;
}

static struct guarded_paths_mark mark_of(struct catalog_entry *e, size_t pattern)
{
    return (struct guarded_paths_mark){e, e->details->rule, .pattern = e->patterns[pattern]};
}

void catalog_entry_unregister(struct catalog_entry *e, struct router *router)
{
    for (size_t i = 0; e->guard_reach != GUARD_CLAIM_NONE && i < e->pattern_count; i++) {
        const struct guarded_paths_mark mark = mark_of(e, i);
        router_remove_mark(router, &mark);
    }
    for (size_t i = 0; i < e->pattern_count; i++)
        for (const char *method = first_method(e); *method != '\0'; method = next_string(method))
            router_remove_rule(router, e->patterns[i], str_of(method), e->details->rule, e);
}

bool catalog_entry_register(struct catalog_entry *e, struct router *router)
{
    for (size_t i = 0; i < e->pattern_count; i++) {
        for (const char *method = first_method(e); *method != '\0'; method = next_string(method)) {
            if (!router_add_rule(router, e->patterns[i], str_of(method), e->details->rule, e)) {
                catalog_entry_unregister(e, router);
                return false;
            }
        }
    }
    for (size_t i = 0; e->guard_reach != GUARD_CLAIM_NONE && i < e->pattern_count; i++) {
        struct guarded_paths_mark mark = mark_of(e, i);
        mark.cover = guard_claim_cover(mark.pattern, e->guard_reach);
        router_add_mark(router, &mark);
        path_pattern_unref(mark.cover);
    }
    return true;
}
