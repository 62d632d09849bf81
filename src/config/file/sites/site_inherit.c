#include "config/file/sites/site_inherit.h"

#include "config/file/sites/site_headers.h"
#include "config/file/sites/site_short.h"
#include "config/model/fields/fields.h"
#include "config/routing/path_pattern.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

static const struct site_block *block_at(const struct site_inherit_route *r, size_t level)
{
    return site_tree_level(r->tree, r->path, level);
}

const struct site_block *site_inherit_source(const struct site_tree *t,
                                             const struct site_tree_path *p, size_t levels,
                                             const char *name)
{
    while (levels > 0) {
        const struct site_block *b = site_tree_level(t, p, --levels);
        const struct site_block_setting *s = site_block_find(b, name);
        if (s != NULL && s->owner != SITE_BLOCK_ROUTE) /* not a numeric rateLimit */
            return b;
    }
    return NULL;
}

static void remove_member(json_t *object, const char *name)
{
    if (site_output_member(object, name, &name) != NULL)
        (void)json_object_del(object, name);
}

/* --- policies --- */

/* A response with exceptions filters clients. static without a root configures a folder, and mcp
 * without tools an upstream. */
static const struct {
    const char *name;
    const char *with;
    const char *without;
} RESPONDERS[] = {
    {.name = "redirect"}, {"respond", .without = "unless"}, {"static", .with = "root"},
    {.name = "llm"},      {"mcp", .with = "tools"},
};

bool site_inherit_responds_by(const struct site_block *b, const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(RESPONDERS); i++) {
        json_t *section = site_block_policy(b, RESPONDERS[i].name);
        if (json_is_object(section) && (name == NULL || strcmp(name, RESPONDERS[i].name) == 0) &&
            (RESPONDERS[i].with == NULL ||
             site_output_member(section, RESPONDERS[i].with, NULL) != NULL) &&
            site_output_member(section, RESPONDERS[i].without, NULL) == NULL)
            return true;
    }
    return false;
}

bool site_inherit_has_responder(const struct site_block *b)
{
    return site_block_has_target(b) || site_inherit_responds_by(b, NULL);
}

static const struct site_block *target_of(const struct site_inherit_route *r,
                                          const struct site_block *b)
{
    return site_block_has_target(b) || site_inherit_responds_by(b, "llm") ? b : r->tree->site;
}

static bool shares_upstream(const struct site_inherit_route *r, size_t level)
{
    return target_of(r, block_at(r, level)) == target_of(r, &r->path->block);
}

/* Returns true if both levels are entries of one path's list. */
static bool are_alternatives(const struct site_inherit_route *r, size_t outer, size_t inner)
{
    const struct site_tree_list *above = &r->path->above;
    const struct site_tree_path *path = inner <= above->n ? above->v[inner - 1] : r->path;
    return outer > 0 && strcmp(above->v[outer - 1]->text, path->text) == 0;
}

static bool reaches_path(const struct site_inherit_route *r, size_t level,
                         const struct site_block_setting *s)
{
    const size_t levels = site_tree_levels(r->path);
    if (str_eq(s->name, STR("rewrite")) && !json_is_false(s->value)) {
        return strcmp(r->path->text, level == 0           ? PATH_PATTERN_ALL
                                     : level + 1 < levels ? r->path->above.v[level - 1]->text
                                                          : r->path->text) == 0;
    }
    if (str_eq(s->name, STR("upstreamModifier")) || str_eq(s->name, STR("split")))
        return json_is_false(s->value) || shares_upstream(r, level);
    const bool is_fixed = str_eq(s->name, STR("respond")) || str_eq(s->name, STR("redirect"));
    for (size_t i = level + 1;
         i < levels && site_inherit_responds_by(block_at(r, level), s->name.p); i++) {
        if (site_inherit_has_responder(block_at(r, i)) ||
            (is_fixed && are_alternatives(r, level, i)))
            return false;
    }
    return true;
}

/* Neither a canary nor a service that a module chooses gets the secret headers. */
static json_t *bind_secrets(const struct site_inherit_route *r, const json_t *given)
{
    json_t *headers = json_deep_copy(given);
    json_t *service = site_output_member(r->entry->fields, "service", NULL);
    const json_t *secrets = policies_value_at(headers, "request.secrets");
    const bool is_llm = site_inherit_responds_by(target_of(r, &r->path->block), "llm");
    for (size_t i = 0; service != NULL && !is_llm && i < json_array_size(secrets); i++) {
        if (json_object_get(json_array_get(secrets, i), "services") == NULL)
            json_put(json_array_get(secrets, i), "services", json_pack("[O]", service));
    }
    return headers;
}

static json_t *add_headers(const struct site_inherit_route *r, size_t level,
                           const struct site_block_setting *s, json_t *before)
{
    json_t *all = json_object();
    json_t *base =
        json_is_object(before) ? site_short_expand(policies_find("", s->name), before) : NULL;
    json_t *added = bind_secrets(r, s->value);
    site_headers_add(all, base, true);
    site_headers_add(all, added, shares_upstream(r, level));
    site_headers_origins(r->entry, s);
    json_decref(base);
    json_decref(added);
    return all;
}

void site_inherit_policies(const struct site_inherit_route *r, json_t *policies)
{
    for (size_t level = 0; level < site_tree_levels(r->path); level++) {
        const struct site_block *b = block_at(r, level);
        for (size_t i = 0; i < b->n; i++) {
            const struct site_block_setting *s = &b->v[i];
            if (s->owner != SITE_BLOCK_POLICY || !reaches_path(r, level, s))
                continue;
            json_t *value =
                str_eq(s->name, STR("headers")) && json_is_object(s->value)
                    ? add_headers(r, level, s, site_output_member(policies, s->name.p, NULL))
                    : json_incref(s->value);
            remove_member(policies, s->name.p);
            json_put(policies, s->name.p, value);
            json_put_shared(r->entry->fields, "policies", policies);
            site_output_origin(r->entry, s->place, "policies.%s", s->name.p);
        }
    }
}

/* --- rates --- */

static void set_companions(const struct site_inherit_route *r, const struct site_block *source,
                           bool has_rate)
{
    json_t *fields = r->entry->fields;
    for (const struct fields_field *f = NULL; fields_next(MODEL_ROUTE, FIELDS_LIMIT_OPTION, &f);) {
        const struct site_block_setting *s = site_block_find(source, f->name);
        if (site_block_find(&r->path->block, f->name) != NULL)
            continue;
        if (has_rate ? s != NULL : site_output_member(fields, f->also_for, NULL) == NULL)
            remove_member(fields, f->name);
        if (has_rate && s != NULL)
            site_output_copy(r->entry, s);
    }
}

void site_inherit_rate(const struct site_inherit_route *r)
{
    const struct site_block *own = &r->path->block;
    const struct site_block *source =
        site_inherit_source(r->tree, r->path, site_tree_levels(r->path), "rateLimit");
    if (source == NULL || (source != own && (site_block_find(own, "rateLimit") != NULL ||
                                             site_block_find(own, "rateWindows") != NULL)))
        return;
    const struct site_block_setting *rate = site_block_find(source, "rateLimit");
    for (const struct fields_field *f = NULL; fields_next(MODEL_ROUTE, FIELDS_RATE, &f);) {
        if (site_block_find(own, f->name) == NULL)
            remove_member(r->entry->fields, f->name);
    }
    set_companions(r, source, json_is_object(rate->value));
    json_each_member (key, value, rate->value) {
        if (site_output_member(r->entry->fields, key, NULL) == NULL)
            site_output_set(r->entry, key, json_incref(value), rate->place);
    }
}

/* --- guards --- */

static const json_t *module_of(const json_t *entry)
{
    return json_is_object(entry) ? json_object_get(entry, "name") : entry;
}

size_t site_inherit_find_guard(const json_t *guards, const json_t *entry)
{
    size_t i = 0;
    while (i < json_array_size(guards) &&
           json_equal(module_of(json_array_get(guards, i)), module_of(entry)) == 0)
        i++;
    return i;
}

/* Returns a direct policy that keeps clients from the route, or NULL. */
static const struct site_block_setting *guarding_policy(const struct site_inherit_route *r,
                                                        const struct site_block *b)
{
    for (size_t i = 0; i < b->n; i++) {
        const struct site_block_setting *s = &b->v[i];
        if (s->owner != SITE_BLOCK_POLICY || !json_is_object(s->value))
            continue;
        json_t *section =
            site_output_member(json_object_get(r->entry->fields, "policies"), s->name.p, NULL);
        const enum policies_guard guard = policies_find("", s->name)->guard;
        const bool blocks =
            str_eq(s->name, STR("respond")) && json_get_int(section, "status") / 100 == 4;
        if (json_is_object(section) &&
            (blocks || guard == POLICIES_FILTERS || guard == POLICIES_AUTHENTICATES))
            return s;
    }
    return NULL;
}

void site_inherit_guards(const struct site_inherit_route *r)
{
    json_t *modules = json_array();
    const char *place = NULL;
    for (size_t level = 0; level < site_tree_levels(r->path); level++) {
        const struct site_block_setting *policy = guarding_policy(r, block_at(r, level));
        const struct site_block_setting *s = site_block_find(block_at(r, level), "guard");
        place = policy != NULL ? policy->place : place;
        if (s != NULL && json_is_false(s->value)) {
            (void)json_array_clear(modules);
            /* A route has no false for its guards, so a tag says that they end on purpose. */
            site_output_tag(r->entry->fields, "accept:path_bypass");
        }
        for (size_t i = 0; s != NULL && i < json_array_size(s->value); i++) {
            json_t *entry = json_array_get(s->value, i);
            const size_t at = site_inherit_find_guard(modules, entry);
            site_output_origin(r->entry, s->place, "guards[%zu]", at);
            site_output_origin(r->entry, s->place, "guards");
            if (at == json_array_size(modules))
                json_push_shared(modules, entry);
            else if (json_is_object(entry))
                (void)json_array_set(modules, at, entry);
        }
    }
    if (json_array_size(modules) > 0)
        json_put_shared(r->entry->fields, "guards", modules);
    else if (place != NULL)
        site_output_set(r->entry, "guards", json_true(), place);
    json_decref(modules);
}
