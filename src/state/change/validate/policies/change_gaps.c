/* The scans add no guards: a warning must not make changes conflict. */
#include "state/change/validate/policies/change_gaps.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/model_listener.h"
#include "config/model/roles.h"
#include "config/model/services/service_url.h"
#include "config/routing/guard_claim.h"
#include "config/routing/guard_rewrite.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/gaps/gap_claims.h"
#include "state/change/gaps/gap_target.h"
#include "state/change/gaps/guard_gaps.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/validation_cache.h"

enum {
    WARNINGS_MAX = 10,
    DOMAINS_MAX = 64,
    ROUTES_MAX = 256,
    TERM_ROUTES_MAX = 64,
    CLAIMS_MAX = 16,
    PATH_SIZE = 256
};

struct check {
    const struct change_hosts_request *request;
    struct validation_cache *facts;
    struct route_index *index;
    const struct change_server *server;
    json_t *claims; /* NULL until read_claims() */
    size_t warnings;

    /* Of the current namespace: */
    struct str ns;
    struct gap_scope scope;
    json_t
        *seen; /* the keys of the stored routes in the scope, and the terms that were looked up */
    bool has_all_domains;
    bool has_guards; /* a route in the scope is a guard */
    unsigned inputs; /* those of its routes that the request changes */
    size_t budget;   /* of the running scan */
    bool is_narrow;  /* the scope takes only the routes that concern its first one */
    bool needs_all;  /* one of those has a relation to it that other routes can affect */

    const char *path; /* of the current resource */
};

/* The parts of one namespace. */
struct group {
    struct str ns;
    const struct change_part *const *v;
    size_t n;
};

static void add_gap(struct change_result *result, const char *path, const char *text,
                    const struct guard_gaps_finding *f)
{
    model_problems_add(&result->warnings, path, "%s", text);
    if (result->gaps == NULL)
        result->gaps = json_array();
    json_push(result->gaps, json_pack("{s:o, s:o}", "warning", json_text_string(str_of(text)),
                                      "routes", guard_gaps_routes(f)));
}

static bool warn(struct check *c, const struct guard_gaps_finding *f)
{
    struct model_problems *warnings = &c->request->result->warnings;
    const char *base = f->path != NULL ? f->path : c->path;
    char label[MODEL_LABEL_SIZE];
    char path[PATH_SIZE];
    model_ref_label(&f->subject, label);
    (void)snprintf(path, sizeof(path), "%s%s%s", base, base[0] != '\0' ? "." : "", f->field);
    char *text = mem_printf("%s: %s: %s", label, f->field, f->text);
    if (c->warnings < WARNINGS_MAX)
        add_gap(c->request->result, path, text, f);
    else if (c->warnings == WARNINGS_MAX)
        model_problems_add(warnings, "", "there are more guard gaps; see dgate doctor");
    free(text);
    return ++c->warnings <= WARNINGS_MAX;
}

static bool on_gap(void *user, const struct guard_gaps_finding *f)
{
    struct check *c = user;
    c->request->result->has_guard_gap = true;
    return warn(c, f);
}

/* A restored route was accepted before, and a translator cannot follow the advice. */
static bool on_closed(void *user, const struct guard_gaps_finding *f)
{
    struct check *c = user;
    const struct change_part *part = change_view_entry(c->request->view, &f->subject);
    if (part->resource->was_stored ||
        (part->ref.kind == MODEL_ROUTE && guard_claim_is_provided(&part->resource->route)))
        return true;
    change_check_problem(&c->request->result->problems, part->path, f->field, "%s: %s",
                         part->label.p, f->text);
    return c->request->result->problems.n < WARNINGS_MAX;
}

static void scan(struct check *c, enum model_kind kind, struct str ns, size_t budget,
                 store_each_fn fn)
{
    const struct model_ref all = {.kind = kind, .ns = ns};
    c->budget = budget;
    stored_resource_each(change_view_read(c->request->view), &all, fn, c);
}

/* Returns false for a stored resource that the request replaces or deletes. */
static bool stays(const struct check *c, struct str key, struct model_ref *ret)
{
    return model_key_parse(key, ret) && change_view_entry(c->request->view, ret) == NULL;
}

/* --- the scope --- */

static bool on_domain(void *user, struct str key, struct str value)
{
    struct check *c = user;
    struct model_ref ref;
    if (stays(c, key, &ref))
        gap_scope_add_stored_domain(&c->scope, ref.name, store_value_json(value));
    return --c->budget > 0;
}

static const struct model_resource *find_decoded(void *user, const struct model_ref *ref)
{
    const struct check *c = user;
    const struct change_part *part = change_view_entry(c->request->view, ref);
    const struct model_resource *service = NULL;
    struct str value = {0};
    struct buf key;
    if (part != NULL)
        return part->resource;
    buf_init(&key, STORE_KEY_MAX);
    if (ref->kind == MODEL_SERVICE && model_key(&key, ref) &&
        store_get(c->scope.read, STORE_RESOURCES, buf_str(&key), &value))
        service = validation_cache_service(c->facts, buf_str(&key), value);
    buf_finish(&key);
    return service;
}

static bool is_new(const struct check *c, struct str key)
{
    return json_object_getn(c->seen, key.p, key.len) == NULL &&
           json_object_setn_new_nocheck(c->seen, key.p, key.len, json_true()) == 0;
}

static void add_route(struct check *c, struct gap_scope_route r)
{
    vec_push(&c->scope, r);
    c->has_guards |= gap_scope_terms(&c->scope, c->scope.n - 1).is_guard;
}

enum relation {
    UNRELATED,
    OVERLAPS, /* only routes that also overlap the written one can rank between the two */
    ENTANGLED /* through a rewrite, which any route may block */
};

static bool may_reach_denied(const struct check *c, const struct model_route *route,
                             const struct model_route *other)
{
    return guard_rewrite_is_denial(other) &&
           guard_rewrite_is_used((struct guard_settings){route, c->scope.ns});
}

static enum relation relation_to_written(struct check *c, struct gap_terms_route other)
{
    const struct gap_terms_route written = c->scope.v[0].terms;
    struct route_target targets[2];
    const bool shares_target = (written.is_guard || other.is_guard) &&
                               gap_target_shared(&c->scope, written.model, other.model, targets);
    const bool shares_host =
        model_listener_hosts_overlap(&written.model->match.hosts, &other.model->match.hosts);
    if (shares_target && (other.has_identity || (shares_host && gap_target_may_meet(targets))))
        return ENTANGLED;
    if (shares_host && (may_reach_denied(c, written.model, other.model) ||
                        may_reach_denied(c, other.model, written.model)))
        return ENTANGLED;
    return shares_host && gap_terms_may_overlap(written.model, other.model) ? OVERLAPS : UNRELATED;
}

/* Decides by the cache alone, which saves most reads of the store. */
static bool is_left_out(struct check *c, struct str key)
{
    const struct validation_cache_route *cached =
        c->is_narrow ? validation_cache_peek_route(c->facts, key) : NULL;
    return cached != NULL && (!str_eq(str_of(cached->route->ns), c->ns) ||
                              relation_to_written(c, cached->terms) == UNRELATED);
}

static void add_stored(struct check *c, struct str key, struct str value)
{
    struct model_ref ref;
    if (!stays(c, key, &ref) || !str_eq(ref.ns, c->ns) || !is_new(c, key))
        return;
    const struct validation_cache_route *stored = validation_cache_route(c->facts, key, value);
    if (stored == NULL)
        return;
    const enum relation relation = c->is_narrow ? relation_to_written(c, stored->terms) : OVERLAPS;
    c->needs_all |= relation == ENTANGLED;
    if (relation == OVERLAPS) {
        add_route(c, (struct gap_scope_route){stored->route, c->inputs, "", stored->terms});
        c->budget--;
    }
}

/* An unrelated route uses up the budget too. */
static bool on_route(void *user, struct str key, struct str value)
{
    struct check *c = user;
    const size_t before = c->budget;
    if (!is_left_out(c, key))
        add_stored(c, key, value);
    if (c->is_narrow)
        c->budget = before - 1;
    return c->budget > 0 && !c->needs_all;
}

static void on_term(void *user, uint32_t term)
{
    struct check *c = user;
    struct route_index_keys keys = {0};
    struct str value = {0};
    if (c->budget == 0 || c->needs_all ||
        !is_new(c, (struct str){(const char *)&term, sizeof(term)}))
        return;
    route_index_sample(c->index, c->scope.read, term, TERM_ROUTES_MAX, &keys);
    for (size_t i = 0; i < keys.n && c->budget > 0 && !c->needs_all; i++) {
        if (!is_left_out(c, keys.v[i]) &&
            store_get(c->scope.read, STORE_RESOURCES, keys.v[i], &value))
            add_stored(c, keys.v[i], value);
    }
    vec_finish(&keys);
}

static void add_users(struct check *c, enum model_kind kind, struct str name)
{
    struct route_index_terms terms = {0};
    c->needs_all = c->is_narrow;
    route_index_add_users(&terms, c->ns, kind, name);
    on_term(c, terms.v[0]);
    vec_finish(&terms);
}

/* The scope begins with the n routes of the request. */
static void add_near(struct check *c, size_t n, bool only_guards)
{
    for (size_t i = 0; i < n && c->budget > 0; i++) {
        const struct model_route *route = c->scope.v[i].model;
        if ((c->scope.v[i].inputs & GAP_SCOPE_RESOURCE) == 0)
            continue;
        struct gap_terms_route r = gap_scope_classify(&c->scope, i);
        r.is_guard = only_guards;
        gap_terms_each_near(r, on_term, c);
        if (!only_guards && r.has_identity)
            add_users(c, MODEL_SERVICE, str_of(route->service));
        const bool may_skip =
            only_guards && route->service[0] == '\0' && json_object_size(route->policies) > 0;
        for (size_t k = 0; may_skip && k < route->modules.n; k++)
            add_users(c, MODEL_MODULE, str_of(route->modules.v[k]));
    }
}

/* Reads the claims of the request, and a sample of the stored ones, once. */
static void read_claims(struct check *c)
{
    struct route_index_keys keys = {0};
    if (c->claims != NULL)
        return;
    c->scope.claims = c->claims = json_object();
    for (size_t i = 0; i < c->request->n; i++) {
        if (change_part_is(&c->request->parts[i], CHANGE_PUT, MODEL_ROUTE))
            gap_claims_add(&c->scope, &c->request->parts[i].resource->route);
    }
    route_index_sample(c->index, c->scope.read, GAP_TERMS_CLAIMS, CLAIMS_MAX, &keys);
    for (size_t i = 0; i < keys.n; i++) {
        struct model_ref ref;
        struct str value = {0};
        if (!stays(c, keys.v[i], &ref) || !roles_allow(c->request->roles, &ref, ROLES_READ) ||
            !store_get(c->scope.read, STORE_RESOURCES, keys.v[i], &value))
            continue;
        const struct validation_cache_route *stored =
            validation_cache_route(c->facts, keys.v[i], value);
        if (stored != NULL)
            gap_claims_add(&c->scope, stored->route);
    }
    vec_finish(&keys);
}

/* Returns true for a service whose endpoints can open a gap in its routes. */
/* Returns true if a has a URL with a path that b lacks. */
static bool has_other_path(const struct model_service *a, const struct model_service *b)
{
    char key[SERVICE_URL_ENDPOINT_SIZE];
    for (size_t i = 0; route_target_url(a, i) != NULL; i++) {
        const char *url = route_target_url(a, i);
        if (service_url_endpoint(str_of(url), key).len > 0 && !model_strings_has(&b->urls, url) &&
            !model_strings_has(&b->upstream.backup_urls, url))
            return true;
    }
    return false;
}

/* The path of a URL changes what its routes reach, as a rewrite does. */
static bool moves_paths(const struct change_part *part)
{
    return change_part_is(part, CHANGE_PUT, MODEL_SERVICE) && part->before != NULL &&
           (has_other_path(&part->resource->service, &part->before->service) ||
            has_other_path(&part->before->service, &part->resource->service));
}

static bool is_sensitive_service(struct check *c, const struct change_part *part)
{
    if (!change_part_is(part, CHANGE_PUT, MODEL_SERVICE) || part->before == NULL)
        return false;
    read_claims(c);
    return moves_paths(part) || gap_claims_are_foreign(&c->scope, &part->resource->service);
}

/* A write with no guard near it reads no stored route. */
static void add_routes(struct check *c, const struct group *g, bool may_narrow)
{
    c->has_guards = false;
    c->needs_all = false;
    c->scope.n = 0;
    c->seen = json_object();
    for (size_t i = 0; i < g->n; i++) {
        const struct change_part *part = g->v[i];
        const unsigned own = change_hosts_is_written(c->request, part) ? GAP_SCOPE_RESOURCE : 0;
        if (change_part_is(part, CHANGE_PUT, MODEL_ROUTE))
            add_route(c, (struct gap_scope_route){&part->resource->route, c->inputs | own,
                                                  .path = part->path});
    }
    const size_t n = c->scope.n;
    c->is_narrow = may_narrow && n == 1 && c->inputs == 0;
    c->budget = ROUTES_MAX + n;
    add_near(c, n, true);
    if (c->has_guards)
        add_near(c, n, false);
    for (size_t i = 0; (c->inputs & GAP_SCOPE_SERVICE) != 0 && i < g->n; i++) {
        if (is_sensitive_service(c, g->v[i]))
            add_users(c, MODEL_SERVICE, g->v[i]->ref.name);
    }
    /* The terms lead from a route without hosts to none with hosts. */
    if (c->inputs != 0 || c->has_guards)
        scan(c, MODEL_ROUTE, g->ns, c->inputs != 0 ? ROUTES_MAX : TERM_ROUTES_MAX / 2, on_route);
    json_decref(c->seen);
}

/* --- namespaces --- */

static bool has_client_ca(const struct model_resource *domain)
{
    return domain != NULL && domain->domain.client_ca[0] != '\0';
}

static bool removes_module(const struct change_part *ns)
{
    for (size_t i = 0; ns->before != NULL && i < ns->before->namespace.modules.n; i++) {
        if (!model_strings_has(&ns->resource->namespace.modules,
                               ns->before->namespace.modules.v[i]))
            return true;
    }
    return false;
}

/* Returns the inputs of routes that a written part changes. */
static unsigned inputs_of(const struct change_part *part)
{
    if (change_part_is(part, CHANGE_PUT, MODEL_NAMESPACE)) {
        const json_t *after = part->resource->namespace.policies;
        const json_t *before = part->before != NULL ? part->before->namespace.policies : NULL;
        const bool has_any = json_object_size(before) + json_object_size(after) > 0;
        const bool is_changed = has_any && json_equal(before, after) == 0;
        return is_changed || removes_module(part) ? GAP_SCOPE_NAMESPACE : 0;
    }
    if (part->ref.kind == MODEL_DOMAIN)
        return GAP_SCOPE_DOMAINS;
    return part->ref.kind == MODEL_ROUTE && part->command == CHANGE_PUT ? GAP_SCOPE_RESOURCE : 0;
}

static void reject_mistake(const struct check *c, const char *path, const char *label,
                           const struct known_mistake *m)
{
    change_check_problem(&c->request->result->problems, path, m->field, "%s: %s", label, m->text);
}

/* The scope begins with a sample of the domains, which may lack the one with a client CA. */
static bool has_mistake(struct check *c, const struct model_route *route, struct known_mistake *m)
{
    if (guard_claim_is_provided(route) || !guard_gaps_find_mistake(&c->scope, route, m))
        return false;
    if (!m->unless_certificate || c->has_all_domains)
        return true;
    c->has_all_domains = true;
    scan(c, MODEL_DOMAIN, c->ns, SIZE_MAX, on_domain);
    return guard_gaps_find_mistake(&c->scope, route, m);
}

/* Rejects a written route with a mistake, and a namespace that gives a route one. ns may be NULL. */
static void reject_mistakes_of_routes(struct check *c, const struct change_part *ns)
{
    const struct model_namespace *before =
        ns != NULL && ns->before != NULL ? &ns->before->namespace : NULL;
    for (size_t i = 0; i < c->scope.n && c->request->result->problems.n < WARNINGS_MAX; i++) {
        const struct model_route *route = c->scope.v[i].model;
        const struct model_ref ref = {
            .kind = MODEL_ROUTE, .ns = c->ns, .name = str_of(route->name)};
        char label[MODEL_LABEL_SIZE];
        struct known_mistake m;
        struct known_mistake old;
        const struct change_part *part = (c->scope.v[i].inputs & GAP_SCOPE_RESOURCE) != 0
                                             ? change_view_entry(c->request->view, &ref)
                                             : NULL;
        const bool is_written = part != NULL && change_part_is_new(part, CHANGE_FROM_STORE);
        if ((!is_written && ns == NULL) || !has_mistake(c, route, &m))
            continue;
        model_ref_label(&ref, label);
        if (is_written)
            reject_mistake(c, part->path, label, &m);
        else if (!known_mistakes_of_route((struct guard_settings){route, before}, &old))
            reject_mistake(c, ns->path, label, &m);
    }
}

static void warn_of_routes(struct check *c)
{
    if (c->request->is_config || c->warnings > WARNINGS_MAX || c->request->result->problems.n > 0)
        return;
    for (size_t i = 0; i < c->scope.n; i++) { /* the sample may lack the namespace's own */
        read_claims(c);
        gap_claims_add(&c->scope, c->scope.v[i].model);
    }
    guard_gaps_check_routes(&c->scope, on_gap, c);
}

static void check_group(struct check *c, const struct group *g)
{
    unsigned inputs = 0;
    bool had_client_ca = false;
    const struct change_part *new_namespace = NULL;
    c->has_all_domains = false;
    c->ns = g->ns;
    c->scope = (struct gap_scope){.read = change_view_read(c->request->view),
                                  .find_decoded = find_decoded,
                                  .user = c,
                                  .claims = c->claims,
                                  .server = *c->server};
    for (size_t i = 0; i < g->n; i++) {
        const struct change_part *part = g->v[i];
        if (change_hosts_is_written(c->request, part))
            inputs |= is_sensitive_service(c, part) ? GAP_SCOPE_SERVICE : inputs_of(part);
        if (change_part_is(part, CHANGE_PUT, MODEL_NAMESPACE) &&
            change_part_is_new(part, CHANGE_FROM_STORE))
            new_namespace = part;
        had_client_ca |= part->ref.kind == MODEL_DOMAIN && has_client_ca(part->before);
        if (change_part_is(part, CHANGE_PUT, MODEL_DOMAIN))
            gap_scope_add_domain(&c->scope, &part->resource->domain);
    }
    struct model_resource *stored = NULL;
    if (inputs != 0) {
        const struct model_resource *ns = change_view_find(
            c->request->view, &(struct model_ref){.kind = MODEL_NAMESPACE, .name = g->ns}, &stored);
        c->scope.ns = ns != NULL ? &ns->namespace : NULL;
        scan(c, MODEL_DOMAIN, g->ns, DOMAINS_MAX, on_domain);
        c->inputs = inputs & (GAP_SCOPE_NAMESPACE | GAP_SCOPE_SERVICE);
        if (had_client_ca || c->scope.mtls_domain[0] != '\0')
            c->inputs |= inputs & GAP_SCOPE_DOMAINS;
        add_routes(c, g, true);
        if (c->needs_all)
            add_routes(c, g, false);
        guard_gaps_check_written(&c->scope, on_closed, c);
        for (size_t i = 0; i < g->n && c->request->result->problems.n == 0; i++) {
            if (change_hosts_is_written(c->request, g->v[i]) && moves_paths(g->v[i]))
                guard_gaps_check_service(&c->scope, g->v[i]->resource->service.name, on_closed, c);
        }
        reject_mistakes_of_routes(c, new_namespace);
        warn_of_routes(c);
    }
    gap_scope_finish(&c->scope);
    model_destroy(stored);
}

/* --- other resources --- */

static void check_resource(struct check *c, const struct change_part *part)
{
    struct known_mistake m;
    c->path = part->path;
    if (!change_part_is_new(part, CHANGE_FROM_STORE))
        guard_gaps_check_resource(part->resource, on_gap, c);
    else if (known_mistakes_of_resource(part->resource, &m))
        reject_mistake(c, part->path, part->label.p, &m);
}

static struct str namespace_of(const struct change_part *part)
{
    return part->ref.kind == MODEL_NAMESPACE ? part->ref.name : part->ref.ns;
}

static int compare(const void *a, const void *b)
{
    const struct change_part *x = *(const struct change_part *const *)a;
    const struct change_part *y = *(const struct change_part *const *)b;
    const int order = str_cmp(namespace_of(x), namespace_of(y));
    return order != 0 ? order : (x > y) - (x < y);
}

void change_gaps_check(const struct change_hosts_request *r, struct validation_cache *facts,
                       struct route_index *routes, const struct change_server *server)
{
    struct check c = {.request = r, .facts = facts, .index = routes, .server = server, .path = ""};
    struct {
        VEC_OF(const struct change_part *);
    } parts = {0};
    if (r->is_restore)
        return;
    for (size_t i = 0; i < r->n; i++) {
        const struct change_part *part = &r->parts[i];
        const enum model_kind kind = part->ref.kind;
        if (part->command == CHANGE_PUT && change_hosts_is_written(r, part))
            check_resource(&c, part);
        if (kind == MODEL_NAMESPACE || kind == MODEL_DOMAIN || kind == MODEL_ROUTE ||
            kind == MODEL_SERVICE)
            vec_push(&parts, part);
    }
    if (parts.n > 1)
        qsort((void *)parts.v, parts.n, sizeof(*parts.v), compare);
    for (size_t i = 0; i < parts.n;) {
        struct group g = {namespace_of(parts.v[i]), &parts.v[i], 0};
        for (; i < parts.n && str_eq(namespace_of(parts.v[i]), g.ns); i++)
            g.n++;
        check_group(&c, &g);
    }
    json_decref(c.claims);
    vec_finish(&parts);
}
