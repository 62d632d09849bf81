/* All paths above a path are levels, but some give it only their guards: an entry of a list that
 * another entry precedes, a cover, and a path that the router would not choose for its requests. */
#include "config/file/sites/site_chain.h"

#include "config/file/sites/site_covers.h"
#include "config/file/sites/site_guards.h"
#include "config/file/sites/site_match.h"
#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"

enum { MAINTENANCE_STATUS = 503 };

struct site_tree_path *site_chain_own(const struct site_tree_path *p)
{
    return p->kind != SITE_TREE_COVER ? p->origin : NULL;
}

/* --- building --- */

static bool is_nearer(const struct site_tree *t, const struct site_tree_path *a,
                      const struct site_tree_path *b)
{
    return !site_tree_is_above(a, b) &&
           (a->kind != b->kind ? b->kind == SITE_TREE_COVER : site_match_precedes(t, a, b));
}

/* Of two paths side by side, the one that the router prefers is the nearer. */
static void sort_levels(const struct site_tree *t, struct site_tree_path *p)
{
    struct site_tree_level *v = p->levels.v;
    for (size_t i = 2; i < p->levels.n; i++) {
        const struct site_tree_level moved = v[i];
        size_t at = i;
        for (; at > 1 && is_nearer(t, v[at - 1].path, moved.path); at--)
            v[at] = v[at - 1];
        v[at] = moved;
    }
}

/* Returns the path that the router prefers, among those that pass a test, which may be NULL. */
static struct site_tree_path *preferred(const struct site_tree *t, const struct site_tree_path *p,
                                        bool (*test)(const struct site_block *b))
{
    struct site_tree_path *best = NULL;
    for (size_t i = p->levels.n; i-- > 1 && best != p;) {
        const struct site_tree_level *l = &p->levels.v[i];
        if (l->takes == SITE_TREE_ALL && (test == NULL || test(l->block)) &&
            (best == NULL || site_match_precedes(t, l->path, best)))
            best = l->path;
    }
    return best;
}

static bool loses_to_sibling(const struct site_tree *t, const struct site_tree_path *p,
                             const struct site_tree_path *entry)
{
    for (size_t i = 1; entry != p && i < p->levels.n; i++) {
        const struct site_tree_path *other = p->levels.v[i].path;
        if (site_tree_are_siblings(other, entry) &&
            (other == p || site_match_precedes(t, other, entry)))
            return true;
    }
    return false;
}

static void drop_siblings(const struct site_tree *t, struct site_tree_path *p)
{
    const struct site_tree_path *own = site_chain_own(p);
    for (size_t i = 1; i < p->levels.n; i++) {
        struct site_tree_level *l = &p->levels.v[i];
        if (l->path->rejects_methods && own != NULL && own != l->path &&
            site_block_find(&own->block, "methods") != NULL)
            l->takes = 0;
        if (!loses_to_sibling(t, p, l->path->origin))
            continue;
        l->takes &= l->path->claims;
        if (site_block_responds_by(l->block, "respond"))
            l->takes &= SITE_TREE_GUARDS;
    }
}

/* The request keeps the target that the router would choose, with what lies above that. */
static void drop_shadowed(const struct site_tree *t, struct site_tree_path *p)
{
    const struct site_tree_path *target = preferred(t, p, site_block_replaces_target);
    const struct site_tree_path *own = site_chain_own(p);
    bool is_past = false;
    for (size_t i = 1; target != NULL && i < p->levels.n; i++) {
        struct site_tree_level *l = &p->levels.v[i];
        is_past |= l->path == target;
        if (l->takes != SITE_TREE_ALL || l->path == target)
            continue;
        const bool has_target = site_block_replaces_target(l->block);
        const bool is_wider = site_tree_is_above(l->path, target) ||
                              (own != NULL && (l->path == own || site_tree_is_above(l->path, own)));
        if (l->path->rejects_methods)
            l->takes = 0;
        else if (has_target ? is_past || !is_wider
                            : !is_wider && !site_match_precedes(t, l->path, target))
            l->takes = l->path->claims;
    }
}

/* A guard with when leaves the other requests to another way of logging in. */
static bool has_alternative(const struct site_tree_path *p, size_t level)
{
    const struct site_tree_level *l = &p->levels.v[level];
    const struct site_block_setting *before = NULL;
    for (size_t i = 0; i < level; i++)
        before = site_chain_at(p, i, "auth") != NULL ? site_chain_at(p, i, "auth") : before;
    return before != NULL && site_block_find(l->block, "when") != NULL &&
           site_block_find(&l->path->block, "when") == NULL &&
           site_guards_is_alternative(site_block_value(l->block, "auth"), before->value);
}

static void drop_opened(const struct site_tree *t, struct site_tree_path *p)
{
    const struct site_tree_path *own = site_chain_own(p);
    for (size_t i = 1; i < p->levels.n; i++) {
        struct site_tree_level *l = &p->levels.v[i];
        const bool is_cover = l->path->kind == SITE_TREE_COVER;
        if (is_cover || (own != NULL && own != l->path && !site_tree_is_above(l->path, own)))
            l->takes &= site_covers_reach(t, l->path, own) | ~l->path->claims;
        if (is_cover && (l->takes & SITE_TREE_AUTH) != 0 && has_alternative(p, i))
            l->takes &= ~(unsigned)SITE_TREE_AUTH;
    }
}

static void add_level(struct site_tree_path *p, struct site_tree_path *from)
{
    const struct site_tree_level l = {from, &from->origin->block,
                                      from->kind == SITE_TREE_COVER ? from->claims : SITE_TREE_ALL};
    vec_push(&p->levels, l);
}

void site_chain_build(const struct site_tree *t, struct site_tree_path *p)
{
    p->levels.n = 0;
    vec_push(&p->levels, ((struct site_tree_level){.block = t->site, .takes = SITE_TREE_ALL}));
    for (size_t i = 0; i < p->above.n; i++)
        add_level(p, p->above.v[i]);
    if (p->kind == SITE_TREE_COVER)
        add_level(p, p);
    sort_levels(t, p);
    if (p->kind == SITE_TREE_WRITTEN)
        add_level(p, p);
    if (p->kind == SITE_TREE_PART)
        p->origin = preferred(t, p, NULL);
    if (p->pattern == NULL)
        return;
    drop_siblings(t, p);
    drop_shadowed(t, p);
    drop_opened(t, p);
}

/* --- reading --- */

bool site_chain_takes(const struct site_tree_level *level, const struct site_block_setting *s)
{
    const unsigned set = str_eq(s->name, STR("auth"))      ? SITE_TREE_AUTH
                         : str_eq(s->name, STR("access"))  ? SITE_TREE_ACCESS
                         : str_eq(s->name, STR("guard"))   ? SITE_TREE_GUARD
                         : str_eq(s->name, STR("respond")) ? SITE_TREE_RESPOND
                                                           : SITE_TREE_OTHERS;
    return (level->takes & set) != 0;
}

const struct site_block_setting *site_chain_at(const struct site_tree_path *p, size_t level,
                                               const char *name)
{
    const struct site_tree_level *l = level < p->levels.n ? &p->levels.v[level] : NULL;
    const struct site_block_setting *s = l != NULL ? site_block_find(l->block, name) : NULL;
    return s != NULL && site_chain_takes(l, s) ? s : NULL;
}

size_t site_chain_source(const struct site_tree_path *p, const char *name)
{
    for (size_t i = p->levels.n; i-- > 0;) {
        if (site_chain_at(p, i, name) != NULL)
            return i;
    }
    return SITE_CHAIN_NONE;
}

const struct site_block_setting *site_chain_nearest(const struct site_tree_path *p,
                                                    const char *name)
{
    return site_chain_at(p, site_chain_source(p, name), name);
}

size_t site_chain_last(const struct site_tree_path *p, bool (*test)(const struct site_block *b))
{
    size_t i = p->levels.n - 1;
    while (i > 0 && ((p->levels.v[i].takes & SITE_TREE_OTHERS) == 0 || !test(p->levels.v[i].block)))
        i--;
    return i;
}

static bool is_maintenance(const struct site_block *b)
{
    const json_t *given = fields_member(site_block_value(b, "respond"), "status");
    int64_t status = 0;
    return given != NULL && scalar_int(given, true, &status) && status == MAINTENANCE_STATUS;
}

bool site_chain_keeps_response(const struct site_tree_path *p, size_t level, const char *name,
                               bool ignores_modules)
{
    const struct site_tree_level *l = &p->levels.v[level];
    const bool is_respond = strcmp(name, "respond") == 0;
    if (!site_block_responds_by(l->block, name) || (is_respond && is_maintenance(l->block)))
        return true;
    /* A 403 or 404 yields only to a narrower path, whichever the router prefers. */
    const bool denies = is_respond && level > 0 && (l->path->claims & SITE_TREE_RESPOND) != 0;
    for (size_t i = level + 1; i < p->levels.n; i++) {
        const struct site_tree_level *below = &p->levels.v[i];
        const bool responds = site_block_has_destination(below->block) ||
                              site_block_responds_by(below->block, NULL) ||
                              (!ignores_modules && site_block_has_module(below->block));
        if ((below->takes & SITE_TREE_OTHERS) != 0 && responds &&
            (!denies || site_covers_contains(l->path, below->path)))
            return false;
    }
    return true;
}

size_t site_chain_response(const struct site_tree_path *p, const char *name)
{
    for (size_t i = p->levels.n; i-- > 0;) {
        if (site_chain_at(p, i, name) != NULL && site_chain_keeps_response(p, i, name, false))
            return site_block_responds_by(p->levels.v[i].block, name) ? i : SITE_CHAIN_NONE;
    }
    return SITE_CHAIN_NONE;
}
