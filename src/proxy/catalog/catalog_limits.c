/* A scope joins names with NULs, which is unambiguous because names are not empty and have no
 * control characters:
 *
 *   maxConcurrent              NAMESPACE \0 ROUTE
 *   rateLimit                  NAMESPACE \0 ROUTE \0 PERIOD \0 FILL \0
 *   rateWindows                NAMESPACE \0 ROUTE \0 PERIOD \0 FILL
 *   a named limit              NAMESPACE \0 \0 NAME \0 PERIOD \0 FILL
 *
 * With limitGroup, ROUTE is \0 \0 GROUP.
 *
 * FILL is the time in which an empty bucket fills. A bucket stores when it is full again, so one
 * that outlived a change to a shorter FILL would reject everything until the difference has passed.
 *
 * Nodes of different releases must agree on scopes. */
#include "proxy/catalog/catalog_limits.h"

#include <stdlib.h>

#include "config/model/policies/variable_key.h"
#include "config/model/routes/rate_limits.h"
#include "core/base/buf.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"

enum { TEXT_MAX = 4 * MODEL_NAME_MAX };

static struct str __attribute__((format(printf, 1, 2))) format(const char *fmt, ...)
{
    struct buf b;
    struct str text = {0};
    va_list args;
    buf_init(&b, TEXT_MAX);
    va_start(args, fmt);
    const bool fits = buf_vaddf(&b, fmt, args);
    va_end(args);
    assert(fits);
    text.p = buf_take(&b, &text.len);
    return text;
}

/* The key borrows from by. */
static struct catalog_limits_key key_of(struct str by, int64_t ipv6_prefix)
{
    return (struct catalog_limits_key){variable_key_of_limit(by), (unsigned)ipv6_prefix};
}

static struct catalog_limits_quota quota_of(const struct rate *rate, int64_t scope, int64_t block)
{
    return (struct catalog_limits_quota){
        .rate = {rate_interval_ns(rate), rate_burst(rate)},
        .block = scope == RATE_CLUSTER ? rate_block(rate, block) : 0,
        .requests = (uint32_t)rate->requests,
        .period_s = (uint32_t)((rate->period_ns + NS_PER_S - 1) / NS_PER_S),
    };
}

/* Rounds down. Without a burst of its own it is the period, whatever the number of requests. */
static unsigned long long fill_ms_of(const struct catalog_limits_quota *q)
{
    const uint64_t scaled_s = (uint64_t)q->period_s * q->rate.burst;
    return scaled_s / q->requests * MS_PER_S + scaled_s % q->requests * MS_PER_S / q->requests;
}

/* Appends the period in its largest whole unit: "route-1m". */
static struct str name_of(const char *prefix, uint32_t period_s)
{
    static const uint32_t seconds[] = {S_PER_DAY, S_PER_HOUR, S_PER_MINUTE, 1};
    size_t unit = 0;
    while (unit + 1 < ARRAY_LEN(seconds) && period_s % seconds[unit] != 0)
        unit++;
    return format("%s-%u%c", prefix, period_s / seconds[unit], "dhms"[unit]);
}

static bool has_group(const struct model_route *route)
{
    return str_of(route->rates.group).len > 0;
}

static struct str window_scope(const struct model_route *route,
                               const struct catalog_limits_quota *q, bool is_rate_limit)
{
    struct str scope = has_group(route)
                           ? format("%s%c%c%c%s%c%u%c%llu%c", route->ns, 0, 0, 0,
                                    route->rates.group, 0, q->period_s, 0, fill_ms_of(q), 0)
                           : format("%s%c%s%c%u%c%llu%c", route->ns, 0, route->name, 0, q->period_s,
                                    0, fill_ms_of(q), 0);
    scope.len -= is_rate_limit ? 0 : 1;
    return scope;
}

static void add_own_windows(struct catalog_limits *l, const struct model_route *route)
{
    struct rate rate = {route->rate_limit, route->rate_period_ns, route->rate_burst};
    if (route->rate_limit > 0) {
        struct catalog_limits_window w = {
            .key = l->key,
            .quota = quota_of(&rate, route->rate_scope, route->rate_block),
            .name = format("route"),
            .period_ns = rate.period_ns,
            .rate_scope = route->rate_scope,
            .rate_block = route->rate_block,
        };
        w.scope = window_scope(route, &w.quota, true);
        vec_push(&l->windows, w);
    }
    for (size_t i = 0; i < route->rates.windows.n; i++) {
        const enum err_code rc =
            rate_limits_parse_window(str_of(route->rates.windows.v[i]), &rate, NULL);
        assert(rc == ERR_OK); /* decoding checked it */
        struct catalog_limits_window w = {
            .key = l->key, .quota = quota_of(&rate, route->rate_scope, route->rate_block)};
        w.scope = window_scope(route, &w.quota, false);
        w.name = name_of("route", w.quota.period_s);
        vec_push(&l->windows, w);
    }
}

struct catalog_limits *catalog_limits_create(const struct model_route *route)
{
    const struct model_route_rates *rates = &route->rates;
    if (route->rate_limit == 0 && route->max_concurrent == 0 && rates->windows.n == 0 &&
        rates->shared.n == 0)
        return NULL;
    struct catalog_limits *l = mem_alloc(sizeof(*l));
    l->key = key_of(str_of(route->limit_by), rates->ipv6_prefix);
    l->scope = has_group(route) ? format("%s%c%c%c%s", route->ns, 0, 0, 0, route->rates.group)
                                : format("%s%c%s", route->ns, 0, route->name);
    l->concurrent_max = (uint32_t)route->max_concurrent;
    l->headers = (unsigned)rates->headers;
    add_own_windows(l, route);
    catalog_limits_set_namespace(l, route, NULL);
    return l;
}

/* A shared window owns the argument of its key. */
static void drop_last_window(struct catalog_limits *l)
{
    const struct catalog_limits_window *w = &l->windows.v[--l->windows.n];
    str_free(w->scope);
    str_free(w->name);
    if (w->is_shared)
        str_free(w->key.by.argument);
}

static void add_shared_windows(struct catalog_limits *l, const char *ns, const char *name,
                               const struct rate_limits_named *limit)
{
    for (size_t i = 0; i < limit->window_count; i++) {
        struct catalog_limits_window w = {
            .key = key_of(limit->limit_by, limit->ipv6_prefix),
            .quota = quota_of(&limit->windows[i], limit->scope, limit->block),
            .is_shared = true,
            .period_ns = limit->uses_credential_rate ? limit->windows[i].period_ns : 0,
            .rate_scope = limit->scope,
            .rate_block = limit->block,
        };
        w.key.by.argument.p = mem_dup(w.key.by.argument.p, w.key.by.argument.len);
        w.scope = format("%s%c%c%s%c%u%c%llu", ns, 0, 0, name, 0, w.quota.period_s, 0,
                         fill_ms_of(&w.quota));
        w.name = name_of(name, w.quota.period_s);
        vec_push(&l->windows, w);
    }
}

void catalog_limits_set_namespace(struct catalog_limits *l, const struct model_route *route,
                                  const struct model_namespace *ns)
{
    if (l == NULL)
        return;
    while (l->windows.n > 0 && l->windows.v[l->windows.n - 1].is_shared)
        drop_last_window(l);
    l->unknown = NULL;
    for (size_t i = 0; i < route->rates.shared.n; i++) {
        const char *name = route->rates.shared.v[i];
        struct rate_limits_named limit;
        if (rate_limits_find(ns, name, &limit))
            add_shared_windows(l, route->ns, name, &limit);
        else
            l->unknown = name;
    }
}

struct catalog_limits_quota catalog_limits_quota_with(const struct catalog_limits_window *w,
                                                      int64_t requests)
{
    const struct rate rate = {requests, w->period_ns, 0};
    return quota_of(&rate, w->rate_scope, w->rate_block);
}

void catalog_limits_destroy(struct catalog_limits *l)
{
    if (l == NULL)
        return;
    while (l->windows.n > 0)
        drop_last_window(l);
    vec_finish(&l->windows);
    str_free(l->scope);
    free(l);
}
