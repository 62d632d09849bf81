#include "config/file/sites/sites_schema.h"

#include "config/file/sites/site_block.h"
#include "config/file/sites/site_short.h"
#include "config/file/sites/site_users.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

/* A path's schema occurs twice, and is large. */
#define PATH_REF                                                                                   \
    "#/properties/sites/additionalProperties/anyOf/0/patternProperties/%5E%5B~1~0%5D/anyOf/0"

static json_t *of_text(const char *description)
{
    return json_pack("{s:s, s:i, s:s}", "type", "string", "minLength", 1, "description",
                     description);
}

static json_t *of_upstreams(const char *description)
{
    return json_pack("{s:[s, s], s:{s:s}, s:i, s:i, s:s}", "type", "string", "array", "items",
                     "type", "string", "minItems", 1, "minLength", 1, "description", description);
}

static json_t *of_short_form(void)
{
    return of_upstreams("an upstream (localhost:3000) or a list of them, a folder (./public), or a "
                        "module file (./app.ts)");
}

/* --- direct settings --- */

/* Takes both. */
static json_t *either(json_t *schema, json_t *other)
{
    return json_pack("{s:[o, o], s:O*}", "anyOf", schema, other, "description",
                     json_object_get(schema, "description"));
}

static json_t *one_or_more(json_t *element)
{
    return either(element, json_pack("{s:s, s:o, s:i}", "type", "array", "items",
                                     json_deep_copy(element), "minItems", 1));
}

static json_t *of_map_value(void)
{
    return json_pack("{s:[s, s, s]}", "type", "string", "integer", "boolean");
}

/* NOLINTBEGIN(misc-no-recursion): as deep as the policy table */
static json_t *of_short_field(const struct policies_field *f, json_t *schema);

static void shorten_fields(const struct policies_field *section, json_t *schema)
{
    json_t *properties = json_object_get(schema, "properties");
    for (void *it = json_object_iter(properties); it != NULL;
         it = json_object_iter_next(properties, it)) {
        const struct policies_field *f =
            policies_find(section->path, str_of(json_object_iter_key(it)));
        (void)json_object_iter_set_new(properties, it,
                                       of_short_field(f, json_incref(json_object_iter_value(it))));
    }
}

static json_t *of_short_section(const struct policies_field *section, json_t *schema)
{
    json_t *all = json_object_get(schema, "anyOf") != NULL
                      ? schema
                      : either(schema, json_pack("{s:b}", "const", 0));
    json_t *forms = json_object_get(all, "anyOf");
    json_t *map = json_array_get(forms, 0);
    shorten_fields(section, map);
    if (strcmp(section->path, "auth") == 0)
        site_users_describe(json_object_get(map, "properties"));
    if (json_array_size(json_object_get(map, "required")) == 0)
        json_push(forms, json_pack("{s:s}", "type", "boolean"));
    for (const struct policies_field *f = NULL; (f = site_short_main(section, f)) != NULL;) {
        const json_t *field =
            json_object_get(json_object_get(map, "properties"), policies_name_in(section->path, f));
        if (f->type == POLICIES_MAP || f->type == POLICIES_SECTION)
            json_put(map, "additionalProperties", of_map_value());
        else
            json_push(forms, json_deep_copy(field));
    }
    return all;
}

/* Takes the schema of the long form, and adds what site_short_expand() accepts. */
static json_t *of_short_field(const struct policies_field *f, json_t *schema)
{
    json_t *element = json_object_get(schema, "items");
    if (f->type == POLICIES_SECTION)
        return of_short_section(f, schema);
    if (f->type == POLICIES_MAP)
        json_put(schema, "additionalProperties", of_map_value());
    if (f->type == POLICIES_LIST)
        shorten_fields(f, element);
    return f->type == POLICIES_STRINGS || f->type == POLICIES_LIST
               ? either(schema, json_deep_copy(element))
               : schema;
}
/* NOLINTEND(misc-no-recursion) */

/* Takes the schema of a module. */
static json_t *of_module_fields(json_t *module)
{
    static const char *const others[] = {"namespace", "payload", "payloadRaw", "versionOf",
                                         "canaryOf"};
    json_t *properties = json_copy(json_object_get(module, "properties"));
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        (void)json_object_del(properties, others[i]);
    json_put(properties, "options", json_pack("{s:s}", "type", "object"));
    json_decref(module);
    return json_pack("{s:s, s:o, s:b, s:i}", "type", "object", "properties", properties,
                     "additionalProperties", 0, "minProperties", 1);
}

/* A setting that adds up also takes [false, VALUE]. Takes its schema. */
static json_t *or_replacing(json_t *schema)
{
    return either(schema, json_pack("{s:s, s:{s:b}}", "type", "array", "contains", "const", 0));
}

json_t *sites_schema_direct(json_t *module)
{
    json_t *fields = of_module_fields(module);
    json_t *shared = policies_schema_for_editors();
    json_t *all = json_deep_copy(shared);
    json_t *properties = json_object_get(all, "properties");
    json_t *guard =
        either(of_text("a module that admits or rejects each request: its file or its name"),
               json_deep_copy(fields));
    json_t *rate =
        json_pack("{s:s, s:s, s:s}", "type", "string", "pattern", "/|\\$\\{", "description",
                  "a rate such as 100/1m, which all paths below it share");
    json_decref(shared);
    shorten_fields(&(struct policies_field){.path = ""}, all);
    json_t *modules =
        one_or_more(either(of_text("source file of a module, relative to this file"), fields));
    json_put(properties, "module", or_replacing(either(modules, json_pack("{s:b}", "const", 0))));
    json_put(properties, "guard",
             or_replacing(either(one_or_more(guard), json_pack("{s:b}", "const", 0))));
    for (const char *const *name = (const char *[]){"access", "headers", NULL}; *name != NULL;
         name++)
        json_put(properties, *name, or_replacing(json_incref(json_object_get(properties, *name))));
    json_put(properties, "rateLimit",
             either(either(one_or_more(rate), json_pack("{s:b}", "const", 0)),
                    json_pack("{s:s}", "$ref", "#/definitions/route/properties/rateLimit")));
    json_put(
        properties, "redirectHttps",
        either(json_pack("{s:[i, i, i], s:s}", "enum", 301, 307, 308, "description",
                         "redirect plain HTTP requests to HTTPS with this status; true is 307"),
               json_pack("{s:s}", "$ref", "#/definitions/route/properties/redirectHttps")));
    return all;
}

/* --- blocks --- */

static json_t *of_field(const char *key, json_t *field)
{
    if (!site_block_takes_list(str_of(key)))
        return json_incref(field);
    json_t *both = either(json_incref(field), json_pack("{s:[s, s]}", "type", "string", "integer"));
    if (strcmp(key, "modules") == 0)
        both = or_replacing(either(both, json_pack("{s:b}", "const", 0)));
    json_put_shared(both, "doNotSuggest", json_object_get(field, "doNotSuggest"));
    return both;
}

/* kinds is in the order of precedence. */
static json_t *of_block(json_t *const *kinds, size_t n, bool is_site)
{
    json_t *properties =
        json_pack("{s:o, s:o}", "upstream", of_upstreams("HOST:PORT or a URL, or a list of them"),
                  "folder", of_text("directory of static files, relative to this file"));
    for (size_t i = 0; i < n; i++) {
        json_each_member (key, field, json_object_get(kinds[i], "properties")) {
            if (json_object_get(properties, key) == NULL &&
                site_block_owner_of(str_of(key), is_site, NULL) != SITE_BLOCK_UNKNOWN)
                json_put(properties, key, of_field(key, field));
        }
    }
    return json_pack("{s:s, s:o, s:b}", "type", "object", "properties", properties,
                     "additionalProperties", 0);
}

json_t *sites_schema_create(json_t *direct, json_t *route, json_t *service, json_t *domain)
{
    json_t *const kinds[] = {direct, route, service, domain};
    json_t *site = of_block(kinds, ARRAY_LEN(kinds), true);
    json_t *path = json_pack("{s:[o, o, {s:s, s:{s:s}, s:i}]}", "anyOf",
                             of_block(kinds, ARRAY_LEN(kinds), false), of_short_form(), "type",
                             "array", "items", "$ref", PATH_REF, "minItems", 1);
    json_put(site, "patternProperties", json_pack("{s:o}", "^[/~]", path));
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        json_decref(kinds[i]);
    return json_pack("{s:[s, s], s:s, s:{s:[o, o]}}", "type", "object", "null", "description",
                     "sites by host: the short form of domains, routes, services and modules",
                     "additionalProperties", "anyOf", site, of_short_form());
}
