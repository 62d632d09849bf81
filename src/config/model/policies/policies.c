#include "config/model/policies/policies.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/fields/fields.h"
#include "config/model/policies/policies_variables.h"
#include "config/model/routes/backends.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

static struct policies_field *all_fields;
static size_t all_field_count;

/* The rows of the top level. Each key of a site is looked up there, and they are few of all. */
static struct {
    VEC_OF(const struct policies_field *);
} sections;

static void join_schemas(void)
{
    size_t count = 0;
    for (size_t i = 0; policy_schemas[i] != NULL; i++)
        count += policy_schemas[i]->field_count;
    all_fields = mem_calloc(count, sizeof(*all_fields));
    for (size_t i = 0; policy_schemas[i] != NULL; i++) {
        const struct policy_schema *s = policy_schemas[i];
        memcpy(all_fields + all_field_count, s->fields, s->field_count * sizeof(*s->fields));
        all_field_count += s->field_count;
    }
    for (size_t i = 0; i < all_field_count; i++) {
        if (policies_name_in("", &all_fields[i]) != NULL)
            vec_push(&sections, &all_fields[i]);
    }
}

struct policies_table policies_fields(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, join_schemas);
    return (struct policies_table){all_fields, all_field_count};
}

/* Compares paths, ignoring a list index in the second. */
static bool is_same_path(const char *row, const char *path)
{
    const size_t open = strcspn(path, "[");
    const char *rest = path[open] == '[' ? path + strcspn(path, "]") + 1 : "";
    return strncmp(row, path, open) == 0 && strcmp(row + open, rest) == 0;
}

const struct policies_field *policies_field_at(const char *path)
{
    const struct policies_table table = policies_fields();
    for (size_t i = 0; i < table.n; i++) {
        if (is_same_path(table.v[i].path, path))
            return &table.v[i];
    }
    for (size_t i = 0; i < table.n; i++) {
        if (table.v[i].type == POLICIES_JSON && str_starts(str_of(path), str_of(table.v[i].path)))
            return &table.v[i];
    }
    abort(); /* a path in the code has no row */
}

const char *policies_name_in(const char *section, const struct policies_field *f)
{
    if (section[0] != '\0' && section[0] != f->path[0]) /* most fields of the table */
        return NULL;
    const size_t len = strlen(section);
    if (len > 0 && (strncmp(f->path, section, len) != 0 || f->path[len] != '.'))
        return NULL;
    const char *name = f->path + len + (len > 0 ? 1 : 0);
    return strchr(name, '.') == NULL ? name : NULL;
}

const struct policies_field *policies_find(const char *section, struct str key)
{
    const struct policies_table table = policies_fields();
    const bool is_top = section[0] == '\0';
    for (size_t i = 0; i < (is_top ? sections.n : table.n); i++) {
        const struct policies_field *f = is_top ? sections.v[i] : &table.v[i];
        const char *name = is_top ? f->path : policies_name_in(section, f);
        if (name != NULL && (fields_is_spelling(name, key) || fields_is_spelling(f->alias, key)))
            return f;
    }
    return NULL;
}

json_t **policies_of(struct model_resource *r)
{
    if (r->kind == MODEL_NAMESPACE)
        return &r->namespace.policies;
    return r->kind == MODEL_ROUTE ? &r->route.policies : NULL;
}

void policies_reset_to_omitted(struct model_resource *r)
{
    json_t **policies = policies_of(r);
    assert(policies != NULL);
    json_decref(*policies);
    *policies = NULL;
}

void policies_inherit_omitted(struct model_resource *r, const struct model_resource *stored)
{
    json_t **slot = policies_of(r);
    if (slot == NULL || *slot != NULL)
        return;
    json_t *before = NULL;
    if (stored != NULL)
        before = r->kind == MODEL_ROUTE ? stored->route.policies : stored->namespace.policies;
    *slot = before != NULL ? json_incref(before) : json_object();
}

json_t *policies_value_at(const json_t *policies, const char *path)
{
    for (const char *dot = strchr(path, '.'); dot != NULL; dot = strchr(path, '.')) {
        policies = json_object_getn(policies, path, (size_t)(dot - path));
        path = dot + 1;
    }
    return json_object_get(policies, path);
}

static void each_list_reference(const struct policies_field *list, const json_t *entries,
                                policies_reference_fn fn, void *user)
{
    const struct policies_table table = policies_fields();
    for (size_t i = 0; i < table.n && entries != NULL; i++) {
        const struct policies_field *f = &table.v[i];
        const char *member = f->is_reference ? policies_name_in(list->path, f) : NULL;
        for (size_t k = 0; member != NULL && k < json_array_size(entries); k++) {
            char path[POLICIES_PATH_SIZE];
            const json_t *name = json_object_get(json_array_get(entries, k), member);
            (void)snprintf(path, sizeof(path), "%s[%zu].%s", list->path, k, member);
            if (json_is_string(name))
                fn(user, f->kind, json_string_value(name), path);
            json_each (item, name)
                fn(user, f->kind, json_string_value(item), path);
        }
    }
}

void policies_each_reference(const json_t *policies, policies_reference_fn fn, void *user)
{
    const struct policies_table table = policies_fields();
    for (size_t i = 0; i < table.n && json_object_size(policies) > 0; i++) {
        const struct policies_field *f = &table.v[i];
        const char *name =
            f->is_reference ? json_string_value(policies_value_at(policies, f->path)) : NULL;
        if (name != NULL)
            fn(user, f->kind, name, f->path);
        if (f->type == POLICIES_LIST)
            each_list_reference(f, policies_value_at(policies, f->path), fn, user);
    }
    for (size_t i = 0; policy_schemas[i] != NULL; i++) {
        const struct policy_schema *s = policy_schemas[i];
        if (s->each_reference != NULL)
            s->each_reference(policies_value_at(policies, s->fields[0].path), fn, user);
    }
}

static int raise_format(struct policies_table table, int format, const json_t *policies)
{
    for (size_t i = 0; i < table.n; i++) {
        const struct policies_field *f = &table.v[i];
        if (f->since > format && policies_value_at(policies, f->path) != NULL)
            format = f->since;
    }
    return format;
}

int policies_format(struct policies_table table, const struct model_resource *r)
{
    if (r->kind != MODEL_ROUTE)
        return r->kind == MODEL_NAMESPACE ? raise_format(table, 0, r->namespace.policies) : 0;
    int format = raise_format(table, 0, r->route.policies);
    for (size_t i = 0; i < backends_count(&r->route); i++) {
        const json_t *policies = backends_at(&r->route, i).policies;
        format = policies != NULL ? raise_format(table, format, policies) : format;
    }
    return format;
}

json_t *policies_section_with_schemas(const json_t *policies, const char **path)
{
    for (size_t i = 0; policy_schemas[i] != NULL; i++) {
        const struct policies_field *f = policy_schemas[i]->fields;
        if (!f->has_schemas)
            continue;
        json_t *section = policies_value_at(policies, f->path);
        *path = f->path;
        return json_is_object(section) ? section : NULL;
    }
    return NULL;
}
