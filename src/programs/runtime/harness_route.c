#include "programs/runtime/harness_route.h"

#include <stdlib.h>

#include "config/model/fields/fields.h"
#include "config/model/policies/policies.h"
#include "config/routing/known_mistakes.h"
#include "config/routing/router.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_segment.h"
#include "http/client/http_client.h"
#include "programs/runtime/compiler_client.h"
#include "programs/runtime/harness_countries.h"
#include "programs/runtime/harness_jwks.h"
#include "programs/runtime/server_mode.h"
#include "proxy/catalog/catalog.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policies/policy_table.h"
#include "proxy/request/pipeline/proxy.h"
#include "proxy/setup/http_setup.h"
#include "state/change/validate/modules/change_chain.h"

static const char ROUTE_NAME[] = "route";
static const char SERVICE_NAME[] = "service";

struct exchanges {
    VEC_OF(struct exchange *);
};

struct failure {
    const struct exchange *x;
    char *reason;
};

struct harness_route {
    struct harness *harness;
    struct catalog *catalog;
    struct proxy *proxy;
    struct http_client *memory;  /* NULL: upstreams are real */
    struct http_client by_host;  /* selects memory or the real client */
    struct harness_jwks *jwks;   /* NULL without is_gateway */
    struct exchanges requests;   /* client exchanges */
    struct exchanges upstreams;  /* active in-memory upstream exchanges */
    struct exchanges unreported; /* those that harness_route_next_upstream() has not yet returned */
    struct {
        VEC_OF(struct failure);
    } failures;                /* of unreleased requests */
    bool silent;               /* failures are not logged */
    struct exchange_peer peer; /* of the last request; it selects among the targets */
    struct {
        VEC_OF(struct harness_route *);
    } targets; /* of ctx.fetchRoute() */
};

static void warn_of(const char *prefix, const char *name)
{
    log_warn("modules", "route() ignores %s%s, which needs a server; test it with gateway()",
             prefix, name);
}

/* A harness has no ports, and usually no shared memory for counts. */
static void warn_of_ignored(const struct model_resource *r)
{
    const bool is_route = r->kind == MODEL_ROUTE;
    for (const struct fields_field *f = NULL;
         fields_next(r->kind, FIELDS_LIMITS | FIELDS_EJECTS, &f);) {
        if (!fields_is_empty(f, r))
            warn_of(is_route ? "" : "service.", f->name);
    }
    if (!is_route)
        return;
    if (r->route.listeners.n > 0)
        warn_of("", "listeners");
    const struct policies_table table = policies_fields();
    for (size_t i = 0; i < table.n; i++) {
        const struct policies_field *f = &table.v[i];
        if (f->needs_server && json_is_object(policies_value_at(r->route.policies, f->path)))
            warn_of("policies.", f->path);
    }
}

static struct model_resource *decode_resource(const struct harness *s, enum model_kind kind,
                                              const json_t *fields, const char *name, json_t *more,
                                              struct model_problems *problems)
{
    json_t *all = json_is_object(fields) ? json_deep_copy(fields) : json_object();
    if (json_object_get(all, "name") == NULL)
        json_put(all, "name", json_string(name));
    (void)json_object_update_new(all, more);
    struct model_resource *r =
        model_decode(kind, all, MODEL_FROM_API, server_mode_namespace(), "", problems);
    json_decref(all);
    if (r != NULL && !s->is_gateway)
        warn_of_ignored(r);
    return r;
}

static const char *service_name(const json_t *service)
{
    const char *name = json_get_string(service, "name");
    return name != NULL ? name : SERVICE_NAME;
}

static struct model_resource *make_route(const struct harness *s, const json_t *fields,
                                         const json_t *service, const struct source_list *modules,
                                         struct model_problems *problems)
{
    json_t *names = json_array();
    for (size_t i = 0; i < modules->n; i++)
        json_push(names, json_string(modules->v[i]->name));
    json_t *more = json_pack("{s:o}", "modules", names);
    if (json_object_get(fields, "paths") == NULL)
        json_put(more, "paths", json_pack("[s]", "/**"));
    if (json_object_get(fields, "methods") == NULL)
        json_put(more, "methods", json_pack("[s]", "*"));
    if (service != NULL)
        json_put(more, "service", json_string(service_name(service)));
    return decode_resource(s, MODEL_ROUTE, fields, ROUTE_NAME, more, problems);
}

/* Checks the schemas of a policy section, as a server does. */
static bool check_policy(const struct harness *s, const struct model_resource *route,
                         struct model_problems *problems)
{
    const char *path = NULL;
    json_t *section = policies_section_with_schemas(route->route.policies, &path);
    struct err e = {.msg = "the validator is not available"};
    json_t *response = NULL;
    if (section == NULL)
        return true;
    if (s->validator != NULL) {
        json_t *request =
            json_pack("{s:b, s:i, s:O}", "jsonSchema", 1, "id", 1, "section", section);
        response = compiler_client_call(s->validator, request, &e);
    }
    const json_t *problem = json_array_get(json_object_get(response, "problems"), 0);
    const bool ok = json_get_bool(response, "ok") && problem == NULL;
    const char *at = json_get_string(problem, "path");
    const char *text = json_get_string(problem, "text");
    if (at != NULL) {
        model_problems_add(problems, at, "%s", text);
    } else if (!ok) {
        char field[POLICIES_PATH_SIZE];
        (void)snprintf(field, sizeof(field), "policies.%s", path);
        model_problems_add(problems, field, "%s", text != NULL ? text : e.msg);
    }
    json_decref(response);
    return ok;
}

struct chain_report {
    const struct source_list *modules;
    struct model_problems *problems;
    bool ok;
};

static void report_in_chain(void *user, size_t index, size_t other, enum change_chain_level level,
                            const char *text)
{
    (void)other;
    struct chain_report *r = user;
    if (level == CHANGE_CHAIN_WARNING) {
        log_warn("modules", "%s", text);
        return;
    }
    model_problems_add(r->problems, r->modules->v[index]->name, "%s", text);
    r->ok = false;
}

/* Checks the module chain, as a server does when it stores a route. */
static bool check_chain(const struct model_resource *route, const struct source_list *modules,
                        struct model_problems *problems)
{
    struct change_module *facts = mem_calloc(modules->n + 1, sizeof(facts[0]));
    const struct change_module **all = mem_calloc(modules->n + 1, sizeof(all[0]));
    struct chain_report report = {modules, problems, true};
    for (size_t i = 0; i < modules->n; i++) {
        validation_cache_read_module(modules->v[i]->compiled, &facts[i]);
        all[i] = &facts[i];
    }
    change_chain_check(&route->route, all, report_in_chain, &report);
    for (size_t i = 0; i < modules->n; i++)
        validation_cache_finish_module(&facts[i]);
    free(all);
    free(facts);
    return report.ok;
}

/* Rejects a known mistake, as a server does at the write. service may be NULL. A stored route has
 * passed that check, with the tags and policies that its description lacks. */
static bool check_mistakes(const struct model_resource *route, const struct model_resource *service,
                           struct model_problems *problems)
{
    struct known_mistake m;
    if (!known_mistakes_of_route((struct guard_settings){.route = &route->route}, &m) &&
        (service == NULL || !known_mistakes_of_resource(service, &m)))
        return true;
    model_problems_add(problems, m.field, "%s", m.text);
    return false;
}

static bool fill_catalog(struct harness_route *r, const json_t *fields, const json_t *service,
                         const struct source_list *modules, struct model_problems *problems)
{
    struct model_resource *route = make_route(r->harness, fields, service, modules, problems);
    struct model_resource *ns = decode_resource(r->harness, MODEL_NAMESPACE, NULL,
                                                server_mode_namespace(), json_object(), problems);
    struct model_resource *s = service != NULL
                                   ? decode_resource(r->harness, MODEL_SERVICE, service,
                                                     SERVICE_NAME, json_object(), problems)
                                   : NULL;
    if (route == NULL || ns == NULL || (s == NULL && service != NULL) ||
        (!r->harness->is_gateway && !check_mistakes(route, s, problems)) ||
        !check_policy(r->harness, route, problems) ||
        (fields != NULL && !check_chain(route, modules, problems))) {
        model_destroy(route);
        model_destroy(ns);
        model_destroy(s);
        return false;
    }
    catalog_put(r->catalog, ns);
    if (s != NULL)
        catalog_put(r->catalog, s);
    for (size_t i = 0; i < modules->n; i++)
        catalog_put(r->catalog, sources_module(modules->v[i]));
    model_strings_finish(&route->route.listeners); /* the harness has no ports */
    catalog_put(r->catalog, route);
    return true;
}

static void clear_failure(struct harness_route *r, const struct exchange *x)
{
    for (size_t i = r->failures.n; i > 0; i--) {
        if (r->failures.v[i - 1].x != x)
            continue;
        free(r->failures.v[i - 1].reason);
        r->failures.v[i - 1] = r->failures.v[--r->failures.n];
    }
}

static bool on_failed(void *user, const struct exchange *down, struct str reason)
{
    struct harness_route *r = user;
    clear_failure(r, down);
    const struct failure f = {down, mem_dup(reason.p, reason.len)};
    vec_push(&r->failures, f);
    return r->silent;
}

void harness_route_silence(struct harness_route *r)
{
    r->silent = true;
}

const char *harness_route_error(const struct harness_route *r, const struct exchange *x)
{
    for (size_t i = 0; i < r->failures.n; i++)
        if (r->failures.v[i].x == x)
            return r->failures.v[i].reason;
    return NULL;
}

/* Returns the route if it matches the request, or NULL. */
static struct catalog_route *match(const struct harness_route *r, const struct http_head *head)
{
    const struct router *router = catalog_lookup_router(r->catalog, (struct str){0});
    const struct str path = str_slice(head->target, 0, str_index(head->target, '?', 0));
    const struct router_request request = {
        .head = head, .method = head->method, .path = path, .client = str_of(r->peer.address)};
    struct router_match found;
    if (router == NULL || router_select(router, &request, &found) != ROUTER_FOUND)
        return NULL;
    return found.target;
}

static struct proxy *find_proxy(void *user, const struct http_head *request)
{
    const struct harness_route *r = user;
    for (size_t i = 0; i < r->targets.n; i++) {
        r->targets.v[i]->peer = r->peer;
        if (match(r->targets.v[i], request) != NULL)
            return r->targets.v[i]->proxy;
    }
    return r->proxy;
}

static struct catalog_route *find_route(void *user, struct str name)
{
    const struct harness_route *r = user;
    struct catalog_route *found =
        catalog_find_route(r->catalog, str_of(server_mode_namespace()), name);
    for (size_t i = 0; found == NULL && i < r->targets.n; i++)
        found = catalog_find_route(r->targets.v[i]->catalog, str_of(server_mode_namespace()), name);
    return found;
}

bool harness_route_add_services(struct harness_route *r, const json_t *services,
                                struct model_problems *problems)
{
    for (size_t i = 0; i < json_array_size(services); i++) {
        struct model_resource *s =
            decode_resource(r->harness, MODEL_SERVICE, json_array_get(services, i), SERVICE_NAME,
                            json_object(), problems);
        if (s == NULL)
            return false;
        catalog_put(r->catalog, s);
    }
    return true;
}

bool harness_route_set_namespace(struct harness_route *r, const json_t *fields,
                                 struct model_problems *problems)
{
    struct model_resource *ns = decode_resource(r->harness, MODEL_NAMESPACE, fields,
                                                server_mode_namespace(), json_object(), problems);
    if (ns == NULL)
        return false;
    catalog_put(r->catalog, ns);
    return true;
}

void harness_route_add_modules(struct harness_route *r, const struct source_list *modules)
{
    for (size_t i = 0; i < modules->n; i++)
        catalog_put(r->catalog, sources_module(modules->v[i]));
}

void harness_route_add_target(struct harness_route *r, struct harness_route *target)
{
    vec_push(&r->targets, target);
}

/* Of the stored resources, a harness has only secrets. */
static uint64_t revision(void *user, struct str key)
{
    const struct memory_state *state = user;
    (void)key;
    return state->secrets_revision;
}

static struct exchange *open_by_host(struct http_client *c, const struct http_client_request *q)
{
    const struct harness_route *r = container_of(c, struct harness_route, by_host);
    const bool is_in_memory = str_eq(q->host, STR(HARNESS_ROUTE_MEMORY_HOST));
    return http_client_open(is_in_memory ? r->memory : r->harness->client, q);
}

static struct http_client *client_of(struct harness_route *r)
{
    static const struct http_client_impl by_host = {.open = open_by_host};
    if (r->memory == NULL)
        return r->harness->client;
    r->by_host.impl = &by_host;
    return r->harness->is_gateway ? &r->by_host : r->memory;
}

static void open_proxy(struct harness_route *r)
{
    const struct config *c = r->harness->config;
    struct proxy_options options = http_setup_proxy(c);
    options.on_failure = on_failed;
    options.on_failure_user = r;
    options.find_proxy = find_proxy;
    options.find_route = find_route;
    options.revision = revision;
    options.store_user = &r->harness->state;
    options.find_country = harness_countries_find;
    if (r->harness->quotas != NULL)
        options.quotas.table = node_segment_quotas(r->harness->quotas);
    options.quotas.clock = script_vm_clock(r->harness->vm);
    if (r->harness->is_gateway) {
        options.node = r->harness->cache.node;
        r->jwks = harness_jwks_create(r->harness->loop, &r->harness->fetch);
        options.call_control = harness_jwks_call;
        options.call_control_user = r->jwks;
        options.read_resource = server_mode_is_on() ? server_mode_read_resource : NULL;
    }
    r->proxy = proxy_create(r->harness->loop, r->catalog, client_of(r), &options);
}

struct harness_route *harness_route_create(struct harness *s, const json_t *fields,
                                           const json_t *service, const struct source_list *modules,
                                           bool real, struct model_problems *problems)
{
    struct harness_route *r = mem_alloc(sizeof(*r));
    const struct catalog_options options = {.default_namespace = true, .policies = &policy_table};
    r->harness = s;
    r->catalog = catalog_create(s->vm, &options);
    if (!fill_catalog(r, fields, service, modules, problems)) {
        catalog_destroy(r->catalog);
        free(r);
        return NULL;
    }
    if (!real)
        r->memory = exchange_mem_client_create((size_t)s->config->limits.exchange_buffer);
    open_proxy(r);
    return r;
}

static void drop(struct exchanges *list, const struct exchange *x)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->v[i] != x)
            continue;
        list->v[i] = list->v[--list->n];
        return;
    }
}

void harness_route_release(struct harness_route *r, struct exchange *x)
{
    if (!x->done) {
        exchange_reset(x, EXCHANGE_SHUTDOWN);
        (void)exchange_mem_run(x);
    }
    drop(&r->requests, x);
    clear_failure(r, x);
    exchange_mem_destroy(x);
}

void harness_route_destroy(struct harness_route *r)
{
    if (r == NULL)
        return;
    while (r->requests.n > 0)
        harness_route_release(r, r->requests.v[0]);
    while (harness_route_pump(r)) {
    }
    harness_jwks_destroy(r->jwks);
    proxy_destroy(r->proxy);
    vec_finish(&r->targets);
    vec_finish(&r->requests);
    vec_finish(&r->upstreams);
    vec_finish(&r->unreported);
    for (size_t i = 0; i < r->failures.n; i++)
        free(r->failures.v[i].reason);
    vec_finish(&r->failures);
    if (r->memory != NULL)
        http_client_destroy(r->memory);
    catalog_destroy(r->catalog);
    free(r);
}

struct exchange *harness_route_request(struct harness_route *r, const struct http_head *head,
                                       struct str body, const char *address)
{
    struct exchange *x =
        exchange_mem_create(head, (size_t)r->harness->config->limits.exchange_buffer);
    (void)snprintf(x->peer.address, sizeof(x->peer.address), "%s", address);
    r->peer = x->peer;
    vec_push(&r->requests, x);
    proxy_handle(r->proxy, x);
    if (!head->no_body) {
        exchange_mem_data(x, body);
        exchange_mem_end(x, NULL);
    }
    return x;
}

/* Advances an exchange whose peer consumes all data immediately. */
static bool pump(struct exchange *x)
{
    if (x->done)
        return false;
    exchange_mem_drain(x, SIZE_MAX);
    return exchange_mem_run(x) > 0;
}

bool harness_route_pump(struct harness_route *r)
{
    bool moved = false;
    struct exchange *up = NULL;
    while (r->memory != NULL && (up = exchange_mem_client_next(r->memory)) != NULL) {
        vec_push(&r->upstreams, up);
        vec_push(&r->unreported, up);
        moved = true;
    }
    for (size_t i = r->upstreams.n; i > 0; i--) {
        moved = pump(r->upstreams.v[i - 1]) || moved;
        if (r->upstreams.v[i - 1]->done)
            drop(&r->upstreams, r->upstreams.v[i - 1]);
    }
    for (size_t i = 0; i < r->requests.n; i++)
        moved = pump(r->requests.v[i]) || moved;
    return moved;
}

bool harness_route_is_done(const struct exchange *x)
{
    const struct exchange_mem_sent *sent = exchange_mem_sent(x);
    return x->done || sent->ended || sent->reset;
}

struct exchange *harness_route_next_upstream(struct harness_route *r)
{
    for (size_t i = 0; i < r->unreported.n; i++) {
        struct exchange *up = r->unreported.v[i];
        if (!exchange_mem_sent(up)->ended && !up->done)
            continue;
        drop(&r->unreported, up);
        if (!up->done)
            return up;
        i = (size_t)-1;
    }
    return NULL;
}

bool harness_route_link(struct harness_route *r, const struct http_head *head, struct err *e)
{
    struct catalog_route *route = match(r, head);
    return route == NULL || !catalog_route_has_program(route) ||
           catalog_route_link(route, r->harness->vm, e) != NULL;
}

bool harness_route_failed(const struct harness_route *r)
{
    struct proxy_stats stats;
    proxy_stats_get(r->proxy, &stats);
    return stats.counts[PROXY_COUNTER_MODULE_ERRORS] > 0 ||
           stats.counts[PROXY_COUNTER_UPSTREAM_ERRORS] > 0;
}
