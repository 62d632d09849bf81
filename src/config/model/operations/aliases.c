#include "config/model/operations/aliases.h"

#include <stdio.h>

#include "config/model/fields/fields.h"
#include "config/model/policies/policies.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

enum names { STORED_NAMES, STANDARD_NAMES };

/* Returns true if a key of input can be renamed to name without replacing another one. */
static bool is_free(const json_t *input, const json_t *result, const char *name)
{
    return json_object_get(input, name) == NULL && json_object_get(result, name) == NULL;
}

static json_t *rename_section(const char *path, json_t *section, enum names to);

/* Some sections may be a list of them. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the table */
static json_t *rename_sections(const char *path, json_t *value, enum names to)
{
    if (!json_is_array(value))
        return rename_section(path, value, to);
    json_t *result = json_array();
    json_each (section, value)
        json_push(result, rename_section(path, section, to));
    return result;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the table */
static json_t *rename_section(const char *path, json_t *section, enum names to)
{
    if (!json_is_object(section))
        return json_incref(section);
    json_t *result = json_object();
    json_each_member (key, value, section) {
        const struct policies_field *f = policies_find(path, str_of(key));
        const char *name = f == NULL                                  ? key
                           : to == STANDARD_NAMES && f->alias != NULL ? f->alias
                                                                      : policies_name_in(path, f);
        const bool has_rows =
            f != NULL && (f->type == POLICIES_SECTION || f->type == POLICIES_LIST);
        json_put(result, is_free(section, result, name) ? name : key,
                 has_rows ? rename_sections(f->path, value, to) : json_incref(value));
    }
    return result;
}

static json_t *rename_resource(enum model_kind kind, json_t *resource, enum names to)
{
    if (!json_is_object(resource))
        return json_incref(resource);
    json_t *result = json_object();
    json_each_member (key, value, resource) {
        const struct fields_field *f = fields_find(kind, str_of(key), MODEL_FROM_API);
        const char *name = key;
        /* Not the snake_case alias, under which a number may have another unit. */
        if (f != NULL && f->standard != NULL && !fields_is_alias(f, str_of(key)))
            name = to == STANDARD_NAMES ? f->standard : f->name;
        const bool has_policies = f != NULL && f->type == FIELDS_POLICIES;
        json_put(result, is_free(resource, result, name) ? name : key,
                 has_policies ? rename_section("", value, to) : json_incref(value));
    }
    return result;
}

json_t *aliases_resolve(enum model_kind kind, json_t *resource)
{
    return rename_resource(kind, resource, STORED_NAMES);
}

json_t *aliases_show(enum model_kind kind, json_t *resource)
{
    return rename_resource(kind, resource, STANDARD_NAMES);
}

json_t *aliases_show_value(const struct fields_field *f, json_t *value)
{
    return f->type == FIELDS_POLICIES ? rename_section("", value, STANDARD_NAMES)
                                      : json_incref(value);
}

const char *aliases_show_field(const struct fields_field *f)
{
    return f->standard != NULL ? f->standard : f->name;
}

void aliases_show_list(enum model_kind kind, struct buf *names)
{
    struct str name = {0};
    const struct str stored = {mem_strdup(buf_cstr(names)), names->len};
    buf_clear(names);
    for (struct str rest = stored; str_next_item(&rest, &name);) {
        const struct fields_field *f = fields_find(kind, name, MODEL_FROM_STORE);
        (void)!buf_addf(names, "%s%.*s", names->len > 0 ? ", " : "",
                        STR_ARG(f != NULL && f->standard != NULL ? str_of(f->standard) : name));
    }
    str_free(stored);
}

static void add_row(json_t *table, const char *parent, const char *name, const char *standard)
{
    char path[POLICIES_PATH_SIZE];
    if (standard == NULL)
        return;
    (void)snprintf(path, sizeof(path), "%s.%s", parent, name);
    json_put_string(table, path, standard);
}

json_t *aliases_table(void)
{
    json_t *table = json_object();
    const struct policies_table policies = policies_fields();
    for (size_t i = 0; i < policies.n; i++)
        add_row(table, "policies", policies.v[i].path, policies.v[i].alias);
    for (enum model_kind kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        const struct fields_table fields = fields_of(kind);
        for (size_t i = 0; i < fields.n; i++)
            add_row(table, model_kind_name(kind), fields.v[i].name, fields.v[i].standard);
    }
    return table;
}
