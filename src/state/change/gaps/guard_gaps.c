/* The table of gaps, and the checks that read a single route. An explicit choice is no gap: "false"
 * in place of a policy, or a field such as tlsSkipVerify. */
#include "state/change/gaps/guard_gaps.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "config/model/modules/namespace_modules.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/backends.h"
#include "config/routing/guard_rewrite.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "state/change/gaps/closed_routes.h"
#include "state/change/gaps/passed_headers.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum { TEXT_SIZE = GAP_CHECK_TEXT_SIZE + 64 };

/* --- a guard does not run, or admits everyone --- */

/* Only for a second host, or a route that was stored before the guard. A write rejects the others. */
static bool path_bypass(struct gap_check *c)
{
    bool is_closed = false;
    for (size_t i = 0; i < c->guards.n; i++) {
        if (closed_routes_check_rewrite(c, c->guards.v[i], &is_closed))
            return true;
    }
    return false;
}

/* --- what an upstream gets --- */

static bool chooses_service(const struct gap_check *c)
{
    struct model_route *all = namespace_modules_merge(c->scope->ns, c->route, true);
    unsigned kinds = 0;
    for (size_t i = 0; i < all->modules.n; i++)
        kinds |= gap_scope_module(c->scope, c->route->ns, all->modules.v[i]);
    namespace_modules_destroy(all);
    return (kinds & GAP_SCOPE_CHOOSES_SERVICE) != 0;
}

/* The namespace's modules can read the secret themselves, so this is no known mistake. */
static bool secret_shared(struct gap_check *c)
{
    const char *name = known_mistakes_unbound_secret(c->settings);
    return name != NULL && chooses_service(c) &&
           gap_check_found(
               c, "policies.headers.request.secrets",
               "any service that a module chooses gets the secret header %s; name those "
               "that may, as in services: [%s]",
               name, c->route->service[0] != '\0' ? c->route->service : "NAME");
}

/* --- the table --- */

/* A check's inputs besides its route. One that reads NEIGHBORS looks at their inputs itself. */
enum { NAMESPACE = GAP_SCOPE_NAMESPACE, NEIGHBORS = GAP_SCOPE_ALL + 1 };

/* Names are public and never change. */
static const struct gap {
    const char *name;
    bool (*find)(struct gap_check *c);
    unsigned inputs;
} gaps[] = {
    {"path_guarded", closed_routes_check, NEIGHBORS},
    {"path_bypass", path_bypass, NEIGHBORS},
    {"identity_header_passed", passed_headers_identity, NEIGHBORS},
    {"secret_shared", secret_shared, NAMESPACE},
};

static bool report_mistake(const struct known_mistake *m, struct guard_gaps_finding f,
                           guard_gaps_fn fn, void *user)
{
    f.field = m->field;
    f.text = m->text;
    return fn(user, &f);
}

static bool run(struct gap_check *c, struct guard_gaps_finding f, guard_gaps_fn fn, void *user)
{
    const unsigned inputs = c->scope->v[c->index].inputs;
    char text[TEXT_SIZE];
    struct known_mistake m;
    bool goes_on = true;
    if (inputs != 0 && guard_gaps_find_mistake(c->scope, c->route, &m))
        goes_on = report_mistake(&m, f, fn, user);
    for (const struct gap *g = gaps; g < gaps + ARRAY_LEN(gaps); g++) {
        if (((g->inputs | GAP_SCOPE_RESOURCE) & (inputs | NEIGHBORS)) == 0 ||
            restrictions_accepts(&c->route->tags, g->name) || !g->find(c))
            continue;
        (void)snprintf(text, sizeof(text), "%s (guard gap %s)", c->text, g->name);
        f.field = c->field;
        f.text = text;
        f.gap = g->name;
        f.other = c->other;
        goes_on = fn(user, &f);
    }
    return goes_on;
}

static void add_route(json_t *routes, const struct model_ref *ref)
{
    if (ref->kind == MODEL_ROUTE && ref->name.len > 0) {
        json_push(routes, json_pack("{s:o, s:o}", "namespace", json_text_string(ref->ns), "name",
                                    json_text_string(ref->name)));
    }
}

json_t *guard_gaps_routes(const struct guard_gaps_finding *f)
{
    json_t *routes = json_array();
    add_route(routes, &f->subject);
    add_route(routes, &f->other);
    return routes;
}

static struct guard_gaps_finding finding_of(const struct gap_scope_route *r)
{
    return (struct guard_gaps_finding){.subject = {.kind = MODEL_ROUTE,
                                                   .ns = str_of(r->model->ns),
                                                   .name = str_of(r->model->name)},
                                       .path = r->path};
}

/* The caller finishes its guards. */
static struct gap_check check_of(struct gap_scope *s, size_t index)
{
    assert(s->v != NULL && index < s->n);
    const struct model_route *route = s->v[index].model;
    return (struct gap_check){.scope = s,
                              .index = index,
                              .route = route,
                              .settings = {route, s->ns},
                              .guards = gap_scope_guards_near(s, index)};
}

void guard_gaps_check_routes(struct gap_scope *s, guard_gaps_fn fn, void *user)
{
    bool goes_on = true;
    for (size_t i = 0; goes_on && i < s->n; i++) {
        struct gap_check c = check_of(s, i);
        goes_on = run(&c, finding_of(&s->v[i]), fn, user);
        vec_finish(&c.guards);
    }
}

static bool is_written(const struct gap_scope *s, size_t index)
{
    return (s->v[index].inputs & GAP_SCOPE_RESOURCE) != 0;
}

/* Returns the written route that is at fault for a way around a guard, or NULL. A new guard is
 * accepted if it closes that way. */
static const struct gap_scope_route *find_way_around(struct gap_check *c)
{
    const struct gap_scope *s = c->scope;
    for (size_t i = 0; i < c->guards.n; i++) {
        const size_t guarded = c->guards.v[i];
        const size_t written = is_written(s, c->index) ? c->index : guarded;
        bool is_closed = false;
        if (is_written(s, written) && guard_rewrite_shares_host(c->route, s->v[guarded].model) &&
            closed_routes_check_rewrite(c, guarded, &is_closed) &&
            (written == c->index || !is_closed))
            return &s->v[written];
    }
    return NULL;
}

void guard_gaps_check_written(struct gap_scope *s, guard_gaps_fn fn, void *user)
{
    bool goes_on = true;
    for (size_t i = 0; goes_on && i < s->n; i++) {
        struct gap_check c = check_of(s, i);
        const struct gap_scope_route *wrong =
            is_written(s, i) && closed_routes_check(&c) ? &s->v[i] : find_way_around(&c);
        if (wrong != NULL) {
            struct guard_gaps_finding f = finding_of(wrong);
            f.field = c.field;
            f.text = c.text;
            goes_on = fn(user, &f);
        }
        vec_finish(&c.guards);
    }
}

static bool uses_service(const struct gap_scope *s, size_t index, const char *name)
{
    const struct guard_settings own = {s->v[index].model, s->ns};
    for (size_t i = 0; i < route_target_entry_count(own.route); i++) {
        if (str_eq(str_of(route_target_entry(own, i).service), str_of(name)))
            return true;
    }
    return false;
}

void guard_gaps_check_service(struct gap_scope *s, const char *name, guard_gaps_fn fn, void *user)
{
    bool is_found = false;
    for (size_t i = 0; !is_found && i < s->n; i++) {
        struct gap_check c = check_of(s, i);
        for (size_t k = 0; !is_found && k < c.guards.n; k++) {
            const size_t guarded = c.guards.v[k];
            bool is_closed = false;
            is_found = (uses_service(s, i, name) || uses_service(s, guarded, name)) &&
                       guard_rewrite_shares_host(c.route, s->v[guarded].model) &&
                       closed_routes_check_rewrite(&c, guarded, &is_closed) && !is_closed;
        }
        const struct model_ref service = {
            .kind = MODEL_SERVICE, .ns = str_of(c.route->ns), .name = str_of(name)};
        if (is_found)
            (void)fn(user, &(struct guard_gaps_finding){
                               .subject = service, .field = "urls", .text = c.text});
        vec_finish(&c.guards);
    }
}

void guard_gaps_check_resource(const struct model_resource *r, guard_gaps_fn fn, void *user)
{
    struct known_mistake m;
    if (known_mistakes_of_resource(r, &m))
        (void)report_mistake(&m, (struct guard_gaps_finding){.subject = model_ref_of(r)}, fn, user);
}

static bool verifies_certificates(const struct gap_scope *s, const char *listener)
{
    const struct model_ref ref = {.kind = MODEL_LISTENER, .name = str_of(listener)};
    const struct model_resource *r =
        s->find_decoded != NULL ? s->find_decoded(s->user, &ref) : NULL;
    struct model_resource *stored = NULL;
    struct str value = {0};
    struct err e;
    if (r == NULL && stored_resource_get(s->read, &ref, &value))
        r = stored = model_decode_stored(MODEL_LISTENER, store_value_json(value), &e);
    const bool verifies = r != NULL && r->listener.client_ca[0] != '\0';
    model_destroy(stored);
    return verifies;
}

/* Workers fail the requests without a certificate, so one such way to the route is enough. */
static bool gets_certificates(struct gap_scope *s, const struct model_route *route)
{
    for (size_t i = 0; i < route->listeners.n; i++) {
        if (verifies_certificates(s, route->listeners.v[i]))
            return true;
    }
    return route->match.hosts.n == 0 ? s->mtls_domain[0] != '\0'
                                     : mtls_hosts_cover(&s->hosts, &route->match.hosts);
}

bool guard_gaps_find_mistake(struct gap_scope *s, const struct model_route *route,
                             struct known_mistake *ret)
{
    return known_mistakes_of_route((struct guard_settings){route, s->ns}, ret) &&
           !(ret->unless_certificate && gets_certificates(s, route));
}
