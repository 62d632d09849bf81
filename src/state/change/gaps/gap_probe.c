#include "state/change/gaps/gap_probe.h"

#include <stdio.h>

#include "config/model/model_listener.h"
#include "config/routing/guard_rewrite.h"
#include "config/routing/path_overlap.h"
#include "config/routing/path_pattern.h"
#include "core/codec/http/http_head.h"
#include "core/codec/url.h"
#include "state/change/gaps/gap_target.h"

enum {
    PATH_MAX_BYTES = ROUTE_TARGET_PATH_MAX,
    HOST_SIZE = 260,
    METHODS_MAX = 6,
    VARIANTS = PATH_OVERLAP_VARIANTS,
    SEARCHES_MAX = 20000
};

/* A search among the requests that two routes can both get. */
struct search {
    struct gap_probe *probe;
    struct route_samples_route *routes[2]; /* the guarded one, and the other */
    struct route_target targets[2];
    const struct model_route *hidden; /* the route whose paths a denial hides */
    struct router *router;
    char host[HOST_SIZE]; /* "": any */
    const char *methods[METHODS_MAX];
    size_t method_count;
    struct route_samples_request sample;
    size_t side; /* the route that a path is sought for */
    bool ignores_guarded_methods;
    size_t closed; /* samples that got 403 */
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
    for (size_t side = s->ignores_guarded_methods ? 1 : 0; side < 2; side++) {
        const struct model_strings *own = &s->routes[side]->model->methods;
        is_common &= model_strings_has(own, method) || model_strings_has(own, "*") ||
                     (strcmp(method, "HEAD") == 0 && model_strings_has(own, "GET"));
    }
    for (size_t i = 0; i < s->method_count; i++)
        is_common &= strcmp(s->methods[i], method) != 0;
    if (is_common)
        s->methods[s->method_count++] = method;
}

/* The requests that a search sends. */
enum requests {
    OF_BOTH,
    PLAIN,        /* the same, without their conditions */
    OF_OTHER,     /* whatever the methods and conditions of the guarded route are */
    OF_OTHER_MET, /* the same, with the conditions of both */
};

/* Returns false if there are no such requests. Call end() in any case. */
static bool begin(struct search *s, struct gap_probe *p, enum requests which)
{
    struct route_samples *all = gap_scope_samples(p->scope);
    *s = (struct search){.probe = p,
                         .routes = {&all->routes[p->guarded], &all->routes[p->other]},
                         .ignores_guarded_methods = which >= OF_OTHER};
    s->router = route_samples_common_router(all, s->routes[0], s->routes[1]);
    const bool has_host = find_host(s);
    add_method(s, "GET");
    add_method(s, "POST");
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < s->routes[side]->model->methods.n; i++)
            add_method(s, s->routes[side]->model->methods.v[i]);
    }
    add_method(s, "DELETE");
    add_method(s, "PUT");
    route_samples_request_init(&s->sample, str_of(s->host[0] != '\0' ? s->host : "zq7.invalid"));
    if (which != PLAIN)
        route_samples_request_meet(&s->sample, s->routes[1], s->routes[which == OF_OTHER]);
    return s->router != NULL && has_host && s->method_count > 0;
}

static bool end(struct search *s, bool result)
{
    route_samples_request_finish(&s->sample);
    return result;
}

static bool may_search(const struct search *s)
{
    return s->probe->scope->searches++ < SEARCHES_MAX || s->probe->scope->is_exhaustive;
}

static struct route_samples_route *winner_of(struct search *s, struct str path,
                                             struct router_match *m)
{
    s->sample.request.path = path;
    return router_select(s->router, &s->sample.request, m) == ROUTER_FOUND ? m->target : NULL;
}

/* Names a header or parameter, but not its value: that of a condition may be a hidden field. */
static void note_path(const struct search *s, size_t side, struct str path)
{
    struct gap_probe *p = s->probe;
    const struct http_head *head = &s->sample.head;
    struct str query = str_skip(head->target, head->target.len > 0);
    struct url_param param;
    const struct http_header *header = head->headers.n > 0 ? &head->headers.v[0] : NULL;
    if (side == 0) {
        (void)snprintf(p->path, sizeof(p->path), "%.*s", STR_ARG(path));
        return;
    }
    const int len = snprintf(p->request, sizeof(p->request), "%.*s %s%.*s",
                             STR_ARG(s->sample.request.method), s->host, STR_ARG(path));
    const struct str chosen = route_target_chosen(&s->targets[1]);
    if (chosen.len > 0 && (size_t)len < sizeof(p->request)) {
        (void)snprintf(p->request + len, sizeof(p->request) - (size_t)len, " with a chosen {%.*s}",
                       STR_ARG(chosen));
    } else if (header != NULL && (size_t)len < sizeof(p->request)) {
        (void)snprintf(p->request + len, sizeof(p->request) - (size_t)len, " with the header %.*s",
                       STR_ARG(header->name));
    } else if (url_next_param(&query, &param) && (size_t)len < sizeof(p->request)) {
        (void)snprintf(p->request + len, sizeof(p->request) - (size_t)len,
                       " with the parameter %.*s", STR_ARG(param.name));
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

/* --- the other route gets 403 --- */

/* Only the route's own policies count for the guarded one. */
static struct guard_settings settings_of(const void *target)
{
    return (struct guard_settings){.route = ((const struct route_samples_route *)target)->model};
}

/* Returns FOUND if the other route gets 403 for the path, or NO_METHOD if it does not get the path. */
static enum router_result send_to_other(struct search *s, struct str path)
{
    struct router_match m __attribute__((uninitialized));
    struct guard_cover cover = {s->router, settings_of,
                                .own = {s->routes[1]->model, s->probe->scope->ns}};
    if (winner_of(s, path, &m) != s->routes[1])
        return ROUTER_NO_METHOD;
    const enum router_result result = guard_cover_check(&cover, &s->sample.request, m.pattern);
    if (result == ROUTER_FOUND && s->closed++ == 0) {
        note_path(s, 1, path);
        (void)guard_cover_describe(&cover, s->probe->lack);
    }
    return result;
}

static bool is_served(struct search *s, struct str path)
{
    return send_to_other(s, path) == ROUTER_NO_PATH;
}

static bool is_closed(struct search *s, struct str path)
{
    return send_to_other(s, path) == ROUTER_FOUND;
}

/* Returns the cover of a guarded pattern if the other route may lack its guards on a pattern of its
 * own, or NULL. pair selects the two patterns. */
static struct path_pattern *lacked_cover(const struct search *s, size_t pair)
{
    const struct route_samples_route *guarded = s->routes[0];
    if (guarded == s->routes[1])
        return pair % guarded->n == pair / guarded->n ? guarded->v[pair % guarded->n] : NULL;
    const struct guarded_paths_mark mark = {.rule = guarded->rule,
                                            .pattern = guarded->v[pair % guarded->n],
                                            .cover = guarded->covers.v[pair % guarded->n]};
    struct guard_claim claim = {guarded->model, &mark,
                                .own = {s->routes[1]->model, s->probe->scope->ns},
                                .pattern = s->routes[1]->v[pair / guarded->n]};
    return guard_claim_lacking(&claim).policy != NULL ? mark.cover : NULL;
}

bool gap_probe_closes_pattern(struct gap_probe *p)
{
    struct search s;
    bool found = false;
    const size_t pairs = begin(&s, p, OF_OTHER) ? s.routes[0]->n * s.routes[1]->n : 0;
    s.method_count = 1;
    for (size_t i = 0; !found && i < pairs && p->scope->searches <= SEARCHES_MAX; i++) {
        const struct path_pattern *own = s.routes[1]->v[i / s.routes[0]->n];
        const struct str folder = guarded_paths_folder(s.routes[0]->v[i % s.routes[0]->n]);
        s.closed = 0;
        found = str_starts(guarded_paths_folder(own), folder) && lacked_cover(&s, i) != NULL &&
                !try_overlap(&s, own, own, is_served) && s.closed > 0;
    }
    return end(&s, found);
}

static bool closes_one_of(struct gap_probe *p, enum requests which)
{
    struct search s;
    bool found = false;
    const size_t pairs = begin(&s, p, which) ? s.routes[0]->n * s.routes[1]->n : 0;
    for (size_t i = 0; !found && i < pairs; i++) {
        const struct path_pattern *cover = lacked_cover(&s, i);
        found =
            cover != NULL && try_overlap(&s, cover, s.routes[1]->v[i / s.routes[0]->n], is_closed);
    }
    return end(&s, found);
}

bool gap_probe_closes_any(struct gap_probe *p)
{
    return closes_one_of(p, OF_OTHER) ||
           (p->scope->v[p->guarded].model->match.when != NULL && closes_one_of(p, OF_OTHER_MET));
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

static bool finds_hidden(struct search *s, struct str path)
{
    struct router_match m __attribute__((uninitialized));
    const struct route_samples_route *denial = s->routes[0];
    const struct route_samples_route *hidden =
        winner_of(s, path, &m) == denial
            ? guard_rewrite_find_hidden(s->router, s->sample.request, denial)
            : NULL;
    s->hidden = hidden != NULL ? hidden->model : NULL;
    return hidden != NULL &&
           gap_target_shared(s->probe->scope, s->hidden, s->routes[1]->model, s->targets) &&
           guard_rewrite_is_checked(&s->targets[1], &s->targets[0]) &&
           !guard_rewrite_names_hidden(s->router, s->sample.request, denial, &s->targets[1]);
}

/* Returns the route whose paths the guarded one denies, if the other may reach them, or NULL. */
static const struct model_route *hidden_route(struct gap_probe *p)
{
    struct search s;
    bool found = false;
    if (!guard_rewrite_is_used((struct guard_settings){p->scope->v[p->other].model, p->scope->ns}))
        return NULL;
    const bool meet = begin(&s, p, OF_BOTH);
    s.method_count = 1;
    for (size_t i = 0; meet && !found && i < s.routes[0]->n; i++)
        found = try_overlap(&s, s.routes[0]->v[i], s.routes[0]->v[i], finds_hidden);
    return end(&s, found) ? s.hidden : NULL;
}

bool gap_probe_rewritten(struct gap_probe *p)
{
    struct search s;
    struct route_target targets[2];
    bool found = false;
    const struct model_route *guarded = p->scope->v[p->guarded].model;
    const struct model_route *other = p->scope->v[p->other].model;
    if (guard_rewrite_is_denial(guarded))
        guarded = hidden_route(p);
    if (guarded == NULL || !gap_target_shared(p->scope, guarded, other, targets) ||
        !gap_target_may_meet(targets))
        return false;
    p->is_closed = guard_rewrite_is_checked(&targets[1], &targets[0]) &&
                   gap_scope_target(p->scope, guarded) == guarded &&
                   gap_scope_target(p->scope, other) == other;
    const bool meet = begin(&s, p, OF_BOTH);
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

/* --- the rest of a site --- */

const struct model_route *gap_probe_catch_all(struct gap_probe *p)
{
    struct search s;
    struct router_match m __attribute__((uninitialized));
    const struct route_samples_route *winner = NULL;
    (void)begin(&s, p, PLAIN);
    if (s.router != NULL && find_host(&s)) {
        s.sample.request.method = s.method_count > 0 ? str_of(s.methods[0]) : STR("GET");
        winner = winner_of(&s, STR("/zq7/zq7/zq7"), &m);
    }
    (void)end(&s, true);
    return winner != NULL ? winner->model : NULL;
}
