#include "control/admin/diagnose/config_checks.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/model/model_listener.h"
#include "config/model/modules/builtin_modules.h"
#include "config/model/modules/module_uses.h"
#include "config/model/modules/options_schema.h"
#include "config/model/policies/policies.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/route_match.h"
#include "config/routing/path_pattern.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_options.h"
#include "control/admin/diagnose/chain_checks.h"
#include "control/admin/diagnose/gap_checks.h"
#include "control/admin/diagnose/host_checks.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/diagnose/route_guards.h"
#include "control/admin/diagnose/shadow_check.h"
#include "control/telemetry/named_series.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_view.h"
#include "state/change/gaps/gap_claims.h"
#include "state/change/gaps/gap_probe.h"
#include "state/change/stored_resource.h"

enum { KEY_SIZE = 1200 };

struct job {
    struct store_read *read;
    struct node_segment *node;
    struct named_series *series; /* may be NULL */
    struct findings *findings;
    struct host_checks *hosts;
    struct route_guards guards;
    struct change_server server;
    json_t *claims;
    /* Of the current namespace: */
    json_t *used_services; /* as keys */
    bool may_choose;       /* a module may choose a service */
    json_t *schemas;       /* of the modules whose options have references, by name */
    json_t *guarded;       /* the index of a guarded route, by what it guards: see key_of() */
    VEC_OF(struct model_resource *);
};

/* --- services --- */

static void note_service(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct job *j = user;
    (void)path;
    if (kind == MODEL_SERVICE)
        json_put_bool(j->used_services, name, true);
}

/* Takes ownership of uses. */
static void note_option_services(struct job *j, struct module_uses uses)
{
    for (size_t i = 0; i < uses.n; i++) {
        const struct module_use *u = &uses.v[i];
        const json_t *schema = json_object_get(j->schemas, u->module);
        options_schema_each_reference(schema != NULL ? schema : builtin_modules_schema(u->module),
                                      u->options, note_service, j);
    }
    vec_finish(&uses);
}

static void note_schema(const struct job *j, const struct model_ref *ref, struct str value)
{
    struct model_resource *r = str_contains(value, STR("\"x-reference\":"))
                                   ? admin_lookup_decode(MODEL_MODULE, value)
                                   : NULL;
    if (r != NULL)
        (void)json_object_setn(j->schemas, ref->name.p, ref->name.len,
                               options_schema_of(r->module.compiled));
    model_destroy(r);
}

/* Each way to choose has one of these words. The name itself may come from anywhere. */
static bool mentions_service(struct str text)
{
    return str_contains(text, STR("service")) || str_contains(text, STR("fetchService"));
}

static void note_module(void *user, const struct model_ref *ref, struct str value)
{
    struct job *j = user;
    note_schema(j, ref, value);
    if (!j->may_choose)
        j->may_choose = mentions_service(json_view_find(store_value_json(value), STR("compiled")));
}

static void note_services(struct job *j, const struct model_route *r)
{
    backends_each_service(r, note_service, j);
    policies_each_reference(r->policies, note_service, j);
    note_option_services(j, module_uses_of_route(r));
    for (size_t i = 0; i < backends_count(r); i++)
        policies_each_reference(backends_at(r, i).policies, note_service, j);
}

/* A module may choose a service that no route names. */
static bool has_had_requests(const struct job *j, const struct model_ref *ref)
{
    const struct named_series_name name = {NODE_SERIES_SERVICE, ref->ns, ref->name};
    struct node_series_sums sums = {0};
    if (j->series != NULL)
        named_series_read(j->series, &name, &sums);
    return sums.active > 0 || node_histogram_count(sums.durations) > 0;
}

/* A shared service may have users in namespaces that the caller cannot read. */
static void on_service(void *user, const struct model_ref *ref, struct str value)
{
    const struct job *j = user;
    char qualified[KEY_SIZE];
    (void)snprintf(qualified, sizeof(qualified), "%.*s/%.*s", STR_ARG(ref->ns), STR_ARG(ref->name));
    if (json_object_getn(j->used_services, ref->name.p, ref->name.len) != NULL ||
        json_object_get(j->used_services, qualified) != NULL || has_had_requests(j, ref))
        return;
    struct model_resource *r = admin_lookup_decode(MODEL_SERVICE, value);
    if (r != NULL && r->service.shared_with.n == 0) {
        json_t *finding = findings_add(j->findings, FINDINGS_SERVICE_UNUSED,
                                       findings_subject_of(ref), "no route or policy uses it%s",
                                       j->may_choose ? "; a module may choose it" : "");
        if (j->may_choose)
            findings_set_severity(finding, FINDINGS_INFO);
    }
    model_destroy(r);
}

/* --- open routes beside guarded ones --- */

static size_t key_count(const struct model_route *r)
{
    return r->paths.n + 1 + backends_count(r);
}

/* Routes are neighbours if they share a key: the first segment of a path, or a service. A wildcard
 * or parameter in that segment gives the key "/". Returns NULL if key i does not exist. */
static const char *key_of(const struct model_route *r, size_t i, char out[KEY_SIZE])
{
    if (i < r->paths.n) {
        const char *path = r->paths.v[i];
        const size_t n = 1 + strcspn(path + 1, "/");
        const bool is_literal = strcspn(path, "*{:") >= n && n <= PATH_PATTERN_TEXT_MAX;
        (void)snprintf(out, KEY_SIZE, "%.*s/", is_literal ? (int)n : 0, path);
        return path[0] == '/' ? out : NULL;
    }
    const char *service = i == r->paths.n ? r->service : backends_at(r, i - r->paths.n - 1).service;
    if (service == NULL || service[0] == '\0')
        return NULL;
    (void)snprintf(out, KEY_SIZE, "service %s", service);
    return out;
}

static bool is_guarded(struct job *j, const struct model_route *r)
{
    json_t *listeners = model_strings_encode(&r->listeners);
    json_t *guards = route_guards_of(&j->guards, str_of(r->ns), r, listeners);
    const bool has_any = json_array_size(guards) > 0;
    json_decref(guards);
    json_decref(listeners);
    return has_any;
}

static bool is_meant_to_be_open(const struct model_route *r)
{
    return model_strings_has(&r->tags, "public") || restrictions_has_exception(r) ||
           model_strings_has(&r->tags, RESTRICTIONS_BYPASS_TAG) ||
           route_match_clients(r->match.when) != NULL ||
           (!backends_has_service(r) && r->modules.n == 0) ||
           (r->methods.n == 1 && strcmp(r->methods.v[0], "OPTIONS") == 0);
}

/* Returns a guarded neighbour, or NULL. key names what both share. */
static const struct model_route *find_neighbour(const struct job *j, const struct model_route *r,
                                                char key[KEY_SIZE])
{
    for (size_t i = 0; i <= key_count(r); i++) {
        if (i == key_count(r))
            (void)snprintf(key, KEY_SIZE, "/");
        else if (key_of(r, i, key) == NULL)
            continue;
        const json_t *index = json_object_get(j->guarded, key);
        const struct model_route *other =
            index != NULL ? &j->v[json_integer_value(index)]->route : NULL;
        if (other != NULL &&
            (key[0] != '/' || (model_listener_routes_meet(r, other) &&
                               model_listener_hosts_overlap(&r->match.hosts, &other->match.hosts))))
            return other;
    }
    return NULL;
}

/* A guarded path in an open site says nothing about the site's other paths. */
static bool is_in_open_site(struct job *j, struct gap_scope *scope, size_t index,
                            const struct model_route *guarded)
{
    const struct model_route *root =
        gap_probe_catch_all(&(struct gap_probe){.scope = scope, .guarded = index, .other = index});
    return root != NULL && !is_guarded(j, root) &&
           model_listener_hosts_overlap(&root->match.hosts, &guarded->match.hosts);
}

static void check_open(struct job *j, struct gap_scope *scope, size_t index)
{
    const struct model_resource *route = j->v[index];
    char key[KEY_SIZE];
    const struct model_ref ref = model_ref_of(route);
    const struct model_route *other = find_neighbour(j, &route->route, key);
    const bool has_modules = route->route.modules.n > 0;
    if (other == NULL || is_in_open_site(j, scope, index, other))
        return;
    json_t *finding = findings_add(j->findings, FINDINGS_ROUTE_OPEN, findings_subject_of(&ref),
                                   "it has no guard, but route %s %s %s has one%s", other->name,
                                   key[0] == '/' ? "under" : "to", key,
                                   has_modules ? "; its modules may check callers" : "");
    if (has_modules)
        findings_set_severity(finding, FINDINGS_INFO);
}

static void check_guards(struct job *j, struct gap_scope *scope, const json_t *with_gaps)
{
    bool *is_open = mem_calloc(j->n + 1, sizeof(*is_open));
    for (size_t i = 0; i < j->n; i++) {
        const struct model_route *r = &j->v[i]->route;
        is_open[i] = !is_guarded(j, r);
        for (size_t k = 0; !is_open[i] && k < key_count(r); k++) {
            char key[KEY_SIZE];
            if (key_of(r, k, key) != NULL)
                (void)json_object_set_new_nocheck(j->guarded, key, json_integer((json_int_t)i));
        }
    }
    for (size_t i = 0; i < j->n; i++) {
        if (is_open[i] && !is_meant_to_be_open(&j->v[i]->route) &&
            json_object_get(with_gaps, j->v[i]->route.name) == NULL)
            check_open(j, scope, i);
    }
    free(is_open);
}

/* --- reachability --- */

static void check_reachable(const struct job *j, const struct model_resource *route)
{
    const struct model_ref ref = model_ref_of(route);
    const struct model_strings *hosts = &route->route.match.hosts;
    if (route->route.listeners.n > 0)
        return;
    if (!host_checks_reaches(j->hosts, ref.ns, STR(""))) {
        (void)findings_add(j->findings, FINDINGS_ROUTE_UNREACHABLE, findings_subject_of(&ref),
                           "it gets no requests: its namespace has no domain");
        return;
    }
    for (size_t i = 0; i < hosts->n; i++) {
        if (hosts->v[i][0] == '*' || host_checks_reaches(j->hosts, ref.ns, str_of(hosts->v[i])))
            return;
    }
    if (hosts->n > 0) {
        (void)findings_add(j->findings, FINDINGS_ROUTE_UNREACHABLE, findings_subject_of(&ref),
                           "it gets no requests: host %s does not lead to its namespace",
                           hosts->v[0]);
    }
}

/* --- namespaces --- */

static void on_route(void *user, const struct model_ref *ref, struct str value)
{
    struct job *j = user;
    struct model_resource *r = admin_lookup_decode(ref->kind, value);
    if (r == NULL)
        return;
    vec_push(j, r);
    note_services(j, &r->route);
    check_reachable(j, r);
}

static void on_namespace(void *user, const struct model_ref *ref, struct str value)
{
    struct job *j = user;
    struct model_resource *ns = admin_lookup_decode(ref->kind, value);
    if (ns == NULL)
        return;
    j->used_services = json_object();
    j->guarded = json_object();
    j->schemas = json_object();
    j->may_choose = false;
    node_gather_each_in(j->read, MODEL_MODULE, ref->name, note_module, j);
    note_option_services(j, module_uses_of(ns));
    policies_each_reference(ns->namespace.policies, note_service, j);
    node_gather_each_in(j->read, MODEL_ROUTE, ref->name, on_route, j);
    node_gather_each_in(j->read, MODEL_SERVICE, ref->name, on_service, j);
    struct gap_scope scope = {
        .ns = &ns->namespace, .read = j->read, .server = j->server, .claims = j->claims};
    for (size_t i = 0; i < j->n; i++)
        vec_push(&scope, ((struct gap_scope_route){&j->v[i]->route, .inputs = GAP_SCOPE_ALL}));
    json_t *with_gaps = gap_checks_namespace(&scope, ns, j->findings);
    check_guards(j, &scope, with_gaps);
    json_decref(with_gaps);
    shadow_check_run(gap_scope_samples(&scope),
                     host_checks_exact_hosts(j->hosts, ns->namespace.name), j->findings);
    gap_scope_finish(&scope);
    chain_checks_run(j->read, j->node, j->v, j->n, j->findings);
    for (size_t i = 0; i < j->n; i++)
        model_destroy(j->v[i]);
    vec_finish(j);
    json_decref(j->schemas);
    json_decref(j->used_services);
    json_decref(j->guarded);
    model_destroy(ns);
}

void config_checks_run(struct store_read *read, const json_t *args, const struct admin_options *o,
                       struct findings *f)
{
    struct job j = {.read = read,
                    .node = o->node,
                    .series = o->node != NULL ? named_series_open(o->node) : NULL,
                    .findings = f,
                    .hosts = host_checks_create(read, o->default_namespace),
                    .server = o->server,
                    .claims = gap_claims_of_store(read, json_object_get(args, "roles")),
                    .guards.read = read};
    host_checks_run(j.hosts, args, f);
    node_gather_each(read, args, MODEL_NAMESPACE, on_namespace, &j);
    route_guards_finish(&j.guards);
    host_checks_destroy(j.hosts);
    named_series_close(j.series);
    json_decref(j.claims);
}
