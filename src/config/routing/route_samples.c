#include "config/routing/route_samples.h"

#include "config/model/model_listener.h"
#include "config/routing/guard_claim.h"
#include "config/routing/path_overlap.h"
#include "config/routing/path_pattern.h"
#include "config/routing/route_rule.h"
#include "core/base/mem.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json.h"
#include "core/codec/url.h"

enum { VARIANTS = ROUTE_SAMPLES_VARIANTS, SAMPLE_MAX = 256 * 1024 };

/* --- routers --- */

static size_t listener_count(const struct model_route *r)
{
    return r->listeners.n + (model_listener_uses_default_ports(r) ? 1 : 0);
}

struct router *route_samples_router(struct route_samples *c, const struct model_route *r,
                                    size_t listener)
{
    const char *name = listener < r->listeners.n ? r->listeners.v[listener] : "";
    for (size_t i = 0; i < c->n; i++) {
        if (strcmp(c->v[i].name, name) == 0)
            return c->v[i].router;
    }
    vec_push(c, ((struct route_samples_listener){name, router_create()}));
    return c->v[c->n - 1].router;
}

void route_samples_restore(struct router *router, struct route_samples_route *r)
{
    const struct model_strings *methods = &r->model->methods;
    for (size_t i = 0; i < r->n * methods->n; i++)
        (void)!router_add_rule(router, r->v[i % r->n], str_of(methods->v[i / r->n]), r->rule, r);
}

void route_samples_remove(struct router *router, const struct route_samples_route *r)
{
    const struct model_strings *methods = &r->model->methods;
    for (size_t i = 0; i < r->n * methods->n; i++)
        router_remove_rule(router, r->v[i % r->n], str_of(methods->v[i / r->n]), r->rule, r);
}

struct router *route_samples_common_router(struct route_samples *s,
                                           const struct route_samples_route *a,
                                           const struct route_samples_route *b)
{
    const struct model_strings *names = &a->model->listeners;
    for (size_t i = 0; i < listener_count(a->model); i++) {
        if (i < names->n ? model_strings_has(&b->model->listeners, names->v[i])
                         : model_listener_uses_default_ports(b->model))
            return route_samples_router(s, a->model, i);
    }
    return NULL;
}

void route_samples_add(struct route_samples *s, const struct model_route *route)
{
    struct route_samples_route *r = &s->routes[s->route_count++];
    r->model = route;
    r->rule = route_rule_create(route);
    for (size_t i = 0; i < route->paths.n; i++) {
        struct path_pattern *p = NULL;
        struct err e = {0};
        if (path_pattern_create(str_of(route->paths.v[i]), &p, &e) == ERR_OK)
            vec_push(r, p);
    }
    for (size_t l = 0; l < listener_count(route); l++)
        route_samples_restore(route_samples_router(s, route, l), r);
}

static void add_guards(struct route_samples *s, struct route_samples_route *r)
{
    const enum guard_claim_reach reach = guard_claim_reach_of(r->model);
    for (size_t i = 0; reach >= GUARD_CLAIM_PAGES && i < r->n; i++) {
        const struct guarded_paths_mark mark = {r, r->rule, r->v[i],
                                                guard_claim_cover(r->v[i], reach)};
        vec_push(&r->covers, mark.cover);
        for (size_t l = 0; l < listener_count(r->model); l++)
            router_add_mark(route_samples_router(s, r->model, l), &mark);
    }
}

void route_samples_add_guards(struct route_samples *s)
{
    for (size_t i = 0; i < s->route_count; i++)
        add_guards(s, &s->routes[i]);
}

void route_samples_init(struct route_samples *s, size_t n)
{
    *s = (struct route_samples){.routes = mem_calloc(n + 1, sizeof(*s->routes))};
}

void route_samples_finish(struct route_samples *s)
{
    for (size_t i = 0; i < s->n; i++)
        router_destroy(s->v[i].router);
    for (size_t i = 0; i < s->route_count; i++) {
        struct route_samples_route *r = &s->routes[i];
        for (size_t k = 0; k < r->n; k++)
            path_pattern_unref(r->v[k]);
        for (size_t k = 0; k < r->covers.n; k++)
            path_pattern_unref(r->covers.v[k]);
        vec_finish(&r->covers);
        vec_finish(r);
        route_rule_destroy(r->rule);
    }
    vec_finish(s);
    free(s->routes);
}

/* --- samples --- */

size_t route_samples_count(const struct route_samples_route *r)
{
    return listener_count(r->model) * r->model->methods.n * r->n;
}

struct route_samples_sample route_samples_at(struct route_samples *s,
                                             const struct route_samples_route *r, size_t index)
{
    const struct model_route *m = r->model;
    const char *method = m->methods.v[index / r->n % m->methods.n];
    return (struct route_samples_sample){
        .route = r,
        .router = route_samples_router(s, m, index / r->n / m->methods.n),
        .pattern = r->v[index % r->n],
        .method = str_of(strcmp(method, "*") == 0 ? "ZQ7" : method),
        .host = str_of(m->match.hosts.n > 0 ? m->match.hosts.v[0] : "zq7.invalid")};
}

/* Sets *has_regex if the samples cannot stand for all paths of the pattern. */
static bool write_path(const struct route_samples_sample *s, struct buf *out, bool *has_regex)
{
    static const char *const values[VARIANTS] = {"zq7", "Z~_-9", "7", "zq"};
    static const char *const rests[VARIANTS] = {"", "Z~_-9", "7/zq7", "z/q/7/z/q/7/z/q/7/"};
    static const char *const subtrees[VARIANTS] = {"", "/Z~_-9", "/", "/z/q/7/z/q/7/z/q/7"};
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(s->pattern, &n);
    bool ok = true;
    for (size_t i = 0; ok && i < n; i++) {
        const enum path_pattern_kind kind = parts[i].kind;
        *has_regex = *has_regex || kind == PATH_PATTERN_REGEX;
        if (kind == PATH_PATTERN_LITERAL)
            ok = buf_add(out, parts[i].text);
        else if (kind == PATH_PATTERN_PARAM || kind == PATH_PATTERN_REGEX)
            ok = buf_add(out, str_of(values[s->variant]));
        else if (kind != PATH_PATTERN_GROUP)
            ok = buf_add(out, str_of((kind == PATH_PATTERN_REST ? rests : subtrees)[s->variant]));
    }
    return ok;
}

static bool add_value(const struct route_rule_condition *c, struct str value, struct arena *a,
                      struct buf *target, struct http_headers *headers)
{
    if (c->source == ROUTE_MATCH_HEADERS)
        return http_head_add(headers, a, c->name, value);
    if (c->source == ROUTE_MATCH_QUERY) {
        return url_encode(target, c->name) && buf_add(target, STR("=")) &&
               url_encode(target, value) && buf_add(target, STR("&"));
    }
    return arena_printf(a, &value, "%.*s=%.*s", STR_ARG(c->name), STR_ARG(value)) &&
           http_head_add(headers, a, STR("Cookie"), value);
}

/* Returns false if the variants cannot stand for all values of the condition. */
static bool meet(const struct route_rule_condition *c, size_t variant, struct arena *a,
                 struct buf *target, struct http_headers *headers)
{
    struct str value = variant % 2 == 0 ? STR("zq7") : STR("Z~_-9");
    if (c->test.is_absent)
        return true;
    if (c->is_client || c->test.regex.len > 0 || c->test.ignores_case ||
        str_eq_nocase(c->name, STR("Upgrade")) ||
        (c->test.exact != NULL && route_match_value(&c->test, VARIANTS) != NULL))
        return false;
    for (size_t i = 0; c->test.exact != NULL && i <= variant; i++) {
        const json_t *exact = route_match_value(&c->test, i);
        value = exact != NULL ? json_text_str(exact) : value;
    }
    return add_value(c, value, a, target, headers);
}

void route_samples_send(const struct route_samples_sample *s, route_samples_fn fn, void *user)
{
    const struct route_rule *rule = s->route->rule;
    struct http_head head = {.method = s->method, .host = s->host, .authority = s->host};
    struct arena arena;
    struct buf target;
    bool has_regex = false;
    arena_init(&arena, SAMPLE_MAX);
    buf_init(&target, SAMPLE_MAX);
    bool ok = write_path(s, &target, &has_regex);
    const size_t path_len = target.len;
    ok = ok && buf_add(&target, STR("?"));
    for (size_t i = 0; ok && rule != NULL && i < rule->n; i++)
        ok = meet(&rule->v[i], s->variant, &arena, &target, &head.headers);
    head.target = buf_str(&target);
    const struct router_request request = {
        .head = &head, .method = s->method, .path = str_slice(head.target, 0, path_len)};
    if (ok && path_len > 0)
        fn(user, s, &request, has_regex);
    buf_finish(&target);
    arena_finish(&arena);
}

/* --- a request for two routes --- */

void route_samples_request_init(struct route_samples_request *r, struct str host)
{
    *r = (struct route_samples_request){
        .request.head = &r->head, .head = {.host = host, .authority = host, .target = STR("?")}};
    arena_init(&r->arena, SAMPLE_MAX);
    buf_init(&r->target, SAMPLE_MAX);
}

void route_samples_request_finish(struct route_samples_request *r)
{
    buf_finish(&r->target);
    arena_finish(&r->arena);
}

static bool tests_name(const struct route_rule *rule, const struct route_rule_condition *c)
{
    for (size_t i = 0; rule != NULL && i < rule->n; i++) {
        if (rule->v[i].source == c->source && str_eq_nocase(rule->v[i].name, c->name))
            return true;
    }
    return false;
}

static void meet_rule(struct route_samples_request *r, const struct route_rule *rule,
                      const struct route_rule *before)
{
    struct buf text;
    buf_init(&text, SAMPLE_MAX);
    for (size_t i = 0; rule != NULL && i < rule->n; i++) {
        const struct route_rule_condition *c = &rule->v[i];
        struct str value =
            c->test.exact != NULL ? json_text_str(route_match_value(&c->test, 0)) : STR("x");
        buf_clear(&text);
        if (c->test.regex.len > 0 && path_overlap_find_text(c->test.regex, &text))
            (void)!arena_copy(&r->arena, buf_str(&text), &value);
        if (c->is_client) {
            value = json_text_str(json_array_get(route_match_clients(rule->match->when), 0));
            r->request.client = str_slice(value, 0, str_index(value, '/', 0));
        } else if (!c->test.is_absent && !c->is_host && !tests_name(before, c)) {
            (void)add_value(c, value, &r->arena, &r->target, &r->head.headers);
        }
    }
    buf_finish(&text);
}

void route_samples_request_meet(struct route_samples_request *r,
                                const struct route_samples_route *first,
                                const struct route_samples_route *second)
{
    (void)!buf_add(&r->target, STR("?"));
    meet_rule(r, first->rule, NULL);
    meet_rule(r, second->rule, first->rule);
    r->head.target = buf_str(&r->target);
}
