#include "state/change/gaps/gap_probe.h"

#include <stdio.h>

#include "config/model/model_listener.h"
#include "config/routing/path_overlap.h"
#include "config/routing/path_pattern.h"
#include "config/routing/route_explain.h"
#include "core/codec/http/http_head.h"
#include "state/change/gaps/gap_target.h"

enum {
    PATH_MAX_BYTES = ROUTE_TARGET_PATH_MAX,
    HOST_SIZE = 260,
    METHODS_MAX = 6,
    RANKS_MAX = 8,
    VARIANTS = PATH_OVERLAP_VARIANTS,
    SEARCHES_MAX = 20000
};

/* A search among the requests that two routes can both get. */
struct search {
    struct gap_probe *probe;
    struct route_samples_route *routes[2]; /* the guarded one, and the other */
    struct route_target targets[2];
    struct router *router;
    char host[HOST_SIZE]; /* "": any */
    const char *methods[METHODS_MAX];
    size_t method_count;
    struct route_samples_request sample;
    size_t side; /* the route that a path is sought for */
};

typedef bool (*path_fn)(struct search *s, struct str path);

/* --- the request --- */

static bool find_host(struct search *s)
{
    const struct model_strings *lists[] = {&s->routes[0]->model->match.hosts,
                                           &s->routes[1]->model->match.hosts};
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < lists[side]->n; i++) {
            (void)snprintf(s->host, sizeof(s->host), "%s", lists[side]->v[i]);
            if (s->host[0] == '*')
                s->host[0] = 'x';
            if (lists[1 - side]->n == 0 ||
                model_listener_hosts_match(lists[1 - side], str_of(s->host)))
                return true;
        }
    }
    return lists[0]->n + lists[1]->n == 0;
}

static void add_method(struct search *s, const char *method)
{
    bool is_common = method[0] != '*' && s->method_count < METHODS_MAX;
    for (size_t side = 0; side < 2; side++) {
        const struct model_strings *own = &s->routes[side]->model->methods;
        is_common &= model_strings_has(own, method) || model_strings_has(own, "*") ||
                     (strcmp(method, "HEAD") == 0 && model_strings_has(own, "GET"));
    }
    for (size_t i = 0; i < s->method_count; i++)
        is_common &= strcmp(s->methods[i], method) != 0;
    if (is_common)
        s->methods[s->method_count++] = method;
}

/* Returns false if the routes have no request in common. Call end() in any case. */
static bool begin(struct search *s, struct gap_probe *p, bool meets_conditions)
{
    struct route_samples *all = gap_scope_samples(p->scope);
    *s = (struct search){.probe = p, .routes = {&all->routes[p->guarded], &all->routes[p->other]}};
    s->router = route_samples_common_router(all, s->routes[0], s->routes[1]);
    const bool has_host = find_host(s);
    add_method(s, "GET");
    add_method(s, "POST");
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < s->routes[side]->model->methods.n; i++)
            add_method(s, s->routes[side]->model->methods.v[i]);
    }
    add_method(s, "DELETE");
    route_samples_request_init(&s->sample, str_of(s->host[0] != '\0' ? s->host : "zq7.invalid"));
    if (meets_conditions)
        route_samples_request_meet(&s->sample, s->routes[1], s->routes[0]);
    return s->router != NULL && has_host && s->method_count > 0;
}

static bool end(struct search *s, bool result)
{
    route_samples_request_finish(&s->sample);
    return result;
}

static bool may_overlap(const struct gap_probe *p)
{
    return gap_terms_may_overlap(gap_probe_guarded(p), gap_probe_other(p));
}

static bool may_search(const struct search *s)
{
    return s->probe->scope->searches++ < SEARCHES_MAX;
}

static struct route_samples_route *winner_of(struct search *s, struct str path,
                                             struct router_match *m)
{
    s->sample.request.path = path;
    return router_select(s->router, &s->sample.request, m) == ROUTER_FOUND ? m->target : NULL;
}

static size_t index_of(const struct search *s, const struct route_samples_route *r)
{
    return (size_t)(r - s->probe->scope->samples.routes);
}

static void note_path(const struct search *s, size_t side, struct str path)
{
    struct gap_probe *p = s->probe;
    const struct http_head *head = &s->sample.head;
    const struct str query = str_slice(head->target, 0, head->target.len - 1);
    const struct http_header *header = head->headers.n > 0 ? &head->headers.v[0] : NULL;
    if (side == 0) {
        (void)snprintf(p->path, sizeof(p->path), "%.*s", STR_ARG(path));
        return;
    }
    const int len =
        snprintf(p->request, sizeof(p->request), "%.*s %s%.*s%.*s",
                 STR_ARG(s->sample.request.method), s->host, STR_ARG(path), STR_ARG(query));
    const struct str chosen = route_target_chosen(&s->targets[1]);
    if (chosen.len > 0 && (size_t)len < sizeof(p->request)) {
        (void)snprintf(p->request + len, sizeof(p->request) - (size_t)len, " with a chosen {%.*s}",
                       STR_ARG(chosen));
    } else if (header != NULL && (size_t)len < sizeof(p->request)) {
        (void)snprintf(p->request + len, sizeof(p->request) - (size_t)len, " with the header %.*s",
                       STR_ARG(header->name));
    }
}

/* Tries paths of both patterns with each method, until fn returns true. */
static bool try_overlap(struct search *s, const struct path_pattern *a,
                        const struct path_pattern *b, path_fn fn)
{
    struct buf shortest;
    struct buf path;
    bool found = false;
    buf_init(&shortest, PATH_MAX_BYTES);
    buf_init(&path, PATH_MAX_BYTES);
    const bool overlaps = may_search(s) && path_overlap_find(a, b, &shortest);
    for (size_t i = 0; overlaps && !found && i < VARIANTS * s->method_count; i++) {
        s->sample.request.method = str_of(s->methods[i / VARIANTS]);
        found =
            path_overlap_variant(buf_str(&shortest), i % VARIANTS, &path) && fn(s, buf_str(&path));
    }
    buf_finish(&shortest);
    buf_finish(&path);
    return found;
}

/* --- another route takes the request --- */

/* Removes each winner from the router, to see which route is next. */
static bool is_taken(struct search *s, struct str path)
{
    struct route_samples_route *removed[RANKS_MAX];
    struct router_match m __attribute__((uninitialized));
    struct route_samples_route *next = winner_of(s, path, &m);
    size_t n = 0;
    if (next != s->routes[1])
        return false;
    do {
        removed[n++] = next;
        route_samples_remove(s->router, next);
        next = winner_of(s, path, &m);
    } while (next != NULL && next != s->routes[0] && n < RANKS_MAX &&
             s->probe->lacks_too(s->probe, index_of(s, next)));
    while (n > 0)
        route_samples_restore(s->router, removed[--n]);
    if (next != s->routes[0])
        return false;
    note_path(s, 0, path_pattern_text(m.pattern));
    note_path(s, 1, path);
    return true;
}

bool gap_probe_taken(struct gap_probe *p)
{
    struct search s;
    bool found = false;
    if (!may_overlap(p))
        return false;
    const size_t pairs = begin(&s, p, true) ? s.routes[0]->n * s.routes[1]->n : 0;
    for (size_t i = 0; !found && i < pairs && p->scope->searches <= SEARCHES_MAX; i++)
        found = try_overlap(&s, s.routes[0]->v[i % s.routes[0]->n],
                            s.routes[1]->v[i / s.routes[0]->n], is_taken);
    return end(&s, found);
}

static bool is_outside(struct search *s, struct str path)
{
    return route_explain_has_path(s->routes[1]->model, path) &&
           !route_explain_has_path(s->routes[0]->model, path);
}

bool gap_probe_is_within(struct gap_probe *p)
{
    struct search s;
    (void)begin(&s, p, false); /* only the patterns count */
    const size_t n = s.routes[1]->n;
    bool is_within = true;
    s.method_count = 1;
    for (size_t i = 0; is_within && i < n; i++)
        is_within = !try_overlap(&s, s.routes[1]->v[i], s.routes[1]->v[i], is_outside);
    return end(&s, is_within);
}

/* --- another route reaches the same resource --- */

/* Writes the path that the target gets. Returns false unless the route of that side wins. */
static bool send_through(struct search *s, size_t side, struct str path, struct str wanted,
                         struct buf *out)
{
    struct router_match m __attribute__((uninitialized));
    buf_clear(out);
    note_path(s, side, path);
    return winner_of(s, path, &m) == s->routes[side] &&
           route_target_path(&s->targets[side], path, &m, wanted, out);
}

static bool leads_to(void *user, struct str path, struct str wanted)
{
    struct search *s = user;
    struct buf sent;
    buf_init(&sent, PATH_MAX_BYTES);
    const bool found =
        send_through(s, s->side, path, wanted, &sent) && str_eq_nocase(buf_str(&sent), wanted);
    buf_finish(&sent);
    return found;
}

static bool reaches(struct search *s, struct str wanted)
{
    const struct route_samples_route *route = s->routes[s->side];
    const struct route_target_search source = {leads_to, s, &s->probe->scope->searches,
                                               SEARCHES_MAX};
    for (size_t i = 0; i < route->n && str_starts(wanted, s->targets[s->side].base); i++) {
        if (route_target_find_source(&s->targets[s->side], route->v[i], wanted, &source))
            return true;
    }
    return false;
}

static bool is_reached_by_both(struct search *s, struct str path)
{
    struct buf sent;
    buf_init(&sent, PATH_MAX_BYTES);
    const bool found =
        send_through(s, 1 - s->side, path, STR(""), &sent) && reaches(s, buf_str(&sent));
    buf_finish(&sent);
    return found;
}

bool gap_probe_rewritten(struct gap_probe *p)
{
    struct search s;
    struct route_target targets[2];
    bool found = false;
    if (!gap_target_shared(p->scope, gap_probe_guarded(p), gap_probe_other(p), targets) ||
        !gap_target_may_meet(targets))
        return false;
    const bool meet = begin(&s, p, true);
    memcpy(s.targets, targets, sizeof(targets));
    s.method_count = s.method_count < 2 ? s.method_count : 2;
    for (size_t from = 0; meet && from < 2; from++) {
        s.side = 1 - from;
        for (size_t i = 0; !found && i < s.routes[from]->n; i++)
            found = try_overlap(&s, s.routes[from]->v[i], s.routes[from]->v[i], is_reached_by_both);
    }
    /* A parameter of the guarded pattern may have to be what the rewrite puts there. */
    struct path_pattern *start =
        meet && !found ? route_target_start(&targets[1], targets[0].base) : NULL;
    s.side = 1;
    for (size_t i = 0; start != NULL && !found && i < s.routes[0]->n; i++)
        found = try_overlap(&s, s.routes[0]->v[i], start, is_reached_by_both);
    path_pattern_unref(start);
    return end(&s, found);
}

/* --- the guarded route does not match --- */

static bool is_same(const struct path_pattern *a, const struct path_pattern *b)
{
    return str_eq(path_pattern_canonical(a), path_pattern_canonical(b));
}

static bool falls_back(struct search *s, struct str path)
{
    struct router_match m __attribute__((uninitialized));
    s->routes[1] =
        route_explain_has_path(s->routes[0]->model, path) ? winner_of(s, path, &m) : NULL;
    note_path(s, 1, path);
    return s->routes[1] != NULL && s->routes[1] != s->routes[0];
}

static bool leaves_default_ports(const struct model_route *route)
{
    return route->match.hosts.n > 0 && !model_listener_uses_default_ports(route);
}

bool gap_probe_has_conditions(const struct model_route *route)
{
    return route->match.digest != 0 || leaves_default_ports(route);
}

/* A route on the default ports with the same host belongs to the same site, unless the listener has a
 * catch-all route of its own. */
static bool falls_back_to_default_ports(struct search *s, const struct path_pattern *own)
{
    static const struct model_route plain;
    const struct route_samples_route any = {.model = &plain};
    if (!leaves_default_ports(s->routes[0]->model) || gap_probe_catch_all(s->probe) != NULL)
        return false;
    s->router = route_samples_common_router(&s->probe->scope->samples, &any, &any);
    return try_overlap(s, own, own, falls_back) && s->routes[1]->model->match.hosts.n > 0;
}

bool gap_probe_fallback(struct gap_probe *p, size_t path, const char *method, bool *is_same_pattern)
{
    struct search s;
    p->other = p->guarded;
    if (!begin(&s, p, false) || path >= s.routes[0]->n)
        return end(&s, false);
    const struct path_pattern *own = s.routes[0]->v[path];
    s.methods[0] = method;
    s.method_count = 1;
    if (!try_overlap(&s, own, own, falls_back) && !falls_back_to_default_ports(&s, own))
        return end(&s, false);
    p->other = index_of(&s, s.routes[1]);
    *is_same_pattern = false;
    for (size_t i = 0; i < s.routes[1]->n; i++)
        *is_same_pattern |= is_same(s.routes[1]->v[i], own);
    return end(&s, true);
}

static bool is_missed(struct search *s, struct str path)
{
    struct router_match m __attribute__((uninitialized));
    note_path(s, 1, path);
    return winner_of(s, path, &m) == s->routes[1] &&
           route_explain_has_path(s->routes[0]->model, path);
}

bool gap_probe_missed(struct gap_probe *p, const char *method)
{
    struct search s;
    bool found = false;
    if (!may_overlap(p))
        return false;
    (void)begin(&s, p, false);
    if (s.router == NULL || !find_host(&s))
        return end(&s, false);
    route_samples_request_meet(&s.sample, s.routes[1], s.routes[1]);
    if (method != NULL) {
        s.methods[0] = method;
        s.method_count = 1;
    }
    const bool lists_method =
        method != NULL && model_strings_has(&s.routes[1]->model->methods, method);
    const size_t pairs = s.routes[0]->n * s.routes[1]->n;
    for (size_t i = 0; !found && i < pairs && p->scope->searches <= SEARCHES_MAX; i++) {
        const struct path_pattern *guarded = s.routes[0]->v[i % s.routes[0]->n];
        const struct path_pattern *other = s.routes[1]->v[i / s.routes[0]->n];
        found = !(lists_method && is_same(guarded, other)) &&
                try_overlap(&s, guarded, other, is_missed);
    }
    return end(&s, found);
}

const struct model_route *gap_probe_catch_all(struct gap_probe *p)
{
    struct search s;
    struct router_match m __attribute__((uninitialized));
    const struct route_samples_route *winner = NULL;
    (void)begin(&s, p, false);
    if (s.router != NULL && find_host(&s)) {
        s.sample.request.method = s.method_count > 0 ? str_of(s.methods[0]) : STR("GET");
        winner = winner_of(&s, STR("/zq7/zq7/zq7"), &m);
    }
    (void)end(&s, true);
    return winner != NULL ? winner->model : NULL;
}
