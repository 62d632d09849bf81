#include "config/file/sites/site_notes.h"

#include "config/file/sites/site_inherit.h"
#include "config/routing/path_pattern.h"
#include "core/codec/json/json_access.h"

static void add_rivals(json_t *names, const struct site_tree_list *paths)
{
    for (size_t i = 0; i < paths->n; i++) {
        if (site_block_has_target(&paths->v[i]->block))
            json_push(names, json_string(paths->v[i]->name));
    }
}

static bool has_modules(const struct site_block *b)
{
    return site_block_find(b, "module") != NULL || site_block_find(b, "modules") != NULL;
}

/* A path with only conditions has one purpose: to give its requests to the site's target. */
static bool only_selects(const struct site_block *b)
{
    for (size_t i = 0; i < b->n; i++) {
        if (!str_has_item(STR("methods, when, order, name"), b->v[i].name))
            return false;
    }
    return true;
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
                     site_block_policy(t->site, "errorPages") == NULL;
    for (size_t i = 0; is_unused && i < t->n; i++) {
        const struct site_block *b = &t->v[i]->block;
        is_unused =
            t->v[i]->route == NULL || (site_inherit_has_responder(b) && !has_modules(b) &&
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
        const bool has_target = site_block_has_target(b);
        const bool is_all =
            path_pattern_text_is_all(str_of(p->text)) && !site_tree_has_conditions(p);
        json_t *rivals = site_inherit_has_responder(b) || has_modules(b) || only_selects(b)
                             ? NULL
                             : json_array();
        add_rivals(rivals, &p->above);
        add_rivals(rivals, &p->near);
        json_put(json_object_get(t->out->notes, ns), p->name,
                 json_pack("{s:s, s:b, s:b, s:b, s:o*}", "site", t->site->place, "accepts",
                           site_block_accepts(b, t->site, "path_bypass"), "hasTarget", has_target,
                           "hidesTarget", is_unused && has_target && is_all, "rivals", rivals));
    }
}
