#include "config/file/sites/site_tree.h"

#include "config/routing/path_cover.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

enum { COMPARISONS_MAX = 100000 };

struct site_tree_path *site_tree_add(struct site_tree *t, const char *pattern)
{
    struct site_tree_path *p = mem_alloc(sizeof(*p));
    struct err ignored; /* the route reports it */
    p->text = pattern;
    p->origin = p;
    if (path_pattern_create(str_of(pattern), &p->pattern, &ignored) != ERR_OK)
        p->pattern = NULL;
    vec_push(t, p);
    return p;
}

struct site_tree_path *site_tree_derive(struct site_tree *t, enum site_tree_kind kind,
                                        struct path_pattern *pattern, struct site_tree_path *from)
{
    struct site_tree_path *p = mem_alloc(sizeof(*p));
    *p = (struct site_tree_path){.kind = kind,
                                 .block.place = mem_strdup(from->block.place),
                                 .text = path_pattern_text(pattern).p,
                                 .pattern = path_pattern_ref(pattern),
                                 .origin = from};
    vec_push(t, p);
    return p;
}

void site_tree_truncate(struct site_tree *t, size_t n)
{
    while (t->n > n) {
        struct site_tree_path *p = t->v[--t->n];
        site_block_finish(&p->block);
        path_pattern_unref(p->pattern);
        path_pattern_unref(p->coverage);
        path_pattern_unref(p->routed);
        json_decref(p->mapping);
        vec_finish(&p->above);
        vec_finish(&p->near);
        vec_finish(&p->terms);
        vec_finish(&p->levels);
        free(p);
    }
}

void site_tree_finish(struct site_tree *t)
{
    site_tree_truncate(t, 0);
    vec_finish(t);
}

bool site_tree_may_compare(struct site_tree *t)
{
    if (t->comparisons++ == COMPARISONS_MAX) {
        report_problem(t->out->r, t->site->place,
                       "has more than %d pairs of paths that may overlap: begin more patterns with "
                       "distinct text, or write them as routes",
                       COMPARISONS_MAX);
    }
    return t->comparisons <= COMPARISONS_MAX;
}

static json_t *methods_of(const struct site_block *b)
{
    json_t *methods = site_block_value(b, "methods");
    return json_text_has_name(methods, STR("*")) ? NULL : methods;
}

json_t *site_tree_condition(const struct site_tree *t, const struct site_tree_path *p,
                            const char *name)
{
    const struct site_block *b = site_block_find(&p->block, name) != NULL ? &p->block : t->site;
    return strcmp(name, "methods") == 0 ? methods_of(b) : site_block_value(b, name);
}

bool site_tree_has_conditions(const struct site_tree_path *p)
{
    return methods_of(&p->block) != NULL || site_block_find(&p->block, "when") != NULL ||
           site_block_find(&p->block, "listeners") != NULL;
}

bool site_tree_is_above(const struct site_tree_path *outer, const struct site_tree_path *inner)
{
    for (size_t i = 0; i < inner->above.n; i++) {
        if (inner->above.v[i] == outer)
            return true;
    }
    return false;
}

bool site_tree_are_siblings(const struct site_tree_path *a, const struct site_tree_path *b)
{
    return a != b && a->kind == SITE_TREE_WRITTEN && b->kind == SITE_TREE_WRITTEN &&
           str_eq(path_pattern_canonical(a->pattern), path_pattern_canonical(b->pattern));
}

static bool keeps_when(const json_t *outer, const json_t *inner)
{
    json_each_member (group, conditions, outer) {
        const json_t *own = json_object_get(inner, group);
        if (!json_is_object(conditions) && json_equal(conditions, own) == 0)
            return false;
        json_each_member (name, condition, conditions) {
            if (json_equal(condition, json_object_get(own, name)) == 0)
                return false;
        }
    }
    return true;
}

bool site_tree_keeps_conditions(const struct site_tree_path *outer,
                                const struct site_tree_path *inner)
{
    json_t *allowed = methods_of(&outer->block);
    const json_t *methods = methods_of(&inner->block);
    const json_t *listeners = site_block_value(&outer->block, "listeners");
    bool has_all = allowed == NULL || methods != NULL;
    for (size_t i = 0; allowed != NULL && i < json_array_size(methods); i++) {
        const struct str method = json_text_str(json_array_get(methods, i));
        has_all &= json_text_has_name(allowed, method) ||
                   (str_eq_nocase(method, STR("HEAD")) && json_text_has_name(allowed, STR("GET")));
    }
    return has_all &&
           keeps_when(site_block_value(&outer->block, "when"),
                      site_block_value(&inner->block, "when")) &&
           (listeners == NULL ||
            json_equal(listeners, site_block_value(&inner->block, "listeners")) != 0);
}

static void relate(struct site_tree_path *outer, struct site_tree_path *inner)
{
    const bool covers = site_tree_keeps_conditions(outer, inner) &&
                        path_cover_contains(outer->pattern, inner->pattern);
    struct site_tree_list *list = covers ? &inner->above : &inner->near;
    vec_push(list, outer);
}

static int by_prefix(const void *left, const void *right)
{
    const struct site_tree_path *a = *(struct site_tree_path *const *)left;
    const struct site_tree_path *b = *(struct site_tree_path *const *)right;
    const int order = str_cmp(path_sets_prefix(a->pattern), path_sets_prefix(b->pattern));
    return order != 0 ? order : strcmp(a->name, b->name);
}

/* A path's own settings take precedence over a guard that covers it. */
static int widest_first(const void *left, const void *right)
{
    const struct site_tree_path *a = *(struct site_tree_path *const *)left;
    const struct site_tree_path *b = *(struct site_tree_path *const *)right;
    if (a->above.n != b->above.n)
        return a->above.n > b->above.n ? 1 : -1;
    return a->kind != b->kind ? (int)b->kind - (int)a->kind : by_prefix(left, right);
}

static void sort(struct site_tree_list *list, int (*compare)(const void *, const void *))
{
    if (list->n > 1)
        qsort((void *)list->v, list->n, sizeof(*list->v), compare);
}

void site_tree_sort(struct site_tree_list *list)
{
    sort(list, widest_first);
}

/* Two patterns can overlap only if the prefix of one begins the other's, so they sort together. */
static bool may_overlap(const struct site_tree_list *all, size_t first, size_t second)
{
    return second < all->n && str_starts(path_sets_prefix(all->v[second]->pattern),
                                         path_sets_prefix(all->v[first]->pattern));
}

static bool is_within_limit(struct site_tree *t, const struct site_tree_list *all)
{
    for (size_t i = 0; i < all->n; i++) {
        for (size_t k = i + 1; may_overlap(all, i, k); k++) {
            if (!site_tree_may_compare(t))
                return false;
        }
    }
    return true;
}

void site_tree_link(struct site_tree *t)
{
    struct site_tree_list all = {0};
    for (size_t i = 0; i < t->n; i++) {
        t->v[i]->above.n = 0;
        t->v[i]->near.n = 0;
        if (t->v[i]->pattern != NULL)
            vec_push(&all, t->v[i]);
    }
    sort(&all, by_prefix);
    t->comparisons = t->comparisons > COMPARISONS_MAX ? t->comparisons : 0;
    const size_t n = is_within_limit(t, &all) ? all.n : 0;
    for (size_t i = 0; i < n; i++) {
        for (size_t k = i + 1; may_overlap(&all, i, k); k++) {
            relate(all.v[i], all.v[k]);
            relate(all.v[k], all.v[i]);
        }
    }
    for (size_t i = 0; i < n; i++)
        site_tree_sort(&all.v[i]->above);
    vec_finish(&all);
}
