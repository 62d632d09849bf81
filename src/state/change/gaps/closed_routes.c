#include "state/change/gaps/closed_routes.h"

#include "config/model/model_listener.h"
#include "config/routing/guard_cover.h"
#include "config/routing/guard_rewrite.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "state/change/gaps/gap_probe.h"
#include "state/change/gaps/stored_mistakes.h"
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

bool closed_routes_check_rewrite(struct gap_check *c, size_t guarded, bool *is_closed)
{
    char what[RESTRICTIONS_TEXT_SIZE];
    const struct model_route *wanted = c->scope->v[guarded].model;
    struct gap_probe p = {c->scope, guarded, .other = c->index};
    const struct restrictions_lack lack = guard_rewrite_lacking(c->settings, wanted);
    if (lack.policy == NULL || !gap_probe_rewritten(&p))
        return false;
    *is_closed = p.is_closed && guard_rewrite_shares_host(c->route, wanted);
    return gap_check_found(c, "paths",
                           "%s reaches %s of route %s/%s without its %s%s; repeat that, "
                           "or add the tag " RESTRICTIONS_BYPASS_TAG " to route %s",
                           p.request, p.path, wanted->ns, wanted->name,
                           restrictions_describe(lack, what), *is_closed ? ", so it gets 403" : "",
                           c->route->name) &&
           gap_check_name_other(c, wanted->ns, wanted->name);
}

/* --- the upgrade --- */

struct upgrade {
    struct store_read *read;
    struct gap_scope scope;
    VEC_OF(struct model_resource *); /* the routes of one namespace */
    struct {
        VEC_OF(struct model_resource *);
    } attached;    /* those of the earlier namespaces that name a listener */
    json_t *lines; /* as a set */
    bool has_mistakes;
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

static bool lists_rewrite(struct upgrade *u, struct gap_check *c, size_t guarded)
{
    const struct model_route *route = c->route;
    bool is_closed = false;
    if (!guard_rewrite_shares_host(route, c->scope->v[guarded].model) ||
        !closed_routes_check_rewrite(c, guarded, &is_closed))
        return false;
    log_error("change", "route %s/%s: after the upgrade, %s", route->ns, route->name, c->text);
    json_put_bool(u->lines, c->text, true);
    return true;
}

/* Any guard of its host may concern a rewrite, so this search has the limits of the others. */
static void check_rewrites(struct upgrade *u, const struct gap_scope_indexes *with_hosts)
{
    struct gap_scope s = {.ns = u->scope.ns, .read = u->read};
    for (size_t i = 0; i < u->scope.n; i++)
        vec_push(&s, u->scope.v[i]);
    for (size_t i = 0; i < s.n; i++) {
        const struct model_route *route = s.v[i].model;
        struct gap_check c = {&s, i, route, {route, s.ns}, .guards = gap_scope_guards_near(&s, i)};
        const bool is_on_all = route->match.hosts.n == 0 && guard_rewrite_is_used(c.settings);
        for (size_t k = 0; is_on_all && k < with_hosts->n; k++)
            vec_push(&c.guards, with_hosts->v[k]);
        for (size_t k = 0; k < c.guards.n && !lists_rewrite(u, &c, c.guards.v[k]); k++)
            continue;
        vec_finish(&c.guards);
    }
    gap_scope_finish(&s);
}

/* Returns NULL if it is not declared. */
static struct model_resource *read_namespace(const struct upgrade *u, const char *name)
{
    const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = str_of(name)};
    struct str value = {0};
    struct err e;
    return stored_resource_get(u->read, &ref, &value)
               ? model_decode_stored(MODEL_NAMESPACE, store_value_json(value), &e)
               : NULL;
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
    struct model_resource *ns = read_namespace(u, name.p);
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
    u->has_mistakes |= !stored_mistakes_check_routes(&u->scope);
    check_rewrites(u, &with_hosts);
    vec_finish(&with_hosts);
    gap_scope_finish(&u->scope);
    model_destroy(ns);
    while (u->n > 0) {
        struct model_resource *r = u->v[--u->n];
        if (r->route.listeners.n > 0)
            vec_push(&u->attached, r);
        else
            model_destroy(r);
    }
}

/* Each namespace has its own router on the default ports. */
static bool meet_across_namespaces(const struct model_route *a, const struct model_route *b)
{
    bool shares_listener = false;
    for (size_t i = 0; i < a->listeners.n; i++)
        shares_listener |= model_listener_has_route(a->listeners.v[i], b);
    return shares_listener && strcmp(a->ns, b->ns) != 0 &&
           model_listener_hosts_overlap(&a->match.hosts, &b->match.hosts);
}

/* The namespaces of a listener share its router, and so its guards. */
static void check_listeners(struct upgrade *u)
{
    struct gap_scope *s = &u->scope;
    struct gap_scope_indexes guards = {0};
    *s = (struct gap_scope){.read = u->read, .is_exhaustive = true};
    for (size_t i = 0; i < u->attached.n; i++) {
        vec_push(s, ((struct gap_scope_route){&u->attached.v[i]->route, .inputs = GAP_SCOPE_ALL}));
        if (gap_scope_terms(s, i).is_guard)
            vec_push(&guards, i);
    }
    for (size_t i = 0; guards.n > 0 && i < s->n; i++) {
        struct model_resource *ns = read_namespace(u, s->v[i].model->ns);
        s->ns = ns != NULL ? &ns->namespace : NULL;
        for (size_t k = 0; k < guards.n; k++) {
            if (meet_across_namespaces(s->v[guards.v[k]].model, s->v[i].model))
                try_pair(u, guards.v[k], i);
        }
        model_destroy(ns);
    }
    vec_finish(&guards);
    gap_scope_finish(s);
    for (size_t i = 0; i < u->attached.n; i++)
        model_destroy(u->attached.v[i]);
    vec_finish(&u->attached);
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
    check_listeners(&u);
    const bool has_none =
        stored_mistakes_check_others(u.read) && !u.has_mistakes && json_object_size(u.lines) == 0;
    json_decref(u.lines);
    vec_finish(&u);
    if (store_read_end(u.read, &e) == ERR_OK)
        return has_none;
    log_error("state", "%s", e.msg);
    return false;
}
