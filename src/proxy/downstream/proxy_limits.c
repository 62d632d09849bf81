#include "proxy/downstream/proxy_limits.h"

#include <assert.h>

#include "base/now.h"
#include "base/time_units.h"
#include "catalog/catalog_limits.h"
#include "catalog/catalog_route.h"
#include "node/node_counts.h"
#include "node/node_segment.h"
#include "policy/policy.h"
#include "policy/policy_caller.h"
#include "proxy/client_ip.h"
#include "proxy/downstream/cluster_rates.h"
#include "proxy/proxy_error.h"

/* Key prefixes that separate the kinds of limit: see node_segment_key(). */
enum { KEY_CLIENT = 'c', KEY_ROUTE = 'r' };

/* A client or caller, and the limits that apply to it. */
struct subject {
    uint64_t key;
    struct cluster_rates_subject bucket;
    uint32_t concurrent_max;
    enum proxy_counter rate_counter;
    enum proxy_counter concurrency_counter;
    uint32_t *slot; /* receives the concurrency slot */
};

void proxy_limits_init(struct proxy_request *r)
{
    r->limit_slots = (struct proxy_limit_slots){NODE_COUNTS_NONE, NODE_COUNTS_NONE};
}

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
    release_slot(r, &r->limit_slots.client);
    release_slot(r, &r->limit_slots.route);
}

/* Converts to whole seconds, rounding up (RFC 9110 section 10.2.3). */
static uint32_t seconds_of(uint64_t ns)
{
    uint64_t s = ns / NS_PER_S + (ns % NS_PER_S != 0);
    return s > UINT32_MAX ? UINT32_MAX : (uint32_t)s;
}

/* A rejected request releases its slots before its response is sent. */
static enum proxy_action reject(struct proxy_request *r, enum proxy_counter counter,
                                uint32_t retry_after_s)
{
    proxy_request_count(r, counter);
    proxy_limits_release(r);
    bool rate =
        counter == PROXY_COUNTER_LIMITED_CLIENT_RATE || counter == PROXY_COUNTER_LIMITED_ROUTE_RATE;
    enum proxy_action action = proxy_error_reject(
        r, rate ? PROXY_CODE_RATE_LIMITED : PROXY_CODE_CONCURRENCY_LIMITED,
        rate ? "too many requests" : "too many concurrent requests", (struct str){0});
    r->failure.retry_after_s = retry_after_s;
    return action;
}

/* Acquires a concurrency slot. Returns true if that exceeds the limit. */
static bool exceeds_concurrency(struct proxy_request *r, const struct subject *s)
{
    const struct proxy_options *o = &r->proxy->options;
    uint32_t sum = 0;
    assert(*s->slot == NODE_COUNTS_NONE);
    *s->slot = node_counts_increment(node_segment_counts(o->node), o->worker, s->key, &sum);
    return sum > s->concurrent_max;
}

/* Checks concurrency first, so that a request rejected for it takes no rate token. */
static enum proxy_action enforce(struct proxy_request *r, const struct subject *s)
{
    if (s->concurrent_max > 0 && exceeds_concurrency(r, s))
        return reject(r, s->concurrency_counter, 1);
    if (s->bucket.rate.period_ns == 0)
        return PROXY_NEXT;
    const struct proxy_options *o = &r->proxy->options;
    const uint64_t wait_ns =
        s->bucket.block > 0 && o->cluster_rates != NULL
            ? cluster_rates_take(o->cluster_rates, &s->bucket, now_mono_ns())
            : node_rate_take(node_segment_rate(o->node), s->key, &s->bucket.rate, now_mono_ns());
    if (wait_ns > 0)
        return reject(r, s->rate_counter, seconds_of(wait_ns));
    return PROXY_NEXT;
}

enum proxy_action proxy_limits_client(struct proxy_request *r)
{
    const struct proxy_options *o = &r->proxy->options;
    const struct str identity = client_ip_address(r);
    struct subject s = {
        .key = node_segment_key(o->node, KEY_CLIENT, identity, (struct str){0}),
        .bucket = {.identity = identity, .rate = o->client_rate, .block = o->client_block},
        .concurrent_max = o->client_requests_max,
        .rate_counter = PROXY_COUNTER_LIMITED_CLIENT_RATE,
        .concurrency_counter = PROXY_COUNTER_LIMITED_CLIENT_REQUESTS,
        .slot = &r->limit_slots.client,
    };
    return enforce(r, &s);
}

/* Requests without the header share one counter. */
static struct str header_value(const struct proxy_request *r, struct str name)
{
    const struct http_header *header = http_head_find_name(&r->down->request->headers, name);
    return header != NULL ? header->value : (struct str){0};
}

static struct str limit_identity(const struct proxy_request *r, const struct catalog_limits *l)
{
    switch (l->by) {
    case CATALOG_LIMITS_CLIENT:
        return client_ip_address(r);
    case CATALOG_LIMITS_HEADER:
        return header_value(r, l->header);
    case CATALOG_LIMITS_CALLER:
        if (r->caller == NULL)
            return client_ip_address(r);
        return r->caller->limit_key.len > 0 ? r->caller->limit_key : r->caller->id;
    case CATALOG_LIMITS_ROUTE:
    default:
        return (struct str){0};
    }
}

static enum proxy_action enforce_route(struct proxy_request *r, const struct catalog_limits *l)
{
    const struct str identity = limit_identity(r, l);
    const struct str ns = str_of(r->route->model->ns);
    struct subject s = {
        .key = node_segment_owned_key(r->proxy->options.node, KEY_ROUTE, ns, l->scope, identity),
        .bucket =
            {.ns = ns, .scope = l->scope, .identity = identity, .rate = l->rate, .block = l->block},
        .concurrent_max = l->concurrent_max,
        .rate_counter = PROXY_COUNTER_LIMITED_ROUTE_RATE,
        .concurrency_counter = PROXY_COUNTER_LIMITED_ROUTE_REQUESTS,
        .slot = &r->limit_slots.route,
    };
    return enforce(r, &s);
}

static bool waits_for_caller(const struct proxy_request *r)
{
    const struct catalog_limits *l = r->route->limits;
    return l != NULL && l->by == CATALOG_LIMITS_CALLER &&
           policy_has(r->policy, POLICY_AUTHENTICATE);
}

enum proxy_action proxy_limits_route(struct proxy_request *r)
{
    return waits_for_caller(r) ? PROXY_NEXT : enforce_route(r, r->route->limits);
}

enum proxy_action proxy_limits_caller(struct proxy_request *r)
{
    const struct policy_caller *c = r->caller;
    if (!waits_for_caller(r))
        return PROXY_NEXT;
    struct catalog_limits l = *r->route->limits;
    if (l.rate.period_ns > 0 && c != NULL && c->rate_limit > 0)
        l = catalog_limits_with_rate(&l, r->route->model, c->rate_limit);
    return enforce_route(r, &l);
}
