#include "programs/server/worker/worker_sockets.h"

#include "core/base/offline.h"
#include "core/codec/json/json_access.h"
#include "process/closed_ports.h"
#include "programs/server/worker/replica.h"
#include "programs/server/worker/worker_internal.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/setup/socket_setup.h"
#include "state/change/kv/kv_value.h"

struct search {
    uint16_t port;
    bool is_found;
};

static bool contains(const json_t *ports, uint16_t port)
{
    json_each (item, ports)
        if (json_integer_value(item) == port)
            return true;
    return false;
}

static bool on_node(void *user, struct str key, struct str value)
{
    struct search *s = user;
    json_t *entry = json_text_parse(kv_value_json(value), NULL);
    (void)key;
    s->is_found = contains(json_object_get(entry, "ports"), s->port);
    json_decref(entry);
    return !s->is_found;
}

/* Each node of a cluster records its closed ports at its start
 * (control/file_sync/init_node.h). */
static bool is_closed_on_any_node(const struct worker *w, uint16_t port)
{
    struct search s = {.port = port};
    struct err e = {0};
    struct buf prefix;
    struct store_read *read = replica_snapshot(w->replica, &e);
    if (read == NULL)
        return true;
    buf_init(&prefix, STORE_KEY_MAX);
    if (system_entries_key(&prefix, SYSTEM_ENTRIES_INIT_HASH, STR("")))
        store_each(read, STORE_ENTRIES, buf_str(&prefix), STR(""), on_node, &s);
    buf_finish(&prefix);
    return store_read_end(read, NULL) != ERR_OK || s.is_found;
}

static bool trusts_proxy_protocol(const struct worker *w, uint16_t port)
{
    const struct catalog_listeners_front *front =
        catalog_listeners_front(catalog_lookup_listeners(w->catalog), port);
    if (front == NULL || front->proxy_protocol == MODEL_LISTENER_PROXY_OFF)
        return false;
    return front->proxy_protocol == MODEL_LISTENER_PROXY_ON ||
           w->launch->config->proxy.proxy_protocol == CONFIG_PROXY_PROTOCOL_ON;
}

/* A node cannot know all addresses of the others, so with other nodes a port is closed on every
 * address. */
static bool is_closed(const struct worker *w, uint16_t port, const struct sockaddr *address)
{
    const struct config *c = w->launch->config;
    json_t *own = closed_ports_list(w->launch);
    const bool is_own = contains(own, port) || trusts_proxy_protocol(w, port);
    json_decref(own);
    if (c->cluster.enabled || c->kubernetes.enabled)
        return is_own || (c->cluster.enabled && is_closed_on_any_node(w, port));
    const struct protected_listener here = {.port = port, .is_wildcard = true};
    return is_own && protected_listener_matches(&here, address);
}

static const char *deny_reason(void *user, const struct tcp_client_target *target,
                               const struct sockaddr *address)
{
    const struct worker *w = user;
    if (offline_is_on)
        return "an offline gateway opens no sockets";
    const struct model_namespace *ns = catalog_lookup_namespace_model(w->catalog, target->tenant);
    const char *reason = socket_setup_deny_reason(
        w->launch->config, ns != NULL ? &ns->allowed_sockets : NULL, target, address);
    if (reason == NULL && address != NULL && is_closed(w, target->port, address))
        return "an admin, cluster or PROXY protocol port of the gateway, which is closed to "
               "sockets";
    return reason;
}

void worker_sockets_open(struct worker *w, const struct fetch_options *fetch)
{
    struct tcp_client_options options = socket_setup_options(w->launch->config, fetch);
    options.deny_reason = deny_reason;
    options.user = w;
    w->sockets = tcp_client_pool_create(w->loop, &options);
}

void worker_sockets_recheck(void *worker)
{
    tcp_client_pool_recheck(((struct worker *)worker)->sockets);
}
