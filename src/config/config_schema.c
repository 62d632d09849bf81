/* Both dialects describe the keys alike. They differ in the resource lists and at the top level.
 *
 * A variable may stand for any value, so every scalar may also be "${NAME}". Other spellings of a
 * name are accepted but not offered ("doNotSuggest" of yaml-language-server).
 */
#include "config/config_schema.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "config/keys.h"
#include "config/resources.h"
#include "config/sites_schema.h"
#include "model/fields.h"
#include "model/module_options.h"
#include "model/operations/model_schema.h"

enum { NAME_SIZE = 128 };

enum dialect { DIALECT_SERVER, DIALECT_CLI };

#define VARIABLE "\\$\\{"
#define DURATION "^[-+]?([0-9.]+(ns|us|\xc2\xb5s|ms|s|m|h))+$|" VARIABLE

/* Extends schema to also accept a string that contains a variable. */
static json_t *or_variable(json_t *schema)
{
    return json_pack("{s:[o, {s:s, s:s}]}", "anyOf", schema, "type", "string", "pattern", VARIABLE);
}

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
    for (const struct keys_word *w = k->words; w->text != NULL; w++)
        (void)json_array_append_new(words, json_string(w->text));
    return json_pack("{s:o}", "enum", words);
}

static json_t *of_key_numbers(const struct keys_key *k)
{
    json_t *numbers = of_numbers(k->min, k->max);
    return k->auto_offset != 0 ? json_pack("{s:[o, {s:[s]}]}", "anyOf", numbers, "enum", "auto")
                               : numbers;
}

static json_t *lists_of_resources(enum dialect dialect);

static json_t *of_key(const struct keys_key *k, enum dialect dialect)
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
    case KEYS_RESOURCES:
        return of_map(lists_of_resources(dialect));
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

static json_t *of_field(const struct fields_field *f)
{
    json_t *words = NULL;
    switch (f->type) {
    case FIELDS_STRINGS:
        if ((f->flags & FIELDS_WITH_OPTIONS) != 0)
            return of_list(module_options_entry_schema(of_type("string")));
        return of_list(of_type("string"));
    case FIELDS_INTS:
        return of_list(or_variable(of_numbers(f->min, f->max)));
    case FIELDS_BOOL:
        return or_variable(of_type("boolean"));
    case FIELDS_INT:
        return or_variable(of_numbers(f->min, f->max));
    case FIELDS_DURATION:
        return of_duration(0, f->max);
    case FIELDS_ENUM:
        words = json_array();
        for (const struct fields_choice *w = f->choices; w->text != NULL; w++)
            (void)json_array_append_new(words, json_string(w->text));
        return or_variable(json_pack("{s:o}", "enum", words));
    case FIELDS_JSON:
    case FIELDS_POLICIES:
        return json_object();
    case FIELDS_ROLES: /* files cannot contain accounts */
    case FIELDS_STRING:
    case FIELDS_SOURCE:
    case FIELDS_RAW_SOURCE:
    case FIELDS_REJECTED:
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

static void add_field(json_t *properties, const struct fields_field *f, const char *path)
{
    const char *name = NULL;
    json_t *schema = of_field(f);
    json_t *to = parent_properties(properties, path, &name);
    (void)json_object_set_new(schema, "description", json_string(f->doc));
    if (path == f->alias)
        (void)json_object_set_new(schema, "doNotSuggest", json_true());
    (void)json_object_set_new(to, name, schema);
}

/* Requires one of the spellings of a required field. */
static void add_required(json_t *all, const struct fields_table *table,
                         const struct fields_field *f)
{
    json_t *alternatives = json_array();
    for (size_t i = 0; i < table->n; i++) {
        const struct fields_field *other = &table->v[i];
        const bool is_file = f->type == FIELDS_SOURCE && other->type == FIELDS_REJECTED;
        if (other->offset != f->offset && !is_file)
            continue;
        (void)json_array_append_new(alternatives, json_pack("{s:[s]}", "required", other->name));
        if (other->alias != NULL)
            (void)json_array_append_new(alternatives,
                                        json_pack("{s:[s]}", "required", other->alias));
    }
    if (f->required_unless != NULL) {
        (void)json_array_append_new(alternatives,
                                    json_pack("{s:[s]}", "required", f->required_unless));
    }
    (void)json_array_append_new(all, json_pack("{s:o}", "anyOf", alternatives));
}

static json_t *of_kind(enum model_kind kind)
{
    const struct fields_table table = fields_of(kind);
    json_t *properties = json_object();
    json_t *required = json_array();
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        if (f->output == FIELDS_INTERNAL ||
            (f->reject_reason != NULL && f->type != FIELDS_REJECTED) ||
            (f->flags & FIELDS_CONFIG_ONLY) != 0)
            continue;
        add_field(properties, f, f->name);
        if (f->alias != NULL)
            add_field(properties, f, f->alias);
        if (f->standard != NULL)
            add_field(properties, f, f->standard);
        if ((f->flags & (FIELDS_REQUIRED | FIELDS_NS)) == FIELDS_REQUIRED ||
            f->required_unless != NULL)
            add_required(required, &table, f);
    }
    return json_pack("{s:s, s:o, s:o, s:b}", "type", "object", "properties", properties, "allOf",
                     required, "additionalProperties", 0);
}

static json_t *of_resource_list(enum model_kind kind, enum dialect dialect)
{
    if (dialect == DIALECT_CLI)
        return of_list(
            json_pack("{s:o}", "$ref", json_sprintf("#/definitions/%s", model_kind_name(kind))));
    return json_pack("{s:[s, s], s:i, s:o}", "type", "array", "null", "maxItems",
                     (int)RESOURCES_LIST_MAX, "items", model_schema(kind, MODEL_SCHEMA_CONFIG));
}

static json_t *lists_of_resources(enum dialect dialect)
{
    json_t *lists = json_object();
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof(name), "%ss", model_kind_name(kind));
        (void)json_object_set_new(lists, name, of_resource_list(kind, dialect));
    }
    return lists;
}

/* The top-level lists are those of proxy.init_resources, whose schemas are large. */
static json_t *references_to_lists(void)
{
    json_t *lists = json_object();
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof(name), "%ss", model_kind_name(kind));
        json_t *target =
            json_sprintf("#/properties/proxy/properties/init_resources/properties/%s", name);
        (void)json_object_set_new(lists, name, json_pack("{s:o}", "$ref", target));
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
        return json_integer(k->default_int);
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

/* The pattern of a duration already allows a variable. */
static bool needs_variable(const struct keys_key *k)
{
    return k->type != KEYS_MS && k->type != KEYS_MAP && k->type != KEYS_PAIRS &&
           k->type != KEYS_USERS && k->type != KEYS_RESOURCES && !keys_is_legacy(k);
}

static json_t *description_of(const struct keys_key *k)
{
    if (k->note != NULL)
        return json_string(k->note);
    return k->replacement != NULL ? json_sprintf("use %s", k->replacement) : json_string(k->doc);
}

static void add_key(json_t *root, const struct keys_key *k, const char *path, enum dialect dialect)
{
    char other[NAME_SIZE];
    const char *name = keys_last_name(path);
    const char *key_name = NULL;
    json_t *properties = parent_properties(json_object_get(root, "properties"), k->path, &key_name);
    json_t *schema = of_key(k, dialect);
    json_t *default_value = default_of(k);
    if (needs_variable(k))
        schema = or_variable(schema);
    (void)json_object_set_new(schema, "description", description_of(k));
    if (default_value != NULL)
        (void)json_object_set_new(schema, "default", default_value);
    if (keys_is_legacy(k))
        (void)json_object_set_new(schema, "doNotSuggest", json_true());
    (void)json_object_set(properties, name, schema);
    if (!keys_is_legacy(k) && to_camel_case(name, other)) {
        json_t *alias = json_copy(schema);
        (void)json_object_set_new(alias, "doNotSuggest", json_true());
        (void)json_object_set_new(properties, other, alias);
    }
    json_decref(schema);
}

static json_t *of_fields(enum model_kind kind, enum dialect dialect)
{
    return dialect == DIALECT_CLI ? of_kind(kind) : model_schema(kind, MODEL_SCHEMA_CONFIG);
}

/* Takes ownership of properties, and adds the configuration keys to it. */
static json_t *of_file(json_t *properties, enum dialect dialect)
{
    json_t *root = of_map(properties);
    (void)json_object_set_new(properties, "$schema", of_type("string"));
    (void)json_object_set_new(properties, "set", of_type("string"));
    (void)json_object_set_new(properties, "exact", of_type("boolean"));
    (void)json_object_set_new(properties, "sites",
                              sites_schema_create(of_fields(MODEL_ROUTE, dialect),
                                                  of_fields(MODEL_SERVICE, dialect),
                                                  of_fields(MODEL_DOMAIN, dialect)));
    for (size_t i = 0; i < keys_count; i++) {
        add_key(root, &keys_all[i], keys_all[i].path, dialect);
        if (keys_all[i].alias != NULL)
            add_key(root, &keys_all[i], keys_all[i].alias, dialect);
    }
    return root;
}

json_t *config_schema_for_server(void)
{
    json_t *root =
        json_pack("{s:s, s:s, s:s}", "$schema", "https://json-schema.org/draft/2020-12/schema",
                  "title", "DGate", "description", "the configuration of dgate-server");
    (void)json_object_update_new(root, of_file(references_to_lists(), DIALECT_SERVER));
    return root;
}

json_t *config_schema_for_cli(void)
{
    json_t *root = json_pack("{s:s, s:s}", "$schema", "http://json-schema.org/draft-07/schema#",
                             "title", "Configuration of DGate");
    json_t *properties = lists_of_resources(DIALECT_CLI);
    json_t *definitions = json_object();
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++)
        (void)json_object_set_new(definitions, model_kind_name(kind), of_kind(kind));
    (void)json_object_update_new(root, of_file(properties, DIALECT_CLI));
    (void)json_object_set_new(root, "definitions", definitions);
    return root;
}
