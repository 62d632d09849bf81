#include <string.h>

#include "config/model/fields/fields.h"
#include "config/model/model.h"
#include "config/model/modules/builtin_modules.h"
#include "config/model/operations/hidden_fields.h"
#include "config/model/policies/policies.h"
#include "core/base/container.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"

static json_t *encode_ints(const struct model_ints *list)
{
    json_t *array = json_array();
    for (size_t i = 0; i < list->n; i++)
        json_push(array, json_integer(list->v[i]));
    return array;
}

static json_t *encode_value(const struct fields_field *f, const void *slot)
{
    switch (f->type) {
    case FIELDS_STRINGS:
        return model_strings_encode(slot);
    case FIELDS_INTS:
        return encode_ints(slot);
    case FIELDS_BOOL:
        return json_boolean(*(const bool *)slot);
    case FIELDS_INT:
    case FIELDS_DURATION:
        return scalar_number_encode(f->unit, *(const int64_t *)slot);
    case FIELDS_ENUM:
        return json_string(fields_choice_text(f, *(const int64_t *)slot));
    case FIELDS_JSON:
    case FIELDS_ROLES:
    case FIELDS_POLICIES:
        return json_incref(*(json_t *const *)slot);
    case FIELDS_STRING:
    case FIELDS_SOURCE:
    case FIELDS_RAW_SOURCE:
    case FIELDS_REJECTED:
    default:
        return json_text_string(str_of(*(char *const *)slot));
    }
}

/* Sets a field, inside its group's object if it has one. */
static void set(json_t *object, const char *name, json_t *value)
{
    const char *dot = strchr(name, '.');
    if (dot == NULL) {
        json_put(object, name, value);
        return;
    }
    const size_t len = (size_t)(dot - name);
    json_t *group = json_object_getn(object, name, len);
    if (group == NULL) {
        group = json_object();
        (void)json_object_setn_new(object, name, len, group);
    }
    json_put(group, dot + 1, value);
}

/* Returns true if the output for target includes the field. */
static bool is_included(const struct fields_field *f, const struct model_resource *r,
                        enum model_target target)
{
    const bool to_store = target == MODEL_TO_STORE;
    if (f->output == FIELDS_INPUT_ONLY || (f->output == FIELDS_INTERNAL && !to_store))
        return false;
    if (target == MODEL_TO_MODULE)
        return f->output != FIELDS_REDACTED && f->type != FIELDS_POLICIES;
    const bool is_optional = f->output == FIELDS_OMIT_EMPTY || f->output == FIELDS_INTERNAL ||
                             (f->flags & FIELDS_OMIT_UNSET) != 0 ||
                             (to_store && (f->flags & FIELDS_STORED_IF_SET) != 0);
    return !is_optional || !fields_is_empty(f, r);
}

static json_t *encode_source(const char *base64)
{
    struct buf text;
    buf_init(&text, MODEL_SOURCE_MAX);
    const bool ok = base64_decode(&text, str_of(base64), NULL);
    json_t *source = ok ? json_text_string(buf_str(&text)) : json_null();
    buf_finish(&text);
    return source;
}

/* Returns true if an exported file includes the field. */
static bool is_in_file(const struct fields_field *f, const struct model_resource *r)
{
    const void *slot = (const char *)r + f->offset;
    if (f->output == FIELDS_INTERNAL || f->output == FIELDS_REDACTED ||
        f->output == FIELDS_INPUT_ONLY || f->type == FIELDS_SOURCE ||
        (f->flags & FIELDS_SERVER_SET) != 0)
        return false;
    const bool null = f->type == FIELDS_JSON && json_is_null(*(json_t *const *)slot);
    return (f->flags & FIELDS_REQUIRED) != 0 || (!null && !fields_is_empty(f, r));
}

static json_t *encode_for_file(const struct model_resource *r)
{
    json_t *object = json_object();
    const struct fields_table table = fields_of(r->kind);
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        const void *slot = (const char *)r + f->offset;
        if (f->type == FIELDS_RAW_SOURCE)
            set(object, f->name, encode_source(*(char *const *)slot));
        else if (is_in_file(f, r))
            set(object, f->name, encode_value(f, slot));
    }
    return object;
}

json_t *model_encode(const struct model_resource *r, enum model_target target)
{
    if (target == MODEL_TO_FILE)
        return encode_for_file(r);
    json_t *object = json_object();
    struct fields_table table = fields_of(r->kind);
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        const void *slot = (const char *)r + f->offset;
        if (!is_included(f, r, target))
            continue;
        const bool redacted =
            f->output == FIELDS_REDACTED && target != MODEL_TO_STORE && !fields_is_empty(f, r);
        set(object, f->name, redacted ? json_string(MODEL_REDACTED) : encode_value(f, slot));
    }
    return target == MODEL_TO_LOG ? hidden_fields_hide_in(r, object) : object;
}

uint64_t model_encode_format(const struct model_resource *r)
{
    const int needs[] = {fields_format(fields_of(r->kind), r),
                         policies_format(policies_fields(), r), builtin_modules_format(r)};
    int format = 0;
    for (size_t i = 0; i < ARRAY_LEN(needs); i++)
        format = needs[i] > format ? needs[i] : format;
    return (uint64_t)format;
}
