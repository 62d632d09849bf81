#include "config/model/fields/fields.h"

#include "config/model/fields/fields_rows.h"
#include "core/codec/json/json_access.h"

static const struct fields_table *const tables[MODEL_ALL_COUNT] = {
    [MODEL_NAMESPACE] = &fields_namespace_table, [MODEL_DOMAIN] = &fields_namespace_domains,
    [MODEL_SERVICE] = &fields_service_table,     [MODEL_ROUTE] = &fields_route_table,
    [MODEL_MODULE] = &fields_module_table,       [MODEL_COLLECTION] = &fields_module_collections,
    [MODEL_DOCUMENT] = &fields_module_documents, [MODEL_SECRET] = &fields_module_secrets,
    [MODEL_LISTENER] = &fields_listener_table,   [MODEL_USER] = &fields_account_users,
    [MODEL_TOKEN] = &fields_account_tokens,
};

struct fields_table fields_of(enum model_kind kind)
{
    return tables[kind] != NULL ? *tables[kind] : (struct fields_table){0};
}

bool fields_next(enum model_kind kind, unsigned roles, const struct fields_field **f)
{
    const struct fields_table table = fields_of(kind);
    for (size_t i = *f != NULL ? (size_t)(*f - table.v) + 1 : 0; i < table.n; i++) {
        if ((table.v[i].role & roles) != 0) {
            *f = &table.v[i];
            return true;
        }
    }
    return false;
}

json_t *fields_names(enum model_kind kind, unsigned roles)
{
    json_t *names = json_array();
    for (const struct fields_field *f = NULL; fields_next(kind, roles, &f);)
        json_push(names, json_string(f->name));
    return names;
}

/* Compares the first byte first: every start decodes thousands of resources. */
static inline bool name_equals(const char *text, struct str name)
{
    return text != NULL && name.len > 0 && text[0] == name.p[0] && str_eq(name, str_of(text));
}

static bool is_separator(char c)
{
    return c == '_' || c == '-';
}

/* Most calls end at the first byte, so it does not measure known. */
bool fields_is_spelling(const char *known, struct str name)
{
    if (known == NULL)
        return false;
    for (size_t k = 0;; k++, known++) {
        while (is_separator(*known))
            known++;
        while (k < name.len && is_separator(name.p[k]))
            k++;
        if (*known == '\0' || k == name.len)
            return *known == '\0' && k == name.len;
        if (str_lower(*known) != str_lower(name.p[k]))
            return false;
    }
}

json_t *fields_member(const json_t *object, const char *name)
{
    json_each_member (key, value, json_text_unconst(object)) {
        if (fields_is_spelling(name, str_of(key)))
            return value;
    }
    return NULL;
}

json_t *fields_respell(json_t *object, const char *const *names, const char *path,
                       struct model_problems *problems)
{
    json_t *out = json_object();
    json_each_member (key, value, object) {
        const char *const *name = names;
        while (*name != NULL && !fields_is_spelling(*name, str_of(key)))
            name++;
        if (*name != NULL && json_object_get(out, *name) != NULL) {
            model_problems_add(problems, path, "%s is given twice", *name);
            json_decref(out);
            return NULL;
        }
        json_put_shared(out, *name != NULL ? *name : key, value);
    }
    return out;
}

const struct fields_field *fields_private_key(enum model_kind kind)
{
    const struct fields_table table = fields_of(kind);
    for (size_t i = 0; i < table.n; i++)
        if (table.v[i].certificate != NULL)
            return &table.v[i];
    return NULL;
}

const char *fields_key_in(enum model_kind kind, json_t *object, const struct fields_field *f)
{
    json_each_member (key, value, object) {
        if (fields_find(kind, str_of(key), MODEL_FROM_CONFIG) == f)
            return key;
    }
    return NULL;
}

bool fields_is_alias(const struct fields_field *f, struct str name)
{
    return fields_is_spelling(f->alias, name) && !fields_is_spelling(f->name, name);
}

static bool has_name(const struct fields_field *f, struct str name, enum model_source source,
                     bool exactly)
{
    if (exactly)
        return name_equals(f->name, name) || name_equals(f->alias, name);
    return fields_is_spelling(f->name, name) || fields_is_spelling(f->alias, name) ||
           fields_is_spelling(f->standard, name) ||
           (source == MODEL_FROM_CONFIG && fields_is_spelling(f->config_alias, name));
}

static const struct fields_field *find(enum model_kind kind, struct str name,
                                       enum model_source source, bool exactly)
{
    const struct fields_table table = fields_of(kind);
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        if (f->output == FIELDS_INTERNAL && source != MODEL_FROM_STORE)
            continue;
        if ((f->flags & FIELDS_CONFIG_ONLY) != 0 && source != MODEL_FROM_CONFIG)
            continue;
        if (has_name(f, name, source, exactly))
            return f;
    }
    return NULL;
}

const struct fields_field *fields_find(enum model_kind kind, struct str name,
                                       enum model_source source)
{
    const struct fields_field *f = find(kind, name, source, true);
    return f != NULL || source == MODEL_FROM_STORE ? f : find(kind, name, source, false);
}

bool fields_is_required_in(const struct fields_field *f, json_t *input)
{
    if (f->required_unless == NULL)
        return (f->flags & FIELDS_REQUIRED) != 0;
    json_each_member (key, value, input) {
        const bool is_empty = json_is_null(value) ||
                              (json_is_array(value) && json_array_size(value) == 0) ||
                              (json_is_object(value) && json_object_size(value) == 0);
        if (!is_empty && fields_is_spelling(f->required_unless, str_of(key)))
            return false;
    }
    return true;
}

const char *fields_choice_text(const struct fields_field *f, int64_t value)
{
    for (const struct fields_choice *w = f->choices; w->text != NULL; w++) {
        if (w->value == value)
            return w->text;
    }
    return "";
}

json_t *fields_reset_value(const struct fields_field *f)
{
    if (f->type == FIELDS_STRINGS || f->type == FIELDS_INTS)
        return json_array();
    if (f->type == FIELDS_STRING)
        return json_string("");
    if (f->type == FIELDS_BOOL)
        return json_boolean(f->default_int != 0);
    if (f->type == FIELDS_ENUM)
        return json_string(fields_choice_text(f, f->default_int));
    if (f->type == FIELDS_DURATION || f->type == FIELDS_INT)
        return scalar_number_encode(f->unit, f->default_int);
    return json_null();
}

bool fields_is_empty(const struct fields_field *f, const struct model_resource *r)
{
    const void *slot = (const char *)r + f->offset;
    if (f->type == FIELDS_STRINGS)
        return ((const struct model_strings *)slot)->n == 0;
    if (f->type == FIELDS_INTS)
        return ((const struct model_ints *)slot)->n == 0;
    if (f->type == FIELDS_JSON || f->type == FIELDS_ROLES)
        return *(json_t *const *)slot == NULL;
    if (f->type == FIELDS_POLICIES)
        return json_object_size(*(json_t *const *)slot) == 0;
    if (f->type == FIELDS_BOOL)
        return *(const bool *)slot == (f->default_int != 0);
    if (f->type == FIELDS_INT || f->type == FIELDS_DURATION || f->type == FIELDS_ENUM)
        return *(const int64_t *)slot == f->default_int;
    return f->type == FIELDS_STRING && str_of(*(char *const *)slot).len == 0;
}

int fields_format(struct fields_table table, const struct model_resource *r)
{
    int format = 0;
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        if (f->since > format && f->output != FIELDS_INPUT_ONLY && !fields_is_empty(f, r))
            format = f->since;
    }
    return format;
}
