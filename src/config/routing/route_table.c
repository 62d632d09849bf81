#include "config/routing/route_table.h"

#include "config/routing/path_pattern.h"
#include "config/routing/path_search.h"
#include "config/routing/path_tree.h"
#include "config/routing/regexp.h"
#include "config/routing/regexp_index.h"
#include "config/routing/route_choices.h"
#include "config/routing/route_input.h"
#include "core/base/container.h"

enum { EXPRESSION_STEPS = 8 }; /* for looking at its routes */

void route_table_init(struct route_table *t)
{
    *t = (struct route_table){.patterns = path_tree_create()};
}

void route_table_finish(struct route_table *t)
{
    path_tree_destroy(t->patterns);
    path_tree_destroy(t->expressions);
}

bool route_table_empty(const struct route_table *t)
{
    return path_tree_empty(t->patterns) && t->expressions == NULL;
}

bool route_table_add(struct route_table *t, const struct route_choices_entry *entry,
                     struct str method)
{
    const bool is_regex = path_pattern_is_regex(entry->pattern);
    if (is_regex && t->expressions == NULL)
        t->expressions = path_tree_create();
    struct path_tree_node *root = is_regex ? t->expressions : t->patterns;
    return route_rule_is_ranked(entry->rule)
               ? path_tree_add_choice(root, entry, method)
               : path_tree_add(root, entry->pattern, method, entry->target);
}

void route_table_remove(struct route_table *t, const struct path_pattern *p, struct str method,
                        const void *target)
{
    if (!path_pattern_is_regex(p)) {
        path_tree_remove(t->patterns, p, method, target);
    } else if (t->expressions != NULL) {
        path_tree_remove(t->expressions, p, method, target);
        if (path_tree_empty(t->expressions)) {
            path_tree_destroy(t->expressions);
            t->expressions = NULL;
        }
    }
}

/* --- the routes of one pattern --- */

struct search {
    struct path_search_visitor visitor;
    struct route_input *input;
    bool strict_methods;
    route_table_method_fn on_method;
    route_table_target_fn on_target;
    void *user;
};

static enum router_result pick_in_target(const struct search *s, const struct path_tree_target *t,
                                         struct route_choices_entry *ret)
{
    const enum route_rule_result result =
        t->choices != NULL ? route_choices_pick(t->choices, s->input, ret) : ROUTE_RULE_FAILS;
    if (result != ROUTE_RULE_FAILS)
        return result == ROUTE_RULE_HOLDS ? ROUTER_FOUND : ROUTER_TOO_COMPLEX;
    *ret = (struct route_choices_entry){.pattern = t->pattern, .target = t->target};
    return t->pattern != NULL ? ROUTER_FOUND : ROUTER_NO_METHOD;
}

/* Tries the request's method, GET for HEAD, then "*". */
static enum router_result pick_in_leaf(const struct search *s, const struct path_tree_leaf *l,
                                       struct route_choices_entry *ret)
{
    enum { OWN, GET, ANY, TIERS };
    const struct str method = s->input->request->method;
    const bool takes_get = !s->strict_methods && str_eq(method, STR("HEAD"));
    const struct path_tree_target *tiers[TIERS] = {0};
    enum router_result result = ROUTER_NO_METHOD;
    for (size_t i = 0; i < l->n; i++) {
        const struct str listed = l->v[i].method.text;
        if (str_eq(listed, method))
            tiers[OWN] = &l->v[i];
        else if (str_eq(listed, STR("*")))
            tiers[ANY] = &l->v[i];
        else if (takes_get && str_eq(listed, STR("GET")))
            tiers[GET] = &l->v[i];
    }
    for (size_t i = 0; i < TIERS && result == ROUTER_NO_METHOD; i++) {
        if (tiers[i] != NULL)
            result = pick_in_target(s, tiers[i], ret);
    }
    return result;
}

static enum router_result visit_leaf(struct path_search_visitor *v, const struct path_tree_leaf *l,
                                     struct router_match *ret)
{
    struct route_choices_entry e = {0};
    const enum router_result result = pick_in_leaf(container_of(v, struct search, visitor), l, &e);
    ret->target = e.target;
    ret->pattern = e.pattern;
    return result;
}

/* --- expressions --- */

/* Returns the next node on the way of path, and consumes its text; or NULL. */
static const struct path_tree_node *descend(const struct path_tree_node *n, struct str *path)
{
    const struct path_tree_node *child = path->len > 0 ? path_tree_child(n, path->p[0]) : NULL;
    if (child == NULL || !str_starts(*path, (struct str){child->text, child->text_len}))
        return NULL;
    *path = str_skip(*path, child->text_len);
    return child;
}

/* The expressions that may match a path, by the length of their literal start, then by source. */
struct candidates {
    struct route_input *input;
    const struct path_tree_node *node;
    struct str rest; /* of the path, after node */
    size_t next;
    struct regexp_index_entries found; /* if node has an index */
};

static void enter(struct candidates *c, const struct path_tree_node *n)
{
    c->node = n;
    c->next = 0;
    if (n != NULL && n->literals != NULL) {
        (void)route_input_charge(
            c->input, regexp_index_find(n->literals, c->input->request->path, &c->found));
    }
}

static void candidates_init(struct candidates *c, const struct route_table *t,
                            struct route_input *in)
{
    *c = (struct candidates){.input = in, .rest = in->request->path};
    enter(c, t->expressions);
}

/* Returns NULL after the last one, or at the work limit. */
static const struct path_tree_node *candidates_next(struct candidates *c)
{
    for (; c->node != NULL && c->input->work > 0; enter(c, descend(c->node, &c->rest))) {
        if (c->node->literals != NULL && c->next < c->found.n)
            return c->found.v[c->next++].item;
        if (c->node->literals == NULL && c->next < c->node->regex_count)
            return c->node->regexes[c->next++];
    }
    return NULL;
}

/* Returns a negative value if the expression of a precedes that of b. */
static int compare_expressions(const struct route_choices_entry *a,
                               const struct route_choices_entry *b)
{
    const struct str x = path_pattern_text(a->pattern);
    const struct str y = path_pattern_text(b->pattern);
    const int order = route_rule_compare_order(a->rule, b->rule);
    if (order != 0)
        return order;
    if (x.len != y.len)
        return x.len > y.len ? -1 : 1;
    return str_cmp(x, y);
}

struct best {
    struct route_choices_entry entry;
    const struct regexp *regexp; /* has the captures; NULL: no match yet */
    bool has_other_method;
};

/* Returns false at the work limit. The expression runs only if its route would win. */
static bool try_expression(const struct search *s, const struct path_tree_node *n,
                           struct best *best)
{
    struct route_choices_entry e = {0};
    if (!route_input_charge(s->input, EXPRESSION_STEPS))
        return false;
    const enum router_result picked = pick_in_leaf(s, n->end, &e);
    best->has_other_method = best->has_other_method || picked == ROUTER_NO_METHOD;
    if (picked == ROUTER_NO_METHOD || (picked == ROUTER_FOUND && best->regexp != NULL &&
                                       compare_expressions(&e, &best->entry) > 0))
        return true;
    const enum regexp_result result =
        regexp_match_charged(n->regexp, s->input->request->path, &s->input->work);
    if (result != REGEXP_MATCH || picked != ROUTER_FOUND)
        return result == REGEXP_NO_MATCH;
    best->entry = e;
    best->regexp = n->regexp;
    return true;
}

static void set_groups(const struct best *best, struct str path, struct router_match *ret)
{
    size_t count = 0;
    const struct path_pattern_part *parts = path_pattern_parts(best->entry.pattern, &count);
    ret->target = best->entry.target;
    ret->pattern = best->entry.pattern;
    ret->param_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (parts[i].kind == PATH_PATTERN_GROUP) {
            ret->params[ret->param_count++] = (struct router_param){
                parts[i].name, regexp_group(best->regexp, path, parts[i].group)};
        }
    }
}

/* Changes ret only if it finds a route. */
static enum router_result select_expression(const struct search *s, const struct route_table *t,
                                            struct router_match *ret)
{
    struct best best = {0};
    struct candidates c;
    candidates_init(&c, t, s->input);
    const struct path_tree_node *n = candidates_next(&c);
    while (n != NULL && try_expression(s, n, &best))
        n = candidates_next(&c);
    vec_finish(&c.found);
    if (c.node != NULL) /* it stopped early */
        return ROUTER_TOO_COMPLEX;
    if (best.regexp == NULL)
        return best.has_other_method ? ROUTER_NO_METHOD : ROUTER_NO_PATH;
    set_groups(&best, s->input->request->path, ret);
    return ROUTER_FOUND;
}

enum router_result route_table_select(const struct route_table *t, struct route_input *in,
                                      bool strict_methods, struct router_match *ret)
{
    struct search s = {.visitor = {visit_leaf}, .input = in, .strict_methods = strict_methods};
    const enum router_result found =
        path_search_run(t->patterns, in->request->method, in->request->path, &s.visitor, ret);
    if (t->expressions == NULL || found == ROUTER_TOO_COMPLEX ||
        (found == ROUTER_FOUND && !path_pattern_is_prefix(ret->pattern)))
        return found;
    const enum router_result other = select_expression(&s, t, ret);
    if (other == ROUTER_FOUND || other == ROUTER_TOO_COMPLEX)
        return other;
    return found != ROUTER_NO_PATH ? found : other;
}

/* --- all matches --- */

static enum router_result visit_target(struct path_search_visitor *v,
                                       const struct path_tree_leaf *l, struct router_match *ret)
{
    const struct search *s = container_of(v, struct search, visitor);
    ret->pattern = l->v[0].pattern;
    return s->on_target(s->user, l->v[0].target);
}

enum router_result route_table_each_target(const struct route_table *t, struct route_input *in,
                                           route_table_target_fn fn, void *user)
{
    struct search s = {.visitor = {visit_target}, .input = in, .on_target = fn, .user = user};
    struct router_match unused __attribute__((uninitialized));
    const struct str path = in->request->path;
    enum router_result result = path_search_run(t->patterns, STR(""), path, &s.visitor, &unused);
    if (result == ROUTER_FOUND || result == ROUTER_TOO_COMPLEX)
        return result;
    struct candidates c;
    const struct path_tree_node *n = NULL;
    candidates_init(&c, t, in);
    result = ROUTER_NO_PATH;
    while (result == ROUTER_NO_PATH && (n = candidates_next(&c)) != NULL) {
        const enum regexp_result match = regexp_match_charged(n->regexp, path, &in->work);
        if (match != REGEXP_NO_MATCH)
            result = match == REGEXP_MATCH ? fn(user, n->end->v[0].target) : ROUTER_TOO_COMPLEX;
    }
    vec_finish(&c.found);
    return result == ROUTER_NO_PATH && c.node != NULL ? ROUTER_TOO_COMPLEX : result;
}

/* --- methods --- */

static enum router_result list_methods(struct path_search_visitor *v,
                                       const struct path_tree_leaf *l, struct router_match *unused)
{
    const struct search *s = container_of(v, struct search, visitor);
    (void)unused;
    for (size_t i = 0; i < l->n; i++) {
        struct route_choices_entry e = {0};
        if (l->v[i].pattern != NULL || pick_in_target(s, &l->v[i], &e) == ROUTER_FOUND)
            s->on_method(s->user, l->v[i].method.text);
    }
    return ROUTER_NO_METHOD;
}

void route_table_each_method(const struct route_table *t, struct route_input *in,
                             route_table_method_fn fn, void *user)
{
    struct search s = {.visitor = {list_methods}, .input = in, .on_method = fn, .user = user};
    struct router_match unused __attribute__((uninitialized));
    const struct str path = in->request->path;
    struct candidates c;
    (void)path_search_run(t->patterns, STR(""), path, &s.visitor, &unused);
    candidates_init(&c, t, in);
    for (const struct path_tree_node *n = candidates_next(&c); n != NULL; n = candidates_next(&c)) {
        if (regexp_match_charged(n->regexp, path, &in->work) == REGEXP_MATCH)
            (void)list_methods(&s.visitor, n->end, &unused);
    }
    vec_finish(&c.found);
}
