#include "config/file/sites/site_mapping.h"

#include "config/file/sites/site_chain.h"
#include "config/file/sites/site_rebase.h"
#include "config/file/sites/site_short.h"
#include "config/model/fields/scalar.h"
#include "config/routing/path_pattern.h"
#include "core/codec/json/json_access.h"

/* --- which levels count --- */

static bool is_on(const struct site_block_setting *s)
{
    bool value = false;
    return s != NULL && scalar_bool(s->value, true, &value) && value;
}

static const char *text_at(const struct site_tree_path *p, size_t level)
{
    return level > 0 ? p->levels.v[level].path->text : PATH_PATTERN_ALL;
}

/* A site without a target has its rewrite for those of its paths. */
static size_t rewrite_level(const struct site_tree_path *p, size_t target, size_t levels)
{
    for (size_t i = levels; i-- > 0;) {
        const struct site_block_setting *s = site_chain_at(p, i, "rewrite");
        if (s != NULL) {
            const bool reaches = i >= target || json_is_false(s->value) ||
                                 strcmp(text_at(p, i), text_at(p, target)) == 0 ||
                                 (i == 0 && !site_block_has_target(p->levels.v[0].block));
            return reaches ? i : SITE_CHAIN_NONE;
        }
    }
    return SITE_CHAIN_NONE;
}

/* Returns true if the folder holds what follows the pattern's prefix. An upstream beside it must get
 * the whole path. */
static bool is_mounted(const struct site_tree_path *p, size_t target)
{
    const struct site_block *b = p->levels.v[target].block;
    const struct str text = str_of(text_at(p, target));
    const struct site_block_setting *rewrite =
        site_chain_at(p, rewrite_level(p, target, target + 1), "rewrite");
    for (size_t i = 0; i <= target; i++) {
        if (site_chain_at(p, i, "rawPath") != NULL)
            return false;
    }
    return site_block_find(b, "folder") != NULL && !site_block_has_upstream(b) &&
           !site_block_names_service(b) && str_starts(text, STR("/")) && str_ends(text, STR("*")) &&
           !path_pattern_text_is_all(text) && (rewrite == NULL || !json_is_object(rewrite->value));
}

static size_t strip_level(const struct site_tree_path *p, size_t target)
{
    const size_t source = site_chain_source(p, "stripPath");
    if (source != SITE_CHAIN_NONE && source > 0 && source >= target)
        return is_on(site_chain_at(p, source, "stripPath")) ? source : SITE_CHAIN_NONE;
    if (site_chain_at(p, 0, "stripPath") == NULL)
        return is_mounted(p, target) ? target : SITE_CHAIN_NONE;
    /* The site's pattern has nothing to strip, so its stripPath is the default of its paths. */
    size_t level = target > 0 ? target : 1;
    while (level < p->levels.n && (p->levels.v[level].takes & SITE_TREE_OTHERS) == 0)
        level++;
    return is_on(site_chain_at(p, 0, "stripPath")) && level < p->levels.n ? level : SITE_CHAIN_NONE;
}

struct site_mapping site_mapping_of(const struct site_tree_path *p)
{
    const size_t target = site_chain_last(p, site_block_has_destination);
    const size_t strip = strip_level(p, target);
    const size_t rewrite = rewrite_level(p, target, p->levels.n);
    return (struct site_mapping){strip, rewrite,
                                 rewrite < strip && site_chain_at(p, strip, "stripPath") != NULL};
}

/* --- restating them --- */

struct job {
    struct site_tree_path *path;
    struct site_pattern to;
    json_t *mapping;
    bool is_exact;
    struct site_tree_list anchors; /* the paths whose patterns the settings refer to */
    bool captures;
};

static struct path_pattern *pattern_at(const struct site_tree_path *p, size_t level)
{
    return level > 0 ? p->levels.v[level].path->pattern : NULL;
}

static bool is_own_pattern(const struct job *j, size_t level)
{
    return strcmp(text_at(j->path, level), path_pattern_text(j->to.pattern).p) == 0;
}

/* Returns a new section with canonical names, or NULL if the value is none. */
static json_t *read_section(const char *name, json_t *value)
{
    return json_is_object(value) ? site_short_expand(policies_find("", str_of(name)), value) : NULL;
}

/* Takes the section of a level, which may be NULL, and returns one for the route. */
static json_t *restate(struct job *j, size_t level, json_t *section)
{
    struct site_tree_path *p = j->path;
    if (section == NULL || is_own_pattern(j, level))
        return section;
    const struct site_rebase r = {pattern_at(p, level), &j->to, &p->terms};
    json_t *result = site_rebase_section(&r, section);
    if (site_rebase_is_needed(section, r.from)) {
        j->captures = true;
        if (level > 0)
            vec_push(&j->anchors, p->levels.v[level].path);
    }
    j->is_exact &= result != NULL;
    json_decref(section);
    return result;
}

static bool sets_path(const json_t *rewrite)
{
    return json_object_get(rewrite, "path") != NULL || json_object_get(rewrite, "prefix") != NULL;
}

static void restate_path(struct job *j)
{
    const struct site_mapping m = site_mapping_of(j->path);
    const struct site_block_setting *s = site_chain_at(j->path, m.rewrite, "rewrite");
    json_t *rewrite = s != NULL ? read_section("rewrite", s->value) : NULL;
    if (m.strip_is_nearer) {
        (void)json_object_del(rewrite, "path");
        (void)json_object_del(rewrite, "prefix");
    }
    const bool is_own = m.strip != SITE_CHAIN_NONE && is_own_pattern(j, m.strip);
    const bool strips = m.strip != SITE_CHAIN_NONE && !is_own && !sets_path(rewrite) &&
                        !path_pattern_text_is_all(str_of(text_at(j->path, m.strip)));
    json_t *strip = strips ? restate(j, m.strip, json_pack("{s:s}", "prefix", "")) : NULL;
    const json_t *prefix = json_object_get(strip, "prefix");
    const bool is_same = json_is_string(prefix) && json_string_length(prefix) == 0;
    rewrite = restate(j, m.rewrite, rewrite);
    if (is_own || is_same)
        json_put_bool(j->mapping, "stripPath", true);
    if (strip != NULL && !is_same) {
        (void)json_object_update(strip, rewrite);
        json_put_shared(j->mapping, "rewrite", strip);
    } else if (s == NULL || rewrite != NULL) {
        const bool is_emptied = s == NULL || (json_object_size(rewrite) == 0 && m.strip_is_nearer);
        json_put_shared(j->mapping, "rewrite", is_emptied ? json_null() : rewrite);
    }
    json_decref(strip);
    json_decref(rewrite);
}

static void restate_backends(struct job *j)
{
    const size_t level = site_chain_last(j->path, site_block_has_destination);
    const struct site_block_setting *s = site_chain_at(j->path, level, "backends");
    if (s == NULL || is_own_pattern(j, level))
        return;
    json_t *backends = json_deep_copy(s->value);
    json_each (backend, backends) {
        const char *key = "rewrite";
        json_t *policies = site_output_member(backend, "policies", NULL);
        json_t *rewrite = read_section("rewrite", site_output_member(policies, key, &key));
        json_put(policies, key, restate(j, level, rewrite));
    }
    json_put(j->mapping, "backends", backends);
}

/* A path with a fixed response needs none for its target. */
static void restate_all(struct job *j)
{
    const size_t redirect = site_chain_response(j->path, "redirect");
    const size_t respond = site_chain_response(j->path, "respond");
    const bool responds = redirect != SITE_CHAIN_NONE || respond != SITE_CHAIN_NONE;
    struct job path = *j;
    path.anchors = (struct site_tree_list){0};
    restate_path(responds ? &path : j);
    restate_backends(responds ? &path : j);
    if (responds && (!path.is_exact || path.captures)) {
        (void)json_object_clear(j->mapping);
        json_put(j->mapping, "rewrite", json_null());
        json_put(j->mapping, "backends", json_null());
    }
    vec_finish(&path.anchors);
    if (redirect != SITE_CHAIN_NONE) {
        json_t *given = site_chain_at(j->path, redirect, "redirect")->value;
        json_put(j->mapping, "redirect", restate(j, redirect, read_section("redirect", given)));
    }
}

static void add_term(struct site_tree_path *p, struct site_tree_path *term)
{
    for (size_t i = 0; i < p->terms.n; i++) {
        if (strcmp(p->terms.v[i]->text, term->text) == 0)
            return;
    }
    vec_push(&p->terms, term);
}

/* Sets the path's route, unless that needs an expression with groups for the anchors. */
static bool try_pattern(struct site_tree_path *p, struct site_pattern_query *q)
{
    struct job j = {.path = p, .is_exact = true};
    if (!site_pattern_join(q, &j.to))
        return false;
    j.mapping = json_object();
    restate_all(&j);
    const bool lacks_groups = j.captures && path_pattern_is_regex(j.to.pattern) && !q->captures;
    const bool is_done = j.is_exact && !lacks_groups;
    if (is_done) {
        p->routed = path_pattern_ref(j.to.pattern);
        p->mapping = json_incref(j.mapping);
    }
    for (size_t i = 0; !is_done && i < j.anchors.n; i++)
        add_term(p, j.anchors.v[i]);
    vec_finish(&j.anchors);
    json_decref(j.mapping);
    site_pattern_finish(&j.to);
    return is_done;
}

bool site_mapping_build(struct site_tree_path *p, size_t longer_than)
{
    struct site_pattern_query q = {&p->terms, p->needs_regex, .longer_than = longer_than};
    path_pattern_unref(p->routed);
    json_decref(p->mapping);
    p->routed = NULL;
    p->mapping = NULL;
    if (try_pattern(p, &q))
        return true;
    q.needs_regex = true;
    q.captures = true;
    if (try_pattern(p, &q))
        return true;
    /* A pattern that has become an expression may need groups for further settings. */
    return try_pattern(p, &q);
}
