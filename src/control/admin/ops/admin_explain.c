/* A temporary catalog gets the stored namespaces and domains, and the routes of the request's
 * namespace or listener. It then selects with the code that the workers use. */
#include "control/admin/ops/admin_explain.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/model/model_listener.h"
#include "config/model/policies/policies.h"
#include "config/model/services/service_sharing.h"
#include "config/routing/guard_new_path.h"
#include "config/routing/path_ambiguity.h"
#include "config/routing/route_explain.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_job.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/ops/explain_input.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "proxy/catalog/catalog.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/catalog/catalog_preflight.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy_type.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum { LISTED_MAX = 100, ALLOW_SIZE = 512, HOST_SIZE = 260, TIMEOUT_S = 10 };

struct job {
    struct admin_job admin;
    struct store_read *read;
    json_t *body;
    struct explain_input input;
    json_t *result;
    json_t *run; /* these three are for admin_explain_test() */
    admin_explain_test_fn on_tested;
    char host[HOST_SIZE];
    bool has_timed_out;
    struct catalog *catalog;
    const char *listener; /* of the URL's port and host; NULL: none */
    uint64_t deadline_ns;
    struct policy_table policies; /* those that take part in routing; the others are not compiled */
    enum model_kind kind;         /* being loaded */
    VEC_OF(const struct model_route *); /* those with the path; the catalog owns them */
};

static bool is_late(const struct job *j)
{
    return now_mono_ns() > j->deadline_ns || atomic_load(&j->admin.is_canceled);
}

/* --- loading --- */

/* Returns NULL for a resource that workers do not serve either. */
static struct model_resource *decode(const struct job *j, struct str value)
{
    struct err e = {0};
    struct model_resource *r = model_decode_stored(j->kind, store_value_json(value), &e);
    if (r != NULL && r->kind == MODEL_DOMAIN)
        r->domain.cert[0] = r->domain.key[0] = '\0';
    return r;
}

static bool put_any(void *user, struct str key, struct str value)
{
    const struct job *j = user;
    struct model_resource *r = decode(j, value);
    (void)key;
    if (r != NULL)
        catalog_put(j->catalog, r);
    return !is_late(j);
}

static bool put_first(void *user, struct str key, struct str value)
{
    (void)put_any(user, key, value);
    return false;
}

static bool put_route(void *user, struct str key, struct str value)
{
    struct job *j = user;
    struct model_resource *r = decode(j, value);
    (void)key;
    const bool is_served =
        r != NULL && (j->listener != NULL ? model_listener_has_route(j->listener, &r->route)
                                          : model_listener_uses_default_ports(&r->route));
    if (is_served && (r->route.paths.n == 0 || route_explain_has_path(&r->route, j->input.path)))
        vec_push(j, &r->route);
    if (is_served)
        catalog_put(j->catalog, r);
    else
        model_destroy(r);
    return !is_late(j);
}

/* ns may be empty: all namespaces. */
static void load(struct job *j, enum model_kind kind, struct str ns, store_each_fn fn)
{
    j->kind = kind;
    if (ns.len > 0)
        stored_resource_each(j->read, &(struct model_ref){.kind = kind, .ns = ns}, fn, j);
    else
        stored_resource_each_of_kind(j->read, kind, fn, j);
}

/* --- the result --- */

static bool may_read(const struct job *j, struct str ns)
{
    return roles_allow(j->admin.rq->roles, &(struct model_ref){.kind = MODEL_ROUTE, .ns = ns},
                       ROLES_READ);
}

/* Lists the routes that match too, then the others. */
static void add_others(const struct job *j, const struct route_explain *x,
                       const struct model_route *winner, json_t *out)
{
    json_t *lists[2] = {json_array(), json_array()};
    size_t total = 0;
    for (size_t i = 0; i < j->n; i++) {
        bool matches = false;
        if (j->v[i] == winner || !may_read(j, str_of(j->v[i]->ns)))
            continue;
        total++;
        json_t *entry = is_late(j) ? NULL : route_explain_describe(x, j->v[i], &matches);
        if (entry != NULL && json_array_size(lists[!matches]) < LISTED_MAX)
            json_push_shared(lists[!matches], entry);
        json_decref(entry);
    }
    for (size_t i = 0; i < json_array_size(lists[1]) && json_array_size(lists[0]) < LISTED_MAX; i++)
        json_push_shared(lists[0], json_array_get(lists[1], i));
    json_decref(lists[1]);
    json_put_int(out, "omitted", (json_int_t)(total - json_array_size(lists[0])));
    json_put(out, "others", lists[0]);
}

static json_t *describe_winner(const struct route_explain *x, const struct model_route *winner,
                               const struct router_match *m)
{
    bool matches = false;
    json_t *route = route_explain_describe(x, winner, &matches);
    json_t *params = json_object();
    for (uint32_t i = 0; i < m->param_count; i++) {
        (void)json_object_setn_new(params, m->params[i].name.p, m->params[i].name.len,
                                   json_text_string(m->params[i].value));
    }
    json_put(route, "params", params);
    json_put(route, "guards", restrictions_names(catalog_route_settings(m->target)));
    return route;
}

static json_t *create_result(const struct job *j, const char *result, struct str method)
{
    return json_pack("{s:s, s:o, s:o, s:o, s:n, s:b, s:n, s:[], s:i}", "result", result, "host",
                     json_text_string(j->input.head.host), "method", json_text_string(method),
                     "path", json_text_string(j->input.path), "namespace", "preflight", 0, "route",
                     "others", "omitted", 0);
}

/* --- guards --- */

struct rejection {
    const char *code; /* NULL: none */
    json_t *detail;
};

static bool covers(struct path_ambiguity *a, void *other)
{
    return path_ambiguity_covers(a, catalog_route_settings(a->target),
                                 catalog_route_settings(other));
}

static json_t *describe_ambiguity(const struct job *j, const struct catalog_route *bypassed)
{
    const bool is_named = may_read(j, str_of(bypassed->model->ns));
    return json_sprintf("the upstream could read the path as one of %s%s, which has other guards",
                        is_named ? "route " : "a route in another namespace",
                        is_named ? bypassed->model->name : "");
}

struct services {
    struct store_read *read;
    VEC_OF(struct model_resource *); /* those that have been read */
};

static const struct model_service *find_service(void *user, const char *ns, const char *name)
{
    struct services *s = user;
    struct model_ref ref = {.kind = MODEL_SERVICE, .ns = str_of(ns), .name = str_of(name)};
    struct str value = {0};
    struct err e = {0};
    if (!stored_resource_get(s->read, &ref, &value) &&
        !(service_sharing_split(str_of(name), &ref.ns, &ref.name) &&
          stored_resource_get(s->read, &ref, &value)))
        return NULL;
    struct model_resource *r = model_decode_stored(MODEL_SERVICE, store_value_json(value), &e);
    vec_push(s, r);
    return r != NULL ? &r->service : NULL;
}

static enum router_result check_new_path(const struct job *j, struct guard_cover *cover,
                                         const struct router_request *request,
                                         const struct router_match *m)
{
    struct services s = {.read = j->read};
    const enum router_result result =
        guard_new_path_check(cover, request, m, (struct guard_new_path_services){find_service, &s});
    for (size_t i = 0; i < s.n; i++)
        model_destroy(s.v[i]);
    vec_finish(&s);
    return result;
}

/* Makes the checks of proxy/request/proxy_guards.h. Returns false at their work limit. */
static bool check_guards(const struct job *j, const struct router *router,
                         const struct router_request *request, const struct router_match *m,
                         struct rejection *ret)
{
    char text[GUARD_COVER_TEXT_SIZE];
    const struct catalog_route *route = m->target;
    struct guard_cover cover = catalog_route_cover(route, router);
    struct path_ambiguity a = {.router = router,
                               .request = request,
                               .target = m->target,
                               .options = j->admin.options.server.ambiguity_options,
                               .covers = covers,
                               .cover = &cover};
    if ((route->guard_checks & CATALOG_ROUTE_NEEDS_CERTIFICATE) != 0 && j->listener == NULL &&
        catalog_lookup_client_ca(j->catalog, request->head->host) == NULL) {
        *ret = (struct rejection){"path_guarded", json_string("it needs " GUARD_CLAIM_CERTIFICATE)};
        return true;
    }
    enum router_result result = guard_cover_check(&cover, request, m->pattern);
    if (result == ROUTER_NO_PATH) {
        result = path_ambiguity_check(&a, m, cover.own);
        if (result == ROUTER_FOUND) {
            *ret = (struct rejection){"ambiguous_path", describe_ambiguity(j, a.bypassed)};
            return true;
        }
    }
    if (result == ROUTER_NO_PATH && router_marks_version(router) != 0)
        result = check_new_path(j, &cover, request, m);
    if (result == ROUTER_FOUND) {
        *ret = (struct rejection){"path_guarded",
                                  json_sprintf("it needs %s", guard_cover_describe(&cover, text))};
    }
    return result != ROUTER_TOO_COMPLEX;
}

/* Turns the winner into the first of the others. */
static void reject(struct rejection why, json_t *out)
{
    json_t *winner = json_object_get(out, "route");
    (void)json_object_del(winner, "params");
    (void)json_object_del(winner, "guards");
    json_put_string(winner, "reason", why.code);
    json_put_shared(winner, "detail", why.detail);
    (void)json_array_insert(json_object_get(out, "others"), 0, winner);
    json_put(out, "route", json_null());
    json_put_string(out, "result", why.code);
}

/* --- the explanation --- */

/* Returns NULL if the caller may not read the winner. */
static json_t *explain(struct job *j, const struct router *router, const char *ns)
{
    static const char *const results[] = {[ROUTER_FOUND] = "matched",
                                          [ROUTER_NO_PATH] = "no_route",
                                          [ROUTER_NO_METHOD] = "method_not_allowed",
                                          [ROUTER_TOO_COMPLEX] = "path_match_limit"};
    const struct http_head *head = &j->input.head;
    struct router_request request = {
        .head = head, .method = head->method, .path = j->input.path, .client = j->input.client};
    struct router_match m __attribute__((uninitialized));
    if (str_eq(head->method, STR("OPTIONS")))
        catalog_preflight_resolve(&j->policies, router, &request);
    struct rejection rejection = {0};
    enum router_result result = router_select(router, &request, &m);
    if (result == ROUTER_FOUND && !check_guards(j, router, &request, &m, &rejection))
        result = ROUTER_TOO_COMPLEX;
    const struct model_route *winner =
        result == ROUTER_FOUND ? ((const struct catalog_route *)m.target)->model : NULL;
    ns = winner != NULL ? winner->ns : ns;
    if (!may_read(j, str_of(ns))) {
        json_decref(rejection.detail);
        return NULL;
    }
    struct route_explain *x =
        route_explain_create(&request, winner, router_has_strict_methods(router));
    json_t *out = create_result(j, results[result], request.method);
    json_put(out, "namespace", json_string(ns));
    json_put_bool(out, "preflight", request.assumes != ROUTER_ASSUMES_NOTHING);
    if (winner != NULL)
        json_put(out, "route", describe_winner(x, winner, &m));
    if (result == ROUTER_NO_METHOD) {
        char allow[ALLOW_SIZE];
        router_allow_request(router, &request, allow, sizeof(allow));
        json_put(out, "allow", json_string(allow));
    }
    add_others(j, x, winner, out);
    if (rejection.code != NULL)
        reject(rejection, out);
    json_decref(rejection.detail);
    route_explain_destroy(x);
    return out;
}

/* For a tcp or tls listener. Returns NULL if the caller may not read the winner. */
static json_t *explain_stream(const struct job *j, const char *ns)
{
    const struct http_head *head = &j->input.head;
    struct catalog_listeners_stream found;
    const bool matches = catalog_listeners_find_stream(catalog_lookup_listeners(j->catalog),
                                                       j->input.port, head->host, &found);
    const struct model_route *winner = matches ? found.route->model : NULL;
    ns = matches ? winner->ns : ns;
    if (!may_read(j, str_of(ns)))
        return NULL;
    json_t *out = create_result(j, matches ? "matched" : "no_route", STR("CONNECT"));
    json_put(out, "namespace", json_string(ns));
    if (!matches)
        return out;
    const char *detail = winner->match.hosts.n > 0
                             ? "it has the most specific host for this SNI name"
                             : "it takes the connections that no route's hosts match";
    json_put(out, "route",
             json_pack("{s:s, s:s, s:s, s:s, s:s, s:{}}", "namespace", ns, "name", winner->name,
                       "pattern", "", "reason", "selected", "detail", detail, "params"));
    return out;
}

/* Returns NULL if the caller may not read the namespace of the result. */
static json_t *explain_listener(struct job *j)
{
    const struct http_head *head = &j->input.head;
    const struct catalog_listeners *all = catalog_lookup_listeners(j->catalog);
    const struct catalog_listener *l = catalog_listeners_find(all, j->input.port, head->host);
    struct catalog_namespace *ns =
        l != NULL ? catalog_listeners_namespace(l, head->host, j->input.path) : NULL;
    if (ns == NULL)
        return create_result(j, "no_namespace", head->method);
    const struct model_listener *model = catalog_listeners_model(l);
    const char *name = catalog_lookup_namespace_name(ns);
    bool is_readable = false;
    j->listener = model->name;
    const bool is_open = model_listener_is_open(model);
    for (size_t i = 0; i < model->namespaces.n; i++)
        is_readable |= may_read(j, str_of(is_open ? name : model->namespaces.v[i]));
    if (!is_readable)
        return NULL;
    if (model->all_namespaces)
        load(j, MODEL_ROUTE, STR(""), put_route);
    for (size_t i = 0; i < model->namespaces.n && !model->all_namespaces; i++)
        load(j, MODEL_ROUTE, str_of(is_open ? name : model->namespaces.v[i]), put_route);
    if (!model_listener_is_http(model))
        return explain_stream(j, name);
    return explain(j, catalog_listeners_router(all, j->input.port, head->host), name);
}

/* Returns NULL if the caller may not read the namespace. */
static json_t *explain_namespace(struct job *j, struct catalog_namespace *ns)
{
    const struct http_head *head = &j->input.head;
    if (ns == NULL) {
        const bool is_undecided = catalog_lookup_hit_match_limit(j->catalog, head->host);
        return create_result(j, is_undecided ? "host_match_limit" : "no_namespace", head->method);
    }
    const char *name = catalog_lookup_namespace_name(ns);
    if (!may_read(j, str_of(name)))
        return NULL;
    load(j, MODEL_ROUTE, str_of(name), put_route);
    return explain(j, ns->router, name);
}

static json_t *explain_host(struct job *j)
{
    const struct http_head *head = &j->input.head;
    const struct catalog_listeners *all = catalog_lookup_listeners(j->catalog);
    if (j->input.is_stream && !catalog_listeners_is_stream_port(all, j->input.port))
        return create_result(j, "no_route", STR("CONNECT"));
    if (catalog_listeners_has_port(all, j->input.port))
        return explain_listener(j);
    const uint16_t port = catalog_listeners_on_proxy_port(all, j->input.is_https, head->host);
    if (port != 0) {
        j->input.port = port;
        return explain_listener(j);
    }
    return explain_namespace(j, catalog_lookup_host(j->catalog, head->host));
}

/* --- test requests --- */

/* Returns the port of the route's first listener, or 0. */
static uint16_t port_of(const struct job *j, const struct model_route *route)
{
    const struct model_ref ref = {.kind = MODEL_LISTENER, .name = str_of(route->listeners.v[0])};
    struct model_resource *r = admin_lookup_read(j->read, &ref);
    const uint16_t port = r != NULL ? (uint16_t)r->listener.port : 0;
    model_destroy(r);
    return port;
}

/* Explains the request on a port of the route. A request without a Host header stands for one to a
 * host of the route, or else of its namespace. */
static json_t *explain_on(struct job *j, const struct model_route *route)
{
    struct http_head *head = &j->input.head;
    if (head->host.len == 0 && route->match.hosts.n > 0) {
        const struct str host = str_of(route->match.hosts.v[0]);
        const bool is_wildcard = str_starts(host, STR("*."));
        (void)snprintf(j->host, sizeof(j->host), "%s%s", is_wildcard ? "www" : "",
                       host.p + (is_wildcard ? 1 : 0));
        head->host = str_of(j->host);
    }
    const bool has_host = head->host.len > 0 && !str_eq(head->host, STR("*"));
    if (!model_listener_uses_default_ports(route)) {
        j->input.port = port_of(j, route);
        json_t *found = explain_listener(j);
        if (!has_host && strcmp(json_get_text(found, "namespace"), route->ns) != 0) {
            json_decref(found);
            return json_null();
        }
        return found;
    }
    return explain_namespace(j, has_host ? catalog_lookup_host(j->catalog, head->host)
                                         : catalog_lookup_namespace(j->catalog, str_of(route->ns)));
}

static json_t *describe_miss(const json_t *found, const struct model_route *route)
{
    const json_t *winner = json_object_get(found, "route");
    const char *detail = NULL;
    if (found == NULL)
        return json_string(
            "A client's request would go to a namespace in which you are not a viewer.");
    if (json_is_null(found) || (strcmp(json_get_text(winner, "name"), route->name) == 0 &&
                                strcmp(json_get_text(winner, "namespace"), route->ns) == 0))
        return NULL;
    json_each (other, json_object_get(found, "others")) {
        if (strcmp(json_get_text(other, "name"), route->name) == 0 &&
            strcmp(json_get_text(other, "namespace"), route->ns) == 0)
            detail = json_get_string(other, "detail");
    }
    json_auto_t *outcome =
        json_is_object(winner)
            ? json_sprintf("go to route %s/%s", json_get_text(winner, "namespace"),
                           json_get_text(winner, "name"))
            : json_sprintf("be rejected with %s", json_get_text(found, "result"));
    return detail != NULL
               ? json_sprintf("A client's request would %s. Route %s: %s.",
                              json_string_value(outcome), route->name, detail)
               : json_sprintf("A client's request would %s.", json_string_value(outcome));
}

/* Returns why the request does not reach the route, or NULL. The workbench reports a missing route. */
static json_t *explain_test(struct job *j)
{
    const struct model_ref ref = {.kind = MODEL_ROUTE,
                                  .ns = json_text_member(j->run, "namespace"),
                                  .name = json_text_member(j->run, "route")};
    struct model_resource *r = admin_lookup_read(j->read, &ref);
    json_auto_t *found = r != NULL ? explain_on(j, &r->route) : NULL;
    json_t *why = r != NULL ? describe_miss(found, &r->route) : NULL;
    model_destroy(r);
    return why;
}

/* --- the job --- */

static void work(struct admin_job *job, struct store_read *read)
{
    struct job *j = container_of(job, struct job, admin);
    const struct catalog_options options = {.default_namespace = job->options.default_namespace,
                                            .policies = &j->policies};
    const struct policy_table *all = job->options.policies;
    const struct policy_type **types = mem_calloc(all->count + 1, sizeof(*types));
    j->read = read;
    j->policies = (struct policy_table){.types = types};
    for (unsigned id = 0; id < all->count; id++) {
        if (all->types[id]->route_method != NULL)
            types[j->policies.count++] = all->types[id];
    }
    j->deadline_ns = now_mono_ns() + TIMEOUT_S * (uint64_t)NS_PER_S;
    j->catalog = catalog_create(NULL, &options);
    load(j, MODEL_NAMESPACE, STR(""), put_any);
    load(j, MODEL_DOMAIN, STR(""), put_any);
    load(j, MODEL_ROUTE, STR("default"), put_first); /* the fallback depends on having one */
    load(j, MODEL_LISTENER, STR(""), put_any);
    j->result = j->run != NULL ? explain_test(j) : explain_host(j);
    j->has_timed_out = is_late(j);
    catalog_destroy(j->catalog);
    free(types);
    vec_finish(j);
}

static void respond(struct admin_job *job)
{
    const struct job *j = container_of(job, struct job, admin);
    if (j->run != NULL) {
        j->on_tested(job->rq, j->run,
                     j->has_timed_out ? "It took too long to find the route of a client's request."
                                      : json_string_value(j->result));
    } else if (j->has_timed_out) {
        admin_response_error(job->rq, ADMIN_CODE_NODE_UNAVAILABLE,
                             "the explanation needs more than %d s", TIMEOUT_S);
    } else if (j->result == NULL) {
        admin_response_error(job->rq, ADMIN_CODE_FORBIDDEN,
                             "this URL belongs to a namespace in which you are not a viewer");
    } else {
        admin_response_data(job->rq, 200, json_incref(j->result));
    }
}

static void destroy(struct admin_job *job)
{
    struct job *j = container_of(job, struct job, admin);
    explain_input_finish(&j->input);
    json_decref(j->result);
    json_decref(j->run);
    json_decref(j->body);
    free(j);
}

void admin_explain_post(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *body = admin_request_object(rq);
    if (body == NULL)
        return;
    struct job *j = mem_alloc(sizeof(*j));
    *j =
        (struct job){.admin = {.work = work, .respond = respond, .destroy = destroy}, .body = body};
    explain_input_read(&j->input, body, rq->admin->options.path_flags, &problems);
    if (problems.n > 0) {
        admin_response_problems(rq, &problems);
        destroy(&j->admin);
    } else {
        admin_job_start(rq, &j->admin);
    }
    model_problems_finish(&problems);
}

static bool has_host_header(const json_t *request)
{
    json_each_member (name, value, json_object_get(request, "headers")) {
        if (str_eq_nocase(str_of(name), STR("Host")))
            return true;
    }
    return false;
}

void admin_explain_test(struct admin_request *rq, json_t *run, admin_explain_test_fn done)
{
    struct model_problems problems = {0};
    const json_t *request = json_object_get(run, "request");
    const char *method = json_get_text(request, "method");
    json_t *body = json_pack("{s:o*, s:s, s:O*, s:s}", "url",
                             json_sprintf("http://localhost%s", json_get_text(request, "path")),
                             "method", method[0] != '\0' ? method : "GET", "headers",
                             json_object_get(request, "headers"), "client", "127.0.0.1");
    struct job *j = mem_alloc(sizeof(*j));
    *j = (struct job){.admin = {.work = work, .respond = respond, .destroy = destroy},
                      .body = body,
                      .run = json_incref(run),
                      .on_tested = done};
    json_put_str(run, "namespace", admin_request_ns(rq));
    explain_input_read(&j->input, body, rq->admin->options.path_flags, &problems);
    if (!has_host_header(request))
        j->input.head.host = STR("");
    if (problems.n > 0) { /* the run rejects it too */
        done(rq, run, NULL);
        destroy(&j->admin);
    } else {
        admin_job_start(rq, &j->admin);
    }
    model_problems_finish(&problems);
}
