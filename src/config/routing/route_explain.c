#include "config/routing/route_explain.h"

#include "config/model/operations/hidden_fields.h"
#include "config/routing/path_pattern.h"
#include "config/routing/route_input.h"
#include "config/routing/route_rule.h"
#include "core/base/mem.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json_access.h"

/* How a route lists the request's method, in the order of precedence. */
enum method_fit { METHOD_LISTED, METHOD_BY_GET, METHOD_ANY, METHOD_NONE };

/* How one route fits the request. */
struct fit {
    const struct model_route *model;
    struct route_rule *rule;
    struct path_pattern *pattern; /* its best one; NULL: none, or undecided */
    const char *host;             /* its best entry; NULL: none */
    enum method_fit method;
    enum route_rule_result conditions;
    const struct route_rule_condition *failed;
    bool has_client; /* the request has a client address */
};

struct route_explain {
    const struct router_request *request;
    bool strict_methods;
    struct fit winner;
};

/* Sets *ret to a new reference if a pattern matches. */
static enum router_result find_pattern(const struct model_route *route, struct str path,
                                       struct path_pattern **ret)
{
    struct router *router = router_create();
    struct router_match m __attribute__((uninitialized));
    for (size_t i = 0; i < route->paths.n; i++) {
        struct path_pattern *p = NULL;
        if (path_pattern_create(str_of(route->paths.v[i]), &p, NULL) == ERR_OK)
            (void)!router_add(router, p, STR("*"), p);
        path_pattern_unref(p);
    }
    const enum router_result result = router_find(router, STR("GET"), path, &m);
    *ret = result == ROUTER_FOUND ? path_pattern_ref(m.pattern) : NULL;
    router_destroy(router);
    return result;
}

bool route_explain_has_path(const struct model_route *route, struct str path)
{
    struct path_pattern *p = NULL;
    const enum router_result result = find_pattern(route, path, &p);
    path_pattern_unref(p);
    return result != ROUTER_NO_PATH;
}

/* Higher is more specific; 0 for NULL. */
static size_t host_weight(const char *entry)
{
    if (entry == NULL)
        return 0;
    return entry[0] == '*' ? strlen(entry) : SIZE_MAX;
}

static const char *find_host(const struct model_strings *hosts, struct str host)
{
    const char *best = NULL;
    if (host.len > 1 && host.p[host.len - 1] == '.')
        host.len--;
    for (size_t i = 0; i < hosts->n; i++) {
        const char *entry = hosts->v[i];
        const bool matches = entry[0] == '*' ? str_ends_nocase(host, str_of(entry + 1))
                                             : str_eq_nocase(host, str_of(entry));
        if (matches && host_weight(entry) > host_weight(best))
            best = entry;
    }
    return best;
}

static enum method_fit find_method(const struct route_explain *x,
                                   const struct model_strings *methods)
{
    const bool takes_get = !x->strict_methods && str_eq(x->request->method, STR("HEAD"));
    enum method_fit best = METHOD_NONE;
    for (size_t i = 0; i < methods->n; i++) {
        const struct str listed = str_of(methods->v[i]);
        if (str_eq(listed, x->request->method))
            return METHOD_LISTED;
        if (takes_get && str_eq(listed, STR("GET")))
            best = METHOD_BY_GET;
        else if (str_eq(listed, STR("*")))
            best = METHOD_ANY;
    }
    return best;
}

static void fit_init(struct fit *f, const struct route_explain *x, const struct model_route *route)
{
    struct route_input in = {.request = x->request, .work = ROUTE_INPUT_WORK_MAX};
    *f = (struct fit){.model = route,
                      .rule = route_rule_create(route),
                      .host = find_host(&route->match.hosts, x->request->head->host),
                      .method = find_method(x, &route->methods),
                      .has_client = x->request->client.len > 0,
                      .conditions = ROUTE_RULE_HOLDS};
    (void)find_pattern(route, x->request->path, &f->pattern);
    if (f->rule != NULL)
        f->conditions = route_rule_test(f->rule, &in, &f->failed);
}

static void fit_finish(struct fit *f)
{
    path_pattern_unref(f->pattern);
    route_rule_destroy(f->rule);
}

struct route_explain *route_explain_create(const struct router_request *request,
                                           const struct model_route *winner, bool strict_methods)
{
    struct route_explain *x = mem_alloc(sizeof(*x));
    x->request = request;
    x->strict_methods = strict_methods;
    if (winner != NULL)
        fit_init(&x->winner, x, winner);
    return x;
}

void route_explain_destroy(struct route_explain *x)
{
    fit_finish(&x->winner);
    free(x);
}

/* --- verdicts --- */

static json_t *verdict(const char *reason, json_t *detail)
{
    return json_pack("{s:s, s:o}", "reason", reason, "detail",
                     detail != NULL ? detail : json_string(""));
}

/* Takes ownership of list, and returns "BEFORE LIST" with the list as JSON. */
static json_t *with_json(const char *before, json_t *list)
{
    struct buf b;
    buf_init(&b, 2 * FIELDS_LIST_MAX * ROUTE_MATCH_VALUE_MAX);
    const bool ok = buf_addf(&b, "%s ", before) && json_text_write(&b, list);
    json_t *text = json_text_string(ok ? buf_str(&b) : str_of(before));
    buf_finish(&b);
    json_decref(list);
    return text;
}

/* Takes ownership of the wanted value of c, and returns what may be shown of it. */
static json_t *hidden_condition(const struct model_route *route,
                                const struct route_rule_condition *c, json_t *wanted)
{
    const char *source = route_match_source_name(c->source);
    json_t *shown = hidden_fields_hide(
        MODEL_ROUTE, json_pack("{s:{s:{s%:O}}}", "when", source, c->name.p, c->name.len, wanted),
        NULL);
    const json_t *all = json_object_get(json_object_get(shown, "when"), source);
    const bool is_hidden = hidden_fields_has_mark(route->hidden_fields, STR("/when/")) ||
                           !json_equal(json_object_getn(all, c->name.p, c->name.len), wanted);
    json_decref(shown);
    if (!is_hidden)
        return wanted;
    json_decref(wanted);
    return json_string(HIDDEN_FIELDS_PLACEHOLDER);
}

static struct str pattern_of(const struct fit *f)
{
    if (f->pattern == NULL)
        return STR("");
    return hidden_fields_has_path(f->model) ? STR(HIDDEN_FIELDS_PLACEHOLDER)
                                            : path_pattern_text(f->pattern);
}

/* It names the wanted value, but never repeats the request's, which may be a credential. */
static json_t *describe_condition(const struct model_route *route,
                                  const struct route_rule_condition *c)
{
    static const char *const nouns[] = {"header", "query parameter", "cookie"};
    const char *verb = c->test.is_absent ? "be absent" : "be present";
    if (c->test.exact != NULL)
        verb = json_is_array(c->test.exact) ? "be one of" : "be";
    else if (c->test.regex.len > 0)
        verb = "match";
    json_t *start = json_sprintf("%s %.*s must %s", nouns[c->source], STR_ARG(c->name), verb);
    if (c->test.exact == NULL && c->test.regex.len == 0)
        return start;
    json_t *wanted =
        c->test.exact != NULL ? json_deep_copy(c->test.exact) : json_text_string(c->test.regex);
    json_t *text = with_json(json_string_value(start), hidden_condition(route, c, wanted));
    json_decref(start);
    return text;
}

static json_t *describe_clients(const struct fit *f)
{
    return with_json(f->has_client ? "the client must be in"
                                   : "no client address is given; it must be in",
                     json_deep_copy(route_match_clients(f->model->match.when)));
}

/* Returns NULL if the route matches the request. */
static json_t *why_no_match(const struct fit *f)
{
    if (f->model->match.hosts.n > 0 && f->host == NULL)
        return verdict("host",
                       with_json("its hosts are", model_strings_encode(&f->model->match.hosts)));
    if (f->conditions == ROUTE_RULE_FAILS)
        return verdict("condition", f->failed->is_client ? describe_clients(f)
                                                         : describe_condition(f->model, f->failed));
    if (f->method == METHOD_NONE)
        return verdict("method",
                       with_json("its methods are", model_strings_encode(&f->model->methods)));
    if (f->pattern == NULL || f->conditions == ROUTE_RULE_UNDECIDED)
        return verdict("work_limit", json_string("matching it exceeds the work limit"));
    return NULL;
}

static json_t *lost_by_order(const struct fit *winner)
{
    return verdict("outranked_by_order", json_sprintf("the order of route %s, \"%s\", comes first",
                                                      winner->model->name, winner->rule->order.p));
}

static json_t *lost_by_path(const struct fit *winner, const struct fit *f)
{
    const struct str text = path_pattern_text(winner->pattern);
    const char *why = "is more specific";
    if (path_pattern_is_regex(winner->pattern) && path_pattern_is_regex(f->pattern)) {
        if (route_rule_compare_order(winner->rule, f->rule) < 0)
            return lost_by_order(winner);
        why = text.len > path_pattern_text(f->pattern).len ? "is longer" : "sorts first";
    } else if (path_pattern_is_regex(winner->pattern)) {
        why = "is an expression, which precedes prefixes";
    } else if (path_pattern_is_regex(f->pattern)) {
        why = "has no final wildcard, so it precedes expressions";
    }
    return verdict("outranked_by_path",
                   json_sprintf("the pattern of route %s, %.*s, %s", winner->model->name,
                                STR_ARG(pattern_of(winner)), why));
}

static json_t *lost_by_conditions(const struct fit *winner, const struct fit *f)
{
    enum route_match_source s = 0;
    if (route_rule_has_clients(winner->rule) && !route_rule_has_clients(f->rule)) {
        return verdict("outranked_by_conditions",
                       json_sprintf("route %s has a condition on the client", winner->model->name));
    }
    while (winner->rule->counts[s] == (f->rule != NULL ? f->rule->counts[s] : 0))
        s++;
    return verdict("outranked_by_conditions",
                   json_sprintf("route %s has more conditions on %s", winner->model->name,
                                s == ROUTE_MATCH_QUERY ? "the query" : route_match_source_name(s)));
}

static json_t *why_outranked(const struct fit *winner, const struct fit *f)
{
    const char *name = winner->model != NULL ? winner->model->name : NULL;
    if (f->conditions == ROUTE_RULE_ASSUMED) {
        return verdict("preflight", json_string("a preflight cannot show its conditions, and "
                                                "another route responds or its CORS policy does "
                                                "not allow the origin"));
    }
    if (name == NULL || winner->pattern == NULL)
        return verdict("work_limit", json_string("another route exceeds the work limit"));
    if (host_weight(winner->host) > host_weight(f->host)) {
        return verdict(
            "outranked_by_host",
            json_sprintf("the host of route %s, %s, is more specific", name, winner->host));
    }
    if (!str_eq(path_pattern_canonical(winner->pattern), path_pattern_canonical(f->pattern)))
        return lost_by_path(winner, f);
    if (winner->method < f->method)
        return verdict("outranked_by_method", json_sprintf("route %s lists the method", name));
    if (route_rule_compare_conditions(winner->rule, f->rule) < 0)
        return lost_by_conditions(winner, f);
    if (route_rule_compare_order(winner->rule, f->rule) < 0)
        return lost_by_order(winner);
    if (winner->rule != NULL && f->rule != NULL && winner->rule->exact_count > f->rule->exact_count)
        return verdict("outranked_by_conditions",
                       json_sprintf("route %s has more exact conditions", name));
    return verdict("outranked_by_name",
                   json_sprintf("route %s is as specific, and its name sorts first", name));
}

static json_t *why_selected(const struct fit *f)
{
    const size_t n = f->rule != NULL ? f->rule->n : 0;
    const char *conditions = n == 0 ? "" : " and conditions";
    if (f->conditions == ROUTE_RULE_ASSUMED)
        conditions = "; the preflight is assumed to meet its conditions";
    return verdict("selected",
                   json_sprintf("matches by %s%s%spath, method%s", f->host != NULL ? "host " : "",
                                f->host != NULL ? f->host : "", f->host != NULL ? ", " : "",
                                conditions));
}

json_t *route_explain_describe(const struct route_explain *x, const struct model_route *route,
                               bool *matches)
{
    struct fit f;
    fit_init(&f, x, route);
    json_t *why = route == x->winner.model ? NULL : why_no_match(&f);
    *matches = why == NULL;
    if (why == NULL)
        why = route == x->winner.model ? why_selected(&f) : why_outranked(&x->winner, &f);
    json_t *all = json_pack("{s:s, s:s, s:o}", "namespace", route->ns, "name", route->name,
                            "pattern", json_text_string(pattern_of(&f)));
    if (route->tags.n > 0)
        json_put(all, "tags", model_strings_encode(&route->tags));
    all = hidden_fields_hide(MODEL_ROUTE, all, route->hidden_fields);
    (void)json_object_update_new(all, why);
    fit_finish(&f);
    return all;
}
