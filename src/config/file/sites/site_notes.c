#include "config/file/sites/site_notes.h"

#include "config/file/sites/site_chain.h"
#include "config/model/policies/restrictions.h"
#include "config/routing/path_pattern.h"
#include "core/codec/json/json_access.h"

static bool has_modules(const struct site_block *b)
{
    return site_block_find(b, "module") != NULL || site_block_find(b, "modules") != NULL;
}

static bool repeats_target(const struct site_block *b, const struct site_block *site)
{
    return json_equal(site_block_value(b, "upstream"), site_block_value(site, "upstream")) != 0 ||
           json_equal(site_block_value(b, "folder"), site_block_value(site, "folder")) != 0;
}

/* A module may choose the site's service, and its folder may hold the error pages. */
static bool is_target_unused(const struct site_tree *t)
{
    bool is_unused = site_block_has_target(t->site) && !has_modules(t->site) &&
                     site_block_find(t->site, "errorPages") == NULL;
    for (size_t i = 0; is_unused && i < t->n; i++) {
        const struct site_tree_path *p = t->v[i];
        const struct site_block *b =
            p->levels.v[site_chain_last(p, site_block_replaces_target)].block;
        is_unused = p->route == NULL ||
                    (b != t->site && site_output_member(p->route, "modules", NULL) == NULL &&
                     !site_block_names_service(b) && !repeats_target(b, t->site));
    }
    return is_unused;
}

void site_notes_add(const struct site_tree *t)
{
    const struct str given = json_text_str(site_block_value(t->site, "namespace"));
    const char *ns = given.len > 0 ? given.p : "default";
    const bool is_unused = is_target_unused(t);
    if (json_object_get(t->out->notes, ns) == NULL)
        json_put(t->out->notes, ns, json_object());
    for (size_t i = 0; i < t->n; i++) {
        const struct site_tree_path *p = t->v[i];
        const struct site_block *b = i + 1 < t->n ? &p->block : t->site;
        if (p->route == NULL)
            continue;
        const bool has_target = site_block_has_target(b) && p->routed == p->pattern;
        const bool is_all =
            path_pattern_text_is_all(str_of(p->text)) && !site_tree_has_conditions(p);
        const struct site_block *own = p->origin != NULL ? &p->origin->block : b;
        const struct site_block *tagged = site_block_find(own, "tags") != NULL ? own : t->site;
        json_put(json_object_get(t->out->notes, ns), p->name,
                 json_pack("{s:s, s:b, s:b, s:b}", "site", t->site->place, "accepts",
                           site_block_has_tag(tagged, RESTRICTIONS_BYPASS_TAG), "hasTarget",
                           has_target, "hidesTarget", is_unused && has_target && is_all));
    }
}
