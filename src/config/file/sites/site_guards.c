#include "config/file/sites/site_guards.h"

#include "config/file/sites/site_chain.h"
#include "config/file/sites/site_checks.h"
#include "config/file/sites/site_covers.h"
#include "config/file/sites/site_inherit.h"
#include "core/codec/json/json_access.h"

json_t *site_guards_policy(json_t *owner, const char *name)
{
    return site_output_member(site_output_member(owner, "policies", NULL), name, NULL);
}

/* q says how to compare them. An invalid policy lacks nothing here, because its route reports it.
 * text may be NULL. */
static bool lacks_policy(struct restrictions_query q, json_t *wanted, json_t *given, char *text)
{
    if (!json_is_object(wanted) || wanted == given)
        return false;
    const struct model_route a = {.policies = site_checks_read_policy(q.policy, wanted)};
    const struct model_route b = {.policies = site_checks_read_policy(q.policy, given)};
    q.a.route = &a;
    q.b.route = &b;
    q.inherited = q.inherits_false ? b.policies : NULL;
    const struct restrictions_lack lack = restrictions_lacking(&q);
    const bool lacks = lack.policy != NULL && (given == NULL || b.policies != NULL);
    if (lacks && text != NULL)
        (void)restrictions_describe(lack, text);
    json_decref(a.policies);
    json_decref(b.policies);
    return lacks;
}

bool site_guards_drops_rule(json_t *wider, json_t *own, char *text)
{
    return lacks_policy((struct restrictions_query){.policy = "auth"}, wider, own, text);
}

bool site_guards_is_alternative(json_t *conditional, json_t *other)
{
    const struct restrictions_query q = {
        .policy = "auth", .inherits_false = true, .may_be_alternative = true};
    return !lacks_policy(q, conditional, other, NULL);
}

/* --- another path to the same resource --- */

/* Returns true if that translator has written each part of a path's guard. */
static bool is_of_source(const struct site_tree_path *guarded, const char *name, const char *source)
{
    for (size_t i = 0; i < guarded->levels.n; i++) {
        const struct site_block_setting *s = site_chain_at(guarded, i, name);
        if (s != NULL && json_is_object(s->value) &&
            !site_block_has_tag(guarded->levels.v[i].block, source))
            return false;
    }
    return true;
}

/* A translator has decided about its own guards, and about no others. */
static bool lacks_guard(const struct site_tree *t, const struct site_tree_path *guarded,
                        const struct site_tree_path *p, const char *name,
                        struct site_guards_lack *ret)
{
    const char *source = site_covers_source(t, p);
    if (source != NULL && is_of_source(guarded, name, source))
        return false;
    json_t *given = site_guards_policy(p->route, name);
    const bool is_chosen = source == NULL && site_block_find(&p->origin->block, name) != NULL &&
                           !json_is_true(site_output_member(given, "optional", NULL));
    ret->setting = name;
    return lacks_policy((struct restrictions_query){.policy = name, .inherits_false = !is_chosen},
                        site_guards_policy(guarded->route, name), given, ret->text);
}

static bool lacks_module(const struct site_tree_path *p, const json_t *wanted,
                         struct site_guards_lack *ret)
{
    const json_t *given = json_object_get(p->route, "guards");
    *ret = (struct site_guards_lack){"guard", "guard"};
    json_each (entry, wanted) {
        const json_t *own = site_block_value(&p->origin->block, "guard");
        if (json_equal(entry, json_array_get(given, site_inherit_find_module(given, entry))) == 0 &&
            site_inherit_find_module(own, entry) == json_array_size(own))
            return !json_is_false(own);
    }
    return false;
}

static bool rejects_all(const struct site_tree_path *p)
{
    const struct model_route route = {
        .policies = site_checks_read_policy("respond", site_guards_policy(p->route, "respond"))};
    const bool rejects =
        restrictions_responder((struct guard_settings){.route = &route}, POLICIES_REJECTS) != NULL;
    json_decref(route.policies);
    return rejects;
}

bool site_guards_is_exempt(const struct site_tree *t, const struct site_tree_path *p)
{
    const bool is_site = p == t->v[t->n - 1];
    return rejects_all(p) ||
           site_block_has_tag(is_site ? t->site : &p->origin->block, RESTRICTIONS_BYPASS_TAG);
}

bool site_guards_find_lack(const struct site_tree *t, const struct site_tree_path *guarded,
                           const struct site_tree_path *other, struct site_guards_lack *ret)
{
    const bool lacks = lacks_module(other, json_object_get(guarded->route, "guards"), ret) ||
                       lacks_guard(t, guarded, other, "access", ret) ||
                       lacks_guard(t, guarded, other, "auth", ret);
    return lacks && !site_guards_is_exempt(t, other);
}

json_t *site_guards_advice(const struct site_tree *t, const struct site_tree_path *p,
                           const char *setting)
{
    if (p == t->v[t->n - 1])
        return json_string("accept this with /**: {tags: [accept:path_bypass]}");
    if (site_block_find(&p->origin->block, setting) != NULL || site_covers_source(t, p) != NULL)
        return json_sprintf("repeat that %s here, or accept this with tags: [accept:path_bypass]",
                            setting);
    return json_sprintf("set %s here (false opens it)", setting);
}

/* --- patterns in the syntax of other proxies --- */

static void check_pattern(const struct site_tree *t, const struct site_tree_path *p)
{
    const struct str text = str_of(p->text);
    const struct str literal = str_slice(text, 0, str_index(text, '{', 0));
    const char *place = p->block.place;
    if (p->claims == 0 || site_block_has_tag(&p->block, RESTRICTIONS_BYPASS_TAG))
        return;
    if (str_contains(text, STR("${"))) {
        report_problem(t->out->r, place, "a path has no variables: write its text");
    } else if (str_contains(text, STR(" /")) ||
               (str_starts(text, STR("/")) &&
                (str_contains(literal, STR(",/")) || str_contains(literal, STR("|"))))) {
        report_problem(t->out->r, place,
                       "is one pattern, not several: write each as its own key, such as /admin/**");
    } else if ((p->claims & SITE_TREE_GUARDS) != 0 && str_starts(text, STR("/")) &&
               str_ends(text, STR("/.*"))) {
        report_warning(t->out->r, place,
                       "guards only the names that begin with a dot: write %.*s**",
                       (int)(text.len - strlen(".*")), text.p);
    }
}

/* --- the paths above --- */

static void check_replaced(const struct site_tree *t, const struct site_tree_path *p)
{
    const size_t source = site_chain_source(p, "auth");
    const struct site_block_setting *own = site_chain_at(p, source, "auth");
    char text[RESTRICTIONS_TEXT_SIZE];
    if (own == NULL || (p->kind == SITE_TREE_WRITTEN && p->levels.v[source].path != p))
        return;
    for (size_t i = source + 1; i-- > 0;) {
        const struct site_tree_level *l = &p->levels.v[i];
        const struct site_block_setting *s = site_chain_at(p, i, "auth");
        const bool is_new =
            p->kind == SITE_TREE_WRITTEN ||
            (i > 0 && !site_tree_is_above(l->path, p->levels.v[source].path->origin));
        if (s != NULL && is_new && site_guards_drops_rule(s->value, own->value, text)) {
            if (strcmp(text, "auth") == 0) {
                report_problem(t->out->r, p->levels.v[source].block->place,
                               "its auth replaces the one above it, and is optional: remove "
                               "optional, or admit anonymous clients with tags: [accept:%s]",
                               restrictions_gap("auth"));
            } else {
                report_problem(t->out->r, p->levels.v[source].block->place,
                               "its auth replaces the one above it, without %s: repeat that rule "
                               "here, or end it with tags: [accept:%s]",
                               text, restrictions_gap("auth"));
            }
            return;
        }
        if (s != NULL &&
            (json_is_false(s->value) || site_block_has_tag(l->block, "accept:groups_replaced")))
            return;
    }
}

/* Two paths above it may lie side by side, as /shop/... and /{app}/admin/... do. */
static void check_unambiguous(const struct site_tree *t, const struct site_tree_path *p,
                              const char *name)
{
    const size_t source = site_chain_source(p, name);
    if (source == SITE_CHAIN_NONE || p->levels.v[source].path == p)
        return;
    const struct site_tree_path *nearest = p->levels.v[source].path;
    const json_t *used = site_chain_at(p, source, name)->value;
    for (size_t i = 1; i < source; i++) {
        const struct site_tree_path *other = p->levels.v[i].path;
        const struct site_block_setting *s = site_chain_at(p, i, name);
        if (s == NULL || other->kind == SITE_TREE_COVER || site_tree_is_above(other, nearest) ||
            nearest->kind == SITE_TREE_COVER || json_equal(s->value, used) != 0 ||
            (json_is_array(s->value) && json_is_array(used)))
            continue;
        report_problem(t->out->r, p->block.place,
                       "lies below %s and %s, whose %s differs: set %s here", other->text,
                       nearest->text, name, name);
        return;
    }
}

void site_guards_check(const struct site_tree *t)
{
    for (size_t i = 0; i < t->n; i++) {
        const struct site_tree_path *p = t->v[i];
        if (p->route == NULL || p->pattern == NULL || p->kind == SITE_TREE_COVER)
            continue;
        check_replaced(t, p);
        if (p->kind == SITE_TREE_PART)
            continue;
        check_unambiguous(t, p, "access");
        check_unambiguous(t, p, "auth");
        check_unambiguous(t, p, "guard");
        check_pattern(t, p);
    }
}
