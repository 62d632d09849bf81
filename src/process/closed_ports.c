#include "process/closed_ports.h"

#include "config/file/config.h"
#include "core/codec/json/json_access.h"
#include "process/launch.h"

enum { HTTP_PORT = 80, HTTPS_PORT = 443 };

static void add(json_t *list, bool is_open, int64_t port)
{
    if (is_open && port > 0)
        json_push(list, json_integer(port));
}

static int64_t port_of(struct str url)
{
    const int64_t standard = str_starts(url, STR("https:")) ? HTTPS_PORT : HTTP_PORT;
    const size_t end = str_index(url, '/', sizeof("https://") - 1);
    const size_t at = str_after_last(str_slice(url, 0, end), ':');
    uint64_t port = 0;
    return str_to_u64(str_slice(url, at, end), UINT16_MAX, &port) ? (int64_t)port : standard;
}

json_t *closed_ports_list(const struct launch *l)
{
    const struct config *c = l->config;
    const bool trusts_proxies = c->proxy.proxy_protocol == CONFIG_PROXY_PROTOCOL_ON;
    json_t *list = json_array();
    struct str rest = str_of(c->cluster.endpoints);
    struct str url;
    add(list, c->admin.enabled, l->admin_port);
    add(list, c->admin.enabled && c->admin.tls.enabled, l->admin_tls_port);
    add(list, c->admin.health_port >= 0, l->health_port);
    add(list, trusts_proxies, l->proxy_port);
    add(list, trusts_proxies && c->proxy.tls.enabled, l->tls_port);
    add(list, c->cluster.enabled, c->cluster.client_port);
    add(list, c->cluster.enabled, c->cluster.peer_port);
    while (c->cluster.enabled && str_next_item(&rest, &url))
        add(list, url.len > sizeof("https://"), port_of(url));
    return list;
}
