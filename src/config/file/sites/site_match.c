#include "config/file/sites/site_match.h"

#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "config/routing/router.h"
#include "core/base/container.h"
#include "core/codec/json/json.h"

struct rival {
    const struct site_tree_path *path;
    struct path_pattern *pattern;
};

/* These return a negative number if a comes first. */
static int compare_orders(const struct site_tree *t, struct rival a, struct rival b)
{
    const struct str first = json_text_str(site_tree_condition(t, a.path, "order"));
    const struct str second = json_text_str(site_tree_condition(t, b.path, "order"));
    return first.len > 0 && second.len > 0 ? str_cmp(first, second)
                                           : (int)(first.len == 0) - (int)(second.len == 0);
}

static int compare_conditions(const struct site_tree *t, struct rival a, struct rival b)
{
    static const char *const groups[] = {"clients", "headers", "query", "cookies"};
    int order = (int)(site_tree_condition(t, a.path, "methods") == NULL) -
                (int)(site_tree_condition(t, b.path, "methods") == NULL);
    for (size_t i = 0; order == 0 && i < ARRAY_LEN(groups); i++) {
        const json_t *x = json_object_get(site_tree_condition(t, a.path, "when"), groups[i]);
        const json_t *y = json_object_get(site_tree_condition(t, b.path, "when"), groups[i]);
        order = i == 0 ? (int)(x == NULL) - (int)(y == NULL)
                       : (int)json_object_size(y) - (int)json_object_size(x);
    }
    return order != 0 ? order : compare_orders(t, a, b);
}

static int compare_expressions(const struct site_tree *t, struct rival a, struct rival b)
{
    const struct str x = path_pattern_text(a.pattern);
    const struct str y = path_pattern_text(b.pattern);
    const int order = compare_orders(t, a, b);
    return order != 0 ? order : x.len != y.len ? (int)y.len - (int)x.len : str_cmp(x, y);
}

static bool wins_sample(struct path_pattern *a, struct path_pattern *b)
{
    struct path_sets_query q = {.v = {a, b}, .n = 2, .matching = 2};
    struct router_match m __attribute__((uninitialized));
    if (path_sets_is_empty(&q) || q.sample[0] == '\0')
        return false;
    struct router *r = router_create();
    const bool wins = router_add(r, b, STR("*"), b) &&
                      router_find(r, STR("GET"), str_of(q.sample), &m) == ROUTER_FOUND &&
                      router_add(r, a, STR("*"), a) &&
                      router_find(r, STR("GET"), str_of(q.sample), &m) == ROUTER_FOUND &&
                      m.target == a;
    router_destroy(r);
    return wins;
}

static bool precedes(const struct site_tree *t, struct rival a, struct rival b)
{
    if (str_eq(path_pattern_canonical(a.pattern), path_pattern_canonical(b.pattern)))
        return compare_conditions(t, a, b) < 0;
    if (path_pattern_is_regex(a.pattern) && path_pattern_is_regex(b.pattern))
        return compare_expressions(t, a, b) < 0;
    if (path_pattern_is_regex(a.pattern))
        return path_pattern_is_prefix(b.pattern);
    if (path_pattern_is_regex(b.pattern))
        return !path_pattern_is_prefix(a.pattern);
    const bool is_below = site_tree_is_above(b.path, a.path);
    return is_below != site_tree_is_above(a.path, b.path) ? is_below
                                                          : wins_sample(a.pattern, b.pattern);
}

bool site_match_precedes(const struct site_tree *t, const struct site_tree_path *a,
                         const struct site_tree_path *b)
{
    return precedes(t, (struct rival){a, a->pattern}, (struct rival){b, b->pattern});
}

bool site_match_route_precedes(const struct site_tree *t, const struct site_tree_path *a,
                               const struct site_tree_path *b)
{
    return precedes(t, (struct rival){a, a->routed}, (struct rival){b, b->routed});
}
