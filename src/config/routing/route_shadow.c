#include "config/routing/route_shadow.h"

#include "config/routing/path_pattern.h"
#include "config/routing/route_explain.h"
#include "core/codec/json/json.h"

enum { SAMPLES_MAX = 200000 };

enum verdict { LOSES, MISSES /* the route does not match it */, MAY_WIN };

struct check {
    struct route_samples *all;
    const json_t *hosts;
    size_t samples;
    enum verdict verdict;                     /* of the last sample */
    const struct route_samples_route *winner; /* of the last sample that lost */
};

static enum verdict select_route(struct check *c, const struct route_samples_sample *s,
                                 const struct router_request *request, bool has_regex)
{
    struct router_match m __attribute__((uninitialized));
    const enum router_result result = router_select(s->router, request, &m);
    if (result == ROUTER_FOUND && m.target == s->route)
        return MAY_WIN;
    if (has_regex && !route_explain_has_path(s->route->model, request->path))
        return MISSES;
    if (result != ROUTER_FOUND || (has_regex && !str_eq(path_pattern_canonical(m.pattern),
                                                        path_pattern_canonical(s->pattern))))
        return MAY_WIN;
    c->winner = m.target;
    return LOSES;
}

static void on_sample(void *user, const struct route_samples_sample *s,
                      const struct router_request *request, bool has_regex)
{
    struct check *c = user;
    c->verdict = select_route(c, s, request, has_regex);
}

static bool loses_all_variants(struct check *c, struct route_samples_sample *s)
{
    bool has_lost = false;
    for (s->variant = 0; s->variant < ROUTE_SAMPLES_VARIANTS; s->variant++) {
        c->verdict = MAY_WIN;
        if (c->samples++ < SAMPLES_MAX)
            route_samples_send(s, on_sample, c);
        if (c->verdict == MAY_WIN)
            return false;
        has_lost = has_lost || c->verdict == LOSES;
    }
    return has_lost;
}

/* A route's "*.suffix" is its own sample: no other pattern takes that label. */
static bool loses_all_hosts(struct check *c, struct route_samples_sample *s)
{
    const struct model_route *m = s->route->model;
    const json_t *known = m->listeners.n == 0 ? c->hosts : NULL;
    const size_t n = m->match.hosts.n > 0 ? m->match.hosts.n : json_array_size(known);
    for (size_t i = 0; i < n || i == 0; i++) {
        if (m->match.hosts.n > 0)
            s->host = str_of(m->match.hosts.v[i]);
        else if (n > 0)
            s->host = json_text_str(json_array_get(known, i));
        if (!loses_all_variants(c, s))
            return false;
    }
    return true;
}

static bool is_shadowed(struct check *c, const struct route_samples_route *r)
{
    for (size_t i = 0; i < route_samples_count(r); i++) {
        struct route_samples_sample s = route_samples_at(c->all, r, i);
        if (!loses_all_hosts(c, &s))
            return false;
    }
    return route_samples_count(r) > 0;
}

const struct model_route *route_shadow_find(struct route_samples *all,
                                            const struct route_samples_route *r,
                                            const json_t *hosts, size_t *samples)
{
    struct check c = {.all = all, .hosts = hosts, .samples = *samples};
    const bool has_lost = is_shadowed(&c, r) && c.winner != NULL;
    *samples = c.samples;
    return has_lost ? c.winner->model : NULL;
}
