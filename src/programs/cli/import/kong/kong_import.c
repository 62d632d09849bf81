#include "programs/cli/import/kong/kong_import.h"

#include <string.h>

#include "config/model/policies/restrictions.h"
#include "config/model/routes/route_match.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/import/kong/kong_limits.h"
#include "programs/cli/import/kong/kong_service.h"
#include "programs/cli/import/kong_file/kong_json.h"
#include "programs/cli/import/kong_plugins/kong_consumers.h"
#include "programs/cli/import/kong_plugins/kong_identity.h"
#include "programs/cli/import/kong_plugins/kong_plugin_oauth.h"
#include "programs/cli/import/kong_plugins/kong_plugins.h"
#include "programs/cli/import/kong_routes/kong_expression.h"
#include "programs/cli/import/kong_routes/kong_hosts.h"
#include "programs/cli/import/kong_routes/kong_names.h"
#include "programs/cli/import/kong_routes/kong_namespace.h"

struct import {
    const struct kong_file *file;
    struct import_report *report;
    struct kong_regex_pool pool;
    struct kong_consumers callers;
    struct {
        VEC_OF(struct kong_route *);
    } routes;
    struct kong_limits limits;
    /* All routes go to "default" and get hosts, because a limit applies to several hosts. */
    bool has_one_namespace;
    json_t *named;          /* in the current namespace; see kong_namespace_routes() */
    json_t *present;        /* its services, and "" for the callers */
    json_t *client_secrets; /* its OAuth client secrets, by name */
    json_t *route_names;    /* used names; see programs/cli/import/kong_routes/kong_names.h */
    json_t *service_names;
    json_t *namespace_names;
    json_t *domain_names;
    json_t *method_names;   /* see programs/cli/import/kong_routes/kong_methods.h */
    json_t *services;       /* by source address; null: cannot be converted */
    json_t *documents;      /* without a namespace; NULL until first needed */
    json_t *secrets;        /* that the documents name */
    json_t *valid_policies; /* of the last route that passed its check; may be NULL */
    json_t *result;
    bool has_identity;
};

/* --- routes and their dependencies --- */

/* Names are unique only within one file. That surprises where the file did not choose them. */
static const char *reserve_name(struct import *m, json_t *taken, const char *own, const char *kind)
{
    if (own == NULL || strlen(own) > MODEL_NAME_MAX) {
        import_report_differs(
            m->report, "names",
            "a %s has no name or one over %d bytes, so the import of another file "
            "may get the same name and replace it; apply each file with its own "
            "--set",
            kind, MODEL_NAME_MAX);
    }
    return kong_names_reserve(taken, own != NULL ? own : kind);
}

static json_t *service_of(struct import *m, const json_t *service)
{
    const struct kong_file_key key = kong_file_key(service, "");
    json_t *converted = json_object_get(m->services, key.text);
    if (converted == NULL) {
        const char *own = kong_json_string(service, "name");
        const char *name = reserve_name(m, m->service_names, own, "service");
        converted = kong_service_convert(m->file, service, name, m->report);
        json_put(m->services, key.text, converted != NULL ? converted : json_null());
    }
    return json_is_object(converted) ? converted : NULL;
}

/* Returns true if Kong's HTTP router has the route. */
static bool is_routed(struct import *m, const struct kong_route *r)
{
    const json_t *service = json_object_get(r->source, "service");
    if (json_is_false(json_object_get(service, "enabled"))) {
        import_report_differs(m->report, r->where, "its service is disabled; skipped");
        return false;
    }
    if (kong_file_is_stream(r->source)) {
        if (service != NULL)
            (void)service_of(m, service); /* reports the service's problems */
        import_report_unsupported(m->report, r->where, "only HTTP is supported; skipped");
        return false;
    }
    return true;
}

static void link_service(struct import *m, struct kong_route *r, json_t *policies)
{
    const json_t *service = json_object_get(r->source, "service");
    if (service == NULL)
        return;
    r->service = service_of(m, service);
    if (r->service == NULL) {
        r->is_closed = true;
        return;
    }
    json_put_shared(r->fields, "service", json_object_get(r->service, "name"));
    const char *host = kong_json_string(kong_service_upstream(m->file, service), "host_header");
    if (host != NULL && json_object_get(r->fields, "preserveHost") == NULL)
        json_put(kong_json_section(policies, "rewrite"), "host", json_string(host));
    if (str_eq(json_text_member(r->source, "path_handling"), STR("v1")) &&
        kong_service_has_path(service))
        import_report_differs(m->report, r->where,
                              "path_handling: paths are joined with a slash, as in v0");
}

/* Clears and closes a route whose fields the server would reject. */
static void check_fields(struct import *m, struct kong_route *r)
{
    json_t *sample =
        json_pack("{s:s, s:[s], s:[s]}", "name", r->name, "paths", "/", "methods", "*");
    (void)json_object_update(sample, r->fields);
    json_t *policies = json_object_get(r->fields, "policies");
    /* Consecutive routes often have the same policies. They share them, and their check. */
    const bool is_known = json_equal(policies, m->valid_policies) != 0;
    if (is_known) {
        (void)json_object_del(sample, "policies");
        json_put_shared(r->fields, "policies", m->valid_policies);
    }
    if (import_report_check(m->report, r->where, MODEL_ROUTE, sample)) {
        if (!is_known) {
            json_decref(m->valid_policies);
            m->valid_policies = json_incref(policies);
        }
    } else {
        (void)json_object_clear(r->fields);
        r->service = NULL;
        r->has_callers = false;
        r->is_closed = true;
    }
    json_decref(sample);
}

static void add_plugins(struct import *m, struct kong_route *r, json_t *policies)
{
    struct kong_target t = {.file = m->file,
                            .callers = &m->callers,
                            .source = r->source,
                            .route = r->fields,
                            .policies = policies,
                            .name = r->name,
                            .report = m->report};
    kong_plugins_apply(&t);
    if (m->has_identity)
        kong_identity_apply(&t);
    r->has_callers = t.has_callers;
    r->is_closed = r->is_closed || t.is_closed || m->file->is_invalid;
    if (!r->is_closed && t.has_callers)
        kong_consumers_add_route(&m->callers, &t);
    if (!r->is_closed)
        kong_limits_add(&m->limits, r, &t);
    json_decref(t.rate_windows);
    if (r->is_closed)
        return;
    if (json_object_get(json_object_get(policies, "auth"), "optional") != NULL) {
        /* Introspected tokens have no consumer either. */
        const bool introspects =
            json_object_get(json_object_get(policies, "auth"), "module") != NULL;
        import_report_differs(
            m->report, r->where,
            "anonymous: upstreams get no X-Anonymous-Consumer; requests without a "
            "credential have no X-Consumer-* headers%s",
            introspects ? " and, unlike those with a token, no X-Credential-Sub" : "");
    }
}

static bool responds(const json_t *policies)
{
    return json_object_get(policies, "respond") != NULL ||
           json_object_get(policies, "redirect") != NULL;
}

static struct kong_route *create_route(struct import *m, const json_t *source, const char *name)
{
    struct kong_route *r = kong_regex_pool_alloc(&m->pool, sizeof(*r));
    r->source = source;
    r->name = name;
    r->where = kong_regex_pool_printf(&m->pool, "route %s", name).p;
    return r;
}

/* Without TLS, Kong matches a route that has snis but no hosts on every host. Those requests are
 * closed where another route would serve them. */
static void close_other_hosts(struct import *m, const struct kong_route *original)
{
    struct kong_route *r =
        create_route(m, original->source, kong_names_reserve(m->route_names, original->name));
    r->hosts = json_object();
    r->fields = json_object();
    r->methods = original->methods;
    r->when = original->when;
    r->is_closed = true;
    r->is_optional = true;
    for (size_t i = 0; i < original->rules.n; i++) {
        vec_push(&r->rules, original->rules.v[i]);
        r->rules.v[i].rank--; /* the original wins on its own hosts */
        r->rules.v[i].other_rank--;
        r->rules.v[i].strict_rank = 0;
        r->rules.v[i].route_rank = 0;
    }
    r->where = original->where;
    kong_route_classify(r);
    vec_push(&m->routes, r);
}

static struct kong_route_context context_of(struct import *m)
{
    return (struct kong_route_context){m->file, m->method_names, &m->pool, m->report};
}

static void add_alternative(struct import *m, const json_t *source, json_t *alternative)
{
    const struct kong_route_context context = context_of(m);
    const char *own = kong_json_string(source, "name");
    if (own == NULL)
        own = kong_json_string(json_object_get(source, "service"), "name");
    struct kong_route *r = create_route(m, source, reserve_name(m, m->route_names, own, "route"));
    if (!is_routed(m, r))
        return;
    json_t *policies = json_object();
    kong_route_read(r, alternative, &context);
    link_service(m, r, policies);
    add_plugins(m, r, policies);
    if (r->service == NULL && !responds(policies)) { /* as Kong does */
        json_put(policies, "respond",
                 json_pack("{s:i, s:{s:s}}", "status", 503, "json", "message",
                           "no Service found with those values"));
    }
    /* Even if empty: without the field, apply would keep the policies of an earlier import. */
    json_put(r->fields, "policies", policies);
    check_fields(m, r);
    kong_route_classify(r);
    if (r->is_closed)
        import_report_closed(m->report, r->name);
    vec_push(&m->routes, r);
    if (r->strictness != KONG_ROUTE_OPEN && json_object_size(r->hosts) > 0 &&
        json_array_size(json_object_get(source, "snis")) > 0 &&
        kong_json_is_empty(json_object_get(source, "hosts")))
        close_other_hosts(m, r);
}

static void add_route(struct import *m, const json_t *source)
{
    json_t *alternatives =
        kong_expression_alternatives(json_text_member(source, "expression"),
                                     !json_is_false(json_object_get(source, "strip_path")));
    if (alternatives == NULL)
        add_alternative(m, source, NULL);
    json_each (alternative, alternatives)
        add_alternative(m, source, alternative);
    json_decref(alternatives);
}

/* --- output --- */

static void add(const struct import *m, const char *list, const char *ns, json_t *resource)
{
    json_t *all = json_object_get(m->result, list);
    if (strcmp(ns, "default") != 0)
        json_put(resource, "namespace", json_string(ns));
    json_push(all, resource);
}

static void add_callers(struct import *m, const char *ns)
{
    if (m->documents == NULL)
        m->documents = kong_consumers_convert(&m->callers, m->secrets);
    json_each (document, m->secrets)
        add(m, "secrets", ns, json_deep_copy(document));
    add(m, "collections", ns,
        json_pack("{s:s, s:s}", "name", KONG_CONSUMERS_COLLECTION, "visibility", "private"));
    json_each (document, m->documents)
        add(m, "documents", ns, json_deep_copy(document));
}

static void add_client_secrets(struct import *m, const char *ns, const struct kong_route *r)
{
    json_t *needed = json_object();
    kong_plugin_oauth_add_secrets(json_object_get(r->fields, "policies"), needed);
    json_each_member (name, secret, needed) {
        if (json_object_get(m->client_secrets, name) == NULL)
            add(m, "secrets", ns, json_incref(secret));
    }
    (void)json_object_update_new(m->client_secrets, needed);
}

static void add_dependencies(struct import *m, const char *ns, const struct kong_claims *claims)
{
    json_t *services = m->present;
    bool has_callers = false;
    for (size_t i = 0; i < claims->n; i++) {
        const struct kong_route *r = claims->v[i].route;
        const char *service = kong_json_string(r->service, "name");
        if (claims->v[i].is_dormant || claims->v[i].is_shadowed)
            continue;
        has_callers = has_callers || r->has_callers;
        add_client_secrets(m, ns, r);
        if (service != NULL && json_object_get(services, service) == NULL) {
            json_put_bool(services, service, true);
            add(m, "services", ns, json_deep_copy(r->service));
        }
    }
    if (has_callers && json_object_get(services, "") == NULL) {
        json_put_bool(services, "", true);
        add_callers(m, ns);
    }
}

/* own and hostless are route positions: of one group of hosts, and of the routes without hosts.
 * hosts, unless NULL, is the list that limits the routes to that group. */
static void fill_namespace(struct import *m, const char *ns, const json_t *own,
                           const json_t *hostless, json_t *hosts)
{
    const struct kong_route_context context = context_of(m);
    const json_t *lists[] = {own, hostless};
    struct kong_claims claims = {0};
    size_t i = 0;
    json_t *value = NULL;
    for (size_t k = 0; k < 2; k++) {
        json_array_foreach(lists[k], i, value)
            kong_priority_add(&claims, m->routes.v[json_integer_value(value)]);
    }
    if (!m->has_one_namespace) {
        (void)json_object_clear(m->named);
        (void)json_object_clear(m->present);
        (void)json_object_clear(m->client_secrets);
    }
    json_t *routes = kong_namespace_routes(&claims, m->route_names, m->named, &context);
    for (i = 0; i < json_array_size(routes); i++) {
        json_t *route = json_array_get(routes, i);
        if (hosts != NULL)
            json_put_shared(route, "hosts", hosts);
        /* A plugin guards only the requests that its own route matches. */
        json_put(route, "tags",
                 json_pack("[s, s]", RESTRICTIONS_SOURCE_TAG "kong", "accept:guard_spelling"));
        add(m, "routes", ns, json_incref(route));
    }
    add_dependencies(m, ns, &claims);
    json_decref(routes);
    vec_finish(&claims);
}

/* --- hosts --- */

/* Returns the certificates by host. Adds each of these hosts to routes_by_host. */
static json_t *read_certificates(struct import *m, json_t *routes_by_host)
{
    json_t *certificates = json_object();
    json_each (sni, kong_file_list(m->file, "snis")) {
        char host[KONG_HOSTS_NAME_SIZE] = "*";
        json_t *certificate = json_object_get(sni, "certificate");
        const struct str name = json_text_member(sni, "name");
        const char *where = kong_regex_pool_printf(&m->pool, "SNI %.*s", STR_ARG(name)).p;
        if (certificate == NULL || kong_file_is_invalid(m->file, certificate) ||
            (!str_eq(name, STR("*")) && kong_hosts_read(name, host) != KONG_HOSTS_PLAIN)) {
            import_report_unsupported(m->report, where,
                                      "a host name and a certificate are required; skipped");
            continue;
        }
        json_put_shared(certificates, host, certificate);
        if (strcmp(host, "*") != 0 && json_object_get(routes_by_host, host) == NULL)
            json_put(routes_by_host, host, json_array());
    }
    return certificates;
}

static void add_domain(struct import *m, const char *ns, const char *name, const char *pattern,
                       json_int_t priority, const json_t *certificate)
{
    json_t *domain = json_pack("{s:s, s:[s]}", "name", kong_names_reserve(m->domain_names, name),
                               "patterns", pattern);
    if (priority != 0)
        json_put_int(domain, "priority", priority);
    if (certificate != NULL) {
        json_put_shared(domain, "cert", json_object_get(certificate, "cert"));
        json_put_shared(domain, "key", json_object_get(certificate, "key"));
        const char *where = kong_regex_pool_printf(&m->pool, "SNI %s", pattern).p;
        if (!import_report_check(m->report, where, MODEL_DOMAIN, domain)) {
            (void)json_object_del(domain, "cert");
            (void)json_object_del(domain, "key");
        }
    }
    add(m, "domains", ns, domain);
}

/* Returns the namespace for a domain's routes, and creates it on first use. */
static const char *namespace_of(struct import *m, json_t *namespaces, const json_t *domain,
                                const json_t *hostless)
{
    const json_t *own = json_object_get(domain, "routes");
    if (json_array_size(own) == 0)
        return "default";
    char *key = json_dumps(own, JSON_COMPACT);
    if (m->has_one_namespace) {
        if (json_object_get(namespaces, key) == NULL) {
            json_put(namespaces, key, json_array());
            fill_namespace(m, "default", own, hostless, json_object_get(namespaces, key));
        }
        json_push_shared(json_object_get(namespaces, key), json_object_get(domain, "pattern"));
        free(key);
        return "default";
    }
    const char *ns = json_get_string(namespaces, key);
    if (ns == NULL) {
        const char *host = kong_json_string(domain, "name");
        ns = kong_names_reserve(m->namespace_names, host + strspn(host, "*."));
        json_put(namespaces, key, json_string(ns));
        json_push(json_object_get(m->result, "namespaces"), json_pack("{s:s}", "name", ns));
        fill_namespace(m, ns, own, hostless, NULL);
    }
    free(key);
    return ns;
}

static bool visit_limits(struct import *m, const json_t *positions, uint64_t group)
{
    bool spans = false;
    json_each (position, positions) {
        const struct kong_route *r = m->routes.v[json_integer_value(position)];
        spans = kong_limits_visit(&m->limits, r, group) || spans;
    }
    return spans;
}

/* Returns true if a counter would span namespaces, and the field hosts can replace them. */
static bool needs_one_namespace(struct import *m, const json_t *domains, const json_t *hostless)
{
    bool spans = visit_limits(m, hostless, 0);
    json_each (domain, domains) {
        const json_t *own = json_object_get(domain, "routes");
        if (json_array_size(own) == 0)
            continue;
        if (route_match_check_host(json_text_member(domain, "pattern"), NULL) != ERR_OK)
            return false;
        char *key = json_dumps(own, JSON_COMPACT);
        spans = visit_limits(m, own, str_hash(str_of(key))) || spans;
        spans = spans || visit_limits(m, hostless, 1);
        free(key);
    }
    return spans;
}

static void add_namespaces(struct import *m, const json_t *domains, const json_t *certificates,
                           const json_t *hostless)
{
    json_t *namespaces = json_object(); /* names or hosts, by the positions of their routes */
    const json_t *fallback = json_object_get(certificates, "*");
    bool default_has_domain = fallback != NULL;
    m->has_one_namespace = needs_one_namespace(m, domains, hostless);
    json_each (domain, domains) {
        const char *ns = namespace_of(m, namespaces, domain, hostless);
        const char *pattern = kong_json_string(domain, "pattern");
        default_has_domain = default_has_domain || strcmp(ns, "default") == 0;
        add_domain(m, ns, kong_json_string(domain, "name"), pattern,
                   kong_json_number(domain, "priority", 0), json_object_get(certificates, pattern));
    }
    fill_namespace(m, "default", NULL, hostless, NULL);
    if (default_has_domain) /* otherwise no other host would reach it */
        add_domain(m, "default", "others", "*", -1, fallback);
    json_decref(namespaces);
}

static bool group_by_host(struct import *m)
{
    json_t *routes_by_host = json_object();
    json_t *hostless = json_array();
    for (size_t i = 0; i < m->routes.n; i++) {
        if (json_object_size(m->routes.v[i]->hosts) == 0)
            json_push(hostless, json_integer((json_int_t)i));
        json_each_member (host, unused, m->routes.v[i]->hosts) {
            json_push(json_ensure_array(routes_by_host, host), json_integer((json_int_t)i));
        }
    }
    json_t *certificates = read_certificates(m, routes_by_host);
    json_t *domains = kong_hosts_domains(routes_by_host);
    const bool ok = domains != NULL;
    if (ok)
        add_namespaces(m, domains, certificates, hostless);
    json_decref(domains);
    json_decref(certificates);
    json_decref(hostless);
    json_decref(routes_by_host);
    return ok;
}

/* --- final report --- */

static void report_summary(struct import *m)
{
    for (size_t i = 0; i < m->routes.n; i++) {
        const struct kong_route *r = m->routes.v[i];
        if (r->copies == NULL && !r->is_optional)
            import_report_differs(m->report, r->where,
                                  "other routes take all its requests; skipped");
        if (r->copies != NULL && r->is_optional) {
            import_report_unsupported(
                m->report, r->where,
                "snis: other hosts get 503 where another route would serve its "
                "paths. Add hosts to the route");
        }
    }
}

/* --- final changes --- */

/* Appends copies of the route for the hosts that exceed its limits. */
static void split_hosts(struct import *m, json_t *routes, json_t *route)
{
    json_t *hosts = json_incref(json_object_get(route, "hosts"));
    const size_t fitting = ROUTE_MATCH_ENTRIES_MAX /
                           json_array_size(json_object_get(route, "paths")) /
                           json_array_size(json_object_get(route, "methods"));
    const size_t chunk = fitting < FIELDS_LIST_MAX ? fitting : FIELDS_LIST_MAX;
    json_t *part = route;
    for (size_t i = 0; json_array_size(hosts) > chunk && i < json_array_size(hosts); i++) {
        if (i > 0 && i % chunk == 0) {
            const char *name = kong_names_reserve(m->route_names, kong_json_string(route, "name"));
            part = json_copy(route);
            json_put(part, "name", json_string(name));
            json_push(routes, part);
        }
        if (i % chunk == 0)
            json_put(part, "hosts", json_array());
        json_push_shared(json_object_get(part, "hosts"), json_array_get(hosts, i));
    }
    json_decref(hosts);
}

/* Without these fields, apply would keep the values of an earlier import. */
static void complete_routes(struct import *m)
{
    json_t *routes = json_object_get(m->result, "routes");
    json_t *empty =
        json_pack("{s:[], s:{}, s:[], s:[]}", "hosts", "when", "rateWindows", "sharedLimits");
    json_each (route, routes) {
        split_hosts(m, routes, route);
        (void)json_object_update_missing(route, empty);
    }
    json_decref(empty);
}

static void drop_empty(json_t *result)
{
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        char list[32];
        (void)snprintf(list, sizeof(list), "%ss", model_kind_name(kind));
        if (json_array_size(json_object_get(result, list)) == 0)
            (void)json_object_del(result, list);
    }
}

static void finish(struct import *m)
{
    for (size_t i = 0; i < m->routes.n; i++)
        kong_route_finish(m->routes.v[i]);
    vec_finish(&m->routes);
    kong_limits_finish(&m->limits);
    json_decref(m->named);
    json_decref(m->present);
    json_decref(m->client_secrets);
    kong_consumers_finish(&m->callers);
    kong_regex_pool_finish(&m->pool);
    json_decref(m->route_names);
    json_decref(m->service_names);
    json_decref(m->namespace_names);
    json_decref(m->domain_names);
    json_decref(m->method_names);
    json_decref(m->services);
    json_decref(m->documents);
    json_decref(m->secrets);
    json_decref(m->valid_policies);
    json_decref(m->result);
}

json_t *kong_import_convert(const struct kong_file *f, struct import_report *report, struct err *e)
{
    struct import m = {.file = f,
                       .report = report,
                       .named = json_object(),
                       .present = json_object(),
                       .client_secrets = json_object(),
                       .route_names = json_object(),
                       .service_names = json_object(),
                       .namespace_names = json_object(),
                       .method_names = kong_methods_create(),
                       .domain_names = json_object(),
                       .services = json_object(),
                       .secrets = json_array(),
                       .has_identity = kong_plugins_use_identity(f),
                       .result = json_pack("{s:[], s:[], s:[], s:[], s:[], s:[], s:[]}",
                                           "namespaces", "domains", "services", "routes", "secrets",
                                           "collections", "documents")};
    json_t *result = NULL;
    kong_regex_pool_init(&m.pool);
    kong_consumers_init(&m.callers, f, report);
    (void)kong_names_reserve(m.namespace_names, "default");
    json_each (route, kong_file_list(f, "routes"))
        add_route(&m, route);
    if (group_by_host(&m)) {
        report_summary(&m);
        kong_limits_share(&m.limits, json_object_get(m.result, "namespaces"), report);
        complete_routes(&m);
        drop_empty(m.result);
        result = json_incref(m.result);
    } else {
        (void)err_set(
            e, ERR_TOO_LARGE,
            "hosts such as api.* and *.example.com form more than %d pairs; use fewer wildcards",
            KONG_HOSTS_PAIRS_MAX);
    }
    finish(&m);
    return result;
}
