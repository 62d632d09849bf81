/* Each entry of a route's hosts has a table. A lookup tries that of the exact host, those of the
 * wildcards from the longest, then the table of the routes without hosts. */
#include "config/routing/router.h"

#include <assert.h>
#include <string.h>

#include "config/routing/guarded_paths.h"
#include "config/routing/host_pattern.h"
#include "config/routing/path_case.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_search.h"
#include "config/routing/route_choices.h"
#include "config/routing/route_input.h"
#include "config/routing/route_table.h"
#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/codec/http/http_head.h"

enum { METHODS_MAX = 64 }; /* listed by router_allow() */

struct host {
    struct hmap_node node;
    struct route_table table;
    char key[]; /* in lower case; ".example.com" for "*.example.com" */
};

struct router {
    struct route_table any_host;
    /* It has had only patterns without rules, so that a search of the tree is enough. */
    bool is_simple;
    bool has_had_conditions;
    bool strict_methods;
    router_resolve_fn resolve; /* may be NULL */
    struct hmap hosts;
    size_t wildcards; /* of those */
    size_t marks;
    uint64_t marks_version;
};

struct router *router_create(void)
{
    struct router *r = mem_alloc(sizeof(*r));
    route_table_init(&r->any_host);
    r->is_simple = true;
    return r;
}

static void renew_version(struct router *r)
{
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): &r->any_host is never NULL */
    r->marks_version = r->marks > 0 ? guarded_paths_serial() : 0;
}

static void host_destroy(struct router *r, struct host *h)
{
    guarded_paths_destroy(h->table.guarded);
    renew_version(r); /* another host may get its address */
    r->wildcards -= h->key[0] == '.';
    hmap_remove(&r->hosts, &h->node);
    route_table_finish(&h->table);
    free(h);
}

void router_destroy(struct router *r)
{
    if (r == NULL)
        return;
    for (struct hmap_node *n = hmap_any(&r->hosts); n != NULL; n = hmap_any(&r->hosts))
        host_destroy(r, container_of(n, struct host, node));
    hmap_finish(&r->hosts);
    guarded_paths_destroy(r->any_host.guarded);
    route_table_finish(&r->any_host);
    free(r);
}

bool router_empty(const struct router *r)
{
    return route_table_empty(&r->any_host) && r->hosts.count == 0;
}

void router_set_strict_methods(struct router *r, bool is_strict)
{
    r->strict_methods = is_strict;
    r->is_simple = r->is_simple && !is_strict;
}

void router_set_resolver(struct router *r, router_resolve_fn resolve)
{
    r->resolve = resolve;
}

bool router_has_strict_methods(const struct router *r)
{
    return r->strict_methods;
}

bool router_may_have_conditions(const struct router *r)
{
    return r->has_had_conditions;
}

void *router_resolve(const struct router *r, void *target)
{
    return r->resolve != NULL ? r->resolve(target) : target;
}

uint64_t router_marks_version(const struct router *r)
{
    return r->marks_version;
}

/* --- changes --- */

/* Returns an empty string for a host that is too long. */
static struct str lower_host(struct str host, char out[HOST_PATTERN_HOST_MAX])
{
    const size_t len = host.len < HOST_PATTERN_HOST_MAX ? host.len : 0;
    for (size_t i = 0; i < len; i++)
        out[i] = str_lower(host.p[i]);
    return (struct str){out, len};
}

static struct host *host_find(const struct router *r, struct str key)
{
    struct hmap_node *n = hmap_get(&r->hosts, key);
    return n != NULL ? container_of(n, struct host, node) : NULL;
}

static struct host *host_of_pattern(struct router *r, const char *pattern, bool creates)
{
    char lower[HOST_PATTERN_HOST_MAX];
    const struct str key = lower_host(str_of(pattern + (pattern[0] == '*')), lower);
    struct host *h = host_find(r, key);
    if (h != NULL || !creates)
        return h;
    h = mem_alloc(sizeof(*h) + key.len + 1);
    memcpy(h->key, key.p, key.len);
    route_table_init(&h->table);
    hmap_add(&r->hosts, &h->node, (struct str){h->key, key.len});
    r->wildcards += h->key[0] == '.';
    return h;
}

static bool is_repeated(const struct model_strings *hosts, size_t at)
{
    for (size_t i = 0; i < at; i++) {
        if (str_eq_nocase(str_of(hosts->v[i]), str_of(hosts->v[at])))
            return true;
    }
    return false;
}

bool router_add_rule(struct router *r, struct path_pattern *p, struct str method,
                     const struct route_rule *rule, void *target)
{
    const struct route_choices_entry entry = {.pattern = p, .rule = rule, .target = target};
    assert(method.len > 0);
    r->is_simple = r->is_simple && rule == NULL && !path_pattern_is_regex(p);
    r->has_had_conditions = r->has_had_conditions || (rule != NULL && rule->match->when != NULL);
    if (rule == NULL || rule->match->hosts.n == 0)
        return route_table_add(&r->any_host, &entry, method);
    const struct model_strings *hosts = &rule->match->hosts;
    for (size_t i = 0; i < hosts->n; i++) {
        if (!route_table_add(&host_of_pattern(r, hosts->v[i], true)->table, &entry, method) &&
            !is_repeated(hosts, i))
            return false;
    }
    return true;
}

void router_remove_rule(struct router *r, struct path_pattern *p, struct str method,
                        const struct route_rule *rule, const void *target)
{
    if (rule == NULL || rule->match->hosts.n == 0) {
        route_table_remove(&r->any_host, p, method, target);
        return;
    }
    for (size_t i = 0; i < rule->match->hosts.n; i++) {
        struct host *h = host_of_pattern(r, rule->match->hosts.v[i], false);
        if (h == NULL)
            continue;
        route_table_remove(&h->table, p, method, target);
        if (route_table_empty(&h->table))
            host_destroy(r, h);
    }
}

bool router_add(struct router *r, struct path_pattern *p, struct str method, void *target)
{
    return router_add_rule(r, p, method, NULL, target);
}

void router_remove(struct router *r, struct path_pattern *p, struct str method, const void *target)
{
    router_remove_rule(r, p, method, NULL, target);
}

/* Returns the table of one of the mark's hosts; NULL if it has none, or repeats an earlier one. */
static struct route_table *table_of_mark(struct router *r, const struct guarded_paths_mark *mark,
                                         size_t at)
{
    if (mark->rule == NULL || mark->rule->match->hosts.n == 0)
        return &r->any_host;
    const struct model_strings *hosts = &mark->rule->match->hosts;
    struct host *h = is_repeated(hosts, at) ? NULL : host_of_pattern(r, hosts->v[at], false);
    return h != NULL ? &h->table : NULL;
}

static bool has_table_at(const struct guarded_paths_mark *mark, size_t at)
{
    return at == 0 || (mark->rule != NULL && at < mark->rule->match->hosts.n);
}

void router_add_mark(struct router *r, const struct guarded_paths_mark *mark)
{
    for (size_t i = 0; has_table_at(mark, i); i++) {
        struct route_table *t = table_of_mark(r, mark, i);
        if (t != NULL) {
            guarded_paths_add(&t->guarded, mark);
            r->marks++;
        }
    }
    renew_version(r);
}

void router_remove_mark(struct router *r, const struct guarded_paths_mark *mark)
{
    for (size_t i = 0; has_table_at(mark, i); i++) {
        struct route_table *t = table_of_mark(r, mark, i);
        if (t != NULL && guarded_paths_remove(&t->guarded, mark->target, mark->pattern))
            r->marks--;
    }
    renew_version(r);
}

/* --- the tables of a request --- */

struct tables {
    const struct router *router;
    struct str host;
    size_t next;       /* offset of the next key in host; past its end after the last table */
    struct str suffix; /* the key of the current table, if that is a wildcard's */
    char lower[HOST_PATTERN_HOST_MAX];
};

static void tables_init(struct tables *t, const struct router *r, const struct http_head *head)
{
    struct str host = head != NULL && r->hosts.count > 0 ? head->host : (struct str){0};
    if (host.len > 1 && host.p[host.len - 1] == '.')
        host.len--;
    t->router = r;
    t->host = lower_host(host, t->lower);
    t->next = 0;
}

/* Returns NULL after the last. */
static const struct route_table *tables_next(struct tables *t)
{
    while (t->next < t->host.len) {
        const struct host *h = host_find(t->router, str_skip(t->host, t->next));
        t->next = t->router->wildcards > 0 ? str_index(t->host, '.', t->next + 1) : t->host.len;
        if (h != NULL) {
            t->suffix = (struct str){h->key, h->key[0] == '.' ? h->node.key.len : 0};
            return &h->table;
        }
    }
    return t->next++ == t->host.len ? &t->router->any_host : NULL;
}

/* --- Allow --- */

struct methods {
    bool is_strict;
    size_t n;
    struct str v[METHODS_MAX];
};

static void add_method(struct methods *all, struct str method)
{
    size_t at = 0;
    while (at < all->n && str_cmp(all->v[at], method) < 0)
        at++;
    if (all->n == METHODS_MAX || (at < all->n && str_eq(all->v[at], method)))
        return;
    memmove(all->v + at + 1, all->v + at, (all->n - at) * sizeof(all->v[0]));
    all->v[at] = method;
    all->n++;
}

static void on_method(void *user, struct str method)
{
    static const char *const any[] = {"DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT"};
    struct methods *all = user;
    if (str_eq(method, STR("*"))) {
        for (size_t i = 0; i < ARRAY_LEN(any); i++)
            add_method(all, str_of(any[i]));
        return;
    }
    add_method(all, method);
    if (!all->is_strict && str_eq(method, STR("GET")))
        add_method(all, STR("HEAD"));
}

static void collect_methods(const struct router *r, const struct router_request *request,
                            struct methods *all)
{
    struct route_input in = {.request = request, .work = ROUTE_INPUT_WORK_MAX};
    struct tables tables __attribute__((uninitialized));
    all->is_strict = r->strict_methods;
    all->n = 0;
    tables_init(&tables, r, request->head);
    for (const struct route_table *t = tables_next(&tables); t != NULL; t = tables_next(&tables))
        route_table_each_method(t, &in, on_method, all);
}

void router_allow_request(const struct router *r, const struct router_request *request, char *out,
                          size_t size)
{
    struct methods all __attribute__((uninitialized));
    size_t len = 0;
    assert(size > 0);
    collect_methods(r, request, &all);
    for (size_t i = 0; i < all.n; i++) {
        size_t comma = i > 0 ? 2 : 0;
        size_t need = comma + all.v[i].len;
        if (need >= size - len)
            break;
        memcpy(out + len, ", ", comma);
        memcpy(out + len + comma, all.v[i].p, all.v[i].len);
        len += need;
    }
    out[len] = '\0';
}

void router_allow(const struct router *r, struct str path, char *out, size_t size)
{
    router_allow_request(r, &(struct router_request){.path = path}, out, size);
}

/* --- lookups --- */

static bool has_other_method(const struct router *r, const struct router_request *request)
{
    struct methods all __attribute__((uninitialized));
    collect_methods(r, request, &all);
    return all.n > 0;
}

/* Not inlined, so that simple routers do not pay for its frame. */
static __attribute__((noinline)) enum router_result select_in_tables(
    const struct router *r, const struct router_request *request, struct router_match *ret)
{
    struct route_input in = {.request = request, .work = ROUTE_INPUT_WORK_MAX};
    struct tables tables __attribute__((uninitialized));
    bool has_path = false;
    tables_init(&tables, r, request->head);
    const struct route_table *t = tables_next(&tables);
    if (t->guarded != NULL || r->wildcards > 0)
        ret->hosts = t;
    for (; t != NULL; t = tables_next(&tables)) {
        const enum router_result result = route_table_select(t, &in, r->strict_methods, ret);
        if (result == ROUTER_FOUND || result == ROUTER_TOO_COMPLEX)
            return result;
        has_path = has_path || result == ROUTER_NO_METHOD;
    }
    return has_path && !r->strict_methods && has_other_method(r, request) ? ROUTER_NO_METHOD
                                                                          : ROUTER_NO_PATH;
}

enum router_result router_select(const struct router *r, const struct router_request *request,
                                 struct router_match *ret)
{
    ret->hosts = &r->any_host;
    const enum router_result result =
        r->is_simple
            ? path_search_run(r->any_host.patterns, request->method, request->path, NULL, ret)
            : select_in_tables(r, request, ret);
    if (result == ROUTER_FOUND && r->resolve != NULL)
        ret->target = r->resolve(ret->target);
    return result;
}

enum router_result router_find(const struct router *r, struct str method, struct str path,
                               struct router_match *ret)
{
    return router_select(r, &(struct router_request){.method = method, .path = path}, ret);
}

enum router_result router_each_spelling(const struct router *r, const struct http_head *head,
                                        struct str path, router_spelling_fn fn, void *user)
{
    struct tables tables __attribute__((uninitialized));
    tables_init(&tables, r, head);
    for (const struct route_table *t = tables_next(&tables); t != NULL; t = tables_next(&tables)) {
        enum router_result result = path_case_each(t, path, fn, user);
        if (result == ROUTER_NO_PATH && t->guarded != NULL)
            result = path_case_each(guarded_paths_covers(t->guarded), path, fn, user);
        if (result != ROUTER_NO_PATH)
            return result;
    }
    return ROUTER_NO_PATH;
}

enum router_result router_each_guarded(const struct router *r, const struct http_head *head,
                                       router_guarded_fn fn, void *user)
{
    struct tables tables __attribute__((uninitialized));
    enum router_result result = ROUTER_NO_PATH;
    const struct route_table *t = NULL;
    tables_init(&tables, r, head);
    while (result == ROUTER_NO_PATH && r->marks > 0 && (t = tables_next(&tables)) != NULL) {
        if (t->guarded != NULL)
            result = fn(user, t->guarded, t != &r->any_host ? tables.suffix : STR(""));
    }
    return result;
}

bool router_matches(struct path_pattern *p, struct str path)
{
    struct router *router = router_create();
    struct router_match m __attribute__((uninitialized));
    const bool found = router_add(router, p, STR("*"), p) &&
                       router_find(router, STR("GET"), path, &m) == ROUTER_FOUND;
    router_destroy(router);
    return found;
}
