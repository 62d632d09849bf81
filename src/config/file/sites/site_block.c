#include "config/file/sites/site_block.h"

#include <stdlib.h>

#include "config/file/sites/site_hints.h"
#include "config/file/sites/site_shapes.h"
#include "config/file/wrangler_file.h"
#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/model/policies/policies.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

static const char *const OWN_KEYS[] = {"upstream",  "folder",  "module",   "name",
                                       "namespace", "modules", "policies", "guard"};

/* Fields that the expansion sets. */
static const struct {
    const char *name;
    const char *instead;
} GENERATED[] = {
    {"urls", "use upstream"},
    {"guards", "write guard: ./FILE.ts"},
    {"paths", "write each path pattern as a key of the site, such as /api/**"},
    {"hosts", "the key of the site is its host"},
    {"patterns", "the key of the site is its host"},
};

static const struct {
    enum model_kind kind;
    enum site_block_owner owner;
} KINDS[] = {
    {MODEL_ROUTE, SITE_BLOCK_ROUTE},
    {MODEL_SERVICE, SITE_BLOCK_SERVICE},
    {MODEL_DOMAIN, SITE_BLOCK_DOMAIN},
};

static const char *generated_hint(struct str key)
{
    for (size_t i = 0; i < ARRAY_LEN(GENERATED); i++) {
        if (fields_is_spelling(GENERATED[i].name, key))
            return GENERATED[i].instead;
    }
    return NULL;
}

/* Returns the name of the field or group that key spells, or an empty string. */
static struct str field_name(enum model_kind kind, struct str key)
{
    const struct fields_table table = fields_of(kind);
    const struct fields_field *f = fields_find(kind, key, MODEL_FROM_CONFIG);
    if (f != NULL)
        return (f->flags & FIELDS_SERVER_SET) == 0 ? str_of(f->name) : STR("");
    for (size_t i = 0; i < table.n; i++) {
        const struct str name = str_of(table.v[i].name);
        const struct str group = str_slice(name, 0, str_index(name, '.', 0));
        if (str_eq_nocase(key, group) && group.len < name.len)
            return group;
    }
    return STR("");
}

enum site_block_owner site_block_owner_of(struct str key, bool is_site, struct str *name)
{
    enum site_block_owner owner = SITE_BLOCK_UNKNOWN;
    struct str found = {0};
    for (size_t i = 0; i < ARRAY_LEN(OWN_KEYS) && found.len == 0; i++) {
        owner = SITE_BLOCK_OWN;
        found = fields_is_spelling(OWN_KEYS[i], key) ? str_of(OWN_KEYS[i]) : found;
    }
    for (size_t i = 0; i < ARRAY_LEN(KINDS) && found.len == 0; i++) {
        owner = KINDS[i].owner;
        found = field_name(KINDS[i].kind, key);
    }
    const struct policies_field *policy = found.len == 0 ? policies_find("", key) : NULL;
    if (policy != NULL) {
        owner = SITE_BLOCK_POLICY;
        found = str_of(policy->path);
    }
    const bool needs_site = owner == SITE_BLOCK_DOMAIN || str_eq(found, STR("namespace"));
    if (found.len == 0 || generated_hint(key) != NULL || (needs_site && !is_site))
        return SITE_BLOCK_UNKNOWN;
    if (name != NULL)
        *name = found;
    return owner;
}

bool site_block_is_path(const char *key)
{
    return key[0] == '/' || key[0] == '~';
}

static const struct site_block_setting *find(const struct site_block *b, struct str name)
{
    for (size_t i = 0; i < b->n; i++) {
        if (str_eq(b->v[i].name, name))
            return &b->v[i];
    }
    return NULL;
}

bool site_block_takes_list(struct str key)
{
    for (size_t i = 0; i < ARRAY_LEN(KINDS); i++) {
        const struct fields_field *f = fields_find(KINDS[i].kind, key, MODEL_FROM_CONFIG);
        if (f != NULL)
            return f->type == FIELDS_STRINGS || f->type == FIELDS_INTS;
    }
    return false;
}

/* Takes the false from the settings that add up. */
static void read_end(struct site_block *b, struct site_block_setting *s)
{
    const bool is_modules = str_has_item(STR("module, modules"), s->name);
    if (!is_modules && !str_has_item(STR("guard, headers, access"), s->name))
        return;
    s->ends = json_is_false(s->value) || json_is_false(json_array_get(s->value, 0));
    if (!s->ends)
        return;
    json_t *rest = json_array();
    (void)json_array_extend(rest, s->value);
    (void)json_array_remove(rest, 0);
    site_block_replace(b, s, rest);
    if (!is_modules && json_array_size(rest) == 0)
        s->value = json_false();
    else if (s->owner == SITE_BLOCK_POLICY && json_array_size(rest) == 1)
        s->value = json_array_get(rest, 0);
}

/* What names no policy, or one for the second time, is left to the route, which rejects it. */
static void add_listed(struct site_block *b, struct report *r)
{
    const struct site_block_setting *given = find(b, STR("policies"));
    if (given == NULL)
        return;
    const char *base = given->place;
    json_each_member (key, value, given->value) {
        const struct policies_field *f = policies_find("", str_of(key));
        const struct site_block_setting *before = f != NULL ? find(b, str_of(f->path)) : NULL;
        if (before != NULL && !before->is_listed)
            report_problem(r, before->place, "is given twice, also below policies: keep this one");
        if (f == NULL || before != NULL || json_is_null(value))
            continue;
        json_t *place = json_sprintf("%s.%s", base, key);
        struct site_block_setting s = {
            SITE_BLOCK_POLICY, str_of(f->path), key, value, mem_strdup(json_string_value(place)),
            .is_listed = true};
        read_end(b, &s);
        vec_push(b, s);
        json_decref(place);
    }
}

static void add_key(struct site_block *b, const char *key, json_t *value, bool is_site,
                    struct report *r)
{
    struct site_block_setting s = {.key = key, .value = value};
    json_t *joined = json_sprintf("%s.%s", b->place, key);
    const char *place = json_string_value(joined);
    s.owner = site_block_owner_of(str_of(key), is_site, &s.name);
    const struct site_block_setting *before = find(b, s.name);
    if (s.owner == SITE_BLOCK_UNKNOWN) {
        site_hints_report_unknown(key, generated_hint(str_of(key)), place, r);
    } else if (before != NULL) {
        report_problem(r, place, "is given twice, also as %s", before->key);
    } else if (json_is_null(value)) {
        report_value(r, place, "has no value: give one, or remove the key");
    } else {
        s.place = mem_strdup(place);
        if ((json_is_string(value) || json_is_integer(value)) && site_block_takes_list(s.name))
            site_block_replace(b, &s, json_pack("[O]", value));
        read_end(b, &s);
        vec_push(b, s);
    }
    json_decref(joined);
}

bool site_block_is_module_file(struct str text)
{
    static const char *const extensions[] = {".ts", ".mts", ".js", ".mjs"};
    for (size_t i = 0; i < ARRAY_LEN(extensions); i++) {
        if (str_ends_nocase(text, str_of(extensions[i])))
            return true;
    }
    return wrangler_file_matches(text);
}

/* Returns the key that a bare value stands for. */
static const char *short_key(const json_t *value)
{
    const struct str text = json_text_str(value);
    if (str_contains(text, STR("://")) || str_starts_nocase(text, STR("unix:")))
        return "upstream";
    if (site_block_is_module_file(text))
        return "module";
    return str_starts(text, STR(".")) || str_starts(text, STR("/")) ? "folder" : "upstream";
}

void site_block_read(struct site_block *b, json_t *value, const char *place, bool is_site,
                     struct report *r)
{
    const char *key = NULL;
    json_t *member = NULL;
    *b = (struct site_block){.place = mem_strdup(place)};
    if (site_shapes_report_value(value, place, r))
        return;
    if (json_is_string(value) || json_is_array(value)) {
        key = short_key(value);
        const struct site_block_setting s = {SITE_BLOCK_OWN, str_of(key),       key,
                                             value,          mem_strdup(place), .is_short = true};
        vec_push(b, s);
    } else if (!json_is_object(value)) {
        report_value(r, place,
                     "expected an upstream (localhost:3000), a folder (./public), a module "
                     "(./app.ts) or a map, got %s",
                     scalar_type_name(value));
    }
    json_object_foreach(value, key, member)
    {
        if (!is_site || !site_block_is_path(key))
            add_key(b, key, member, is_site, r);
    }
    add_listed(b, r);
}

void site_block_finish(struct site_block *b)
{
    for (size_t i = 0; i < b->n; i++)
        free(b->v[i].place);
    vec_finish(b);
    free(b->place);
    json_decref(b->owned);
}

const struct site_block_setting *site_block_find(const struct site_block *b, const char *name)
{
    return find(b, str_of(name));
}

const struct site_block_setting *site_block_first(const struct site_block *b,
                                                  enum site_block_owner owner)
{
    for (size_t i = 0; i < b->n; i++) {
        if (b->v[i].owner == owner)
            return &b->v[i];
    }
    return NULL;
}

void site_block_replace(struct site_block *b, struct site_block_setting *s, json_t *value)
{
    if (b->owned == NULL)
        b->owned = json_array();
    json_push(b->owned, value);
    s->value = value;
}

json_t *site_block_value(const struct site_block *b, const char *name)
{
    const struct site_block_setting *s = site_block_find(b, name);
    return s != NULL ? s->value : NULL;
}

bool site_block_has_upstream(const struct site_block *b)
{
    return find(b, STR("upstream")) != NULL || find(b, STR("discover")) != NULL;
}

bool site_block_names_service(const struct site_block *b)
{
    return find(b, STR("service")) != NULL || find(b, STR("backends")) != NULL;
}

bool site_block_has_destination(const struct site_block *b)
{
    return site_block_has_upstream(b) || site_block_names_service(b) ||
           find(b, STR("folder")) != NULL || site_block_responds_by(b, "mcp");
}

bool site_block_has_module(const struct site_block *b)
{
    const struct site_block_setting *s = find(b, STR("module"));
    return s != NULL && (!s->ends || json_array_size(s->value) > 0);
}

bool site_block_has_target(const struct site_block *b)
{
    return site_block_has_destination(b) || site_block_has_module(b);
}

bool site_block_responds_by(const struct site_block *b, const char *name)
{
    /* A response with exceptions filters clients. static without a root configures a folder, and mcp
     * without tools an upstream. */
    static const struct {
        const char *name;
        const char *with;
        const char *without;
    } responders[] = {
        {.name = "redirect"}, {"respond", .without = "unless"}, {"static", .with = "root"},
        {.name = "llm"},      {"mcp", .with = "tools"},
    };
    for (size_t i = 0; i < ARRAY_LEN(responders); i++) {
        const json_t *section = site_block_value(b, responders[i].name);
        if (json_is_object(section) && (name == NULL || strcmp(name, responders[i].name) == 0) &&
            (responders[i].with == NULL || fields_member(section, responders[i].with) != NULL) &&
            (responders[i].without == NULL ||
             fields_member(section, responders[i].without) == NULL))
            return true;
    }
    return false;
}

bool site_block_replaces_target(const struct site_block *b)
{
    return site_block_has_destination(b) || site_block_responds_by(b, NULL) ||
           (b->n > 0 && b->v[0].is_short);
}

bool site_block_has_tag(const struct site_block *b, const char *tag)
{
    return json_has_string(site_block_value(b, "tags"), tag);
}

void site_block_add(struct site_block *b, const char *name, json_t *value)
{
    struct site_block_setting s = {.key = name, .place = mem_strdup(b->place)};
    s.owner = site_block_owner_of(str_of(name), false, &s.name);
    site_block_replace(b, &s, value);
    vec_push(b, s);
}
