#include "config/file/sites/site_overlap.h"

#include "config/file/sites/site_pattern.h"
#include "config/file/sites/site_short.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/codec/json/json_access.h"

/* --- conditions --- */

static bool has_method(json_t *methods, struct str method)
{
    return methods == NULL || json_text_has_name(methods, method) ||
           (str_eq_nocase(method, STR("HEAD")) && json_text_has_name(methods, STR("GET")));
}

/* Returns a new list, or NULL for all methods. */
static json_t *common_methods(json_t *a, json_t *b)
{
    json_t *common = a != NULL || b != NULL ? json_array() : NULL;
    json_each (method, a) {
        if (has_method(b, json_text_str(method)))
            json_push_shared(common, method);
    }
    json_each (method, b) {
        if (has_method(a, json_text_str(method)) &&
            !json_text_has_name(common, json_text_str(method)))
            json_push_shared(common, method);
    }
    return common;
}

/* A cover has no conditions of the site, since it must reach the paths that replace them. */
static json_t *condition_of(const struct site_tree *t, const struct site_tree_path *q,
                            const char *name)
{
    return q->kind == SITE_TREE_COVER && site_block_find(&q->block, name) == NULL
               ? NULL
               : site_tree_condition(t, q, name);
}

static bool exclude_each_other(json_t *a, json_t *b)
{
    const json_t *present[] = {json_object_get(a, "present"), json_object_get(b, "present")};
    if (json_is_false(present[0]) != json_is_false(present[1]))
        return true;
    json_t *values = site_short_list(a);
    json_t *others = site_short_list(b);
    bool excludes = !json_is_object(a) && !json_is_object(b);
    json_each (value, values)
        excludes &= json_is_string(value) && !json_has_string(others, json_string_value(value));
    json_decref(values);
    json_decref(others);
    return excludes;
}

enum common_when { WHEN_JOINED, WHEN_DISJOINT, WHEN_CONFLICT };

/* Adds b to when. A route has one condition for each name. */
static enum common_when join_when(json_t *when, json_t *b)
{
    enum common_when result = WHEN_JOINED;
    json_each_member (group, conditions, b) {
        json_t *own = json_object_get(when, group);
        if (own == NULL)
            json_put(when, group, json_deep_copy(conditions));
        else if (!json_is_object(conditions) && json_equal(own, conditions) == 0)
            result = WHEN_CONFLICT;
        json_each_member (name, condition, own != NULL ? conditions : NULL) {
            json_t *before = json_object_get(own, name);
            if (before == NULL)
                json_put_shared(own, name, condition);
            else if (json_equal(before, condition) == 0 && exclude_each_other(before, condition))
                return WHEN_DISJOINT;
            else if (json_equal(before, condition) == 0)
                result = WHEN_CONFLICT;
        }
    }
    return result;
}

/* Sets *ret to a new object. */
static enum common_when common_when(const struct site_tree *t, const struct site_tree_path *p,
                                    const struct site_tree_path *q, json_t **ret)
{
    const json_t *own = site_tree_condition(t, p, "when");
    *ret = json_is_object(own) ? json_deep_copy(own) : json_object();
    return join_when(*ret, condition_of(t, q, "when"));
}

/* --- parts --- */

bool site_overlap_exists(struct site_tree *t, const struct site_tree_path *p,
                         const struct site_tree_path *q)
{
    const json_t *listeners = condition_of(t, q, "listeners");
    json_t *methods =
        common_methods(site_tree_condition(t, p, "methods"), condition_of(t, q, "methods"));
    json_t *when = NULL;
    const bool may_meet =
        common_when(t, p, q, &when) != WHEN_DISJOINT &&
        (methods == NULL || json_array_size(methods) > 0) &&
        (listeners == NULL || json_equal(listeners, site_tree_condition(t, p, "listeners")) != 0);
    struct path_sets_query query = {.v = {q->pattern}, .n = 1};
    json_decref(methods);
    json_decref(when);
    for (size_t i = 0; i < p->terms.n && query.n < PATH_SETS_PATTERNS_MAX; i++)
        query.v[query.n++] = p->terms.v[i]->pattern;
    query.matching = query.n;
    return may_meet && !path_sets_is_empty(&query);
}

/* A part must precede both paths. */
static json_t *first_order(json_t *a, json_t *b)
{
    return a == NULL || (b != NULL && str_cmp(json_text_str(b), json_text_str(a)) < 0) ? b : a;
}

static void add_condition(struct site_tree_path *part, const char *name, json_t *value)
{
    if (value != NULL)
        site_block_add(&part->block, name, value);
}

struct site_tree_path *site_overlap_add(struct site_tree *t, struct site_tree_path *p,
                                        struct site_tree_path *q, bool is_within, const char **why)
{
    struct site_tree_list terms = {0};
    struct site_pattern joined;
    struct site_tree_path *part = NULL;
    json_t *when = NULL;
    for (size_t i = 0; i < p->terms.n; i++)
        vec_push(&terms, p->terms.v[i]);
    if (!is_within)
        vec_push(&terms, q);
    if (common_when(t, p, q, &when) == WHEN_CONFLICT) {
        if (q->claims != 0 || site_block_has_target(&q->block) ||
            site_block_replaces_target(&q->block) || site_block_find(&q->block, "modules") != NULL)
            *why = "one route cannot have both conditions on one name";
    } else if (!site_pattern_join(&(struct site_pattern_query){.terms = &terms}, &joined)) {
        *why = "one expression cannot combine the two";
    } else {
        const bool is_exact = !path_pattern_is_regex(joined.pattern) || terms.n == 1;
        part = site_tree_derive(t, SITE_TREE_PART, is_exact ? joined.pattern : joined.shape, p);
        site_pattern_finish(&joined);
        part->terms = terms;
        terms = (struct site_tree_list){0};
        json_t *methods =
            common_methods(site_tree_condition(t, p, "methods"), condition_of(t, q, "methods"));
        add_condition(part, "methods", methods != NULL ? methods : json_pack("[s]", "*"));
        add_condition(part, "when", json_object_size(when) > 0 ? json_incref(when) : NULL);
        add_condition(part, "listeners", json_incref(site_tree_condition(t, p, "listeners")));
        add_condition(part, "order",
                      json_incref(first_order(site_tree_condition(t, p, "order"),
                                              site_tree_condition(t, q, "order"))));
    }
    vec_finish(&terms);
    json_decref(when);
    return part;
}

/* --- routes with the same pattern --- */

/* Takes ownership of methods. */
static char *key_of(const struct site_tree *t, const struct site_tree_path *p, json_t *methods)
{
    json_t *all = json_pack(
        "{s:s%, s:o*, s:O*, s:O*, s:O*}", "pattern", path_pattern_canonical(p->routed).p,
        path_pattern_canonical(p->routed).len, "methods", methods, "when",
        site_tree_condition(t, p, "when"), "listeners", site_tree_condition(t, p, "listeners"),
        "order", site_tree_condition(t, p, "order"));
    char *key = json_dumps(all, JSON_COMPACT | JSON_SORT_KEYS);
    json_decref(all);
    return key;
}

/* Returns a new set of the methods in lower case, or NULL for all. */
static json_t *set_of(const json_t *methods)
{
    json_t *set = methods != NULL ? json_object() : NULL;
    json_each (method, methods) {
        char name[MODEL_NAME_MAX];
        const struct str text = json_text_str(method);
        size_t n = 0;
        for (; n < text.len && n < sizeof(name); n++)
            name[n] = str_lower(text.p[n]);
        (void)json_object_setn_new_nocheck(set, name, n, json_true());
    }
    return set;
}

char *site_overlap_key(const struct site_tree *t, const struct site_tree_path *p)
{
    return key_of(t, p, set_of(site_tree_condition(t, p, "methods")));
}

static size_t method_count(const struct site_tree *t, const struct site_tree_path *p)
{
    return json_array_size(site_tree_condition(t, p, "methods"));
}

/* Returns true if the path is the method's owner, which with claims it may become. Two written paths
 * both keep it, so that the router reports them. */
static bool owns(const struct site_tree *t, json_t *owners, size_t index, json_t *method,
                 bool claims)
{
    const struct site_tree_path *p = t->v[index];
    json_t *list = json_pack("[O]", method);
    char *key = key_of(t, p, set_of(list));
    const json_t *known = json_object_get(owners, key);
    const struct site_tree_path *owner = known != NULL ? t->v[json_integer_value(known)] : NULL;
    if (claims && (owner == NULL || method_count(t, p) < method_count(t, owner)))
        json_put_int(owners, key, (json_int_t)index);
    json_decref(list);
    free(key);
    return owner == NULL || owner == p ||
           (owner->kind == SITE_TREE_WRITTEN && p->kind == SITE_TREE_WRITTEN);
}

void site_overlap_share_methods(struct site_tree *t)
{
    json_t *owners = json_object();
    for (size_t i = 0; i < 2 * t->n; i++) {
        struct site_tree_path *p = t->v[i % t->n];
        json_t *methods = site_tree_condition(t, p, "methods");
        if (p->is_routeless || p->routed == NULL || json_array_size(methods) == 0)
            continue;
        json_t *kept = json_array();
        json_each (method, methods) {
            if (owns(t, owners, i % t->n, method, i < t->n))
                json_push_shared(kept, method);
        }
        if (i >= t->n && json_array_size(kept) < json_array_size(methods)) {
            json_put_shared(p->mapping, "methods", kept);
            p->is_routeless = json_array_size(kept) == 0;
        }
        json_decref(kept);
    }
    json_decref(owners);
}
