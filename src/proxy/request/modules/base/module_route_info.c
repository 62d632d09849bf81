#include "proxy/request/modules/base/module_route_info.h"

#include "config/model/model.h"
#include "config/model/modules/guard_modules.h"
#include "config/routing/route_input.h"
#include "config/routing/route_rule.h"
#include "core/codec/http/trusted_proxies.h"
#include "core/codec/json/json_access.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/policy_api/policy.h"

static bool has_host(const struct model_strings *hosts, struct str host)
{
    host.len -= str_ends(host, STR(".")) ? 1 : 0;
    for (size_t i = 0; i < hosts->n; i++) {
        const bool is_wildcard = hosts->v[i][0] == '*';
        const struct str wanted = str_of(hosts->v[i] + is_wildcard);
        const size_t from = is_wildcard && host.len > wanted.len ? host.len - wanted.len : 0;
        if (str_eq_nocase(str_skip(host, from), wanted))
            return true;
    }
    return hosts->n == 0;
}

static bool has_listener(const struct model_route *m, struct str listener)
{
    for (size_t i = 0; i < m->listeners.n; i++)
        if (str_eq(str_of(m->listeners.v[i]), listener))
            return true;
    return listener.len == 0 && (m->listeners.n == 0 || m->default_ports);
}

/* Tests the conditions on what a subrequest inherits: the host, cookies and the client address. */
static bool meets_conditions(const struct model_route *m, const struct module_route_info_origin *o)
{
    if (m->match.when == NULL)
        return true;
    struct model_route_match match = m->match;
    match.when = json_copy(m->match.when);
    (void)json_object_del(match.when, "query");
    (void)json_object_del(match.when, "headers");
    json_each_member (name, condition, json_object_get(m->match.when, "headers")) {
        if (str_eq_nocase(str_of(name), STR("Host")))
            json_put(match.when, "headers", json_pack("{s:O}", name, condition));
    }
    const struct router_request request = {
        .head = o->head, .client = o->client, .claims = o->claims};
    struct route_input input = {.request = &request, .work = ROUTE_INPUT_WORK_MAX};
    const struct route_rule_condition *failed = NULL;
    struct route_rule *rule = route_rule_create_for(&match, m->ns, m->name);
    const bool holds = rule == NULL || route_rule_test(rule, &input, &failed) == ROUTE_RULE_HOLDS;
    route_rule_destroy(rule);
    json_decref(match.when);
    return holds;
}

static bool rejects_client(const struct policy_type *t, const void *config,
                           const struct module_route_info_origin *o)
{
    bool rejects = t->rejects_address(config, o->client);
    for (uint32_t i = 0; !rejects && o->claims != NULL && i < o->claims->n; i++)
        rejects = t->rejects_address(config, o->claims->v[i]);
    return rejects;
}

bool module_route_info_write(struct buf *out, struct catalog_route *route,
                             const struct module_route_info_origin *origin)
{
    const struct model_route *m = route->model;
    const struct policy *p = catalog_route_policy(route);
    const struct catalog_service *service = catalog_route_service(route);
    bool is_reachable = has_host(&m->match.hosts, origin->head->host) &&
                        has_listener(m, origin->listener) &&
                        (origin->is_https || !m->redirect_https) && meets_conditions(m, origin);
    json_t *info = json_pack(
        "{s:s, s:o, s:o, s:s, s:s, s:o, s:O*, s:b}", "name", m->name, "paths",
        model_strings_encode(&m->paths), "methods", model_strings_encode(&m->methods), "summary",
        m->docs.summary, "description", m->docs.description, "parameters",
        m->docs.parameters != NULL ? json_incref(m->docs.parameters) : json_array(), "when",
        m->match.when, "dropsQuery",
        service != NULL && service->model->disable_query_params && !guard_modules_or_others(m));
    for (unsigned id = 0; p != NULL && id < p->table->count; id++) {
        const struct policy_type *t = p->table->types[id];
        if (p->configs[id] != NULL && t->describe != NULL)
            t->describe(p->configs[id], json_object_get(p->source, t->section), origin->head, info);
        if (p->configs[id] != NULL && t->rejects_address != NULL)
            is_reachable = is_reachable && !rejects_client(t, p->configs[id], origin);
    }
    json_put_bool(info, "isReachable", is_reachable);
    const bool fits = json_text_write(out, info);
    json_decref(info);
    return fits;
}
