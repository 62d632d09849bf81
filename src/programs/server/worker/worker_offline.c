#include "programs/server/worker/worker_offline.h"

#include <string.h>

#include "core/codec/country.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_http_cache.h"
#include "core/shm/node_quotas.h"
#include "core/shm/node_rate.h"
#include "core/shm/node_segment.h"
#include "http/tls/tls_client_ca.h"
#include "programs/server/offline/offline_link.h"
#include "programs/server/worker/replica.h"
#include "programs/server/worker/worker_internal.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/catalog/catalog_lookup.h"
#include "proxy/request/proxy_offline.h"

static http_server_fn handler;

static struct str caller_of(const struct exchange *x)
{
    return offline_link_find(str_of(x->peer.address), x->peer.port, "caller");
}

bool worker_offline_find_country(void *user, struct str address, struct str *ret)
{
    (void)user;
    *ret = country_find(offline_link_find(address, 0, "country"));
    return true;
}

static void reset_state(struct node_segment *node, const json_t *request)
{
    const json_t *route = json_object_get(request, "purge");
    const json_int_t earlier = json_get_int(request, "earlier");
    proxy_offline_hooks.earlier = earlier > UINT32_MAX ? UINT32_MAX : (uint32_t)earlier;
    if (json_get_bool(request, "fresh")) {
        struct node_rate *rate = node_segment_rate(node);
        memset(rate->buckets, 0, node_rate_size(rate->mask + 1));
        rate = node_segment_module_rate(node);
        memset(rate->buckets, 0, node_rate_size(rate->mask + 1));
        node_quotas_drop(node_segment_quotas(node), STR(""));
    }
    if (route != NULL) {
        const uint64_t key = node_segment_http_cache_key(
            node, json_text_str(json_array_get(route, 0)), json_text_str(json_array_get(route, 1)));
        node_http_cache_invalidate(node_segment_http_cache(node), NODE_HTTP_CACHE_ROUTE, key);
    }
}

/* A request that would have failed the handshake gets 421. */
static void describe_handshake(const struct catalog *c, struct exchange *x)
{
    const struct str host = x->request->host;
    struct str name = {0};
    const struct tls_client_ca *ca =
        x->listener_port == 0
            ? catalog_lookup_client_ca(c, host)
            : catalog_listeners_client_ca(catalog_lookup_listeners(c), x->listener_port, host);
    if (ca != NULL && (!tls_client_ca_is_required(ca) || caller_of(x).len > 0))
        x->client_ca = ca;
    if (arena_printf(&x->arena, &name, "%.*s%c", STR_ARG(host), '\0'))
        x->server_name = name.p;
}

static const char *on_request(void *user, struct exchange *x, const json_t *request)
{
    struct worker *w = user;
    const uint16_t port = (uint16_t)json_get_int(request, "port");
    const struct str country = json_text_member(request, "country");
    if (country.len > 0 && country_find(country).len == 0)
        return "country must be a code of ISO 3166-1 in capitals, such as DE";
    (void)!replica_catch_up(w->replica);
    if (catalog_listeners_has_port(catalog_lookup_listeners(w->catalog), port))
        x->listener_port = port;
    else if (port != 0 && port != (x->secure ? w->launch->tls_port : w->launch->proxy_port))
        return "the gateway does not listen on that port";
    if (x->secure)
        describe_handshake(w->catalog, x);
    reset_state(w->node, request);
    handler(w, x);
    return NULL;
}

void worker_offline_open(struct worker *w, http_server_fn handle)
{
    handler = handle;
    proxy_offline_hooks =
        (struct proxy_offline_hooks){.caller = caller_of, .traced = offline_link_set_trace};
    offline_link_open(w->loop, on_request, w);
}
