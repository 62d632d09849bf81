/* JSON Schema has no names that ignore case. So each property gets a pattern, which refers to it.
 * Editors still suggest only the properties. The patterns have no lookahead, which RE2 lacks. */
#include "config/file/schema/schema_spellings.h"

#include <stdio.h>
#include <string.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"

enum { PATTERN_MAX = 1024, POINTER_MAX = 4096 };

struct place {
    const char *pointer; /* of the schema, as a URI fragment */
    bool is_settings;    /* see key_names.h; otherwise fields, see fields_is_spelling() */
};

static bool is_lower(char c)
{
    return c >= 'a' && c <= 'z';
}

static bool is_upper(char c)
{
    return c >= 'A' && c <= 'Z';
}

/* Returns "^[mM][aA][xX][_-]?[aA][gG][eE]$" for maxAge and for max_age. */
static json_t *pattern_of(const char *name, bool is_settings)
{
    struct buf b;
    buf_init(&b, PATTERN_MAX);
    for (const char *p = name; *p != '\0'; p++) {
        const char c = str_lower(*p);
        if (c == '_' || is_upper(*p))
            (void)!buf_add(&b, is_settings ? STR("_?") : STR("[_-]?"));
        if (is_lower(c))
            (void)!buf_addf(&b, "[%c%c]", c, c - 'a' + 'A');
        else if (c != '_')
            (void)!buf_addf(&b, "%c", c);
    }
    json_t *pattern = json_sprintf("^%s$", buf_cstr(&b));
    buf_finish(&b);
    return pattern;
}

/* Returns the pointer to schema[keyword][name]. name may be NULL. */
static json_t *pointer_to(const struct place *at, const char *keyword, const char *name)
{
    struct buf b;
    buf_init(&b, POINTER_MAX);
    (void)!buf_addf(&b, "%s/%s%s", at->pointer, keyword, name != NULL ? "/" : "");
    for (const char *p = name; p != NULL && *p != '\0'; p++) {
        if (*p == '~' || *p == '/')
            (void)!buf_add(&b, *p == '~' ? STR("~0") : STR("~1"));
        else if (strchr("^[]", *p) != NULL)
            (void)!url_encode(&b, (struct str){p, 1});
        else
            (void)!buf_addf(&b, "%c", *p);
    }
    json_t *pointer = json_text_string(buf_str(&b));
    buf_finish(&b);
    return pointer;
}

/* Returns schema[keyword]. Takes empty, which becomes that if it is missing. */
static json_t *keyword_of(json_t *schema, const char *keyword, json_t *empty)
{
    if (json_object_get(schema, keyword) == NULL)
        json_put_shared(schema, keyword, empty);
    json_decref(empty);
    return json_object_get(schema, keyword);
}

static void add_patterns(json_t *schema, const struct place *at)
{
    json_each_member (name, property, json_object_get(schema, "properties")) {
        if (!is_lower(name[0]))
            continue;
        json_t *patterns = keyword_of(schema, "patternProperties", json_object());
        json_t *pattern = pattern_of(name, at->is_settings);
        if (json_object_get(patterns, json_string_value(pattern)) == NULL) {
            json_put(patterns, json_string_value(pattern),
                     json_pack("{s:o}", "$ref", pointer_to(at, "properties", name)));
        }
        json_decref(pattern);
    }
}

/* Another spelling of a setting needs a capital letter: "loglevel" is unknown. */
static void require_capital(json_t *schema)
{
    json_t *properties = json_object_get(schema, "properties");
    if (json_object_size(properties) == 0)
        return;
    json_t *names = json_array();
    json_each_member (name, value, properties)
        json_push(names, json_string(name));
    json_put(schema, "propertyNames",
             json_pack("{s:[{s:o}, {s:s}]}", "anyOf", "enum", names, "pattern", "[A-Z]"));
}

/* Requires a name only if no key spells it, so that editors still name the missing field. */
static void respell_required(json_t *schema)
{
    const json_t *required = json_object_get(schema, "required");
    json_each (item, required) {
        const char *name = json_string_value(item);
        json_push(keyword_of(schema, "allOf", json_array()),
                  json_pack("{s:{s:{s:{s:o}}}, s:{s:[s]}}", "if", "propertyNames", "not", "pattern",
                            pattern_of(name, false), "then", "required", name));
    }
    (void)json_object_del(schema, "required");
}

static void visit(json_t *schema, const struct place *at);

/* NOLINTNEXTLINE(misc-no-recursion): our own schemas */
static void visit_child(json_t *child, const struct place *at, const char *keyword,
                        const char *name)
{
    json_t *pointer = pointer_to(at, keyword, name);
    const struct str text = json_text_str(pointer);
    const bool has_fields =
        str_starts(text, STR("#/definitions/")) || str_eq(text, STR("#/properties/sites"));
    visit(child, &(struct place){text.p, at->is_settings && !has_fields});
    json_decref(pointer);
}

/* NOLINTNEXTLINE(misc-no-recursion): our own schemas */
static void visit_keyword(json_t *schema, const struct place *at, const char *keyword)
{
    json_t *children = json_object_get(schema, keyword);
    json_each_member (name, child, children)
        visit_child(child, at, keyword, name);
    for (size_t i = 0; i < json_array_size(children); i++) {
        char index[24];
        (void)snprintf(index, sizeof(index), "%zu", i);
        visit_child(json_array_get(children, i), at, keyword, index);
    }
}

static void visit(json_t *schema, const struct place *at) /* NOLINT(misc-no-recursion): likewise */
{
    static const char *const keywords[] = {"definitions", "properties", "patternProperties",
                                           "anyOf", "allOf"};
    if (!json_is_object(schema))
        return;
    for (size_t i = 0; i < ARRAY_LEN(keywords); i++)
        visit_keyword(schema, at, keywords[i]);
    add_patterns(schema, at);
    if (at->is_settings) { /* their lists and maps have no other spellings */
        require_capital(schema);
        return;
    }
    visit_child(json_object_get(schema, "items"), at, "items", NULL);
    visit_child(json_object_get(schema, "additionalProperties"), at, "additionalProperties", NULL);
    respell_required(schema);
}

void schema_spellings_add(json_t *root)
{
    visit(root, &(struct place){"#", true});
}
