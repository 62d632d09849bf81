/* Parts are compared with the paths in turn, until no route takes requests from a path that it should
 * inherit from. So whichever route the router chooses has all that applies to the request. */
#include "config/file/sites/site_parts.h"

#include "config/file/sites/site_chain.h"
#include "config/file/sites/site_covers.h"
#include "config/file/sites/site_mapping.h"
#include "config/file/sites/site_match.h"
#include "config/file/sites/site_overlap.h"
#include "config/routing/path_cover.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/codec/json/json_access.h"

enum { PARTS_MAX = 1000, PARTS_PER_PATH = 8 };

struct job {
    struct site_tree *tree;
    size_t paths;  /* those that are no parts */
    json_t *keys;  /* the set of the patterns and conditions that have a route */
    bool is_stale; /* a path has become an expression */
    bool has_failed;
};

/* --- what a path lacks --- */

/* Returns a setting by which the path decides about a guard of q. A wider path has no say. */
static const struct site_block_setting *choice_of(const struct site_tree_path *p,
                                                  const struct site_tree_path *q, const char *name)
{
    const struct site_tree_path *own = site_chain_own(p);
    const struct site_block_setting *s = own != NULL ? site_block_find(&own->block, name) : NULL;
    return s != NULL && !path_cover_is_wider(own->pattern, q->origin->pattern) ? s : NULL;
}

static bool has_guard(const struct site_tree_path *p, const struct site_tree_path *q,
                      const char *name)
{
    const struct site_block_setting *s = choice_of(p, q, name);
    return s != NULL && (s->ends || json_is_false(s->value) ||
                         json_equal(s->value, site_block_value(&q->origin->block, name)) != 0);
}

static bool yields(const struct site_tree_path *p, const struct site_tree_path *denial)
{
    const size_t target = site_chain_last(p, site_block_replaces_target);
    return choice_of(p, denial, "respond") != NULL ||
           (target > 0 && site_block_responds_by(&denial->origin->block, "respond") &&
            site_covers_contains(denial, p->levels.v[target].path));
}

static bool is_denied(const struct site_tree_path *p)
{
    const size_t level = site_chain_response(p, "respond");
    return level != SITE_CHAIN_NONE &&
           (site_covers_guards_of(p->levels.v[level].block) & SITE_TREE_RESPOND) != 0;
}

static bool lacks_guard(const struct site_tree *t, const struct site_tree_path *p,
                        const struct site_tree_path *q)
{
    const unsigned claims = site_covers_reach(t, q, site_chain_own(p));
    return claims != 0 && !is_denied(p) &&
           (((claims & SITE_TREE_AUTH) != 0 && !has_guard(p, q, "auth")) ||
            ((claims & SITE_TREE_ACCESS) != 0 && !has_guard(p, q, "access")) ||
            ((claims & SITE_TREE_GUARD) != 0 && !has_guard(p, q, "guard")) ||
            ((claims & SITE_TREE_RESPOND) != 0 && !yields(p, q) && strcmp(q->text, "/") != 0));
}

/* Returns true if an entry of q's list decides for p. The parts that a path without conditions has
 * with the entries rank as those do, so they need no parts of each other. */
static bool has_other_entry(const struct site_tree *t, const struct site_tree_path *p,
                            const struct site_tree_path *q)
{
    for (size_t i = 1; i < p->levels.n; i++) {
        const struct site_tree_path *entry = p->levels.v[i].path;
        if (site_tree_are_siblings(entry, q) &&
            (entry == p || site_match_precedes(t, entry, q) ||
             (p->kind == SITE_TREE_PART && entry != p->origin && site_tree_has_conditions(entry) &&
              site_tree_keeps_conditions(p, entry))))
            return true;
    }
    return false;
}

/* A cover that denies the requests needs no target, unless q is an exception to it. */
static bool is_closed(const struct site_tree *t, const struct site_tree_path *p,
                      const struct site_tree_path *q)
{
    const size_t level = site_chain_response(p, "respond");
    if (level == SITE_CHAIN_NONE || p->levels.v[level].takes != SITE_TREE_RESPOND)
        return false;
    const struct site_tree_path *denial = p->levels.v[level].path;
    return site_block_find(&q->block, "respond") == NULL && site_covers_reach(t, denial, q) != 0 &&
           !site_covers_contains(denial, q);
}

static bool lacks_settings(const struct site_tree *t, const struct site_tree_path *p,
                           const struct site_tree_path *q)
{
    const size_t target = site_chain_last(p, site_block_replaces_target);
    const struct site_tree_path *own = site_chain_own(p);
    if (q->kind != SITE_TREE_WRITTEN || has_other_entry(t, p, q) ||
        (q->rejects_methods && own != NULL && site_block_find(&own->block, "methods") != NULL))
        return false;
    return (target == 0 || site_match_precedes(t, q, p->levels.v[target].path)) &&
           !is_closed(t, p, q);
}

/* --- parts --- */

static void report(struct job *j, const struct site_tree_path *p, const struct site_tree_path *q,
                   const char *why)
{
    const unsigned claims = q->claims;
    const char *setting = (claims & SITE_TREE_AUTH) != 0     ? "auth"
                          : (claims & SITE_TREE_ACCESS) != 0 ? "access"
                          : (claims & SITE_TREE_GUARD) != 0  ? "guard"
                                                             : "respond";
    const char *text = q->origin->text;
    j->has_failed = true;
    if (lacks_guard(j->tree, p, q)) {
        report_problem(j->tree->out->r, p->block.place,
                       "takes requests from %s, and %s: narrow one of them, or write that %s here "
                       "(false opens it)",
                       text, why, setting);
    } else {
        report_problem(j->tree->out->r, p->block.place,
                       "takes requests from %s, and %s: narrow one of them, or name a target here, "
                       "as in upstream: HOST:PORT",
                       text, why);
    }
}

/* Returns false if another path has the same pattern and conditions. */
static bool claim_key(const struct job *j, struct site_tree_path *p)
{
    char *key = site_overlap_key(j->tree, p);
    const bool is_new = json_object_get(j->keys, key) == NULL;
    json_put_bool(j->keys, key, true);
    if (p->kind == SITE_TREE_PART) {
        const struct site_tree_path *named = p->origin != NULL ? p->origin : p->terms.v[0];
        site_address_path_name(j->tree->name, str_of(named->text), str_of(key), p->name);
    }
    free(key);
    return is_new;
}

static bool contains(const struct site_tree_path *outer, const struct site_tree_path *p)
{
    for (size_t i = 0; i < p->terms.n; i++) {
        if (p->terms.v[i] == outer || site_tree_is_above(outer, p->terms.v[i]) ||
            path_sets_contains(outer->pattern, p->terms.v[i]->pattern))
            return true;
    }
    return p->terms.n > 1 && path_sets_contains(outer->pattern, p->pattern);
}

static void relate(struct site_tree *t, struct site_tree_path *part, struct site_tree_path *other)
{
    if (!site_tree_may_compare(t))
        return;
    const bool is_above = site_tree_keeps_conditions(other, part) && contains(other, part);
    struct site_tree_list *list = is_above ? &part->above : &part->near;
    vec_push(list, other);
}

/* Whatever overlaps the part overlaps each of its terms. */
static void link_part(struct site_tree *t, struct site_tree_path *part)
{
    struct site_tree_path *term = part->terms.v[0];
    for (size_t i = 1; i < part->terms.n; i++) {
        struct site_tree_path *each = part->terms.v[i];
        term = each->above.n + each->near.n < term->above.n + term->near.n ? each : term;
    }
    relate(t, part, term);
    for (size_t i = 0; i < term->above.n; i++)
        relate(t, part, term->above.v[i]);
    for (size_t i = 0; i < term->near.n; i++)
        relate(t, part, term->near.v[i]);
    site_tree_sort(&part->above);
}

/* No expression precedes a pattern without a final wildcard, so that becomes one too. */
static void make_expression(struct job *j, const struct site_tree_path *p)
{
    for (size_t i = 0; i < p->terms.n; i++) {
        struct site_tree_path *term = p->terms.v[i];
        if (!path_pattern_is_regex(term->routed) && !path_pattern_is_prefix(term->routed)) {
            j->is_stale |= !term->needs_regex;
            term->needs_regex = true;
        }
    }
}

static size_t expression_length(const struct site_tree_path *p)
{
    return path_pattern_is_regex(p->routed) ? path_pattern_text(p->routed).len : 0;
}

static void add_part(struct job *j, struct site_tree_path *p, struct site_tree_path *q)
{
    struct site_tree *t = j->tree;
    const char *why = t->n - j->paths < PARTS_MAX + PARTS_PER_PATH * j->paths
                          ? NULL
                          : "the site has too many such overlaps";
    struct site_tree_path *part =
        why == NULL ? site_overlap_add(t, p, q, contains(q, p), &why) : NULL;
    if (part != NULL) {
        const size_t len = expression_length(p);
        link_part(t, part);
        site_chain_build(t, part);
        part->needs_regex = len > 0;
        if (!site_mapping_build(part, len))
            why = "one expression cannot combine the two";
    }
    if (why != NULL)
        report(j, p, q, why);
    if (why == NULL && part != NULL && expression_length(part) > 0 && expression_length(p) == 0 &&
        !path_pattern_is_prefix(p->routed))
        make_expression(j, p);
    if (part != NULL && (why != NULL || !claim_key(j, part)))
        site_tree_truncate(t, t->n - 1);
}

static void add_parts_of(struct job *j, struct site_tree_path *p)
{
    struct site_tree *t = j->tree;
    for (size_t i = 0; i < p->near.n && !j->has_failed; i++) {
        struct site_tree_path *q = p->near.v[i];
        const bool is_missed = q->kind == SITE_TREE_COVER && site_covers_site_selects(t) &&
                               site_tree_has_conditions(p);
        if ((is_missed || !site_match_route_precedes(t, q, p)) &&
            (lacks_guard(t, p, q) || lacks_settings(t, p, q)) && site_overlap_exists(t, p, q))
            add_part(j, p, q);
    }
}

/* --- the paths and covers --- */

static bool adds_guard(const struct site_tree_path *cover)
{
    for (size_t i = 1; i < cover->levels.n; i++) {
        if (cover->levels.v[i].path == cover)
            return cover->levels.v[i].takes != 0;
    }
    return false;
}

static void prepare(struct job *j, struct site_tree_path *p)
{
    site_chain_build(j->tree, p);
    p->terms.n = 0;
    vec_push(&p->terms, p);
    if (p->pattern == NULL)
        return;
    if (!site_mapping_build(p, 0)) {
        report_problem(j->tree->out->r, p->block.place,
                       "its pattern cannot express the path that a wider one gives its requests: "
                       "write rewrite: /PATH here, or rewrite: false and stripPath: false");
        j->has_failed = true;
    } else if (p->kind == SITE_TREE_COVER) {
        p->is_routeless = !adds_guard(p) || !claim_key(j, p);
    } else {
        (void)claim_key(j, p);
    }
}

void site_parts_add(struct site_tree *t)
{
    struct job j = {.tree = t, .paths = t->n, .keys = json_object()};
    do {
        j.is_stale = false;
        site_tree_truncate(t, j.paths);
        (void)json_object_clear(j.keys);
        for (size_t i = 0; i < j.paths; i++)
            prepare(&j, t->v[i]);
        for (size_t i = 0; i < t->n && !j.has_failed; i++) {
            if (!t->v[i]->is_routeless)
                add_parts_of(&j, t->v[i]);
        }
    } while (j.is_stale && !j.has_failed);
    json_decref(j.keys);
}
