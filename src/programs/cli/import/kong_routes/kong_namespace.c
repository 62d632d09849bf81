#include "programs/cli/import/kong_routes/kong_namespace.h"

#include <inttypes.h>

#include "config/model/routes/route_match.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/import/kong_file/kong_json.h"
#include "programs/cli/import/kong_routes/kong_choices.h"
#include "programs/cli/import/kong_routes/kong_names.h"
#include "programs/cli/import/kong_routes/kong_path_variants.h"
#include "programs/cli/import/kong_routes/kong_region.h"

/* Paths per route. With 30 methods, that stays within the limit for routes with conditions. */
enum { PATHS_MAX = 128 };

struct builder {
    struct kong_regex_pool *pool;
    struct import_report *report;
    json_t *names;
    const json_t *method_names;
    json_t *routes;
    json_t *groups; /* the route that takes further paths, keyed by their shared settings */
    json_t *named;  /* Kong routes whose own name is already used in this namespace */
};

static json_t *create_response(const char *error)
{
    return json_pack("{s:i, s:{s:s}}", "status", 503, "json", "error", error);
}

void kong_namespace_close(json_t *fields)
{
    json_t *policies = kong_json_section(fields, "policies");
    (void)json_object_del(policies, "redirect"); /* it runs before respond */
    json_put(policies, "respond", create_response("route closed: its Kong import is incomplete"));
}

static json_t *add_route(const struct builder *s, const char *name, unsigned methods)
{
    json_t *route = json_pack("{s:s, s:[], s:o}", "name", name, "paths", "methods",
                              kong_methods_list(s->method_names, methods));
    json_push(s->routes, route);
    return route;
}

/* Kong's template may name a capture that the closed path lacks, which the server rejects. */
static void drop_template(json_t *route)
{
    json_t *policies = json_object_get(route, "policies");
    json_t *rewrite = json_object_get(policies, "rewrite");
    if (json_object_del(rewrite, "path") == 0 && json_object_size(rewrite) == 0)
        (void)json_object_del(policies, "rewrite");
}

static json_t *add_copy(const struct builder *s, struct kong_route *source, unsigned methods,
                        const struct kong_route_target *target, bool is_closed)
{
    const bool is_first = json_object_get(s->named, source->name) == NULL;
    json_t *route =
        add_route(s, is_first ? source->name : kong_names_reserve(s->names, source->name), methods);
    json_put_bool(s->named, source->name, true);
    if (target->strips)
        json_put_bool(route, "stripPath", true);
    /* Copies that change nothing share the policies. */
    const bool is_changed = is_closed || target->rewrite.len > 0;
    (void)json_object_update_new(route, is_changed ? json_deep_copy(source->fields)
                                                   : json_incref(source->fields));
    if (target->rewrite.len > 0) {
        json_put_str(kong_json_section(route, "policies.rewrite"), "path", target->rewrite);
    } else if (is_closed) {
        drop_template(route);
    }
    if (is_closed)
        kong_namespace_close(route);
    if (source->copies == NULL)
        source->copies = json_array();
    json_push_shared(source->copies, route);
    return route;
}

static bool can_add_path(const json_t *route)
{
    return route != NULL && json_array_size(json_object_get(route, "paths")) < PATHS_MAX;
}

/* Returns false if the claim must be closed. */
static bool find_target(const struct builder *s, const struct kong_claim *c,
                        struct kong_route_target *ret)
{
    if (c->form != NULL) {
        *ret = (struct kong_route_target){c->form->strips, c->form->rewrite};
        return true;
    }
    if (!kong_route_target(c->route, c->rule, c->pattern, s->pool, ret)) {
        import_report_unsupported(
            s->report, c->route->where,
            "replace.uri uses a capture that the path does not have; %s is closed (503)",
            c->pattern->text.p);
        ret->rewrite = (struct str){0};
        return false;
    }
    const struct kong_pattern *own = c->rule->path.pattern;
    const struct kong_regex *last = own->v[own->n - 1].regex;
    if (c->route->strips && last != NULL && last->head != NULL && !c->rule->path.matches_rest) {
        import_report_differs(s->report, c->route->where,
                              "strip_path removes the whole segment in which the expression ends");
    }
    return true;
}

static void add_path(const struct builder *s, const struct kong_claim *c, unsigned methods)
{
    struct kong_route_target target = {.strips = c->route->strips};
    const bool is_closed = c->is_closed || !find_target(s, c, &target);
    const struct str group = kong_regex_pool_printf(
        s->pool, "%s%x %d %d %s %" PRIx64 " %.*s", kong_file_key(c->route, "").text, methods,
        is_closed, target.strips, c->order != NULL ? c->order : "", route_match_digest(c->when),
        STR_ARG(target.rewrite));
    json_t *route = json_object_get(s->groups, group.p);
    if (!can_add_path(route)) {
        route = add_copy(s, c->route, methods, &target, is_closed);
        if (c->when != NULL)
            json_put_shared(route, "when", c->when);
        if (c->order != NULL)
            json_put(route, "order", json_string(c->order));
        (void)json_object_set_nocheck(s->groups, group.p, route);
    }
    json_push(json_object_get(route, "paths"), json_text_string(c->pattern->text));
}

/* --- claims with the same pattern --- */

/* The claim that gets each method of a pattern. The last one is for unlisted methods. */
struct owners {
    const struct kong_claim *of[KONG_METHODS_NAMES + 1];
    bool has_conditions; /* some claim has them, so kong_choices.h applies instead */
};

static bool is_live(const struct kong_claim *c)
{
    return !c->is_dormant && !c->is_shadowed;
}

/* Fills owners at the position of the first claim of each pattern, and first for every claim. */
static void find_owners(const struct kong_claims *claims, struct owners *owners, size_t *first)
{
    json_t *positions = json_object();
    for (size_t i = 0; i < claims->n; i++) {
        const struct kong_claim *c = &claims->v[i];
        if (!is_live(c))
            continue;
        const json_t *position = json_object_get(positions, c->pattern->key.p);
        first[i] = position != NULL ? (size_t)json_integer_value(position) : i;
        if (position == NULL)
            (void)json_object_set_new_nocheck(positions, c->pattern->key.p,
                                              json_integer((json_int_t)i));
        owners[first[i]].has_conditions = owners[first[i]].has_conditions || c->when != NULL;
        for (size_t k = 0; k <= KONG_METHODS_NAMES; k++) {
            const struct kong_claim **owner = &owners[first[i]].of[k];
            if ((c->methods >> k & 1) != 0 &&
                (*owner == NULL || kong_priority_compare(c, *owner) > 0))
                *owner = c;
        }
    }
    json_decref(positions);
}

static void add_claim(const struct builder *s, const struct kong_claim *c,
                      const struct owners *owners)
{
    unsigned methods = 0;
    for (size_t k = 0; k <= KONG_METHODS_NAMES; k++)
        methods |= owners->of[k] == c ? 1U << k : 0;
    if ((methods & KONG_METHODS_OTHER) == 0) {
        if (methods != 0)
            add_path(s, c, methods);
        return;
    }
    add_path(s, c, KONG_METHODS_ALL);
    /* The router prefers another route's GET to "*" for HEAD. */
    if ((methods & (KONG_METHODS_GET | KONG_METHODS_HEAD)) == KONG_METHODS_HEAD &&
        kong_priority_loses_guard(c, owners->of[0]))
        add_path(s, c, KONG_METHODS_HEAD);
}

/* Adds all claims of the pattern whose first claim is at. */
static void add_choices(const struct builder *s, const struct kong_claims *claims,
                        const size_t *first, size_t at)
{
    struct kong_claims choices = {0};
    for (size_t i = at; i < claims->n; i++) {
        if (first[i] == at && is_live(&claims->v[i]))
            vec_push(&choices, claims->v[i]);
    }
    kong_choices_resolve(&choices, s->pool, s->report);
    for (size_t i = choices.n; i > 0; i--)
        add_path(s, &choices.v[i - 1], choices.v[i - 1].methods);
    vec_finish(&choices);
}

/* --- other spellings --- */

/* Takes ownership of patterns, whose format is described in
 * programs/cli/import/kong_routes/kong_path_variants.h. */
static void add_spellings(const struct builder *s, json_t *patterns, const char *name,
                          const char *error, const char *note)
{
    json_t *by_methods = json_object();
    if (json_object_size(patterns) > 0)
        import_report_differs(s->report, kong_regex_pool_printf(s->pool, "route %s", name).p, "%s",
                              note);
    json_each_member (key, entry, patterns) {
        const unsigned methods = (unsigned)json_integer_value(json_array_get(entry, 1));
        const bool is_regex = key[0] == '~';
        const char *group = kong_regex_pool_printf(s->pool, "%x %d", methods, is_regex).p;
        json_t *route = json_object_get(by_methods, group);
        if (!can_add_path(route)) {
            route = add_route(s, kong_names_reserve(s->names, name), methods);
            (void)json_object_set_nocheck(by_methods, group, route);
            if (is_regex)
                json_put_string(route, "order", "0");
            json_put(route, "policies", json_pack("{s:o}", "respond", create_response(error)));
        }
        json_push_shared(json_object_get(route, "paths"), json_array_get(entry, 0));
    }
    json_decref(by_methods);
    json_decref(patterns);
}

static json_t *with_more(json_t *patterns, json_t *more)
{
    (void)json_object_update_new(patterns, more);
    return patterns;
}

json_t *kong_namespace_routes(struct kong_claims *claims, json_t *names, json_t *named,
                              const struct kong_route_context *context)
{
    struct kong_regex_pool *pool = context->pool;
    const struct builder s = {.pool = pool,
                              .report = context->report,
                              .names = names,
                              .method_names = context->method_names,
                              .routes = json_array(),
                              .groups = json_object(),
                              .named = named};
    json_t *slashes = json_object();
    json_t *encodings = json_object();
    kong_region_resolve(claims, pool, s.report, slashes, encodings);
    kong_choices_assign_orders(claims, pool);
    struct owners *owners = mem_calloc(claims->n + 1, sizeof(*owners));
    size_t *first = mem_calloc(claims->n + 1, sizeof(*first));
    find_owners(claims, owners, first);
    for (size_t i = 0; i < claims->n; i++) {
        const struct kong_claim *c = &claims->v[i];
        if (is_live(c) && !owners[first[i]].has_conditions)
            add_claim(&s, c, &owners[first[i]]);
        else if (is_live(c) && first[i] == i)
            add_choices(&s, claims, first, i);
    }
    add_spellings(&s, with_more(kong_path_variants_slashes(claims, pool), slashes),
                  "repeated-slashes", "path has repeated slashes",
                  "Kong merges slashes, so paths such as //admin get 503 where they could bypass a "
                  "guard. Set proxy.merge_slashes to serve them");
    add_spellings(&s, with_more(kong_path_variants_encodings(claims, pool), encodings),
                  "encoded-characters", "path has percent-encoded characters",
                  "Kong decodes paths and its \\d and \\w match Unicode, so paths such as "
                  "/users/jos%C3%A9 get 503 where they could bypass a guard. Write [^/]+ to serve "
                  "them, or [0-9] for ASCII only");
    free(owners);
    free(first);
    json_decref(s.groups);
    return s.routes;
}
