/* The schema is first built for canonical values, from the key table and model_schema(). Then
 * config/file/schema/file_schema.h and config/file/schema/schema_spellings.h add what only files
 * allow. It uses only keywords that draft-07 and draft 2020-12 share. Older names are accepted but
 * not offered ("doNotSuggest" of yaml-language-server). */
#include "config/file/schema/config_schema.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "config/file/keys/keys.h"
#include "config/file/schema/file_schema.h"
#include "config/file/schema/schema_spellings.h"
#include "config/file/sites/sites_schema.h"
#include "config/model/operations/model_schema.h"
#include "core/codec/json/json_access.h"

enum { NAME_SIZE = 128 };

#define DURATION "^[-+]?([0-9.]+(ns|us|\xc2\xb5s|ms|s|m|h|d))+$"

static json_t *of_numbers(int64_t min, int64_t max)
{
    return json_pack("{s:s, s:I, s:I}", "type", "integer", "minimum", (json_int_t)min, "maximum",
                     (json_int_t)max);
}

static json_t *of_type(const char *type)
{
    return json_pack("{s:s}", "type", type);
}

static json_t *of_map(json_t *properties)
{
    return json_pack("{s:s, s:o, s:b}", "type", "object", "properties", properties,
                     "additionalProperties", 0);
}

static json_t *of_list(json_t *elements)
{
    return json_pack("{s:s, s:o}", "type", "array", "items", elements);
}

static json_t *of_duration(int64_t min, int64_t max)
{
    return json_pack("{s:[o, {s:s, s:s}]}", "anyOf", of_numbers(min, max), "type", "string",
                     "pattern", DURATION);
}

static json_t *of_users(void)
{
    return of_list(json_pack("{s:s, s:{s:{s:s}, s:{s:s}}, s:[s, s], s:b}", "type", "object",
                             "properties", "username", "type", "string", "password", "type",
                             "string", "required", "username", "password", "additionalProperties",
                             0));
}

static json_t *of_key_words(const struct keys_key *k)
{
    json_t *words = json_array();
    for (const struct keys_word *w = k->words; w->text != NULL; w++) {
        const bool is_true = strcmp(w->text, "true") == 0;
        json_push(words, is_true || strcmp(w->text, "false") == 0 ? json_boolean(is_true)
                                                                  : json_string(w->text));
    }
    return json_pack("{s:o}", "enum", words);
}

static json_t *of_key_numbers(const struct keys_key *k)
{
    json_t *numbers =
        of_numbers(scalar_number_shown(k->unit, k->min), scalar_number_shown(k->unit, k->max));
    if (k->unit == SCALAR_SHARE)
        json_put_string(numbers, "type", "number");
    else if (k->unit != SCALAR_PLAIN)
        json_put_string(numbers, "x-unit", k->unit == SCALAR_MIB ? "MiB" : "bytes");
    return k->auto_offset != 0 ? json_pack("{s:[o, {s:[s]}]}", "anyOf", numbers, "enum", "auto")
                               : numbers;
}

static json_t *lists_of_resources(void);

static json_t *of_key(const struct keys_key *k)
{
    switch (k->type) {
    case KEYS_MAP:
        return of_map(json_object());
    case KEYS_STRINGS:
        return of_list(of_type("string"));
    case KEYS_HOSTS:
        return json_pack("{s:[o, o]}", "anyOf", of_type("string"), of_list(of_type("string")));
    case KEYS_BOOL:
    case KEYS_IGNORED:
        return of_type("boolean");
    case KEYS_INT:
        return of_key_numbers(k);
    case KEYS_MS:
        return of_duration(k->min, k->max);
    case KEYS_WORD:
        return of_key_words(k);
    case KEYS_PAIRS:
        return json_pack("{s:s, s:{s:[s, s, s]}}", "type", "object", "additionalProperties", "type",
                         "string", "number", "boolean");
    case KEYS_USERS:
        return of_users();
    case KEYS_ROLES:
        return json_pack("{s:s, s:{s:[s, s]}}", "type", "object", "additionalProperties", "type",
                         "string", "object");
    case KEYS_RESOURCES:
        return of_map(lists_of_resources());
    case KEYS_RENAMED:
    case KEYS_SET_ZERO:
    case KEYS_UNUSED:
    case KEYS_REJECTED:
    case KEYS_TRANSLATED:
        return json_object(); /* the server reports any problem */
    case KEYS_STRING:
    default:
        return of_type("string");
    }
}

/* Returns the properties object that holds the last segment of path, creating parents as needed. */
static json_t *parent_properties(json_t *properties, const char *path, const char **ret_name)
{
    for (const char *dot = strchr(path, '.'); dot != NULL; dot = strchr(path, '.')) {
        json_t *group = json_object_getn(properties, path, (size_t)(dot - path));
        if (group == NULL) {
            group = of_map(json_object());
            (void)json_object_setn_new(properties, path, (size_t)(dot - path), group);
        }
        properties = json_object_get(group, "properties");
        path = dot + 1;
    }
    *ret_name = path;
    return properties;
}

static json_t *lists_of_resources(void)
{
    json_t *lists = json_object();
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof(name), "%ss", model_kind_name(kind));
        json_t *target = json_sprintf("#/definitions/%s", model_kind_name(kind));
        json_put(
            lists, name,
            json_pack("{s:[s, s], s:{s:o}}", "type", "array", "null", "items", "$ref", target));
    }
    return lists;
}

static json_t *default_of(const struct keys_key *k)
{
    if (k->type == KEYS_BOOL)
        return json_boolean(k->default_int != 0);
    if (k->is_auto_by_default)
        return json_string("auto");
    if (k->type == KEYS_INT || k->type == KEYS_MS)
        return scalar_number_encode(k->unit, k->default_int);
    if (k->type == KEYS_WORD && k->default_int != KEYS_AS_LOG_LEVEL)
        return json_string(keys_word_text(k, (unsigned)k->default_int));
    return k->default_text != NULL ? json_string(k->default_text) : NULL;
}

/* Converts allow_list to allowList. Returns false if the name does not change. */
static bool to_camel_case(const char *name, char out[NAME_SIZE])
{
    size_t n = 0;
    for (const char *p = name; *p != '\0' && n + 1 < NAME_SIZE; p++) {
        const bool next = *p == '_' && p[1] != '\0';
        p += next;
        out[n++] = (char)(next ? toupper((unsigned char)*p) : *p);
    }
    out[n] = '\0';
    return strcmp(name, out) != 0;
}

static json_t *description_of(const struct keys_key *k)
{
    if (k->note != NULL)
        return json_string(k->note);
    return k->replacement != NULL ? json_sprintf("use %s", k->replacement) : json_string(k->doc);
}

static void add_key(json_t *root, const struct keys_key *k, const char *path)
{
    char other[NAME_SIZE];
    const char *name = keys_last_name(path);
    const char *key_name = NULL;
    json_t *properties = parent_properties(json_object_get(root, "properties"), k->path, &key_name);
    json_t *schema = of_key(k);
    json_t *default_value = default_of(k);
    json_put(schema, "description", description_of(k));
    if (default_value != NULL)
        json_put(schema, "default", default_value);
    if (keys_is_legacy(k))
        json_put_bool(schema, "doNotSuggest", true);
    json_put_shared(properties, name, schema);
    /* A pattern accepts it too, but programs may read it from the properties. */
    if (!keys_is_legacy(k) && to_camel_case(name, other)) {
        json_t *alias = json_copy(schema);
        json_put_bool(alias, "doNotSuggest", true);
        json_put(properties, other, alias);
    }
    json_decref(schema);
}

/* Returns an object schema whose properties refer to those of the kind's definition. */
static json_t *references_to(const json_t *definitions, const char *kind)
{
    json_t *fields = json_object_get(json_object_get(definitions, kind), "properties");
    json_t *properties = json_object();
    json_each_member (name, field, fields) {
        json_t *target = json_sprintf("#/definitions/%s/properties/%s", kind, name);
        json_put(properties, name,
                 json_pack("{s:o, s:O*}", "$ref", target, "doNotSuggest",
                           json_object_get(field, "doNotSuggest")));
    }
    return of_map(properties);
}

static json_t *of_resources(void)
{
    json_t *definitions = json_object();
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        json_put(definitions, model_kind_name(kind),
                 file_schema_create(model_schema(kind, MODEL_SCHEMA_CONFIG)));
    }
    return definitions;
}

static json_t *of_file(const char *draft)
{
    json_t *definitions = of_resources();
    json_t *properties = lists_of_resources();
    json_t *keys = of_map(properties);
    json_put(properties, "$schema", of_type("string"));
    json_put(properties, "set", of_type("string"));
    json_put(properties, "exact", of_type("boolean"));
    for (size_t i = 0; i < keys_count; i++) {
        add_key(keys, &keys_all[i], keys_all[i].path);
        if (keys_all[i].alias != NULL)
            add_key(keys, &keys_all[i], keys_all[i].alias);
    }
    json_t *root = json_pack("{s:s, s:s, s:s}", "$schema", draft, "title", "DGate", "description",
                             "a file for dgate-server or dgate apply");
    json_put(definitions, "siteSettings",
             file_schema_create(sites_schema_direct(references_to(definitions, "module"))));
    (void)json_object_update_new(root, file_schema_create(keys));
    json_put(json_object_get(root, "properties"), "sites",
             sites_schema_create(
                 references_to(definitions, "siteSettings"), references_to(definitions, "route"),
                 references_to(definitions, "service"), references_to(definitions, "domain")));
    json_put(root, "definitions", definitions);
    schema_spellings_add(root);
    return root;
}

json_t *config_schema_for_server(void)
{
    return of_file("https://json-schema.org/draft/2020-12/schema");
}

json_t *config_schema_for_cli(void)
{
    return of_file("http://json-schema.org/draft-07/schema#");
}
