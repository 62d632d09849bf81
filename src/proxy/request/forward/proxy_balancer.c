/* A service with a single URL and no failFast skips the health lookup, because there is no
 * choice. */
#include "proxy/request/forward/proxy_balancer.h"

#include <assert.h>

#include "config/model/services/service_upstream.h"
#include "config/routing/known_mistakes.h"
#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/shm/node_counts.h"
#include "core/shm/node_recoveries.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_upstream.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/forward/failure_attribution.h"
#include "proxy/request/forward/proxy_address.h"
#include "proxy/request/forward/proxy_concurrency.h"
#include "proxy/request/forward/proxy_endpoint.h"
#include "proxy/request/forward/proxy_latency.h"
#include "proxy/request/forward/proxy_pin.h"
#include "proxy/request/forward/proxy_ranks.h"
#include "proxy/request/forward/proxy_replicas.h"
#include "proxy/request/forward/proxy_sticky.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_health.h"
#include "proxy/request/proxy_policy.h"
#include "proxy/request/request_variable.h"
#include "proxy/upstream/balancer/balancer.h"
#include "proxy/upstream/balancer/slow_start.h"
#include "proxy/upstream/endpoint_set.h"
#include "proxy/upstream/health/endpoint_error.h"

enum { DISCOVERY_POLL_MS = 5, RETRY_STRIDES = 3 };

static struct balance_set without(struct balance_set s, const struct balance_set *others)
{
    for (size_t i = 0; i < BALANCE_MAX / 64; i++)
        s.bits[i] &= ~others->bits[i];
    return s;
}

struct str proxy_balancer_hash_key(const struct proxy_request *r, const struct variable *hash_on)
{
    const struct str key = request_variable_key(r, hash_on);
    return key.len > 0 ? key : client_ip_address(r);
}

/* Returns an empty key unless the service's algorithm uses one. */
static struct str hash_key_for(const struct proxy_request *r, const struct catalog_service *s)
{
    return model_balance_uses_hash_key(s->model->balance) ? proxy_balancer_hash_key(r, &s->hash_on)
                                                          : (struct str){0};
}

struct in_flight_source {
    const struct node_counts *counts;
    const struct node_health_handle *endpoints;
    const uint32_t *shares; /* NULL, or makes endpoints in slow start look busier */
};

static uint32_t read_in_flight(const void *user, size_t i)
{
    const struct in_flight_source *from = user;
    const uint32_t n = node_counts_sum(from->counts, from->endpoints[i].key);
    return from->shares != NULL ? (uint32_t)((uint64_t)n * SLOW_START_FULL / from->shares[i]) : n;
}

static size_t pick_with_counts(const struct proxy_request *r, const struct catalog_service *s,
                               const struct balance_set *candidates,
                               struct balancer_context context, const uint32_t *shares)
{
    const struct in_flight_source source = {node_segment_counts(r->proxy->options.node), s->health,
                                            shares};
    context.in_flight = read_in_flight;
    context.user = &source;
    return balancer_pick(s->balancer, candidates, &context);
}

static bool counts_in_flight(const struct catalog_service *s)
{
    return s->balancer->type->counts_in_flight && s->health != NULL;
}

__attribute__((noinline)) static size_t pick_by_rank(const struct proxy_request *r,
                                                     const struct catalog_service *s,
                                                     struct balance_set candidates,
                                                     struct balancer_context context)
{
    static uint32_t room[BALANCE_MAX]; /* too large for the stack */
    const uint32_t *shares =
        proxy_ranks_narrow(r->proxy, s, context.hash_key, &candidates, room) ? room : NULL;
    return counts_in_flight(s) ? pick_with_counts(r, s, &candidates, context, shares)
                               : balancer_pick(s->balancer, &candidates, &context);
}

static size_t pick_from(const struct proxy_request *r, const struct catalog_service *s,
                        const struct balance_set *candidates, size_t previous)
{
    struct balancer_context context = {.previous = previous, .hash_key = hash_key_for(r, s)};
    if (s->ranks != NULL)
        return pick_by_rank(r, s, *candidates, context);
    return counts_in_flight(s) ? pick_with_counts(r, s, candidates, context, NULL)
                               : balancer_pick(s->balancer, candidates, &context);
}

/* Neighbours in the list often fail together, with their machine or zone. So from the second retry
 * on, each moves on by a third of the list. */
static size_t retry_position(const struct proxy_request *r)
{
    const size_t stride = r->attempt.retries > 0 ? r->service->url_count / RETRY_STRIDES : 0;
    const size_t i = r->attempt.balancer.index;
    return stride > 1 ? (i + stride - 1) % r->service->url_count : i;
}

static size_t pick(const struct proxy_request *r, const struct balance_set *candidates)
{
    const struct proxy_balancer_state *c = &r->attempt.balancer;
    return pick_from(r, r->service, candidates, c->selected ? retry_position(r) : BALANCE_NONE);
}

static void select_index(struct proxy_request *r, size_t i)
{
    r->attempt.balancer.selected = true;
    r->attempt.balancer.index = (uint32_t)i;
    r->attempt.url = &r->service->urls[i];
    if (r->service->hosts != NULL)
        proxy_address_select(r, hash_key_for(r, r->service));
}

/* Selects one of the candidates, or returns false. A half-open endpoint admits one probe at a
 * time. */
static bool select_usable(struct proxy_request *r, const struct proxy_health *o,
                          struct balance_set candidates)
{
    const struct catalog_service *s = r->service;
    for (;;) {
        size_t i = pick(r, &candidates);
        if (i == BALANCE_NONE)
            return false;
        if (balance_set_has(&o->half_open, i)) {
            struct node_health *health = node_segment_health(r->proxy->options.node);
            if (!node_health_claim_probe(health, s->health[i].key, &s->health_policy, o->now_ns)) {
                balance_set_remove(&candidates, i);
                continue;
            }
            r->attempt.balancer.is_probe = true;
        }
        select_index(r, i);
        return true;
    }
}

static bool select_any(struct proxy_request *r, const struct balance_set *candidates)
{
    size_t i = pick(r, candidates);
    if (i == BALANCE_NONE)
        return false;
    select_index(r, i);
    return true;
}

static bool fails_fast(const struct proxy_request *r)
{
    return r->service->model->fail_fast || (r->script != NULL && r->script->fails_fast);
}

static bool has_no_choice(const struct proxy_request *r)
{
    return r->service->url_count == 1 && !fails_fast(r);
}

/* Selects the endpoint that the client's connection is pinned to, if it is a candidate. */
static bool select_pinned(struct proxy_request *r, const struct balance_set *candidates)
{
    const struct str url = proxy_pin_url(r);
    for (size_t i = 0; url.len > 0 && i < r->service->url_count; i++) {
        if (!balance_set_has(candidates, i) || !str_eq(r->service->urls[i].text, url))
            continue;
        /* The pinned connection works, so no probe is needed. The rotation does not advance. */
        select_index(r, i);
        return true;
    }
    return false;
}

/* Selects the candidate that the sticky cookie names. The rotation does not advance. */
static bool select_sticky(struct proxy_request *r, const struct proxy_health *o,
                          const struct balance_set *candidates)
{
    const struct catalog_service *s = r->service;
    const size_t i = s->tokens != NULL ? proxy_sticky_find(r, candidates) : BALANCE_NONE;
    if (i == BALANCE_NONE)
        return false;
    if (balance_set_has(&o->half_open, i)) {
        if (!node_health_claim_probe(node_segment_health(r->proxy->options.node), s->health[i].key,
                                     &s->health_policy, o->now_ns))
            return false;
        r->attempt.balancer.is_probe = true;
    }
    select_index(r, i);
    return true;
}

/* Returns false if no endpoint is available. */
static bool select_first(struct proxy_request *r)
{
    struct proxy_health o;
    if (r->service->url_count == 0)
        return false;
    if (has_no_choice(r)) {
        select_index(r, 0);
        return true;
    }
    proxy_health_read(r->proxy, r->service, &o);
    if (select_pinned(r, &o.usable) || select_sticky(r, &o, &o.usable) ||
        select_usable(r, &o, o.usable))
        return true;
    return !fails_fast(r) &&
           (select_pinned(r, &o.all) || select_sticky(r, &o, &o.all) || select_any(r, &o.all));
}

enum proxy_action proxy_balancer_first(struct proxy_request *r)
{
    if (select_first(r))
        return PROXY_NEXT;
    if (r->policy != NULL && proxy_policy_upstream_error(r))
        return PROXY_JUMP;
    struct known_mistake m __attribute__((uninitialized));
    struct str fix = {0};
    if (r->service->url_count == 0 && known_mistakes_of_resource(r->service->resource, &m)) {
        (void)!arena_printf(&r->down->arena, &fix, "%s: %s", m.field, m.text);
        return proxy_error_raise(r, PROXY_CODE_KNOWN_MISTAKE,
                                 "the service's configuration has a mistake; see dgate doctor",
                                 fix);
    }
    if (r->service->url_count == 0 && service_upstream_is_discovered(r->service_model)) {
        return proxy_error_raise(r, PROXY_CODE_NO_HEALTHY_UPSTREAM,
                                 "service discovery has found no endpoint", (struct str){0});
    }
    return proxy_error_raise(
        r, r->service->url_count == 0 ? PROXY_CODE_NO_UPSTREAM : PROXY_CODE_NO_HEALTHY_UPSTREAM,
        r->service->url_count == 0 ? "service has no valid upstream URL"
                                   : "service has no healthy upstream",
        (struct str){0});
}

/* Takes over the reference to next, a copy of the request's service. Accepts NULL. */
static void switch_to(struct proxy_request *r, struct catalog_service *next)
{
    if (next == NULL)
        return;
    catalog_service_unref(r->service);
    r->service = next;
}

bool proxy_balancer_refresh(struct proxy_request *r)
{
    struct catalog_service *latest = catalog_service_latest(r->service);
    if (latest != r->service)
        switch_to(r, catalog_service_ref(latest));
    /* The catalog makes no more copies of a service that a change has replaced. */
    if (r->service->is_pending)
        switch_to(r, catalog_service_rediscover(r->service, r->proxy->options.node));
    if (r->service->hosts != NULL)
        proxy_replicas_refresh(r);
    return !r->service->is_pending && (r->service->hosts == NULL || !proxy_address_is_pending(r));
}

static bool waits_for_discovery(struct proxy_request *r)
{
    const int64_t own_ns = r->service_model->connect_timeout_ns;
    const uint64_t limit_ms =
        own_ns > 0 ? model_ns_to_ms(own_ns) : r->proxy->options.connect_timeout_ms;
    proxy_request_timer_clear(r);
    if (proxy_balancer_refresh(r) || loop_now_ms(r->proxy->loop) - r->began_ms >= limit_ms)
        return false;
    proxy_request_timer_set(r, DISCOVERY_POLL_MS);
    return true;
}

enum proxy_action proxy_balancer_step(struct proxy_request *r)
{
    if (r->service->health != NULL &&
        r->service->health_changes !=
            node_health_changes(node_segment_health(r->proxy->options.node)))
        proxy_replicas_learn(r);
    if ((r->service->table_key != 0 || r->service->hosts != NULL) && waits_for_discovery(r))
        return PROXY_SUSPEND;
    if (r->endpoint != NULL) {
        if (!proxy_endpoint_select(r))
            return PROXY_SUSPEND;
        if (proxy_endpoint_is_held(r))
            return PROXY_NEXT;
    }
    return proxy_balancer_first(r);
}

/* Returns NULL at the arena's limit. */
static struct proxy_balancer_failures *failures_of(struct proxy_request *r)
{
    struct proxy_balancer_state *c = &r->attempt.balancer;
    if (c->failures == NULL)
        c->failures = arena_alloc(&r->down->arena, sizeof(*c->failures));
    return c->failures;
}

bool proxy_balancer_exclude(struct proxy_request *r)
{
    struct proxy_balancer_state *c = &r->attempt.balancer;
    const struct catalog_service *s = r->service;
    if (!c->selected || proxy_endpoint_is_held(r) || failures_of(r) == NULL)
        return false;
    if (c->address != NULL && proxy_address_exclude(r))
        return true;
    /* It is unknown which address has timed out, so all of them are left. */
    if (c->address == NULL && r->attempt.retries == 0 && !r->attempt.delayed && s->hosts != NULL &&
        s->hosts[c->index].table_key == 0 && s->hosts[c->index].count > 1)
        return true;
    bool others = false;
    for (size_t i = 0; i < s->url_count; i++) {
        if (str_eq(s->urls[i].text, s->urls[c->index].text))
            balance_set_add(&c->failures->timed_out, i);
        else
            others = others || !balance_set_has(&c->failures->timed_out, i);
    }
    return others;
}

bool proxy_balancer_next_address(struct proxy_request *r)
{
    if (r->attempt.balancer.address == NULL || proxy_endpoint_is_held(r) || failures_of(r) == NULL)
        return false;
    proxy_address_mark_tried(r);
    return proxy_address_select_untried(r, hash_key_for(r, r->service));
}

/* Returns the candidates of the best rank whose last request, in any worker, has not failed. */
static struct balance_set without_failing(const struct proxy_request *r,
                                          const struct balance_set *candidates)
{
    const struct catalog_service *s = r->service;
    struct balance_set found = {0};
    const size_t first =
        s->health != NULL ? balance_set_next(candidates, 0, s->url_count) : BALANCE_NONE;
    for (size_t i = first;
         i != BALANCE_NONE && (s->ranks == NULL || s->ranks[i] == s->ranks[first]);
         i = balance_set_next(candidates, i + 1, s->url_count)) {
        const struct node_health *health = node_segment_health(r->proxy->options.node);
        struct node_health_info info = {0};
        if (node_health_is_tracked(health, &s->health[i]))
            node_health_get(health, s->health[i].key, &info);
        if (info.fails == 0)
            balance_set_add(&found, i);
    }
    return found;
}

bool proxy_balancer_next(struct proxy_request *r)
{
    struct proxy_balancer_state *c = &r->attempt.balancer;
    struct proxy_health o;
    if (!c->selected || proxy_endpoint_is_held(r) || proxy_balancer_next_address(r))
        return true;
    if (has_no_choice(r)) {
        select_index(r, 0);
        return true;
    }
    if (failures_of(r) == NULL)
        return false;
    balance_set_add(&c->failures->tried, c->index);
    proxy_health_read(r->proxy, r->service, &o);
    o.all = without(o.all, &c->failures->timed_out);
    o.usable = without(o.usable, &c->failures->timed_out);
    const struct balance_set untried = without(o.usable, &c->failures->tried);
    if (select_usable(r, &o, without_failing(r, &untried)) || select_usable(r, &o, untried))
        return true;
    /* All were tried: start another round, preferring endpoints other than the last one. */
    struct balance_set last = {0};
    balance_set_add(&last, c->index);
    c->failures->tried = last;
    if (select_usable(r, &o, without(o.usable, &last)) || select_usable(r, &o, o.usable))
        return true;
    if (fails_fast(r))
        return false;
    struct balance_set others = without(o.all, &last);
    (void)select_any(r, &others);
    return true;
}

void proxy_balancer_begin(struct proxy_request *r)
{
    struct proxy_balancer_state *c = &r->attempt.balancer;
    const struct catalog_service *s = r->service;
    if (c->selected && s->ranks != NULL)
        proxy_ranks_count(r);
    if (!c->selected || !counts_in_flight(s))
        return;
    uint32_t sum = 0;
    assert(!c->counted);
    c->slot = node_counts_increment(node_segment_counts(r->proxy->options.node),
                                    r->proxy->options.worker, s->health[c->index].key, &sum);
    c->counted = true;
}

static bool observes(const struct proxy_request *r)
{
    return r->attempt.balancer.selected && r->service->balancer->type->observe != NULL;
}

/* Returns the health record of the attempt's address, or else of its URL. */
static struct node_health_handle *health_of(const struct proxy_request *r)
{
    const struct proxy_balancer_state *c = &r->attempt.balancer;
    return c->address != NULL ? &c->address->endpoint.health : &r->service->health[c->index];
}

static void release_probe(struct proxy_request *r)
{
    struct proxy_balancer_state *c = &r->attempt.balancer;
    if (!c->is_probe)
        return;
    c->is_probe = false;
    node_health_release_probe(node_segment_health(r->proxy->options.node), health_of(r)->key);
}

void proxy_balancer_end(struct proxy_request *r)
{
    struct proxy_balancer_state *c = &r->attempt.balancer;
    if (c->counted) {
        c->counted = false;
        if (c->pending_us != 0)
            proxy_latency_on_body_end(r);
        else if (observes(r) && r->attempt.head == NULL)
            proxy_latency_on_no_response(r);
        node_counts_decrement(node_segment_counts(r->proxy->options.node), r->proxy->options.worker,
                              c->slot);
    }
    if (r->attempt.concurrency != NULL)
        proxy_concurrency_release(r);
    if (!r->attempt.failed)
        release_probe(r);
}

void proxy_balancer_locate_failure(struct proxy_request *r)
{
    struct proxy_attempt *a = &r->attempt;
    const char *peer = a->up->peer.address;
    if (!a->balancer.selected || a->balancer.address != NULL || r->service->health == NULL ||
        a->head != NULL)
        return;
    a->delayed = a->up->delayed;
    const bool is_slow = a->timed_out && !a->delayed;
    /* A frozen server accepts connections, but finishes no TLS handshake. The peer is unknown. */
    const bool may_split = peer[0] != '\0' || a->reset.code == EXCHANGE_CONNECT_TIMEOUT;
    if ((is_slow || (may_split && failure_attribution_is_failure(r))) &&
        proxy_replicas_split(r, peer) && peer[0] != '\0') {
        release_probe(r);
        proxy_address_adopt(r, peer);
    }
}

/* Returns true if only this worker knows the attempt's address. The admin API and the other workers
 * then read the URL's health record, so it gets the outcome too. */
static bool is_split(const struct proxy_request *r)
{
    const struct proxy_balancer_state *c = &r->attempt.balancer;
    return c->address != NULL && r->service->hosts[c->index].table_key == 0;
}

static void report_to_url(struct proxy_request *r, bool ok)
{
    const size_t i = r->attempt.balancer.index;
    if (!ok) {
        struct proxy_balancer_failures *failures = failures_of(r);
        if (failures == NULL || balance_set_has(&failures->reported, i))
            return;
        balance_set_add(&failures->reported, i);
    }
    (void)node_health_report(node_segment_health(r->proxy->options.node), r->service->health[i].key,
                             ok, &r->service->health_policy, now_mono_ns());
}

static void note_recovery(struct proxy_request *r)
{
    struct node_segment *node = r->proxy->options.node;
    struct node_health_info info;
    node_health_get(node_segment_health(node), health_of(r)->key, &info);
    if (info.fails > 0)
        node_recoveries_add(node, r->service->urls[r->attempt.balancer.index].text);
}

static void report(struct proxy_request *r, bool ok, const char *why)
{
    struct proxy_balancer_state *c = &r->attempt.balancer;
    const struct catalog_service *s = r->service;
    const struct model_service *model = s->model;
    struct node_health *health = node_segment_health(r->proxy->options.node);
    const struct upstream_url *url = &s->urls[c->index];
    char address[IP_ADDRESS_TEXT_SIZE + sizeof(" ()")] = "";
    c->is_probe = false;
    if (!ok && c->address != NULL)
        c->address->is_reported = true;
    else if (!ok && failures_of(r) != NULL)
        balance_set_add(&c->failures->reported, c->index);
    if (ok)
        note_recovery(r);
    const enum node_health_change change =
        node_health_report(health, health_of(r)->key, ok, &s->health_policy, now_mono_ns());
    if (change != NODE_HEALTH_UNCHANGED && c->address != NULL)
        (void)snprintf(address, sizeof(address), " (%s)", c->address->endpoint.address.text);
    switch (change) {
    case NODE_HEALTH_EJECTED:
        log_warn("proxy",
                 "service %s/%s: %.*s%s is ejected for %llu ms after %u consecutive failures; last "
                 "error: %s",
                 model->ns, model->name, STR_ARG(upstream_url_shown(url)), address,
                 (unsigned long long)(s->health_policy.fail_ns / NS_PER_MS),
                 s->health_policy.max_fails, why);
        break;
    case NODE_HEALTH_RESTORED:
        log_info("proxy", "service %s/%s: %.*s%s is restored", model->ns, model->name,
                 STR_ARG(upstream_url_shown(url)), address);
        if (c->address != NULL && model->upstream.slow_start_ns > 0 && proxy_address_is_alone(r))
            node_health_begin_slow_start(health, s->health[c->index].key, now_mono_ns());
        break;
    case NODE_HEALTH_UNCHANGED:
        break;
    }
}

static void add_error(const struct proxy_request *r, const char *code, const char *why,
                      const char *detail)
{
    const struct proxy_balancer_state *c = &r->attempt.balancer;
    const struct node_health_handle *of = health_of(r);
    if (is_split(r)) {
        of = &r->service->health[c->index];
        detail = detail != NULL ? detail : c->address->endpoint.address.text;
    }
    node_upstream_add_error(r->proxy->options.node, of->key, false, code, why, detail);
}

void proxy_balancer_on_response(struct proxy_request *r)
{
    struct proxy_balancer_state *c = &r->attempt.balancer;
    struct catalog_service *s = r->service;
    if (r->endpoint != NULL)
        proxy_endpoint_on_response(r);
    if (observes(r))
        proxy_latency_on_response(r);
    if (!c->selected || s->health == NULL || s->health_policy.max_fails == 0)
        return;
    if (is_split(r))
        report_to_url(r, true); /* its service has no failStatuses */
    uint16_t status = r->attempt.head->status;
    if (model_ints_has(&s->model->fail_statuses, status)) {
        char why[16];
        (void)snprintf(why, sizeof(why), "status %u", (unsigned)status);
        if (failure_attribution_status_counts(r)) {
            add_error(r, NULL, why, NULL);
            report(r, false, why);
        }
    } else if (node_health_is_tracked(node_segment_health(r->proxy->options.node), health_of(r))) {
        report(r, true, NULL);
    }
}

void proxy_balancer_on_failure(struct proxy_request *r)
{
    const struct proxy_attempt *a = &r->attempt;
    const struct catalog_service *s = r->service;
    if (!a->balancer.selected || s->health == NULL)
        return;
    const bool is_failure = failure_attribution_is_failure(r);
    if (is_failure && observes(r))
        proxy_latency_on_failure(r);
    if (is_failure) {
        add_error(r, a->timed_out ? NULL : endpoint_error_code(a->reset.code),
                  a->timed_out ? "timed out waiting for the response"
                               : exchange_reset_text(a->reset.code),
                  a->reset.detail);
    }
    if (s->health_policy.max_fails == 0)
        return;
    if (is_failure && is_split(r))
        report_to_url(r, false);
    if (is_failure)
        report(r, false, exchange_reset_text(a->reset.code));
    else
        release_probe(r);
}

const struct upstream_url *proxy_balancer_pick_detached(const struct proxy_request *r,
                                                        struct catalog_service *s)
{
    struct proxy_health o;
    proxy_health_read(r->proxy, s, &o);
    size_t i = pick_from(r, s, &o.usable, BALANCE_NONE);
    if (i == BALANCE_NONE && !s->model->fail_fast)
        i = pick_from(r, s, &o.all, BALANCE_NONE);
    return i != BALANCE_NONE ? &s->urls[i] : NULL;
}

const struct upstream_url *proxy_balancer_address_detached(const struct proxy_request *r,
                                                           const struct catalog_service *s,
                                                           const struct upstream_url *url)
{
    const size_t i = (size_t)(url - s->urls);
    /* Only the service's own requests keep the addresses of a split URL up to date. */
    return s->hosts != NULL && s->hosts[i].table_key != 0
               ? proxy_address_pick_detached(r, s, i, hash_key_for(r, s))
               : url;
}

struct proxy_balancer_count proxy_balancer_begin_detached(const struct proxy *p,
                                                          const struct catalog_service *s,
                                                          const struct upstream_url *url)
{
    struct proxy_balancer_count count = {.counted = counts_in_flight(s)};
    uint32_t sum = 0;
    if (count.counted)
        count.slot = node_counts_increment(node_segment_counts(p->options.node), p->options.worker,
                                           s->health[url - s->urls].key, &sum);
    return count;
}

void proxy_balancer_end_detached(const struct proxy *p, struct proxy_balancer_count count)
{
    if (count.counted)
        node_counts_decrement(node_segment_counts(p->options.node), p->options.worker, count.slot);
}
