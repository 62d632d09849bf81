/* A route's windows are enforced in up to two stages: before authentication, and after it if they
 * count by caller. A stage first looks at all its buckets and takes tokens only if each has one. A
 * rejection returns the tokens that the request has taken. */
#include "proxy/request/downstream/proxy_limits.h"

#include <assert.h>
#include <endian.h>

#include "core/base/container.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/ip_prefix.h"
#include "core/shm/node_counts.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_limits.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/downstream/cluster_rates.h"
#include "proxy/request/downstream/rate_headers.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_offline.h"
#include "proxy/request/proxy_state.h"
#include "proxy/request/request_variable.h"

/* Key prefixes that separate the kinds of limit: see node_segment_key(). */
enum { KEY_CLIENT = 'c', KEY_ROUTE = 'r' };

/* The request's bucket in one window. It borrows nothing from the route's limits, which a change of
 * the namespace replaces. */
struct bucket {
    struct rate_headers_window status; /* links the request's buckets */
    struct cluster_rates_bucket at;    /* without a cluster, only key and rate are set */
    bool is_shared;
    bool is_taken;
};

struct limits {
    struct proxy_limit_state state;
    struct rate_headers_window *buckets;
};

static struct limits *limits_of(struct proxy_request *r)
{
    if (r->limits != NULL)
        return container_of(r->limits, struct limits, state);
    struct limits *l = arena_alloc(&r->down->arena, sizeof(*l));
    if (l == NULL)
        return NULL;
    l->state.client_slot = NODE_COUNTS_NONE;
    l->state.route_slot = NODE_COUNTS_NONE;
    r->limits = &l->state;
    return l;
}

static struct bucket *bucket_at(struct rate_headers_window *status)
{
    return container_of(status, struct bucket, status);
}

void proxy_limits_init(struct proxy_request *r)
{
    r->limits = NULL;
}

/* --- concurrency --- */

static void release_slot(struct proxy_request *r, uint32_t *slot)
{
    if (*slot == NODE_COUNTS_NONE)
        return;
    const struct proxy_options *o = &r->proxy->options;
    node_counts_decrement(node_segment_counts(o->node), o->worker, *slot);
    *slot = NODE_COUNTS_NONE;
}

void proxy_limits_release(struct proxy_request *r)
{
    if (r->limits == NULL)
        return;
    release_slot(r, &r->limits->client_slot);
    release_slot(r, &r->limits->route_slot);
}

/* Acquires a concurrency slot. Returns true if that exceeds the limit. */
static bool exceeds_concurrency(struct proxy_request *r, uint64_t key, uint32_t max, uint32_t *slot)
{
    const struct proxy_options *o = &r->proxy->options;
    uint32_t sum = 0;
    assert(*slot == NODE_COUNTS_NONE);
    *slot = node_counts_increment(node_segment_counts(o->node), o->worker, key, &sum);
    return sum > max;
}

/* --- token buckets --- */

static struct cluster_rates_bucket locate(const struct proxy_options *o,
                                          const struct cluster_rates_subject *s)
{
    if (s->block > 0 && o->cluster_rates != NULL)
        return cluster_rates_locate(o->cluster_rates, s);
    const uint64_t key =
        s->ns.len > 0 ? node_segment_owned_key(o->node, KEY_ROUTE, s->ns, s->scope, s->identity)
                      : node_segment_key(o->node, KEY_CLIENT, s->identity, s->scope);
    return (struct cluster_rates_bucket){.key = key, .rate = s->rate};
}

static void take_earlier(struct node_rate *rates, const struct cluster_rates_bucket *b,
                         uint64_t now_ns)
{
    const uint32_t earlier = proxy_offline_hooks.earlier;
    const uint64_t ns = b->rate.period_ns * (earlier < b->rate.burst ? earlier : b->rate.burst);
    node_rate_charge(rates, b->key, ns, ns, now_ns);
}

/* Returns 0, or the nanoseconds until the bucket has a token. */
static uint64_t take(const struct proxy_options *o, const struct cluster_rates_bucket *b,
                     uint64_t now_ns)
{
    if (proxy_offline_hooks.earlier > 0)
        take_earlier(node_segment_rate(o->node), b, now_ns);
    return b->block.burst > 0
               ? cluster_rates_take(o->cluster_rates, b, now_ns)
               : node_rate_take(node_segment_rate(o->node), b->key, &b->rate, now_ns);
}

static void refund_all(const struct proxy_options *o, const struct limits *l)
{
    for (struct rate_headers_window *s = l->buckets; s != NULL; s = s->next) {
        struct bucket *b = bucket_at(s);
        if (b->is_taken && b->at.block.burst > 0)
            cluster_rates_refund(o->cluster_rates, &b->at);
        else if (b->is_taken)
            node_rate_refund(node_segment_rate(o->node), b->at.key, &b->at.rate);
        b->is_taken = false;
    }
}

/* Converts to whole seconds, rounding up (RFC 9110 section 10.2.3). */
static uint32_t seconds_of(uint64_t ns)
{
    uint64_t s = ns / NS_PER_S + (ns % NS_PER_S != 0);
    return s > UINT32_MAX ? UINT32_MAX : (uint32_t)s;
}

/* The window that makes a request wait longest. */
struct verdict {
    uint64_t wait_ns; /* 0: the request may pass */
    struct bucket *bucket;
};

/* Takes a token from first and from each bucket after it, until one has none. */
static struct verdict take_all(const struct proxy_options *o, struct rate_headers_window *first,
                               uint64_t now_ns)
{
    struct verdict v = {0};
    const bool has_several = first != NULL && first->next != NULL;
    for (struct rate_headers_window *s = first; has_several && s != NULL; s = s->next) {
        struct bucket *b = bucket_at(s);
        const uint64_t wait_ns =
            node_rate_peek(node_segment_rate(o->node), b->at.key, &b->at.rate, now_ns).wait_ns;
        if (wait_ns > v.wait_ns)
            v = (struct verdict){wait_ns, b};
    }
    for (struct rate_headers_window *s = first; s != NULL && v.wait_ns == 0; s = s->next) {
        v.bucket = bucket_at(s);
        v.wait_ns = take(o, &v.bucket->at, now_ns);
        v.bucket->is_taken = v.wait_ns == 0;
    }
    return v;
}

/* Replaces the response headers with the current state of all buckets. */
static bool describe(struct proxy_request *r, struct limits *l, const struct verdict *v,
                     uint64_t now_ns)
{
    const unsigned forms = r->route->limits->headers;
    if (forms == 0 || l->buckets == NULL)
        return true;
    for (struct rate_headers_window *s = l->buckets; s != NULL; s = s->next) {
        const struct bucket *b = bucket_at(s);
        struct node_rate_level level = node_rate_peek(node_segment_rate(r->proxy->options.node),
                                                      b->at.key, &b->at.rate, now_ns);
        if (b == v->bucket && v->wait_ns > 0) /* in a cluster, its block may be what is empty */
            level = (struct node_rate_level){.wait_ns = v->wait_ns};
        s->remaining = level.tokens;
        s->reset_s = seconds_of(level.tokens > 0 ? level.refill_ns : level.wait_ns);
    }
    l->state.headers.n = 0;
    return rate_headers_add(&l->state.headers, &r->down->arena, forms, l->buckets);
}

/* --- enforcement --- */

/* A rejected request releases its slots before its response is sent. */
static enum proxy_action reject(struct proxy_request *r, enum proxy_counter counter,
                                uint32_t retry_after_s)
{
    proxy_request_count(r, counter);
    proxy_limits_release(r);
    bool rate = counter != PROXY_COUNTER_LIMITED_CLIENT_REQUESTS &&
                counter != PROXY_COUNTER_LIMITED_ROUTE_REQUESTS;
    enum proxy_action action = proxy_error_reject(
        r, rate ? PROXY_CODE_RATE_LIMITED : PROXY_CODE_CONCURRENCY_LIMITED,
        rate ? "too many requests" : "too many concurrent requests", (struct str){0});
    r->failure.retry_after_s = retry_after_s;
    return action;
}

/* ipv6_prefix is 0: the server's. */
static struct str client_identity(const struct proxy_request *r, unsigned ipv6_prefix,
                                  char space[IP_ADDRESS_TEXT_SIZE])
{
    const unsigned bits = ipv6_prefix != 0 ? ipv6_prefix : r->proxy->options.limit_ipv6_prefix;
    return ip_prefix_of(client_ip_address(r), bits, space);
}

/* Checks concurrency first, so that a request rejected for it takes no rate token. */
enum proxy_action proxy_limits_client(struct proxy_request *r)
{
    const struct proxy_options *o = &r->proxy->options;
    char space[IP_ADDRESS_TEXT_SIZE];
    /* A reload that changes the time in which a bucket fills starts new ones: see catalog_limits.c. */
    const uint64_t fill_s =
        htole64((o->client_rate.period_ns * o->client_rate.burst + NS_PER_S / 2) / NS_PER_S);
    const struct cluster_rates_subject s = {.scope = {(const char *)&fill_s, sizeof(fill_s)},
                                            .identity = client_identity(r, 0, space),
                                            .rate = o->client_rate,
                                            .block = o->client_block};
    if (o->client_requests_max > 0) {
        const uint64_t key = node_segment_key(o->node, KEY_CLIENT, s.identity, (struct str){0});
        if (limits_of(r) == NULL)
            return proxy_error_out_of_memory(r);
        if (exceeds_concurrency(r, key, o->client_requests_max, &r->limits->client_slot))
            return reject(r, PROXY_COUNTER_LIMITED_CLIENT_REQUESTS, 1);
    }
    if (s.rate.period_ns == 0)
        return PROXY_NEXT;
    const struct cluster_rates_bucket b = locate(o, &s);
    const uint64_t wait_ns = take(o, &b, now_mono_ns());
    return wait_ns > 0 ? reject(r, PROXY_COUNTER_LIMITED_CLIENT_RATE, seconds_of(wait_ns))
                       : PROXY_NEXT;
}

/* Requests without the variable share one counter. Those without a caller count by address. */
static struct str identity_of(const struct proxy_request *r, const struct catalog_limits_key *key,
                              char space[IP_ADDRESS_TEXT_SIZE])
{
    if (key->by.id == VARIABLE_CALLER && r->caller != NULL)
        return r->caller->limit_key.len > 0 ? r->caller->limit_key : r->caller->id;
    if (key->by.id == VARIABLE_CLIENT || key->by.id == VARIABLE_CALLER)
        return client_identity(r, key->ipv6_prefix, space);
    return request_variable_key(r, &key->by);
}

static bool waits_for_caller(const struct proxy_request *r, const struct catalog_limits_key *key)
{
    return policy_has(r->policy, POLICY_AUTHENTICATE) &&
           policies_variables_is(key->by.id, VARIABLE_AFTER_AUTH);
}

/* Returns NULL if the arena is full. */
static struct bucket *create_bucket(struct proxy_request *r, const struct catalog_limits_window *w)
{
    char space[IP_ADDRESS_TEXT_SIZE];
    struct arena *a = &r->down->arena;
    struct bucket *b = arena_alloc(a, sizeof(*b));
    if (b == NULL || (r->route->limits->headers != 0 && !arena_copy(a, w->name, &b->status.name)))
        return NULL;
    /* Several callers share the bucket of a claim, so no credential sets its rate. */
    const bool is_overridden = w->period_ns > 0 && r->caller != NULL && r->caller->rate_limit > 0 &&
                               w->key.by.id != VARIABLE_CLAIM;
    const struct catalog_limits_quota quota =
        is_overridden ? catalog_limits_quota_with(w, r->caller->rate_limit) : w->quota;
    const struct cluster_rates_subject s = {.ns = str_of(r->route->model->ns),
                                            .scope = w->scope,
                                            .identity = identity_of(r, &w->key, space),
                                            .rate = quota.rate,
                                            .block = quota.block};
    b->at = locate(&r->proxy->options, &s);
    b->status.requests = quota.requests;
    b->status.period_s = quota.period_s;
    b->is_shared = w->is_shared;
    return b;
}

/* Appends the buckets of a stage to the list that ends at *end. */
static bool add_buckets(struct proxy_request *r, struct rate_headers_window **end, bool by_caller)
{
    const struct catalog_limits *route = r->route->limits;
    for (size_t i = 0; i < route->windows.n; i++) {
        if (waits_for_caller(r, &route->windows.v[i].key) != by_caller)
            continue;
        struct bucket *b = create_bucket(r, &route->windows.v[i]);
        if (b == NULL)
            return false;
        *end = &b->status;
        end = &b->status.next;
    }
    return true;
}

static bool exceeds_route_concurrency(struct proxy_request *r, bool by_caller)
{
    const struct catalog_limits *route = r->route->limits;
    char space[IP_ADDRESS_TEXT_SIZE];
    if (route->concurrent_max == 0 || waits_for_caller(r, &route->key) != by_caller)
        return false;
    const uint64_t key =
        node_segment_owned_key(r->proxy->options.node, KEY_ROUTE, str_of(r->route->model->ns),
                               route->scope, identity_of(r, &route->key, space));
    return exceeds_concurrency(r, key, route->concurrent_max, &r->limits->route_slot);
}

static enum proxy_action reject_unknown(struct proxy_request *r)
{
    struct str detail = {0};
    if (!arena_printf(&r->down->arena, &detail,
                      "sharedLimits names %s, which is not in the namespace's rateLimits",
                      r->route->limits->unknown))
        return proxy_error_out_of_memory(r);
    return proxy_error_reject(r, PROXY_CODE_RATE_LIMIT_NOT_FOUND,
                              "a rate limit of the route does not exist", detail);
}

static bool lacks_cluster(const struct proxy_request *r)
{
    const struct catalog_limits *route = r->route->limits;
    for (size_t i = 0; i < route->windows.n; i++) {
        if (route->windows.v[i].quota.block > 0)
            return proxy_state_is_missing(r, r->route->model->ns);
    }
    return false;
}

static enum proxy_action enforce_stage(struct proxy_request *r, bool by_caller)
{
    const struct proxy_options *o = &r->proxy->options;
    if (o->node == NULL)
        return PROXY_NEXT; /* dgate-runtime has no counters */
    if (r->route->limits->unknown != NULL)
        return reject_unknown(r);
    if (o->has_state != NULL && lacks_cluster(r))
        return proxy_state_reject(r);
    struct limits *l = limits_of(r);
    if (l == NULL)
        return proxy_error_out_of_memory(r);
    struct rate_headers_window **added = &l->buckets;
    while (*added != NULL)
        added = &(*added)->next;
    if (!add_buckets(r, added, by_caller))
        return proxy_error_out_of_memory(r);
    const bool is_crowded = exceeds_route_concurrency(r, by_caller);
    if (!is_crowded && *added == NULL)
        return PROXY_NEXT;
    const uint64_t now_ns = now_mono_ns();
    const struct verdict v = is_crowded ? (struct verdict){0} : take_all(o, *added, now_ns);
    if (is_crowded || v.wait_ns > 0)
        refund_all(o, l);
    if (!describe(r, l, &v, now_ns))
        return proxy_error_out_of_memory(r);
    if (is_crowded)
        return reject(r, PROXY_COUNTER_LIMITED_ROUTE_REQUESTS, 1);
    if (v.wait_ns == 0)
        return PROXY_NEXT;
    return reject(r,
                  v.bucket->is_shared ? PROXY_COUNTER_LIMITED_SHARED_RATE
                                      : PROXY_COUNTER_LIMITED_ROUTE_RATE,
                  seconds_of(v.wait_ns));
}

enum proxy_action proxy_limits_route(struct proxy_request *r)
{
    return enforce_stage(r, false);
}

enum proxy_action proxy_limits_caller(struct proxy_request *r)
{
    return r->route != NULL && r->route->limits != NULL ? enforce_stage(r, true) : PROXY_NEXT;
}
