#include "state/change/gaps/closed_routes.h"

#include "config/routing/guard_cover.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "state/change/gaps/gap_probe.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

/* Saves building the routers for the usual neighbors. */
static bool may_lack(struct gap_scope *s, size_t guarded, size_t other)
{
    const struct model_route *wanted = s->v[guarded].model;
    const struct guard_settings own = {s->v[other].model, s->ns};
    if (guarded == other)
        return guard_claim_lacking_of_namespace(own).policy != NULL;
    return gap_terms_may_overlap(wanted, own.route) &&
           guard_claim_reach_of(wanted) >= GUARD_CLAIM_PAGES &&
           !guard_settings_cover(own, (struct guard_settings){.route = wanted});
}

bool closed_routes_check(struct gap_check *c)
{
    const size_t count = c->guards.n + (gap_scope_is_changed(c->scope, c->index) ? 1 : 0);
    for (size_t i = 0; i < count; i++) {
        struct gap_probe p = {c->scope, i < c->guards.n ? c->guards.v[i] : c->index,
                              .other = c->index};
        if (may_lack(c->scope, p.guarded, p.other) && gap_probe_closes_pattern(&p))
            return gap_check_found(c, "paths", "%s gets 403, because it needs %s", p.request,
                                   p.lack);
    }
    return false;
}

/* --- the upgrade --- */

struct upgrade {
    struct store_read *read;
    struct gap_scope scope;
    VEC_OF(struct model_resource *); /* the routes of one namespace */
    json_t *lines;                   /* as a set */
};

static void report(struct upgrade *u, const struct model_route *route, const char *request,
                   const char *lack)
{
    json_t *key = json_sprintf("%s/%s %s", route->ns, route->name, lack);
    if (json_object_get(u->lines, json_string_value(key)) == NULL) {
        log_error("change", "route %s/%s: after the upgrade, %s gets 403, because it needs %s",
                  route->ns, route->name, request, lack);
    }
    json_put(u->lines, json_string_value(key), key);
}

static void try_pair(struct upgrade *u, size_t guarded, size_t other)
{
    struct gap_probe p = {&u->scope, guarded, .other = other};
    if (may_lack(&u->scope, guarded, other) && gap_probe_closes_any(&p))
        report(u, u->scope.v[other].model, p.request, p.lack);
}

/* No term leads from a route without hosts to one with hosts. */
static void check_route(struct upgrade *u, size_t index, const struct gap_scope_indexes *with_hosts)
{
    struct gap_scope *s = &u->scope;
    const struct model_route *route = s->v[index].model;
    struct gap_scope_indexes near = gap_scope_guards_near(s, index);
    try_pair(u, index, index);
    for (size_t i = 0; i < near.n; i++)
        try_pair(u, near.v[i], index);
    for (size_t i = 0; route->match.hosts.n == 0 && i < with_hosts->n; i++)
        try_pair(u, with_hosts->v[i], index);
    vec_finish(&near);
    if (s->mtls_domain[0] == '\0' || s->open_domain[0] == '\0' || route->paths.n == 0 ||
        !guard_claim_follows_domains(route))
        return;
    json_t *request = json_sprintf("a request for domain %s", s->open_domain);
    json_t *lack = json_sprintf("the client certificate that domain %s requires; set hosts, or add "
                                "the tag accept:mtls_bypass to route %s",
                                s->mtls_domain, route->name);
    report(u, route, json_string_value(request), json_string_value(lack));
    json_decref(request);
    json_decref(lack);
}

static bool on_domain(void *scope, struct str key, struct str value)
{
    struct model_ref ref;
    if (model_key_parse(key, &ref))
        gap_scope_add_stored_domain(scope, ref.name, store_value_json(value));
    return true;
}

static void check_namespace(struct upgrade *u)
{
    const struct str name = str_of(u->v[0]->route.ns);
    struct gap_scope_indexes with_hosts = {0};
    struct model_resource *ns = NULL;
    struct str value = {0};
    struct err e;
    if (stored_resource_get(u->read, &(struct model_ref){.kind = MODEL_NAMESPACE, .name = name},
                            &value))
        ns = model_decode_stored(MODEL_NAMESPACE, store_value_json(value), &e);
    u->scope = (struct gap_scope){
        .ns = ns != NULL ? &ns->namespace : NULL, .read = u->read, .is_exhaustive = true};
    stored_resource_each(u->read, &(struct model_ref){.kind = MODEL_DOMAIN, .ns = name}, on_domain,
                         &u->scope);
    for (size_t i = 0; i < u->n; i++) {
        vec_push(&u->scope, ((struct gap_scope_route){&u->v[i]->route, .inputs = GAP_SCOPE_ALL}));
        if (u->v[i]->route.match.hosts.n > 0 && gap_scope_terms(&u->scope, i).is_guard)
            vec_push(&with_hosts, i);
    }
    for (size_t i = 0; i < u->n; i++)
        check_route(u, i, &with_hosts);
    vec_finish(&with_hosts);
    gap_scope_finish(&u->scope);
    model_destroy(ns);
    while (u->n > 0)
        model_destroy(u->v[--u->n]);
}

/* The keys are sorted by namespace. */
static bool on_route(void *user, struct str key, struct str value)
{
    struct upgrade *u = user;
    struct err e;
    struct model_resource *r = model_decode_stored(MODEL_ROUTE, store_value_json(value), &e);
    (void)key;
    if (r != NULL && u->n > 0 && strcmp(u->v[0]->route.ns, r->route.ns) != 0)
        check_namespace(u);
    if (r != NULL)
        vec_push(u, r);
    return true;
}

bool closed_routes_check_upgrade(struct store *store)
{
    struct upgrade u = {0};
    struct err e = {0};
    if (store_read_begin(store, &u.read, &e) != ERR_OK) {
        log_error("state", "%s", e.msg);
        return false;
    }
    u.lines = json_object();
    stored_resource_each_of_kind(u.read, MODEL_ROUTE, on_route, &u);
    if (u.n > 0)
        check_namespace(&u);
    const bool has_none = json_object_size(u.lines) == 0;
    json_decref(u.lines);
    vec_finish(&u);
    if (store_read_end(u.read, &e) == ERR_OK)
        return has_none;
    log_error("state", "%s", e.msg);
    return false;
}
