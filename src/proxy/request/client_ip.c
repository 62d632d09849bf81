#include "proxy/request/client_ip.h"

#include "core/base/log.h"
#include "core/base/now.h"
#include "core/codec/http/forwarded.h"
#include "core/codec/ip_address.h"
#include "core/codec/url.h"
#include "core/shm/node_rate.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/request/proxy_error.h"

void client_ip_init(struct proxy *p)
{
    const struct model_strings *ranges = p->options.trusted_proxies;
    trusted_proxies_init(&p->trusted, ranges != NULL ? ranges->v : NULL,
                         ranges != NULL ? ranges->n : 0, str_of(p->options.client_ip_header));
}

static const struct catalog_listeners_front *front_of(const struct proxy *p, uint16_t port)
{
    return port != 0 ? catalog_listeners_front(catalog_lookup_listeners(p->catalog), port) : NULL;
}

bool client_ip_expects_proxy_header(const struct proxy *p, uint16_t port, struct str peer)
{
    const struct catalog_listeners_front *front = front_of(p, port);
    const bool is_on = front == NULL || front->proxy_protocol == MODEL_LISTENER_PROXY_INHERIT
                           ? p->options.proxy_protocol
                           : front->proxy_protocol == MODEL_LISTENER_PROXY_ON;
    const struct trusted_proxies *t =
        front != NULL && front->trusted.ranges.n > 0 ? &front->trusted : &p->trusted;
    return is_on && trusted_proxies_has(t, peer);
}

/* Returns the port's own rules for headers, or else those of the configuration. */
static const struct trusted_proxies *trust_of(const struct proxy *p, uint16_t port)
{
    const struct catalog_listeners_front *front = front_of(p, port);
    const bool has_own =
        front != NULL && (front->trusted.ranges.n > 0 || front->trusted.header[0] == '\0');
    return has_own ? &front->trusted : &p->trusted;
}

static bool names_vendor_header(const struct trusted_proxies *t)
{
    return t->header[0] != '\0' && t->header_id == HTTP_HEADER_OTHER;
}

struct str client_ip_vendor_header(const struct proxy *p, uint16_t port)
{
    const struct trusted_proxies *t = trust_of(p, port);
    return names_vendor_header(t) ? str_of(t->header) : STR("");
}

static void use_client(struct proxy_request *r, const struct trusted_proxies_client *client)
{
    struct str host;
    uint16_t port = 0;
    char *text = client->entry.len > 0 ? arena_alloc(&r->down->arena, IP_ADDRESS_TEXT_SIZE) : NULL;
    r->is_behind_proxy = true;
    if (text != NULL)
        r->client = ip_address_text(&client->address, text);
    /* Traefik reports wss and ws for WebSockets. */
    if (str_eq_nocase(client->scheme, STR("https")) || str_eq_nocase(client->scheme, STR("wss")))
        r->client_secure = true;
    else if (str_eq_nocase(client->scheme, STR("http")) || str_eq_nocase(client->scheme, STR("ws")))
        r->client_secure = false;
    if (client->host.len > 0 && url_split_authority(client->host, &host, &port))
        r->forwarded_host = client->host;
}

static void find_by_depth(struct proxy_request *r, uint64_t depth)
{
    const struct http_headers *headers = &r->down->request->headers;
    struct trusted_proxies_client client = {
        .entry = forwarded_entry(headers, HTTP_HEADER_X_FORWARDED_FOR, depth),
        .scheme = forwarded_entry(headers, HTTP_HEADER_X_FORWARDED_PROTO, depth),
        .host = forwarded_entry(headers, HTTP_HEADER_X_FORWARDED_HOST, depth),
    };
    if (!ip_address_parse(client.entry, &client.address))
        client.entry.len = 0;
    use_client(r, &client);
}

/* Returns true only once among all processes of the node. */
static bool claim_warning(struct node_segment *node)
{
    static const struct node_rate_limit once = {UINT64_C(1) << 61, 1};
    const uint64_t key = node_segment_key(node, 'w', STR("x_forwarded_for_depth"), STR(""));
    return node_rate_take(node_segment_rate(node), key, &once, now_mono_ns()) == 0;
}

/* Warns about an unlisted proxy in front of the gateway. All its clients share one address in
 * limits and logs. */
static void warn_of_front_proxy(struct proxy_request *r)
{
    struct proxy *p = r->proxy;
    p->has_warned_of_proxy = true;
    if (p->options.node != NULL && claim_warning(p->options.node)) {
        const struct http_header *f =
            trusted_proxies_find_claiming_header(&r->down->request->headers);
        const bool is_default = f->id == HTTP_HEADER_X_FORWARDED_FOR;
        const struct str name = is_default ? STR("X-Forwarded-For") : f->name;
        log_warn("proxy",
                 "ignoring %.*s from %.*s, so all its clients count as one; if it is "
                 "your proxy, add it to proxy.trusted_proxies%s%s",
                 STR_ARG(name), STR_ARG(r->client),
                 r->down->listener_port != 0 ? " or the listener's trustedProxies" : "",
                 is_default ? "" : ", and name that header in client_ip_header");
    }
}

/* skipped is the number of entries that trusted proxies wrote. */
static enum proxy_action find_claims(struct proxy_request *r, uint32_t skipped)
{
    struct trusted_proxies_claims found __attribute__((uninitialized));
    trusted_proxies_find_claims(r->client, &r->down->request->headers, skipped, &found);
    if (found.n == 0)
        return PROXY_NEXT;
    struct trusted_proxies_claims *claims = arena_alloc_uninit(&r->down->arena, sizeof(*claims));
    if (claims == NULL)
        return proxy_error_out_of_memory(r);
    *claims = found;
    r->claims = claims;
    if (!r->proxy->has_warned_of_proxy && !r->is_behind_proxy)
        warn_of_front_proxy(r);
    return PROXY_NEXT;
}

enum proxy_action client_ip_resolve(struct proxy_request *r)
{
    const struct proxy *p = r->proxy;
    const struct http_headers *headers = &r->down->request->headers;
    const uint16_t port = r->down->listener_port;
    const struct trusted_proxies *t = port != 0 ? trust_of(p, port) : &p->trusted;
    struct trusted_proxies_client client __attribute__((uninitialized));
    r->client = str_of(r->down->peer.address);
    r->client_secure = r->down->secure;
    if (t == &p->trusted && t->ranges.n == 0 && p->options.x_forwarded_for_depth > 0) {
        find_by_depth(r, p->options.x_forwarded_for_depth);
        return PROXY_NEXT;
    }
    r->has_vendor_header = names_vendor_header(t);
    if (t->ranges.n > 0 && trusted_proxies_find_client(t, r->client, headers, &client)) {
        use_client(r, &client);
        return t->header_id == HTTP_HEADER_X_FORWARDED_FOR ? find_claims(r, client.hops)
                                                           : PROXY_NEXT;
    }
    return t->header[0] != '\0' && trusted_proxies_find_claiming_header(headers) != NULL
               ? find_claims(r, 0)
               : PROXY_NEXT;
}

bool client_ip_is_listed(const struct proxy_request *r, const struct ip_address_list *list)
{
    return trusted_proxies_list_has_all(list, r->client, r->claims);
}

enum proxy_action client_ip_reject(struct proxy_request *r, enum proxy_code code,
                                   const char *message)
{
    struct str detail = {0};
    if (r->claims != NULL &&
        !arena_printf(&r->down->arena, &detail,
                      "%.*s forwards for %.*s, and both must be allowed; if it is your proxy, add "
                      "it to proxy.trusted_proxies",
                      STR_ARG(r->client), STR_ARG(r->claims->v[0])))
        return proxy_error_out_of_memory(r);
    return proxy_error_reject(r, code, message, detail);
}

struct str client_ip_address(const struct proxy_request *r)
{
    return r->client;
}

bool client_ip_secure(const struct proxy_request *r)
{
    return r->client_secure;
}

struct str client_ip_host(const struct proxy_request *r)
{
    return r->forwarded_host.len > 0 ? r->forwarded_host : r->down->request->authority;
}
