#include "control/admin/diagnose/route_guards.h"

#include "config/model/policies/restrictions.h"
#include "config/routing/guard_claim.h"
#include "control/admin/diagnose/node_gather.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"

json_t *route_guards_read(struct store_read *read, const struct model_ref *ref)
{
    struct str value = {0};
    return stored_resource_get(read, ref, &value) ? json_text_parse(store_value_json(value), NULL)
                                                  : NULL;
}

static void on_domain(void *hosts, const struct model_ref *ref, struct str value)
{
    (void)ref;
    (void)mtls_hosts_add_stored(hosts, store_value_json(value));
}

static void enter_namespace(struct route_guards *g, struct str ns)
{
    if (g->namespace != NULL && str_eq(json_text_member(g->namespace, "name"), ns))
        return;
    json_t *stored =
        route_guards_read(g->read, &(struct model_ref){.kind = MODEL_NAMESPACE, .name = ns});
    mtls_hosts_finish(&g->hosts);
    node_gather_each_in(g->read, MODEL_DOMAIN, ns, on_domain, &g->hosts);
    json_decref(g->namespace);
    g->namespace = json_pack("{s:o, s:O*, s:O*}", "name", json_text_string(ns), "policies",
                             json_object_get(stored, "policies"), "modules",
                             json_object_get(stored, "modules"));
    json_decref(stored);
}

/* A listener that names its namespaces also serves hosts without a domain. */
static const json_t *listener_mtls(struct route_guards *g, const char *name)
{
    if (g->listeners == NULL)
        g->listeners = json_object();
    if (json_object_get(g->listeners, name) == NULL) {
        json_t *l = route_guards_read(
            g->read, &(struct model_ref){.kind = MODEL_LISTENER, .name = str_of(name)});
        const bool is_open =
            str_eq(json_text_str(json_array_get(json_object_get(l, "namespaces"), 0)), STR("*"));
        const bool is_required = mtls_hosts_is_required(l);
        json_put(g->listeners, name,
                 is_open && !is_required ? json_null() : json_boolean(is_required));
        json_decref(l);
    }
    return json_object_get(g->listeners, name);
}

static bool requires_mtls(struct route_guards *g, const json_t *listeners,
                          const struct model_route *route)
{
    const bool by_domains = mtls_hosts_cover(&g->hosts, &route->match.hosts);
    json_each (listener, listeners) {
        const char *name = json_string_value(listener);
        const json_t *mtls = name != NULL ? listener_mtls(g, name) : NULL;
        if (json_is_null(mtls) ? !by_domains : !json_is_true(mtls))
            return false;
    }
    return (json_array_size(listeners) > 0 && !route->default_ports) || by_domains ||
           (mtls_hosts_has_required(&g->hosts) && guard_claim_follows_domains(route));
}

json_t *route_guards_of(struct route_guards *g, struct str ns, const struct model_route *route,
                        const json_t *listeners)
{
    enter_namespace(g, ns);
    const struct model_namespace declared = {.policies = json_object_get(g->namespace, "policies")};
    json_t *names = restrictions_names((struct guard_settings){route, &declared});
    if (requires_mtls(g, listeners, route) && !json_text_has_name(names, STR("mtls")))
        json_push(names, json_string("mtls"));
    return names;
}

void route_guards_finish(struct route_guards *g)
{
    json_decref(g->namespace);
    json_decref(g->listeners);
    mtls_hosts_finish(&g->hosts);
}
