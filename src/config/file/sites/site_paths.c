#include "config/file/sites/site_paths.h"

#include <ctype.h>

#include "config/file/sites/site_chain.h"
#include "config/file/sites/site_covers.h"
#include "config/file/sites/site_direct.h"
#include "config/file/sites/site_mapping.h"
#include "config/file/sites/site_modules.h"
#include "config/file/sites/site_overlap.h"
#include "config/file/sites/site_parts.h"
#include "config/file/sites/site_shapes.h"
#include "config/file/sites/site_users.h"
#include "config/model/fields/scalar.h"
#include "config/model/policies/policies.h"
#include "config/routing/path_pattern.h"
#include "core/base/buf.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

enum { ALLOW_MAX = 4096 };

struct reading {
    struct site_tree *tree;
    struct site_direct_reader reader;
    bool has_direct;
    bool has_all_paths; /* a path has taken the place of the site's own route */
    bool is_flat;       /* each path has nothing but an upstream or a folder */
};

static bool has(const struct site_block *b, const char *name)
{
    return site_block_find(b, name) != NULL;
}

void site_paths_read_name(const struct site_block *b, struct report *r,
                          char name[SITE_ADDRESS_NAME_SIZE])
{
    const struct site_block_setting *given = site_block_find(b, "name");
    const struct str text = json_text_str(given != NULL ? given->value : NULL);
    if (given != NULL && model_name_valid(text, MODEL_NAME_MAX))
        memcpy(name, text.p, text.len + 1);
    else if (given != NULL)
        report_value(r, given->place, "expected a name of 1 to %d bytes", MODEL_NAME_MAX);
}

void site_paths_name_part(const struct site_tree *t, const char *route, bool site_has_one,
                          char out[SITE_ADDRESS_NAME_SIZE])
{
    if (site_has_one && strcmp(route, t->name) == 0)
        site_address_path_name(route, STR("/*"), STR("path"), out);
    else
        memcpy(out, route, strlen(route) + 1);
}

bool site_paths_responds(const struct site_block *b)
{
    return site_block_has_target(b) || json_array_size(site_block_value(b, "modules")) > 0 ||
           site_block_responds_by(b, NULL) || json_is_object(site_block_value(b, "mcp")) ||
           json_is_object(site_block_value(b, "respond"));
}

bool site_paths_reaches_upstream(const struct site_block *b)
{
    return site_block_has_upstream(b) || site_block_names_service(b) ||
           site_block_responds_by(b, "llm");
}

/* --- blocks --- */

/* In a resource, null removes a policy. Here it is what remains of one whose lines are commented
 * out. */
static void check_block(const struct site_block *b, struct report *r)
{
    const struct site_block_setting *given = site_block_find(b, "policies");
    if (site_block_has_upstream(b) && site_block_names_service(b))
        report_problem(r, b->place, "upstream cannot be combined with service or backends");
    if (given == NULL)
        return;
    if (!json_is_object(given->value)) {
        report_value(r, given->place, "expected a map of policies, got %s",
                     scalar_type_name(given->value));
    }
    json_each_member (key, value, given->value) {
        if (json_is_null(value))
            report_value(r, given->place, "%s has no value: false disables it", key);
    }
    site_users_check_policies(given, r);
}

static bool has_target_or_provider(const struct site_block *b)
{
    return site_block_has_destination(b) || site_block_responds_by(b, "llm");
}

/* b is the block of the path, or of the site for its own path. */
static void check_secrets(const struct site_tree_path *p, const struct site_block *b,
                          struct report *r)
{
    const struct site_block_setting *headers = site_block_find(b, "headers");
    const struct site_block *target =
        site_block_has_module(b) ? b
                                 : p->levels.v[site_chain_last(p, has_target_or_provider)].block;
    if (headers != NULL && !headers->is_listed &&
        policies_value_at(headers->value, "request.secrets") != NULL &&
        !site_paths_reaches_upstream(target)) {
        report_problem(r, headers->place,
                       "a secret goes only to the upstream beside it: move the header to the path "
                       "that has the upstream");
    }
}

/* Returns the text of what tells the routes of one pattern apart, or NULL. The caller frees it. */
static char *variant_of(const struct site_block *b)
{
    static const char *const conditions[] = {"methods", "when", "order", "listeners"};
    json_t *all = json_object();
    for (size_t i = 0; i < ARRAY_LEN(conditions); i++) {
        const struct site_block_setting *s = site_block_find(b, conditions[i]);
        if (s != NULL)
            json_put_shared(all, conditions[i], s->value);
    }
    char *text = json_object_size(all) > 0 ? json_dumps(all, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
    json_decref(all);
    return text;
}

/* Takes ownership of place. */
static struct site_tree_path *add_block(struct reading *x, const char *pattern, json_t *value,
                                        json_t *place, bool is_listed)
{
    struct site_tree *t = x->tree;
    struct site_tree_path *path = site_tree_add(t, pattern);
    struct site_block *own = &path->block;
    const bool is_all = path_pattern_text_is_all(str_of(pattern));
    char name[SITE_ADDRESS_NAME_SIZE];
    if (path->pattern == NULL)
        (void)site_shapes_report_glob(pattern, json_string_value(place), t->out->r);
    site_block_read(own, value, json_string_value(place), false, t->out->r);
    /* The site's own route has the name of all paths. */
    const bool is_beside_site = is_all && site_tree_has_conditions(path);
    const bool needs_name = site_paths_responds(t->site) || has(t->site, "errorPages");
    char *variant = is_listed || (is_beside_site && needs_name) ? variant_of(own) : NULL;
    site_address_path_name(t->name, str_of(pattern), str_of(variant), path->name);
    site_paths_read_name(own, t->out->r, path->name);
    site_paths_name_part(t, path->name, true, name);
    x->has_direct |= site_direct_read(&x->reader, own, name);
    site_paths_name_part(t, path->name, has(t->site, "module"), name);
    site_modules_read(&x->reader, own, name);
    check_block(own, t->out->r);
    x->has_all_paths |= is_all && variant == NULL;
    x->is_flat &= own->n == 1 && site_block_has_destination(own);
    free(variant);
    json_decref(place);
    return path;
}

/* Returns the value of Allow as a new string. */
static json_t *allowed_methods(json_t *methods)
{
    struct buf b;
    bool fits = true;
    buf_init(&b, ALLOW_MAX);
    json_each (method, methods)
        fits =
            fits && buf_addf(&b, "%s%.*s", b.len > 0 ? ", " : "", STR_ARG(json_text_str(method)));
    if (json_text_has_name(methods, STR("GET")) && !json_text_has_name(methods, STR("HEAD")))
        (void)!buf_add(&b, STR(", HEAD"));
    char *text = buf_take(&b, NULL);
    for (char *c = text; *c != '\0'; c++)
        *c = (char)toupper((unsigned char)*c);
    json_t *allow = json_text_string(str_of(text));
    free(text);
    buf_finish(&b);
    return allow;
}

/* A path with nothing but methods has nothing to select them for, so it allows only those. */
static void reject_other_methods(struct reading *x, const struct site_tree_path *p)
{
    json_t *methods = site_block_value(&p->block, "methods");
    if (p->block.n != 1 || json_array_size(methods) == 0 || !site_tree_has_conditions(p))
        return;
    struct site_tree_path *others = site_tree_add(x->tree, p->text);
    others->rejects_methods = true;
    others->block.place = mem_strdup(p->block.place);
    site_address_path_name(x->tree->name, str_of(p->text), STR("other methods"), others->name);
    site_block_add(&others->block, "methods", json_pack("[s]", "*"));
    site_block_add(&others->block, "respond", json_pack("{s:i}", "status", 405));
    site_block_add(
        &others->block, "headers",
        json_pack("{s:{s:{s:o}}}", "response", "set", "Allow", allowed_methods(methods)));
    x->has_all_paths |= path_pattern_text_is_all(str_of(p->text));
}

static void add_path(struct reading *x, const char *pattern, json_t *value)
{
    const char *site = x->tree->site->place;
    if (!json_is_object(json_array_get(value, 0))) {
        reject_other_methods(
            x, add_block(x, pattern, value, json_sprintf("%s.%s", site, pattern), false));
        return;
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        const struct site_tree_path *p =
            add_block(x, pattern, json_array_get(value, i),
                      json_sprintf("%s.%s[%zu]", site, pattern, i), true);
        if (json_array_size(value) == 1)
            reject_other_methods(x, p);
    }
}

/* --- the tree --- */

/* The requests that miss a guard's conditions need no guard if they get a fixed response anyway. */
static bool turns_away(const struct site_tree_path *cover)
{
    return cover->claims != SITE_TREE_RESPOND && cover->pattern == cover->origin->pattern &&
           (site_chain_response(cover, "respond") != SITE_CHAIN_NONE ||
            site_chain_response(cover, "redirect") != SITE_CHAIN_NONE);
}

/* The site's own route stands for the covers of all paths. */
static void add_own_path(const struct reading *x)
{
    struct site_tree *t = x->tree;
    struct site_tree_path *rest = site_tree_add(t, PATH_PATTERN_ALL);
    rest->block.place = mem_strdup(t->site->place);
    rest->is_routeless = x->has_all_paths;
    memcpy(rest->name, t->name, strlen(t->name) + 1);
    for (size_t i = 0; i + 1 < t->n; i++) {
        struct site_tree_path *p = t->v[i];
        if (p->kind != SITE_TREE_COVER)
            continue;
        const bool is_all =
            path_pattern_text_is_all(str_of(p->text)) && !site_tree_has_conditions(p);
        if (is_all && !turns_away(p))
            vec_push(&rest->above, p);
        p->is_routeless |= is_all || turns_away(p);
    }
    site_chain_build(t, rest);
    vec_push(&rest->terms, rest);
    if (!site_mapping_build(rest, 0))
        rest->mapping = json_object();
}

bool site_paths_read(struct site_tree *t, struct site_block *site, json_t *value)
{
    struct reading x = {t, .reader = {t->out, site_block_find(site, "namespace"), t->name}};
    x.has_direct = site_direct_read(&x.reader, site, t->name);
    x.is_flat = site_covers_guards_of(site) == 0 && !has(site, "rewrite");
    check_block(site, t->out->r);
    site_modules_read(&x.reader, site, t->name);
    json_each_member (key, member, value) {
        if (site_block_is_path(key))
            add_path(&x, key, member);
    }
    const size_t written = t->n;
    if (!x.is_flat)
        site_tree_link(t);
    site_covers_add(t);
    if (t->n > written)
        site_tree_link(t);
    site_parts_add(t);
    add_own_path(&x);
    site_overlap_share_methods(t);
    for (size_t i = 0; i < written; i++)
        check_secrets(t->v[i], &t->v[i]->block, t->out->r);
    check_secrets(t->v[t->n - 1], site, t->out->r);
    return x.has_direct;
}
