#include "state/change/gaps/gap_scope.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/model/modules/module_middleware.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/fallback_route.h"
#include "config/model/services/service_url.h"
#include "config/routing/route_target.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum { PAIRS_MAX = 200000, NEIGHBORS_MIN = 16 };

void gap_scope_finish(struct gap_scope *s)
{
    mtls_hosts_finish(&s->hosts);
    json_decref(s->facts);
    for (size_t i = 0; i < s->fallbacks.n; i++)
        model_destroy(s->fallbacks.v[i]);
    vec_finish(&s->fallbacks);
    json_decref(s->fallbacks.positions);
    route_samples_finish(&s->samples);
    vec_finish(&s->guards);
    vec_finish(s);
}

/* --- domains --- */

static void add_domain(struct gap_scope *s, struct str name, bool requires_certificate)
{
    char *slot = requires_certificate ? s->mtls_domain : s->open_domain;
    if (slot[0] == '\0')
        (void)snprintf(slot, sizeof(s->mtls_domain), "%.*s", STR_ARG(name));
}

void gap_scope_add_domain(struct gap_scope *s, const struct model_domain *d)
{
    const bool is_required =
        d->client_ca[0] != '\0' && d->client_cert == MODEL_CLIENT_CERT_REQUIRED;
    add_domain(s, str_of(d->name), is_required);
    mtls_hosts_add(&s->hosts, (struct mtls_hosts_domain){.patterns = &d->patterns,
                                                         .is_required = is_required});
}

void gap_scope_add_stored_domain(struct gap_scope *s, struct str name, struct str text)
{
    add_domain(s, name, mtls_hosts_add_stored(&s->hosts, text));
}

/* --- services and modules --- */

/* r is NULL if the resource does not exist. Returns a new value. */
typedef json_t *(*describe_fn)(const struct model_resource *r, struct str name);

static struct model_resource *read_stored(const struct gap_scope *s, const struct model_ref *ref)
{
    struct str value = {0};
    struct err e;
    if (!stored_resource_get(s->read, ref, &value))
        return NULL;
    return model_decode_stored(ref->kind, store_value_json(value), &e);
}

static json_t *facts_of(struct gap_scope *s, const struct model_ref *ref, describe_fn describe)
{
    struct buf key;
    if (s->facts == NULL)
        s->facts = json_object();
    buf_init(&key, STORE_KEY_MAX);
    const bool is_valid = model_key(&key, ref);
    json_t *facts = is_valid ? json_object_getn(s->facts, buf_str(&key).p, key.len) : NULL;
    if (is_valid && facts == NULL) {
        const struct model_resource *known =
            s->find_decoded != NULL ? s->find_decoded(s->user, ref) : NULL;
        struct model_resource *stored = known == NULL ? read_stored(s, ref) : NULL;
        facts = describe(known != NULL ? known : stored, ref->name);
        (void)json_object_setn_new_nocheck(s->facts, buf_str(&key).p, key.len, facts);
        model_destroy(stored);
    }
    buf_finish(&key);
    return facts;
}

static json_t *describe_service(const struct model_resource *r, struct str name)
{
    json_t *endpoints = json_object();
    for (size_t i = 0; r != NULL && route_target_url(&r->service, i) != NULL; i++) {
        char key[SERVICE_URL_ENDPOINT_SIZE];
        const struct str base = service_url_endpoint(str_of(route_target_url(&r->service, i)), key);
        (void)json_object_set_new_nocheck(endpoints, key, json_text_string(base));
    }
    if (json_object_size(endpoints) == 0)
        (void)json_object_setn_new_nocheck(endpoints, name.p, name.len, json_string(""));
    return endpoints;
}

json_t *gap_scope_service_endpoints(struct gap_scope *s, const struct model_ref *service)
{
    return facts_of(s, service, describe_service);
}

json_t *gap_scope_endpoints(struct gap_scope *s, const char *ns, const char *service)
{
    const struct model_ref ref = {.kind = MODEL_SERVICE, .ns = str_of(ns), .name = str_of(service)};
    if (ref.name.len == 0)
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(s->recent); i++) {
        if (strcmp(s->recent[i].service, service) == 0)
            return s->recent[i].endpoints;
    }
    if (ref.name.len > MODEL_NAME_MAX)
        return facts_of(s, &ref, describe_service);
    s->recent[1] = s->recent[0];
    memcpy(s->recent[0].service, service, ref.name.len + 1);
    s->recent[0].endpoints = facts_of(s, &ref, describe_service);
    return s->recent[0].endpoints;
}

/* Finds an assignment such as request.service = "b". Libraries assign to this.service. */
static bool assigns_service(const char *js)
{
    for (const char *at = js; (at = strstr(at, ".service")) != NULL; at++) {
        const char *next = at + strlen(".service");
        next += strspn(next, " ");
        if (next[0] == '=' && next[1] != '=' &&
            !str_ends((struct str){js, (size_t)(at - js)}, STR("this")))
            return true;
    }
    return false;
}

static bool has_assets(const struct model_module *m)
{
    for (void *it = json_object_iter(m->bindings); it != NULL;
         it = json_object_iter_next(m->bindings, it)) {
        if (json_object_get(json_object_iter_value(it), "assets") != NULL)
            return true;
    }
    return false;
}

static json_t *describe_module(const struct model_resource *r, struct str name)
{
    const json_t *compiled = r != NULL ? r->module.compiled : NULL;
    const char *js = json_get_string(compiled, "js");
    json_t *handlers = json_object_get(compiled, "handlers");
    (void)name;
    if (r == NULL || js == NULL)
        return json_integer(0);
    if (r->module.is_worker) /* one with assets runs before the folder */
        return json_integer(GAP_SCOPE_WORKER | (has_assets(&r->module) ? 0 : GAP_SCOPE_PROGRAM));
    /* Without a list of handlers, only a run shows what the module is. */
    const bool is_program = !module_middleware_is_used(&r->module) &&
                            (handlers == NULL || json_text_has_name(handlers, STR("fetch")));
    const bool has_handler = json_text_has_name(handlers, STR("requestHandler"));
    const unsigned known = is_program || has_handler ? GAP_SCOPE_RESPONDS : 0;
    return json_integer((handlers != NULL ? known : 0) | (is_program ? GAP_SCOPE_PROGRAM : 0) |
                        (assigns_service(js) ? GAP_SCOPE_CHOOSES_SERVICE : 0));
}

unsigned gap_scope_module(struct gap_scope *s, const char *ns, const char *name)
{
    const struct model_ref ref = {.kind = MODEL_MODULE, .ns = str_of(ns), .name = str_of(name)};
    return (unsigned)json_integer_value(facts_of(s, &ref, describe_module));
}

/* --- routes --- */

static const struct model_resource *find_fallback(struct gap_scope *s, const struct model_ref *ref)
{
    const struct model_resource *known =
        s->find_decoded != NULL ? s->find_decoded(s->user, ref) : NULL;
    if (known != NULL)
        return known;
    const json_t *position = json_object_getn(s->fallbacks.positions, ref->name.p, ref->name.len);
    if (position != NULL)
        return s->fallbacks.v[json_integer_value(position)];
    if (s->fallbacks.positions == NULL)
        s->fallbacks.positions = json_object();
    (void)json_object_setn_new_nocheck(s->fallbacks.positions, ref->name.p, ref->name.len,
                                       json_integer((json_int_t)s->fallbacks.n));
    struct model_resource *stored = read_stored(s, ref);
    vec_push(&s->fallbacks, stored);
    return stored;
}

const struct model_route *gap_scope_target(struct gap_scope *s, const struct model_route *route)
{
    const struct model_ref ref = {
        .kind = MODEL_ROUTE, .ns = str_of(route->ns), .name = fallback_route_name(route)};
    if (ref.name.len == 0 || backends_has_service(route))
        return route;
    for (size_t i = 0; i < route->modules.n; i++) {
        if ((gap_scope_module(s, route->ns, route->modules.v[i]) &
             (GAP_SCOPE_RESPONDS | GAP_SCOPE_PROGRAM | GAP_SCOPE_WORKER)) != 0)
            return route;
    }
    const struct model_resource *fallback = find_fallback(s, &ref);
    return fallback != NULL ? &fallback->route : route;
}

struct gap_terms_route gap_scope_terms(struct gap_scope *s, size_t index)
{
    if (s->v[index].terms.model == NULL)
        s->v[index].terms = gap_terms_classify(s->v[index].model);
    return s->v[index].terms;
}

static bool has_path(json_t *endpoints)
{
    void *it = json_object_iter(endpoints);
    while (it != NULL && json_string_length(json_object_iter_value(it)) == 0)
        it = json_object_iter_next(endpoints, it);
    return it != NULL;
}

struct gap_terms_route gap_scope_classify(struct gap_scope *s, size_t index)
{
    struct gap_terms_route r = gap_scope_terms(s, index);
    const struct model_route *route = r.model;
    if (s->is_exhaustive)
        return (struct gap_terms_route){route, .is_guard = r.is_guard};
    const struct guard_settings target = {gap_scope_target(s, route), s->ns};
    r.is_host_wide |=
        guard_settings_section((struct guard_settings){route, s->ns}, "rewrite") != NULL;
    for (size_t i = 0; !r.is_host_wide && i < route_target_entry_count(target.route); i++)
        r.is_host_wide =
            has_path(gap_scope_endpoints(s, route->ns, route_target_entry(target, i).service));
    return r;
}

struct route_samples *gap_scope_samples(struct gap_scope *s)
{
    if (s->samples.routes == NULL) {
        route_samples_init(&s->samples, s->n);
        for (size_t i = 0; i < s->n; i++)
            route_samples_add(&s->samples, s->v[i].model);
        route_samples_add_guards(&s->samples);
    }
    return &s->samples;
}

struct lookup {
    struct gap_scope *scope;
    size_t index;
    size_t left;
    struct gap_scope_indexes found;
};

static void add_posting(void *user, uint32_t term)
{
    const struct lookup *l = user;
    vec_push(&l->scope->guards, ((struct gap_scope_posting){term, (uint32_t)l->index}));
}

static int compare_postings(const void *left, const void *right)
{
    const struct gap_scope_posting *a = left;
    const struct gap_scope_posting *b = right;
    return a->term != b->term ? (a->term > b->term) - (a->term < b->term)
                              : (a->route > b->route) - (a->route < b->route);
}

static void index_guards(struct gap_scope *s)
{
    for (struct lookup l = {.scope = s}; l.index < s->n; l.index++) {
        if (!gap_scope_terms(s, l.index).is_guard)
            continue;
        s->guards.has_changed |= gap_scope_is_changed(s, l.index);
        gap_terms_each_own(gap_scope_classify(s, l.index), add_posting, &l);
    }
    if (s->guards.n > 0)
        qsort(s->guards.v, s->guards.n, sizeof(s->guards.v[0]), compare_postings);
    s->guards.is_built = true;
}

static void collect(void *user, uint32_t term)
{
    struct lookup *l = user;
    const struct gap_scope *s = l->scope;
    size_t at = 0;
    for (size_t end = s->guards.n; at < end;) {
        const size_t middle = at + (end - at) / 2;
        if (s->guards.v[middle].term < term)
            at = middle + 1;
        else
            end = middle;
    }
    for (; at < s->guards.n && s->guards.v[at].term == term && l->left > 0; at++, l->left--) {
        const size_t other = s->guards.v[at].route;
        bool is_new = other != l->index &&
                      (gap_scope_is_changed(s, other) || gap_scope_is_changed(s, l->index));
        for (size_t i = 0; is_new && !s->is_exhaustive && i < l->found.n; i++)
            is_new = l->found.v[i] != other;
        if (is_new)
            vec_push(&l->found, other);
    }
}

struct gap_scope_indexes gap_scope_guards_near(struct gap_scope *s, size_t index)
{
    struct lookup l = {.scope = s,
                       .index = index,
                       .left = s->is_exhaustive ? SIZE_MAX : NEIGHBORS_MIN + PAIRS_MAX / s->n};
    if (!s->guards.is_built)
        index_guards(s);
    if (s->guards.n > 0 && (s->guards.has_changed || gap_scope_is_changed(s, index))) {
        struct gap_terms_route r = gap_scope_classify(s, index);
        r.is_guard = true;
        gap_terms_each_near(r, collect, &l);
    }
    return l.found;
}
