#include "admin/diagnose/shadow_check.h"

#include <stdlib.h>

#include "base/mem.h"
#include "codec/http/http_head.h"
#include "codec/json/json.h"
#include "codec/url.h"
#include "route/path_pattern.h"
#include "route/route_explain.h"
#include "route/route_rule.h"
#include "route/router.h"

enum { VARIANTS = 4, SAMPLE_MAX = 256 * 1024, SAMPLES_MAX = 200000 };

struct route {
    const struct model_route *model;
    struct route_rule *rule; /* may be NULL */
    VEC_OF(struct path_pattern *);
};

struct listener {
    const char *name; /* "": proxy.port */
    struct router *router;
};

struct check {
    const json_t *hosts;
    size_t samples;
    const struct route *winner; /* of the last sample that lost */
    VEC_OF(struct listener);
};

/* One request for a route. The variants fill its wildcards differently. */
struct sample {
    const struct route *route;
    const struct router *router;
    const struct path_pattern *pattern;
    struct str method;
    struct str host;
    size_t variant;
};

enum verdict { LOSES, MISSES /* the route does not match it */, MAY_WIN };

/* --- routers --- */

static size_t listener_count(const struct model_route *r)
{
    return r->listeners.n > 0 ? r->listeners.n : 1;
}

static struct router *router_of(struct check *c, const struct model_route *r, size_t listener)
{
    const char *name = r->listeners.n > 0 ? r->listeners.v[listener] : "";
    for (size_t i = 0; i < c->n; i++) {
        if (strcmp(c->v[i].name, name) == 0)
            return c->v[i].router;
    }
    vec_push(c, ((struct listener){name, router_create()}));
    return c->v[c->n - 1].router;
}

static void add_route(struct check *c, struct route *r)
{
    const struct model_route *m = r->model;
    r->rule = route_rule_create(m);
    for (size_t i = 0; i < m->paths.n; i++) {
        struct path_pattern *p = NULL;
        struct err e = {0};
        if (path_pattern_create(str_of(m->paths.v[i]), &p, &e) == ERR_OK)
            vec_push(r, p);
    }
    for (size_t l = 0; l < listener_count(m); l++) {
        struct router *router = router_of(c, m, l);
        for (size_t i = 0; i < r->n * m->methods.n; i++)
            (void)!router_add_rule(router, r->v[i % r->n], str_of(m->methods.v[i / r->n]), r->rule,
                                   r);
    }
}

/* --- samples --- */

/* Sets *has_regex if the samples cannot stand for all paths of the pattern. */
static bool write_path(const struct sample *s, struct buf *out, bool *has_regex)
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

/* Returns false if the variants cannot stand for all values of the condition. */
static bool meet(const struct route_rule_condition *c, size_t variant, struct arena *a,
                 struct buf *target, struct http_headers *headers)
{
    struct str value = variant % 2 == 0 ? STR("zq7") : STR("Z~_-9");
    if (c->test.is_absent)
        return true;
    if (c->test.regex.len > 0 || c->test.ignores_case || str_eq_nocase(c->name, STR("Upgrade")) ||
        (c->test.exact != NULL && route_match_value(&c->test, VARIANTS) != NULL))
        return false;
    for (size_t i = 0; c->test.exact != NULL && i <= variant; i++) {
        const json_t *exact = route_match_value(&c->test, i);
        value = exact != NULL ? json_text_str(exact) : value;
    }
    if (c->source == ROUTE_MATCH_HEADERS)
        return http_head_add(headers, a, c->name, value);
    if (c->source == ROUTE_MATCH_QUERY) {
        return url_encode(target, c->name) && buf_add(target, STR("=")) &&
               url_encode(target, value) && buf_add(target, STR("&"));
    }
    return arena_printf(a, &value, "%.*s=%.*s", STR_ARG(c->name), STR_ARG(value)) &&
           http_head_add(headers, a, STR("Cookie"), value);
}

static enum verdict select_route(struct check *c, const struct sample *s,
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

static enum verdict try_sample(struct check *c, const struct sample *s)
{
    const struct route_rule *rule = s->route->rule;
    struct http_head head = {.method = s->method, .host = s->host, .authority = s->host};
    struct arena arena;
    struct buf target;
    bool has_regex = false;
    arena_init(&arena, SAMPLE_MAX);
    buf_init(&target, SAMPLE_MAX);
    bool ok = c->samples++ < SAMPLES_MAX && write_path(s, &target, &has_regex);
    const size_t path_len = target.len;
    ok = ok && buf_add(&target, STR("?"));
    for (size_t i = 0; ok && rule != NULL && i < rule->n; i++)
        ok = meet(&rule->v[i], s->variant, &arena, &target, &head.headers);
    head.target = buf_str(&target);
    const struct router_request request = {
        .head = &head, .method = s->method, .path = str_slice(head.target, 0, path_len)};
    const enum verdict verdict =
        ok && path_len > 0 ? select_route(c, s, &request, has_regex) : MAY_WIN;
    buf_finish(&target);
    arena_finish(&arena);
    return verdict;
}

static bool loses_all_variants(struct check *c, struct sample *s)
{
    bool has_lost = false;
    for (s->variant = 0; s->variant < VARIANTS; s->variant++) {
        const enum verdict verdict = try_sample(c, s);
        if (verdict == MAY_WIN)
            return false;
        has_lost = has_lost || verdict == LOSES;
    }
    return has_lost;
}

/* A route's "*.suffix" is its own sample: no other pattern takes that label. */
static bool loses_all_hosts(struct check *c, struct sample *s)
{
    const struct model_route *m = s->route->model;
    const json_t *known = m->listeners.n == 0 ? c->hosts : NULL;
    const size_t n = m->match.hosts.n > 0 ? m->match.hosts.n : json_array_size(known);
    s->host = STR("zq7.invalid");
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

static bool is_shadowed(struct check *c, const struct route *r)
{
    const struct model_strings *methods = &r->model->methods;
    for (size_t l = 0; l < listener_count(r->model); l++) {
        for (size_t i = 0; i < r->n * methods->n; i++) {
            const char *method = methods->v[i / r->n];
            struct sample s = {.route = r,
                               .router = router_of(c, r->model, l),
                               .pattern = r->v[i % r->n],
                               .method = str_of(strcmp(method, "*") == 0 ? "ZQ7" : method)};
            if (!loses_all_hosts(c, &s))
                return false;
        }
    }
    return r->n * methods->n > 0;
}

void shadow_check_run(struct model_resource *const *routes, size_t n, const json_t *hosts,
                      struct findings *f)
{
    struct check c = {.hosts = hosts};
    struct route *all = mem_calloc(n + 1, sizeof(*all));
    for (size_t i = 0; i < n; i++) {
        all[i].model = &routes[i]->route;
        add_route(&c, &all[i]);
    }
    for (size_t i = 0; i < n; i++) {
        const struct model_ref ref = model_ref_of(routes[i]);
        if (is_shadowed(&c, &all[i]) && c.winner != NULL) {
            (void)findings_add(f, FINDINGS_ROUTE_SHADOWED, findings_subject_of(&ref),
                               "it gets no requests: route %s wins over it", c.winner->model->name);
        }
    }
    for (size_t i = 0; i < c.n; i++)
        router_destroy(c.v[i].router);
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < all[i].n; k++)
            path_pattern_unref(all[i].v[k]);
        vec_finish(&all[i]);
        route_rule_destroy(all[i].rule);
    }
    vec_finish(&c);
    free(all);
}
