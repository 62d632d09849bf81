#include "config/file/sites/site_inherit.h"

#include "config/file/sites/site_chain.h"
#include "config/file/sites/site_covers.h"
#include "config/file/sites/site_headers.h"
#include "config/file/sites/site_short.h"
#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/model/policies/policies_sum.h"
#include "config/model/policies/restrictions.h"
#include "core/codec/json/json_access.h"

static const struct site_block *block_at(const struct site_inherit_route *r, size_t level)
{
    return r->path->levels.v[level].block;
}

static bool takes_all(const struct site_tree_path *p, size_t level)
{
    return (p->levels.v[level].takes & SITE_TREE_OTHERS) != 0;
}

static void remove_member(json_t *object, const char *name)
{
    if (site_output_member(object, name, &name) != NULL)
        (void)json_object_del(object, name);
}

/* A cover extends a guard, but not the false before it. */
static bool ends_at(const struct site_tree_path *p, size_t level, const char *name)
{
    const struct site_block_setting *s = site_chain_at(p, level, name);
    return s != NULL && s->ends && takes_all(p, level);
}

/* --- modules --- */

static bool ends_modules(const struct site_tree_path *p, size_t level)
{
    return ends_at(p, level, "module") || ends_at(p, level, "modules");
}

/* Returns the first level whose modules count. */
static size_t first_modules(const struct site_tree_path *p)
{
    size_t level = p->levels.n - 1;
    while (level > 0 && !ends_modules(p, level))
        level--;
    return level;
}

/* The short form is a target, so another target replaces it. */
static const struct site_block_setting *module_at(const struct site_tree_path *p, size_t level)
{
    const struct site_block_setting *s = site_chain_at(p, level, "module");
    const bool is_over =
        s != NULL && s->is_short && site_chain_last(p, site_block_replaces_target) > level;
    return s != NULL && !is_over && site_block_has_module(p->levels.v[level].block) ? s : NULL;
}

size_t site_inherit_target(const struct site_tree_path *p)
{
    const size_t destination = site_chain_last(p, site_block_has_destination);
    const size_t first = first_modules(p);
    for (size_t level = p->levels.n - 1; level > destination && level >= first; level--) {
        if (module_at(p, level) != NULL)
            return level;
    }
    return destination;
}

static const json_t *module_of(const json_t *entry)
{
    return json_is_object(entry) ? json_object_get(entry, "name") : entry;
}

size_t site_inherit_find_module(const json_t *list, const json_t *entry)
{
    size_t i = 0;
    while (i < json_array_size(list) &&
           json_equal(module_of(json_array_get(list, i)), module_of(entry)) == 0)
        i++;
    return i;
}

/* A module that is listed again keeps its position, and gets the nearer options. s may be NULL. */
static void add_modules(const struct site_inherit_route *r, const struct site_block_setting *s,
                        const char *field, json_t *list)
{
    const size_t inherited = json_array_size(list);
    if (s == NULL)
        return;
    if (!json_is_array(s->value) && !json_is_false(s->value)) {
        report_value(r->entry->out->r, s->place, "expected a list of module names, got %s",
                     scalar_type_name(s->value));
    }
    json_each (entry, s->value) {
        size_t at = site_inherit_find_module(list, entry);
        at = at < inherited || str_eq(s->name, STR("guard")) ? at : json_array_size(list);
        site_output_origin(r->entry, s->place, "%s[%zu]", field, at);
        if (at == json_array_size(list))
            json_push_shared(list, entry);
        else if (json_is_object(entry))
            (void)json_array_set(list, at, entry);
    }
}

/* Options for a module that the path has ended would be an error. */
static void set_module_options(const struct site_inherit_route *r, size_t first)
{
    json_t *all = json_object();
    for (size_t level = first; level < r->path->levels.n; level++) {
        const struct site_block_setting *s = site_chain_at(r->path, level, "moduleOptions");
        if (s == NULL)
            continue;
        remove_member(r->entry->fields, "moduleOptions");
        site_output_copy(r->entry, s);
        if (json_object_update(all, s->value) == 0)
            json_put_shared(r->entry->fields, s->key, all);
    }
    json_decref(all);
}

/* Returns the level of the target that replaces the last upstream, or 0 if there is none. */
static size_t upstream_end(const struct site_inherit_route *r)
{
    size_t end = 0;
    bool is_beside = false;
    for (size_t level = 0; level <= r->target; level++) {
        const struct site_block *b = r->path->levels.v[level].block;
        const bool forwards = site_block_has_upstream(b) || site_block_names_service(b);
        if (!forwards && !site_block_has_target(b))
            continue;
        end = forwards ? 0 : is_beside ? level : end;
        is_beside = forwards;
    }
    return end;
}

/* Returns the route's modules. *beside gets the number of those beside an upstream that it lacks. */
static json_t *list_modules(const struct site_inherit_route *r, size_t *beside)
{
    const struct site_block_setting *target = NULL;
    const size_t first = first_modules(r->path);
    const size_t end = upstream_end(r);
    json_t *list = json_array();
    for (size_t level = first; level < r->path->levels.n; level++) {
        const struct site_block_setting *s = module_at(r->path, level);
        add_modules(r, site_chain_at(r->path, level, "modules"), "modules", list);
        if (s != NULL && s->is_short)
            target = s;
        else
            add_modules(r, s, "modules", list);
        if (level < end)
            *beside = json_array_size(list);
    }
    add_modules(r, target, "modules", list);
    return list;
}

size_t site_inherit_modules(const struct site_inherit_route *r)
{
    size_t beside = 0;
    json_t *list = list_modules(r, &beside);
    if (json_array_size(list) > 0)
        json_put_shared(r->entry->fields, "modules", list);
    json_decref(list);
    set_module_options(r, first_modules(r->path));
    return beside;
}

/* --- policies --- */

static bool is_provider(const struct site_block *b)
{
    return site_block_responds_by(b, "llm");
}

/* Returns true if a setting that belongs to an upstream is meant for that of the route. Behind a
 * module, the fallback route has such settings. */
static bool shares_upstream(const struct site_inherit_route *r, size_t level,
                            const struct site_block_setting *s)
{
    const struct site_block *site = block_at(r, 0);
    if (level == 0 && s->is_listed && !site_block_has_upstream(site) &&
        !site_block_names_service(site) && !is_provider(site))
        return true;
    const size_t provider = site_chain_last(r->path, is_provider);
    if (provider > r->target)
        return level >= provider;
    return r->target > 0 && !site_block_has_destination(block_at(r, r->target))
               ? level == r->target
               : level >= r->target;
}

static bool reaches_path(const struct site_inherit_route *r, size_t level,
                         const struct site_block_setting *s)
{
    if (str_eq(s->name, STR("upstreamModifier")) || str_eq(s->name, STR("split")))
        return json_is_false(s->value) || shares_upstream(r, level, s);
    return site_chain_keeps_response(r->path, level, s->name.p, r->ignores_modules);
}

/* Neither a canary nor a service that a module chooses gets the secret headers. */
static void bind_secrets(const struct site_inherit_route *r, json_t *headers)
{
    json_t *service = site_output_member(r->entry->fields, "service", NULL);
    const json_t *secrets = policies_value_at(headers, "request.secrets");
    const size_t provider = site_chain_last(r->path, is_provider);
    const bool is_llm = provider >= r->target && is_provider(block_at(r, provider));
    for (size_t i = 0; service != NULL && !is_llm && i < json_array_size(secrets); i++) {
        if (json_object_get(json_array_get(secrets, i), "services") == NULL)
            json_put(json_array_get(secrets, i), "services", json_pack("[O]", service));
    }
}

static json_t *canonical_copy(const struct site_block_setting *s, json_t *section)
{
    json_t *expanded = site_short_expand(policies_find("", s->name), section);
    json_t *copy = json_deep_copy(expanded);
    json_decref(expanded);
    return copy;
}

static json_t *add_headers(const struct site_inherit_route *r, size_t level,
                           const struct site_block_setting *s, json_t *before)
{
    const bool with_secrets = shares_upstream(r, level, s);
    if (s->is_listed && before == NULL && with_secrets)
        return json_incref(s->value);
    json_t *all = before != NULL ? canonical_copy(s, before) : json_object();
    json_t *added = s->is_listed ? canonical_copy(s, s->value) : json_deep_copy(s->value);
    if (!s->is_listed) {
        bind_secrets(r, added);
        site_headers_origins(r->entry, s);
    }
    policies_sum_headers(all, added, with_secrets);
    json_decref(added);
    return all;
}

/* The site stands for all paths, so its rules count more than those that "/" extends to them. */
static json_t *add_access(const struct site_tree_level *l, const struct site_block_setting *s,
                          json_t *before)
{
    const bool is_root =
        l->path->kind == SITE_TREE_COVER && strcmp(l->path->origin->text, "/") == 0;
    json_t *wider = canonical_copy(s, is_root ? s->value : before);
    json_t *own = canonical_copy(s, is_root ? before : s->value);
    json_t *all = policies_sum_access(wider, own);
    json_decref(wider);
    json_decref(own);
    return all;
}

/* Returns the tag by which a policy replaces those above it as a whole, or NULL. */
static const char *replacing_tag(struct str name)
{
    return str_eq(name, STR("headers"))  ? POLICIES_SUM_OWN_HEADERS
           : str_eq(name, STR("access")) ? POLICIES_SUM_OWN_ACCESS
           : str_eq(name, STR("auth"))   ? "accept:groups_replaced"
                                         : NULL;
}

static bool starts_over(const struct site_tree_path *p, size_t level,
                        const struct site_block_setting *s)
{
    const char *tag = replacing_tag(s->name);
    return tag != NULL && (json_is_false(s->value) || ends_at(p, level, s->name.p) ||
                           site_block_has_tag(p->levels.v[level].block, tag));
}

/* Returns the policy as a new reference. */
static json_t *policy_at(const struct site_inherit_route *r, size_t level,
                         const struct site_block_setting *s, json_t *before)
{
    before = json_is_object(before) && !starts_over(r->path, level, s) ? before : NULL;
    if (json_is_object(s->value) && str_eq(s->name, STR("headers")))
        return add_headers(r, level, s, before);
    if (json_is_object(s->value) && str_eq(s->name, STR("access")) && before != NULL)
        return add_access(&r->path->levels.v[level], s, before);
    return json_incref(s->value);
}

static bool is_taken(const struct site_block *b, const char *key)
{
    for (size_t i = 0; i < b->n; i++) {
        if (b->v[i].is_listed && strcmp(b->v[i].key, key) == 0)
            return true;
    }
    return false;
}

/* The route rejects the members of "policies" that are none. */
static void add_unknown(const struct site_inherit_route *r, size_t level, json_t *policies)
{
    const struct site_block_setting *given = site_chain_at(r->path, level, "policies");
    if (given == NULL)
        return;
    json_each_member (key, value, given->value) {
        if (is_taken(block_at(r, level), key))
            continue;
        json_t *place = json_sprintf("%s.%s", given->place, key);
        site_output_origin(r->entry, json_string_value(place), "policies.%s", key);
        json_put_shared(policies, key, value);
        json_decref(place);
    }
    site_output_origin(r->entry, given->place, "policies");
    json_put_shared(r->entry->fields, "policies", policies);
}

static void set_mapped(const struct site_inherit_route *r, json_t *policies, const char *name)
{
    const json_t *value = json_object_get(r->path->mapping, name);
    if (value != NULL)
        remove_member(policies, name);
    if (!json_is_object(value))
        return;
    json_put_shared(policies, name, value);
    json_put_shared(r->entry->fields, "policies", policies);
}

void site_inherit_policies(const struct site_inherit_route *r, json_t *policies)
{
    for (size_t level = 0; level < r->path->levels.n; level++) {
        const struct site_block *b = block_at(r, level);
        for (size_t i = 0; i < b->n; i++) {
            const struct site_block_setting *s = &b->v[i];
            if (s->owner != SITE_BLOCK_POLICY || !site_chain_takes(&r->path->levels.v[level], s) ||
                !reaches_path(r, level, s))
                continue;
            json_t *value = policy_at(r, level, s, site_output_member(policies, s->name.p, NULL));
            const char *key = s->is_listed ? s->key : s->name.p;
            remove_member(policies, s->name.p);
            json_put(policies, key, value);
            json_put_shared(r->entry->fields, "policies", policies);
            site_output_origin(r->entry, s->place, "policies.%s", key);
        }
        add_unknown(r, level, policies);
    }
    set_mapped(r, policies, "rewrite");
    set_mapped(r, policies, "redirect");
    if (json_object_size(policies) == 0 && site_chain_nearest(r->path, "policies") == NULL)
        (void)json_object_del(r->entry->fields, "policies");
}

/* --- fields --- */

static bool is_plain_field(const struct site_inherit_route *r, size_t level,
                           const struct site_block_setting *s)
{
    const struct site_tree_level *l = &r->path->levels.v[level];
    if (s->owner != SITE_BLOCK_ROUTE || !site_chain_takes(l, s) ||
        str_has_item(STR("methods, when, order, listeners, service, backends, stripPath, tags, "
                         "moduleOptions"),
                     s->name))
        return false;
    return level == 0 || l->path == site_chain_own(r->path) ||
           !str_has_item(STR("summary, description, parameters"), s->name);
}

/* The name of a group of fields is no C string. */
static bool is_replaced(const struct site_tree_path *p, size_t level, struct str name)
{
    while (++level < p->levels.n) {
        const struct site_block *b = p->levels.v[level].block;
        for (size_t i = 0; takes_all(p, level) && i < b->n; i++) {
            if (str_eq(b->v[i].name, name))
                return true;
        }
    }
    return false;
}

static size_t rate_source(const struct site_tree_path *p)
{
    for (size_t level = p->levels.n; level-- > 0;) {
        const struct site_block_setting *s = site_chain_at(p, level, "rateLimit");
        if (s != NULL || site_chain_at(p, level, "rateWindows") != NULL)
            return s != NULL && s->owner != SITE_BLOCK_ROUTE ? level : SITE_CHAIN_NONE;
    }
    return SITE_CHAIN_NONE;
}

/* Returns true if a field comes from a level above that one. */
static bool is_older(const struct site_tree_path *p, const char *name, size_t level)
{
    const size_t source = site_chain_source(p, name);
    return source != SITE_CHAIN_NONE && source < level;
}

/* A rate such as 100/1m replaces all fields of the rate above it, and false its options too. */
static void set_rate(const struct site_inherit_route *r)
{
    json_t *fields = r->entry->fields;
    const size_t level = rate_source(r->path);
    const struct site_block_setting *rate = site_chain_at(r->path, level, "rateLimit");
    if (rate == NULL)
        return;
    for (const struct fields_field *f = NULL; fields_next(MODEL_ROUTE, FIELDS_RATE, &f);) {
        if (is_older(r->path, f->name, level + 1))
            remove_member(fields, f->name);
    }
    for (const struct fields_field *f = NULL; fields_next(MODEL_ROUTE, FIELDS_LIMIT_OPTION, &f);) {
        const bool is_ended =
            json_is_false(rate->value)
                ? site_output_member(fields, f->also_for, NULL) == NULL
                : strcmp(f->name, "limitGroup") == 0 && site_chain_source(r->path, f->name) > 0;
        if (is_ended && is_older(r->path, f->name, level))
            remove_member(fields, f->name);
    }
    json_each_member (key, value, rate->value) {
        if (site_output_member(fields, key, NULL) == NULL)
            site_output_set(r->entry, key, json_incref(value), rate->place);
    }
}

/* "rateLimit: 0" ends the period and the burst of the limit above it, and the options that then
 * apply to nothing. */
static void end_rate(const struct site_inherit_route *r)
{
    json_t *fields = r->entry->fields;
    const json_t *limit = site_output_member(fields, "rateLimit", NULL);
    int64_t n = 0;
    if (limit == NULL || !scalar_int(limit, true, &n) || n != 0)
        return;
    const size_t level = site_chain_source(r->path, "rateLimit");
    const bool has_windows = site_output_member(fields, "rateWindows", NULL) != NULL;
    for (const struct fields_field *f = NULL; fields_next(MODEL_ROUTE, FIELDS_RATE, &f);) {
        if (strcmp(f->name, "rateWindows") != 0 && is_older(r->path, f->name, level))
            remove_member(fields, f->name);
    }
    for (const struct fields_field *f = NULL; fields_next(MODEL_ROUTE, FIELDS_LIMIT_OPTION, &f);) {
        if (!has_windows && site_output_member(fields, f->also_for, NULL) == NULL &&
            is_older(r->path, f->name, level))
            remove_member(fields, f->name);
    }
}

void site_inherit_fields(const struct site_inherit_route *r)
{
    for (size_t level = 0; level < r->path->levels.n; level++) {
        const struct site_block *b = block_at(r, level);
        for (size_t i = 0; i < b->n; i++) {
            const struct site_block_setting *s = &b->v[i];
            if (is_plain_field(r, level, s) && !is_replaced(r->path, level, s->name))
                site_output_copy(r->entry, s);
        }
    }
    set_rate(r);
    end_rate(r);
}

/* --- guards --- */

/* Returns a direct policy that keeps clients from the route, or NULL. */
static const struct site_block_setting *guarding_policy(const struct site_inherit_route *r,
                                                        size_t level)
{
    const struct site_block *b = block_at(r, level);
    for (size_t i = 0; i < b->n; i++) {
        const struct site_block_setting *s = &b->v[i];
        if (s->owner != SITE_BLOCK_POLICY || s->is_listed || !json_is_object(s->value) ||
            !site_chain_takes(&r->path->levels.v[level], s))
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
    for (size_t level = 0; level < r->path->levels.n; level++) {
        const struct site_block_setting *policy = guarding_policy(r, level);
        const struct site_block_setting *s = site_chain_at(r->path, level, "guard");
        place = policy != NULL ? policy->place : place;
        if (ends_at(r->path, level, "guard")) {
            (void)json_array_clear(modules);
            /* A route has no false for its guards, so a tag says that they end on purpose. */
            site_output_tag(r->entry->fields, RESTRICTIONS_NO_GUARD_TAG);
        }
        add_modules(r, s, "guards", modules);
        if (s != NULL && json_array_size(s->value) > 0)
            site_output_origin(r->entry, s->place, "guards");
    }
    if (json_array_size(modules) > 0)
        json_put_shared(r->entry->fields, "guards", modules);
    else if (place != NULL)
        site_output_set(r->entry, "guards", json_true(), place);
    json_decref(modules);
}

/* --- tags --- */

static bool opens_guards(struct str tag)
{
    return str_has_item(
        STR("public, " RESTRICTIONS_BYPASS_TAG ", accept:method_bypass, accept:condition_bypass"),
        tag);
}

/* A wider path accepts a risk only for itself. The site does for all paths, but a path's own guard
 * holds. Returns a new list. */
static json_t *inherited_tags(const struct site_inherit_route *r, size_t level, const json_t *tags)
{
    const struct site_tree_path *own = site_chain_own(r->path);
    const bool has_guard = own == NULL || site_covers_guards_of(&own->block) != 0;
    json_t *kept = json_array();
    json_each (tag, tags) {
        const struct str text = json_text_str(tag);
        if (level > 0 ? !opens_guards(text) && !str_starts(text, STR("accept:"))
                      : !opens_guards(text) || !has_guard)
            json_push_shared(kept, tag);
    }
    return kept;
}

static void copy_tags(const struct site_inherit_route *r)
{
    for (size_t level = r->path->levels.n; level-- > 0;) {
        const struct site_block_setting *s = site_chain_at(r->path, level, "tags");
        if (s == NULL)
            continue;
        const bool is_own = level > 0 && r->path->levels.v[level].path == site_chain_own(r->path);
        json_t *tags = is_own || !json_is_array(s->value) ? json_incref(s->value)
                                                          : inherited_tags(r, level, s->value);
        const bool is_emptied = json_array_size(tags) == 0 && json_array_size(s->value) > 0;
        if (!is_emptied) {
            site_output_copy(r->entry, s);
            json_put_shared(r->entry->fields, s->key, tags);
        }
        json_decref(tags);
        if (!is_emptied)
            return;
    }
}

/* A part has a guard within the same limits as the path that it has it from. */
static void copy_limits(const struct site_inherit_route *r)
{
    for (size_t level = 1; r->path->kind == SITE_TREE_PART && level < r->path->levels.n; level++) {
        const struct site_tree_level *l = &r->path->levels.v[level];
        if (l->path->kind != SITE_TREE_WRITTEN || (l->takes & l->path->claims) == 0)
            continue;
        json_each (tag, site_block_value(l->block, "tags")) {
            if (opens_guards(json_text_str(tag)) && str_starts(json_text_str(tag), STR("accept:")))
                site_output_tag(r->entry->fields, json_string_value(tag));
        }
    }
}

void site_inherit_tags(const struct site_inherit_route *r)
{
    static const char *const names[] = {"headers", "access", "auth", NULL};
    copy_tags(r);
    copy_limits(r);
    /* The server would add the namespace's rules, and compare the route with the wider ones. */
    for (const char *const *name = names; *name != NULL; name++) {
        const struct site_block_setting *nearest = site_chain_nearest(r->path, *name);
        for (size_t i = 0;
             nearest != NULL && !json_is_false(nearest->value) && i < r->path->levels.n; i++) {
            const struct site_block_setting *s = site_chain_at(r->path, i, *name);
            if (s != NULL && starts_over(r->path, i, s))
                site_output_tag(r->entry->fields, replacing_tag(s->name));
        }
    }
}
