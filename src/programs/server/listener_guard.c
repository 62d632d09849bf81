#include "programs/server/listener_guard.h"

#include "config/file/config.h"
#include "core/codec/json/json_access.h"
#include "process/launch.h"

/* The ports that are closed to modules; 0: none. */
struct ports {
    uint16_t admin;
    uint16_t admin_tls;
    uint16_t metrics;
};

static struct ports closed_ports(const struct launch *l)
{
    const struct config *c = l->config;
    const bool has_metrics =
        c->admin.health_port >= 0 && c->admin.health_metrics && !c->disable_metrics;
    struct ports p = {0};
    if (c->admin.enabled && !c->admin.allow_modules) {
        p.admin = (uint16_t)l->admin_port;
        p.admin_tls = c->admin.tls.enabled ? (uint16_t)l->admin_tls_port : 0;
    }
    if (has_metrics && (c->admin.auth != CONFIG_AUTH_NONE || !c->admin.allow_modules))
        p.metrics = (uint16_t)l->health_port;
    return p;
}

static void add_hosts(struct protected_listener *listener, const struct model_strings *hosts)
{
    for (size_t i = 0; listener->port != 0 && i < hosts->n; i++)
        protected_listener_add(listener, str_of(hosts->v[i]));
}

static void init_for_services(struct listener_guard *g, const struct launch *l)
{
    const struct config *c = l->config;
    const bool has_login = c->admin.auth != CONFIG_AUTH_NONE;
    struct protected_listener *admin = &g->for_services;
    /* On Kubernetes, tenants choose the endpoints, and a backup has the TLS keys of all Gateways. */
    if (c->admin.enabled && (!has_login || (c->kubernetes.enabled && !c->admin.allow_modules))) {
        admin->port = (uint16_t)l->admin_port;
        admin->tls_port = c->admin.tls.enabled ? (uint16_t)l->admin_tls_port : 0;
    }
    admin->reason = has_login || c->kubernetes.enabled ? NULL : PROTECTED_LISTENER_NO_LOGIN_REASON;
    admin->next = has_login || c->kubernetes.enabled ? &g->metrics : NULL;
    add_hosts(admin, &c->admin.hosts);
}

void listener_guard_init(struct listener_guard *g, const struct launch *l)
{
    const struct ports p = closed_ports(l);
    *g = (struct listener_guard){
        .admin = {.port = p.admin, .tls_port = p.admin_tls, .next = &g->metrics},
        .metrics = {.port = p.metrics,
                    .reason = "the metrics of this gateway (admin.health_metrics)"},
    };
    init_for_services(g, l);
    add_hosts(&g->admin, &l->config->admin.hosts);
    add_hosts(&g->metrics, config_health_hosts(l->config));
}

void listener_guard_finish(struct listener_guard *g)
{
    protected_listener_finish(&g->admin);
    protected_listener_finish(&g->metrics);
    protected_listener_finish(&g->for_services);
}

static void list_hosts(json_t *list, const struct model_strings *hosts, uint16_t port)
{
    for (size_t i = 0; port != 0 && i < hosts->n; i++)
        json_push(list, json_sprintf("%s:%u", hosts->v[i], (unsigned)port));
}

json_t *listener_guard_list(const struct launch *l)
{
    const struct ports p = closed_ports(l);
    json_t *list = json_array();
    list_hosts(list, &l->config->admin.hosts, p.admin);
    list_hosts(list, &l->config->admin.hosts, p.admin_tls);
    list_hosts(list, config_health_hosts(l->config), p.metrics);
    return list;
}
