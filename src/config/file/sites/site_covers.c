#include "config/file/sites/site_covers.h"

#include "config/file/sites/site_guards.h"
#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/routing/path_cover.h"
#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

#define METHOD_TAG    "accept:method_bypass"
#define CONDITION_TAG "accept:condition_bypass"

unsigned site_covers_guards_of(const struct site_block *b)
{
    const json_t *auth = site_block_value(b, "auth");
    const json_t *optional = fields_member(auth, "optional");
    const json_t *given = fields_member(site_block_value(b, "respond"), "status");
    bool is_optional = false;
    int64_t status = 0;
    const bool admits_all =
        optional != NULL && scalar_bool(optional, true, &is_optional) && is_optional;
    const bool denies =
        given != NULL && scalar_int(given, true, &status) && (status == 403 || status == 404);
    return (json_is_object(auth) && !admits_all ? SITE_TREE_AUTH : 0U) |
           (json_is_object(site_block_value(b, "access")) ? SITE_TREE_ACCESS : 0U) |
           (json_is_array(site_block_value(b, "guard")) ? SITE_TREE_GUARD : 0U) |
           (denies ? SITE_TREE_RESPOND : 0U);
}

/* --- the covers of a path --- */

/* The requests of one path, and the guards that another or the same path gives them. */
struct claim {
    struct site_tree *tree;
    struct site_tree_path *path;
    struct site_tree_path *origin;
    unsigned guards;
};

bool site_covers_site_selects(const struct site_tree *t)
{
    return site_block_find(t->site, "methods") != NULL || site_block_find(t->site, "when") != NULL;
}

static bool limits_guards(const struct site_block *b)
{
    return site_block_has_tag(b, RESTRICTIONS_BYPASS_TAG) || site_block_has_tag(b, METHOD_TAG) ||
           site_block_has_tag(b, CONDITION_TAG);
}

static bool keeps_condition(const struct claim *c, const char *name)
{
    const struct site_block *b = &c->path->block;
    if (c->guards == SITE_TREE_RESPOND)
        return true;
    if (strcmp(name, "methods") != 0)
        return site_block_has_tag(b, CONDITION_TAG);
    json_t *methods = site_block_value(b, name);
    return site_block_has_tag(b, METHOD_TAG) ||
           !(json_text_has_name(methods, STR("GET")) || json_text_has_name(methods, STR("*")));
}

/* Adds nothing if the path itself matches the same requests. */
static void add_cover(const struct claim *c, struct path_pattern *pattern)
{
    static const char *const conditions[] = {"methods", "when", "listeners"};
    struct site_tree_path *p = site_tree_derive(c->tree, SITE_TREE_COVER, pattern, c->origin);
    p->claims = c->guards;
    for (size_t i = 0; i < ARRAY_LEN(conditions); i++) {
        json_t *value = site_block_value(&c->path->block, conditions[i]);
        if (value != NULL && keeps_condition(c, conditions[i]))
            site_block_add(&p->block, conditions[i], json_incref(value));
    }
    /* A further guard keeps the name, so that the route is changed and not replaced. */
    json_t *variant = json_sprintf("%s %s %s", c->guards == SITE_TREE_RESPOND ? "denial" : "cover",
                                   c->path->name, c->origin->name);
    site_address_path_name(c->tree->name, str_of(p->text), json_text_str(variant), p->name);
    json_decref(variant);
    const bool ignores_site = c->guards != SITE_TREE_RESPOND && site_covers_site_selects(c->tree) &&
                              !limits_guards(&c->path->block);
    if (pattern == c->path->pattern && site_tree_keeps_conditions(c->path, p) && !ignores_site)
        site_tree_truncate(c->tree, c->tree->n - 1);
}

/* An expression for a path and all below it is the longer one, and would take the requests of the
 * path's own route. Returns a new reference to one for only those below, or else to coverage. */
static struct path_pattern *below_of(const struct site_tree_path *p, struct path_pattern *coverage)
{
    const struct str end = STR("(?:/.*)?");
    const struct str text = path_pattern_text(coverage);
    struct path_pattern *below = NULL;
    struct err ignored;
    if (!path_pattern_is_regex(p->pattern) || !str_ends(text, end))
        return path_pattern_ref(coverage);
    json_t *joined = json_sprintf("%.*s/.*", (int)(text.len - end.len), text.p);
    if (path_pattern_create(json_text_str(joined), &below, &ignored) != ERR_OK)
        below = path_pattern_ref(coverage);
    json_decref(joined);
    return below;
}

static void add_covers(struct claim c)
{
    struct site_tree_path *p = c.path;
    if (c.guards == 0)
        return;
    if (p->coverage == NULL) {
        p->coverage = site_block_has_tag(&p->block, RESTRICTIONS_BYPASS_TAG)
                          ? path_pattern_ref(p->pattern)
                          : path_cover_create(p->pattern);
    }
    const bool is_whole = p->coverage == p->pattern || path_sets_contains(p->pattern, p->coverage);
    struct path_pattern *below = is_whole ? NULL : below_of(p, p->coverage);
    if (below != p->coverage)
        add_cover(&c, p->pattern);
    if (below != NULL)
        add_cover(&c, below);
    path_pattern_unref(below);
}

/* The site stands for all paths, so its own auth and false count more than the guards of "/". */
static unsigned guards_of_root(const struct site_tree *t, const struct site_tree_path *p)
{
    unsigned guards = site_covers_guards_of(&p->block) & SITE_TREE_GUARDS;
    json_t *auth = site_block_value(t->site, "auth");
    if (json_is_false(site_block_value(t->site, "access")))
        guards &= ~(unsigned)SITE_TREE_ACCESS;
    if (auth != NULL && !site_guards_drops_rule(site_block_value(&p->block, "auth"), auth, NULL))
        guards &= ~(unsigned)SITE_TREE_AUTH;
    return guards;
}

/* A tag is not inherited, so a guard that it limits holds without that limit on the paths below. */
static void add_inherited(struct site_tree *t, struct site_tree_path *p)
{
    unsigned left = SITE_TREE_GUARDS;
    for (size_t i = p->above.n + 1; i-- > 0;) {
        struct site_tree_path *origin = i < p->above.n ? p->above.v[i] : p;
        const struct site_block *b = &origin->block;
        const struct site_block_setting *guard = site_block_find(b, "guard");
        if (origin != p && limits_guards(b))
            add_covers((struct claim){t, p, origin, site_covers_guards_of(b) & left});
        left &= ~((site_block_find(b, "auth") != NULL ? SITE_TREE_AUTH : 0U) |
                  (site_block_find(b, "access") != NULL ? SITE_TREE_ACCESS : 0U) |
                  (guard != NULL && guard->ends ? SITE_TREE_GUARD : 0U));
    }
}

void site_covers_add(struct site_tree *t)
{
    for (size_t i = 0, n = t->n; i < n; i++) {
        struct site_tree_path *p = t->v[i];
        if (p->pattern == NULL)
            continue;
        p->claims = site_covers_guards_of(&p->block);
        const unsigned guards = strcmp(p->text, "/") == 0 ? guards_of_root(t, p) : p->claims;
        add_covers((struct claim){t, p, p, guards & SITE_TREE_GUARDS});
        add_covers((struct claim){t, p, p, guards & SITE_TREE_RESPOND});
        add_inherited(t, p);
    }
}

bool site_covers_contains(const struct site_tree_path *guarded, const struct site_tree_path *p)
{
    struct path_pattern *coverage = guarded->origin->coverage;
    return path_cover_contains(coverage != NULL ? coverage : guarded->pattern, p->pattern);
}

/* --- the ways to say "open" --- */

static json_t *tags_of(const struct site_tree *t, const struct site_tree_path *p)
{
    json_t *own = p != NULL ? site_block_value(&p->block, "tags") : NULL;
    return own != NULL ? own : site_block_value(t->site, "tags");
}

/* Returns NULL if no translator wrote the path. */
static const char *source_of(const struct site_tree *t, const struct site_tree_path *p)
{
    json_each (tag, tags_of(t, p)) {
        if (str_starts(json_text_str(tag), STR(RESTRICTIONS_SOURCE_TAG)))
            return json_string_value(tag);
    }
    return NULL;
}

/* The guarded path needs the tag itself, because a guard that the user adds to an imported site has
 * no source. */
static bool have_same_source(const struct site_tree *t, const struct site_tree_path *own,
                             const struct site_tree_path *guarded)
{
    const char *source = source_of(t, own);
    return source != NULL && site_block_has_tag(&guarded->block, source);
}

const char *site_covers_source(const struct site_tree *t, const struct site_tree_path *p)
{
    const char *source = source_of(t, p->origin);
    return p->origin != NULL && source != NULL && site_block_has_tag(&p->origin->block, source)
               ? source
               : NULL;
}

static bool is_open(const struct site_tree_path *own, const struct site_tree_path *guarded)
{
    const json_t *clients = fields_member(site_block_value(&own->block, "when"), "clients");
    const json_t *theirs = fields_member(site_block_value(&guarded->block, "when"), "clients");
    return site_block_has_tag(&own->block, RESTRICTIONS_BYPASS_TAG) ||
           (site_block_has_tag(&own->block, "public") &&
            !site_block_has_tag(&guarded->block, "public") &&
            !path_cover_is_wider(own->pattern, guarded->pattern)) ||
           (clients != NULL && json_equal(clients, theirs) == 0);
}

/* The entry for the requests that miss a guard's conditions may send them away, or accept that. */
static bool is_other_entry(const struct site_tree_path *own, const struct site_tree_path *guarded)
{
    const struct site_block *b = &own->block;
    return site_tree_are_siblings(own, guarded) && site_tree_has_conditions(guarded) &&
           (site_block_responds_by(b, "respond") || site_block_responds_by(b, "redirect") ||
            site_block_has_tag(b, METHOD_TAG) || site_block_has_tag(b, CONDITION_TAG));
}

unsigned site_covers_reach(const struct site_tree *t, const struct site_tree_path *q,
                           const struct site_tree_path *own)
{
    const struct site_tree_path *guarded = q->origin;
    if (q->claims == 0 || have_same_source(t, own, guarded))
        return 0;
    if (own == NULL || own == guarded)
        return own == NULL ? q->claims : 0;
    if (is_open(own, guarded) || is_other_entry(own, guarded))
        return 0;
    return site_tree_are_siblings(own, guarded) &&
                   site_block_responds_by(&guarded->block, "respond")
               ? q->claims & SITE_TREE_GUARDS
               : q->claims;
}
