#include "proxy/request/forward/proxy_endpoint.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/routes/backends.h"
#include "core/base/container.h"
#include "core/base/hash.h"
#include "core/io/resolver.h"
#include "http/client/http_client.h"
#include "http/client_base/client_hosts.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/request/forward/proxy_address.h"
#include "proxy/upstream/upstream_transport.h"

enum { HASH_DIGITS = 16, ID_SIZE = 2 * HASH_DIGITS + 1 };

struct id {
    uint64_t url;     /* 0: none */
    uint64_t address; /* as in struct catalog_address; 0: none */
};

struct proxy_endpoint {
    struct proxy_request *request;
    struct id wanted;
    struct resolver_query query;
    bool is_resolving;
    bool has_resolved;
    bool is_held;
    bool is_exact;           /* the attempt reaches the wanted address */
    struct upstream_url url; /* connects to address, which the catalog does not know */
    char address[INET6_ADDRSTRLEN];
    char responder[ID_SIZE];
    bool has_replicas;
};

static uint64_t parse_hash(struct str id, size_t at)
{
    char text[HASH_DIGITS + 1] = "";
    if (id.len < at + HASH_DIGITS)
        return 0;
    memcpy(text, id.p + at, HASH_DIGITS);
    return strspn(text, "0123456789abcdef") == HASH_DIGITS ? strtoull(text, NULL, 16) : 0;
}

static uint64_t address_hash(struct str url, const char *address)
{
    const struct str text = host_addresses_id(url, address);
    const uint64_t hash = hash_bytes(0, text);
    str_free(text);
    return hash;
}

bool proxy_endpoint_pin(struct proxy_request *r, struct str id)
{
    if (r->endpoint == NULL)
        r->endpoint = arena_alloc(&r->down->arena, sizeof(*r->endpoint));
    if (r->endpoint == NULL)
        return false;
    r->endpoint->request = r;
    r->endpoint->wanted = (struct id){parse_hash(id, 0), parse_hash(id, HASH_DIGITS)};
    return true;
}

void proxy_endpoint_finish(struct proxy_request *r)
{
    if (r->endpoint->is_resolving)
        resolver_cancel(&r->endpoint->query);
    r->endpoint = NULL;
}

static size_t find_url(const struct catalog_service *s, uint64_t hash)
{
    for (size_t i = 0; s != NULL && hash != 0 && i < s->url_count; i++)
        if (hash_bytes(0, s->urls[i].text) == hash)
            return i;
    return BALANCE_NONE;
}

bool proxy_endpoint_find_backend(const struct proxy_request *r, struct catalog_pick *ret)
{
    const uint64_t url = r->endpoint->wanted.url;
    size_t count = 0;
    if (r->backend == 0 || url == 0 || find_url(r->service, url) != BALANCE_NONE)
        return false;
    const struct backends_entry *entries =
        catalog_backends_entries(proxy_request_target(r)->backends, &count);
    for (size_t i = 0; i < count; i++) {
        if (entries[i].service == NULL || entries[i].weight == 0)
            continue;
        *ret = catalog_backends_resolve(r->proxy->catalog, r->route->model->ns, entries[i].service);
        ret->position = (uint8_t)(i + 1);
        if (find_url(ret->service, url) != BALANCE_NONE)
            return true;
    }
    return false;
}

/* Returns NULL if url has no name to resolve. */
static struct resolver *resolver_for(const struct proxy_request *r, const struct upstream_url *url)
{
    const struct client_shared *shared = r->proxy->client->shared;
    return shared != NULL && upstream_transport_has_dns_name(url) ? shared->options->resolver
                                                                  : NULL;
}

static size_t count_family(const struct resolver_answer *answer, sa_family_t family)
{
    size_t n = 0;
    for (uint32_t i = 0; i < answer->n; i++)
        n += answer->v[i].any.sa_family == family;
    return n;
}

/* Looks for the wanted address in the DNS cache. The only one of its family needs no pool of its
 * own. */
static bool use_cached_address(struct proxy_request *r, struct resolver *resolver)
{
    struct proxy_endpoint *e = r->endpoint;
    const struct upstream_url *url = r->attempt.url;
    struct resolver_answer answer;
    if (!resolver_lookup(resolver, url->host, &answer))
        return false;
    for (uint32_t i = 0; i < answer.n; i++) {
        resolver_address_host(&answer.v[i], e->address);
        if (address_hash(url->text, e->address) != e->wanted.address)
            continue;
        if (count_family(&answer, answer.v[i].any.sa_family) > 1) {
            e->url = *url;
            e->url.address = e->address;
            r->attempt.url = &e->url;
        }
        return true;
    }
    return false;
}

static void on_resolved(struct resolver_query *q, const struct resolver_answer *answer,
                        const char *error)
{
    struct proxy_endpoint *e = container_of(q, struct proxy_endpoint, query);
    (void)answer;
    (void)error;
    e->is_resolving = false;
    e->has_resolved = true;
    if (e->request->step == PROXY_BALANCE)
        loop_schedule(e->request->proxy->loop, &e->request->wake);
}

/* Another worker may have opened the session at an address that is newer than this one's cache. */
static void resolve_again(struct proxy_request *r, struct resolver *resolver, struct str host)
{
    struct proxy_endpoint *e = r->endpoint;
    e->is_resolving = true;
    e->query.done = on_resolved;
    e->query.tenant = str_of(r->service_model->ns);
    resolver_expire(resolver, host);
    resolver_resolve(resolver, &e->query, host);
}

bool proxy_endpoint_select(struct proxy_request *r)
{
    struct proxy_endpoint *e = r->endpoint;
    const size_t i = find_url(r->service, e->wanted.url);
    if (e->is_resolving || i == BALANCE_NONE)
        return !e->is_resolving;
    const struct upstream_url *url = &r->service->urls[i];
    struct resolver *resolver = e->wanted.address != 0 ? resolver_for(r, url) : NULL;
    r->attempt.url = url;
    r->attempt.balancer.index = (uint32_t)i;
    e->is_exact = resolver != NULL &&
                  ((r->service->hosts != NULL && proxy_address_select_id(r, e->wanted.address)) ||
                   use_cached_address(r, resolver));
    if (resolver != NULL && !e->is_exact && !e->has_resolved) {
        r->attempt.url = NULL;
        resolve_again(r, resolver, url->host);
        return false;
    }
    r->attempt.balancer.selected = true;
    e->is_held = true;
    return true;
}

bool proxy_endpoint_is_held(const struct proxy_request *r)
{
    return r->endpoint != NULL && r->endpoint->is_held;
}

bool proxy_endpoint_release(struct proxy_request *r, bool *has_next)
{
    struct proxy_endpoint *e = r->endpoint;
    struct proxy_attempt *a = &r->attempt;
    const enum exchange_reset_code code = a->reset.code;
    if (!e->is_held ||
        (code != EXCHANGE_CONNECT && code != EXCHANGE_CONNECT_TIMEOUT && code != EXCHANGE_RESOLVE))
        return false;
    *has_next = a->url == &e->url;
    e->is_held = *has_next;
    e->is_exact = false;
    if (*has_next) {
        a->url = &r->service->urls[a->balancer.index];
        a->balancer.address = NULL;
    }
    return true;
}

static bool has_other_addresses(const struct proxy_request *r, const char *peer)
{
    const struct catalog_service *s = r->service;
    const size_t i = r->attempt.balancer.index;
    struct resolver_answer answer;
    if (r->attempt.balancer.address != NULL)
        return s->hosts[i].count > 1;
    return resolver_lookup_stale(resolver_for(r, &s->urls[i]), s->urls[i].host, &answer) &&
           count_family(&answer, strchr(peer, ':') != NULL ? AF_INET6 : AF_INET) > 1;
}

void proxy_endpoint_on_response(struct proxy_request *r)
{
    struct proxy_endpoint *e = r->endpoint;
    const struct proxy_attempt *a = &r->attempt;
    const struct catalog_service *s = r->service;
    if (!a->balancer.selected)
        return;
    const struct upstream_url *url = &s->urls[a->balancer.index];
    const char *peer = a->up != NULL ? a->up->peer.address : "";
    const bool has_address = peer[0] != '\0' && resolver_for(r, url) != NULL;
    (void)snprintf(e->responder, ID_SIZE, "%016" PRIx64, hash_bytes(0, url->text));
    if (has_address) {
        (void)snprintf(e->responder + HASH_DIGITS, ID_SIZE - HASH_DIGITS, "%016" PRIx64,
                       e->is_exact ? e->wanted.address : address_hash(url->text, peer));
    }
    e->has_replicas = s->url_count > 1 || s->table_key != 0 ||
                      backends_count(proxy_request_target(r)->model) > 1 ||
                      (has_address && has_other_addresses(r, peer));
}

struct str proxy_endpoint_id(const struct proxy_request *r, bool *has_replicas)
{
    *has_replicas = r->endpoint != NULL && r->endpoint->has_replicas;
    return str_of(r->endpoint != NULL ? r->endpoint->responder : "");
}
