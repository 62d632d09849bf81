/* The policies are compiled as in a worker, and listed at the first hook that they use. */
#include "control/admin/diagnose/route_chain.h"

#include "config/model/model_listener.h"
#include "config/model/modules/builtin_modules.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/modules/namespace_modules.h"
#include "config/model/policies/policies.h"
#include "config/model/policies/restrictions.h"
#include "config/model/roles.h"
#include "config/model/routes/backends.h"
#include "config/model/services/service_sharing.h"
#include "config/routing/host_pattern.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/diagnose/route_guards.h"
#include "control/admin/status/admin_health.h"
#include "core/base/now.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_breakers.h"
#include "core/shm/node_segment.h"
#include "proxy/policy_api/policy.h"
#include "state/change/stored_resource.h"

enum { DOMAINS_MAX = 20, STEPS_MAX = 1000000 };

struct chain {
    const struct admin_request *rq;
    struct store_read *read;
    const struct model_resource *resource;
    const struct model_route *route;
    json_t *own;       /* the route's policies, with placeholders; may be NULL */
    json_t *inherited; /* likewise, the namespace's */
    json_t *backends;
    const struct model_strings *modules; /* with those of the namespace, and the guards */
    size_t namespace_module_count;
    bool holds_responses;
};

static struct model_resource *load(const struct chain *c, enum model_kind kind, struct str ns,
                                   struct str name)
{
    const struct model_ref ref = {.kind = kind, .ns = ns, .name = name};
    return admin_lookup_read(c->read, &ref);
}

static json_t *flag(bool is_set)
{
    return is_set ? json_true() : NULL;
}

/* --- entry --- */

static json_t *listeners_of(const struct chain *c)
{
    const struct admin_options *o = &c->rq->admin->options;
    const struct model_strings *names = &c->route->listeners;
    json_t *list = json_array();
    if (model_listener_uses_default_ports(c->route) && o->proxy_port != 0)
        json_push(list, json_pack("{s:s, s:i}", "protocol", "http", "port", (int)o->proxy_port));
    if (model_listener_uses_default_ports(c->route) && o->has_proxy_tls)
        json_push(list,
                  json_pack("{s:s, s:i}", "protocol", "https", "port", (int)o->proxy_tls_port));
    for (size_t i = 0; i < names->n; i++) {
        json_t *l = route_guards_read(
            c->read, &(struct model_ref){.kind = MODEL_LISTENER, .name = str_of(names->v[i])});
        json_push(list,
                  json_pack("{s:s, s:O*, s:O*, s:o*, s:o*}", "name", names->v[i], "protocol",
                            json_object_get(l, "protocol"), "port", json_object_get(l, "port"),
                            "mtls", flag(mtls_hosts_is_required(l)), "missing", flag(l == NULL)));
        json_decref(l);
    }
    return list;
}

struct domains {
    VEC_OF(struct host_pattern *); /* the route's hosts; none: it serves any */
    json_t *list;
    bool only_mtls; /* the route needs no domain, but their client CAs still apply */
    uint64_t steps; /* beyond STEPS_MAX, a domain is listed without a comparison */
};

static bool reaches_route(struct domains *d, struct str text)
{
    struct host_pattern *pattern = NULL;
    bool reaches = d->n == 0 || host_pattern_create(text, &pattern, NULL) != ERR_OK;
    for (size_t i = 0; !reaches && i < d->n; i++) {
        reaches = d->steps > STEPS_MAX ||
                  host_pattern_overlaps(pattern, d->v[i], &d->steps) != HOST_PATTERN_DISJOINT;
    }
    host_pattern_destroy(pattern);
    return reaches;
}

static void add_domain(void *user, const struct model_ref *ref, struct str value)
{
    struct domains *d = user;
    if (json_array_size(d->list) == DOMAINS_MAX)
        return;
    json_t *domain = json_text_parse(store_value_json(value), NULL);
    json_t *patterns = json_object_get(domain, "patterns");
    bool reaches = false;
    for (size_t i = 0; !reaches && i < json_array_size(patterns); i++)
        reaches = reaches_route(d, json_text_str(json_array_get(patterns, i)));
    if (reaches && (!d->only_mtls || mtls_hosts_is_required(domain))) {
        json_push(d->list,
                  json_pack("{s:o, s:O, s:o*}", "name", json_text_string(ref->name), "patterns",
                            patterns, "mtls", flag(mtls_hosts_is_required(domain))));
    }
    json_decref(domain);
}

/* A listener that names its namespaces also serves hosts without a domain. */
static bool serves_any_host(const struct chain *c)
{
    bool serves = c->route->match.hosts.n == 0 && !model_listener_uses_default_ports(c->route);
    for (size_t i = 0; serves && i < c->route->listeners.n; i++) {
        json_t *l = route_guards_read(
            c->read,
            &(struct model_ref){.kind = MODEL_LISTENER, .name = str_of(c->route->listeners.v[i])});
        serves = !json_text_has_name(json_object_get(l, "namespaces"), STR("*"));
        json_decref(l);
    }
    return serves;
}

/* Returns the domains of the namespace that may have a host in common with the route. */
static json_t *domains_of(const struct chain *c)
{
    struct domains d = {.list = json_array(), .only_mtls = serves_any_host(c)};
    for (size_t i = 0; i < c->route->match.hosts.n; i++) {
        struct host_pattern *host = NULL;
        if (host_pattern_create(str_of(c->route->match.hosts.v[i]), &host, NULL) == ERR_OK)
            vec_push(&d, host);
    }
    node_gather_each_in(c->read, MODEL_DOMAIN, str_of(c->route->ns), add_domain, &d);
    for (size_t i = 0; i < d.n; i++)
        host_pattern_destroy(d.v[i]);
    vec_finish(&d);
    return d.list;
}

/* --- steps --- */

/* Returns POLICY_HOOK_COUNT for a policy without hooks, which runs as a module. */
static enum policy_hook first_hook(const struct policy *p, unsigned id)
{
    enum policy_hook hook = POLICY_ACCESS;
    while (hook < POLICY_HOOK_COUNT && ((p->hooks[hook] >> id) & 1) == 0)
        hook++;
    return hook;
}

static bool runs_after_modules(const struct policy *p, unsigned id)
{
    for (size_t i = 0; i < p->shipped_count; i++) {
        if (p->configs[id] == p->shipped[i])
            return true;
    }
    return false;
}

/* Returns true for a response that waits for the route's guards and modules. */
static bool is_held(const struct chain *c, enum policy_hook hook, const char *name)
{
    return (c->holds_responses || c->modules->n > 0) && hook == POLICY_EARLY_RESPONSE &&
           (strcmp(name, "respond") == 0 || strcmp(name, "redirect") == 0);
}

static void add_policies(const struct chain *c, const struct policy *p, enum policy_hook hook,
                         bool held, json_t *steps)
{
    for (unsigned id = 0; p != NULL && id < p->table->count; id++) {
        const char *name = p->table->types[id]->section;
        json_t *own = json_object_get(c->own, name);
        json_t *section = own != NULL ? own : json_object_get(c->inherited, name);
        if (json_is_object(section) && is_held(c, hook, name) == held &&
            (runs_after_modules(p, id) ? POLICY_CONTENT : first_hook(p, id)) == hook) {
            json_push(steps, json_pack("{s:s, s:s, s:b, s:O}", "type", "policy", "name", name,
                                       "inherited", (int)(own == NULL), "config", section));
        }
    }
}

static void add_limits(const struct chain *c, json_t *steps)
{
    const struct model_route *r = c->route;
    if (r->rate_limit == 0 && r->max_concurrent == 0 && r->rates.windows.n == 0 &&
        r->rates.shared.n == 0)
        return;
    json_t *fields = model_encode(c->resource, MODEL_TO_FILE);
    json_t *config = json_object();
    json_each_member (name, value, fields) {
        if (strcasestr(name, "rate") != NULL || strcasestr(name, "limit") != NULL ||
            strcmp(name, "maxConcurrent") == 0)
            json_put_shared(config, name, value);
    }
    json_decref(fields);
    json_push(steps,
              json_pack("{s:s, s:s, s:o}", "type", "limits", "name", "limits", "config", config));
}

static bool is_disabled(const struct chain *c)
{
    char route[NODE_BREAKERS_ROUTE_SIZE];
    const struct node_breakers *b = node_segment_breakers(c->rq->admin->options.node);
    const uint64_t now = (uint64_t)now_wall_ms();
    (void)node_breakers_format_route(str_of(c->route->ns), str_of(c->route->name), route);
    for (uint32_t i = 0; node_breakers_any_tripped(b) && i < node_breakers_slots(b); i++) {
        struct node_breakers_info info;
        if (node_breakers_at(b, i, now, &info) && info.clients == 0 &&
            strcmp(info.route, route) == 0)
            return true;
    }
    return false;
}

static void add_modules(const struct chain *c, bool own, json_t *steps)
{
    const bool are_disabled = is_disabled(c);
    for (size_t i = 0; i < c->modules->n; i++) {
        const char *name = c->modules->v[i];
        const bool is_guard = guard_modules_has(c->route, name);
        if (own != (i >= c->namespace_module_count && !is_guard))
            continue;
        const struct model_ref ref = {
            .kind = MODEL_MODULE, .ns = str_of(c->route->ns), .name = str_of(name)};
        const bool exists =
            stored_resource_exists(c->read, &ref) || builtin_modules_find(ref.name) != NULL;
        json_push(steps, json_pack("{s:s, s:s, s:o*, s:o*, s:o*, s:o*}", "type", "module", "name",
                                   name, "guard", flag(is_guard), "inherited",
                                   flag(!is_guard && !model_strings_has(&c->route->modules, name)),
                                   "missing", flag(!exists), "disabled", flag(are_disabled)));
    }
}

static json_t *steps_of(const struct chain *c, const struct policy *p)
{
    json_t *steps = json_array();
    for (enum policy_hook hook = POLICY_ACCESS; hook < POLICY_HOOK_COUNT; hook++) {
        if (hook == POLICY_AUTHENTICATE)
            add_limits(c, steps);
        if (hook == POLICY_CONTENT) {
            add_policies(c, p, POLICY_HOOK_COUNT, false, steps);
            add_modules(c, false, steps);
            add_modules(c, true, steps);
            add_policies(c, p, POLICY_EARLY_RESPONSE, true, steps);
        }
        add_policies(c, p, hook, false, steps);
    }
    return steps;
}

static json_t *disabled_policies(const struct chain *c)
{
    json_t *names = json_array();
    json_each_member (name, section, c->route->policies) {
        if (json_is_false(section) && json_object_get(c->inherited, name) != NULL)
            json_push(names, json_string(name));
    }
    return names;
}

/* --- backends --- */

/* Returns the new entry, borrowed. A service that is not shared counts as missing. */
static json_t *add_service(const struct chain *c, const char *reference)
{
    struct str ns = str_of(c->route->ns);
    struct str name = str_of(reference);
    struct model_resource *s = load(c, MODEL_SERVICE, ns, name);
    if (s == NULL && service_sharing_split(str_of(reference), &ns, &name))
        s = load(c, MODEL_SERVICE, ns, name);
    const bool is_usable = s != NULL && (str_eq(ns, str_of(c->route->ns)) ||
                                         service_sharing_allows(&s->service, str_of(c->route->ns)));
    json_t *health = is_usable && roles_in(c->rq->roles, ns) >= ROLES_VIEWER
                         ? admin_health_describe(c->rq->admin->options.node, &s->service)
                         : NULL;
    json_t *entry = json_pack("{s:o, s:o, s:o*, s:O*}", "service", json_text_string(name),
                              "namespace", json_text_string(ns), "missing", flag(!is_usable),
                              "endpoints", json_object_get(health, "urls"));
    json_push(c->backends, entry);
    json_decref(health);
    model_destroy(s);
    return entry;
}

static void on_reference(void *user, enum model_kind kind, const char *name, const char *path)
{
    struct str via = str_of(path);
    if (kind != MODEL_SERVICE)
        return;
    via = str_skip(via, str_starts(via, STR("policies.")) ? STR("policies.").len : 0);
    json_put_str(add_service(user, name), "via", str_slice(via, 0, str_index(via, '.', 0)));
}

static void add_backends(struct chain *c, const struct policy *p)
{
    if (c->route->service[0] != '\0')
        (void)add_service(c, c->route->service);
    for (size_t i = 0; i < backends_count(c->route); i++) {
        const struct backends_entry b = backends_at(c->route, i);
        if (b.service != NULL) {
            json_put_int(add_service(c, b.service), "weight", b.weight);
        } else {
            json_push(c->backends,
                      json_pack("{s:i, s:i}", "status", (int)b.status, "weight", (int)b.weight));
        }
    }
    if (p != NULL)
        policies_each_reference(p->source, on_reference, c);
}

static json_t *shown_policies(const struct model_resource *r)
{
    json_t *shown = r != NULL ? model_encode(r, MODEL_TO_LOG) : NULL;
    json_t *policies = json_incref(json_object_get(shown, "policies"));
    json_decref(shown);
    return policies;
}

json_t *route_chain_describe(const struct admin_request *rq, struct store_read *read,
                             const struct model_resource *route)
{
    struct chain c = {rq,   read, route,        &route->route,
                      NULL, NULL, json_array(), .modules = &route->route.modules};
    struct model_resource *ns = load(&c, MODEL_NAMESPACE, STR(""), str_of(c.route->ns));
    struct policy *p =
        policy_create(rq->admin->options.policies, ns != NULL ? &ns->namespace : NULL, c.route);
    struct model_route *merged =
        namespace_modules_merge(ns != NULL ? &ns->namespace : NULL, c.route, true);
    c.modules = &merged->modules;
    c.namespace_module_count = merged->namespace_module_count;
    c.own = shown_policies(route);
    c.inherited = shown_policies(ns);
    c.holds_responses = restrictions_hold_responses(
        (struct guard_settings){c.route, ns != NULL ? &ns->namespace : NULL});
    add_backends(&c, p);
    json_t *chain = json_pack("{s:o, s:o, s:o, s:o, s:o}", "listeners", listeners_of(&c), "domains",
                              domains_of(&c), "steps", steps_of(&c, p), "disabledPolicies",
                              disabled_policies(&c), "backends", c.backends);
    json_decref(c.own);
    json_decref(c.inherited);
    namespace_modules_destroy(merged);
    policy_unref(p);
    model_destroy(ns);
    return chain;
}
