#include "config/model/modules/options_schema.h"

#include <stdio.h>
#include <string.h>

#include "core/codec/json/json_access.h"

enum { PATH_SIZE = 256 };

struct walk {
    void (*visit)(struct walk *w, const json_t *schema, json_t *value);
    char path[PATH_SIZE];
    const char *side;
    bool buffers;
    bool streams_large;
    int format;
    options_schema_reference_fn reference;
    void *user;
};

/* Visits value, and then each part of it that has a schema. */
/* NOLINTNEXTLINE(misc-no-recursion): the compiler limits the depth of the schema */
static void walk(struct walk *w, const json_t *schema, json_t *value)
{
    if (!json_is_object(schema))
        return;
    const size_t end = strlen(w->path);
    w->visit(w, schema, value);
    json_each_member (name, member, value) {
        const json_t *own = json_object_get(json_object_get(schema, "properties"), name);
        (void)snprintf(w->path + end, sizeof(w->path) - end, ".%s", name);
        walk(w, own != NULL ? own : json_object_get(schema, "additionalProperties"), member);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        (void)snprintf(w->path + end, sizeof(w->path) - end, "[%zu]", i);
        walk(w, json_object_get(schema, "items"), json_array_get(value, i));
    }
    w->path[end] = '\0';
}

json_t *options_schema_of(const json_t *compiled)
{
    return json_object_get(compiled, "optionsSchema");
}

static void fill_defaults(struct walk *w, const json_t *schema, json_t *value)
{
    json_t *properties = json_is_object(value) ? json_object_get(schema, "properties") : NULL;
    (void)w;
    json_each_member (name, property, properties) {
        const json_t *fallback = json_object_get(property, "default");
        if (fallback != NULL && json_object_get(value, name) == NULL)
            json_put(value, name, json_deep_copy(fallback));
    }
}

json_t *options_schema_complete(const json_t *schema, const json_t *options)
{
    json_t *all = options != NULL ? json_deep_copy(options) : json_object();
    walk(&(struct walk){.visit = fill_defaults}, schema, all);
    return all;
}

const char *options_schema_find_unknown(const json_t *schema, const json_t *options)
{
    if (!json_is_false(json_object_get(schema, "additionalProperties")) ||
        json_object_get(schema, "patternProperties") != NULL)
        return NULL;
    json_each_member (name, value, json_text_unconst(options)) {
        if (json_object_get(json_object_get(schema, "properties"), name) == NULL)
            return name;
    }
    return NULL;
}

static bool is_set(const json_t *value)
{
    if (json_is_number(value))
        return json_number_value(value) < 0 || json_number_value(value) > 0;
    return json_is_true(value) ||
           json_string_length(value) + json_array_size(value) + json_object_size(value) > 0;
}

static void find_buffering(struct walk *w, const json_t *schema, json_t *value)
{
    const json_t *sides = json_object_get(schema, "x-buffers");
    if (w->path[0] != '\0' && !is_set(value))
        return;
    w->buffers |= str_eq(json_text_str(sides), str_of(w->side));
    json_each (side, sides)
        w->buffers |= str_eq(json_text_str(side), str_of(w->side));
}

bool options_schema_buffers(const json_t *schema, const json_t *options, const char *side)
{
    struct walk w = {.visit = find_buffering, .side = side};
    json_t *all = options_schema_complete(schema, options);
    walk(&w, schema, all);
    json_decref(all);
    return w.buffers;
}

static void find_streaming(struct walk *w, const json_t *schema, json_t *value)
{
    json_each (listed, json_object_get(schema, "x-streams-large"))
        w->streams_large |= json_equal(listed, value) != 0;
}

bool options_schema_streams_large(const json_t *schema, const json_t *options)
{
    struct walk w = {.visit = find_streaming};
    json_t *all = options_schema_complete(schema, options);
    walk(&w, schema, all);
    json_decref(all);
    return w.streams_large;
}

static void raise_format(struct walk *w, const json_t *schema, json_t *value)
{
    const int since = (int)json_get_int(schema, "x-since");
    (void)value;
    if (since > w->format)
        w->format = since;
}

int options_schema_format(const json_t *schema, const json_t *options)
{
    struct walk w = {.visit = raise_format};
    walk(&w, schema, json_text_unconst(options));
    return w.format;
}

static void find_reference(struct walk *w, const json_t *schema, json_t *value)
{
    enum model_kind kind = MODEL_SECRET;
    if (json_is_string(value) && model_kind_parse(json_text_member(schema, "x-reference"), &kind))
        w->reference(w->user, kind, json_string_value(value), w->path);
}

void options_schema_each_reference(const json_t *schema, const json_t *options,
                                   options_schema_reference_fn fn, void *user)
{
    json_t *all = schema != NULL ? options_schema_complete(schema, options) : NULL;
    options_schema_each_given_reference(schema, all, fn, user);
    json_decref(all);
}

void options_schema_each_given_reference(const json_t *schema, const json_t *options,
                                         options_schema_reference_fn fn, void *user)
{
    struct walk w = {.visit = find_reference, .path = "options", .reference = fn, .user = user};
    walk(&w, schema, json_text_unconst(options));
}
