#include "programs/cli/resource/field_values.h"

#include <stdlib.h>
#include <string.h>

#include "config/file/file_text.h"
#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/model/suggestion.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_exact.h"
#include "core/codec/text_encoding.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/field_text.h"

enum { FILE_MAX = 64 * 1024 * 1024, NAMES_MAX = 4096, EXPECTED_MAX = 4096 };

/* Consumes and returns the list element before the next comma outside brackets. */
static struct str next_element(struct str *rest)
{
    size_t depth = 0;
    size_t end = 0;
    for (; end < rest->len; end++) {
        const char c = rest->p[end];
        if (c == ',' && depth == 0)
            break;
        if (c == '(' || c == '[' || c == '{')
            depth++;
        else if ((c == ')' || c == ']' || c == '}') && depth > 0)
            depth--;
    }
    const struct str part = str_trim(str_slice(*rest, 0, end));
    *rest = str_skip(*rest, end < rest->len ? end + 1 : end);
    return part;
}

/* Parses "a,b" or a JSON array. */
static json_t *read_list(struct str text, bool of_numbers)
{
    json_t *list = str_starts(text, STR("[")) ? json_text_parse(text, NULL) : NULL;
    if (json_is_array(list))
        return list;
    json_decref(list);
    list = json_array();
    while (text.len > 0) {
        json_t *element = json_text_string(next_element(&text));
        int64_t n = 0;
        if (of_numbers && !scalar_int(element, true, &n)) {
            json_decref(element);
            json_decref(list);
            return NULL;
        }
        json_push(list, of_numbers ? json_integer(n) : element);
        if (of_numbers)
            json_decref(element);
    }
    return list;
}

/* A number without a unit is in milliseconds for an alias such as rate_period_ms, else in
 * nanoseconds. */
static json_t *read_duration(const struct fields_field *f, struct str key, json_t *text)
{
    int64_t n = 0;
    if (scalar_int(text, true, &n))
        return json_integer(n * (fields_is_alias(f, key) ? NS_PER_MS : 1));
    return model_duration_parse(json_text_str(text), &n) ? json_incref(text) : NULL;
}

/* Converts text to the field's type. Returns NULL if it is invalid. */
static json_t *read_value(const struct fields_field *f, struct str key, struct str text)
{
    json_t *given = json_text_string(text);
    json_t *value = NULL;
    int64_t n = 0;
    bool flag = false;
    switch (f->type) {
    case FIELDS_STRINGS:
    case FIELDS_INTS:
        value = read_list(text, f->type == FIELDS_INTS);
        break;
    case FIELDS_BOOL:
        value = scalar_bool(given, true, &flag) ? json_boolean(flag) : NULL;
        break;
    case FIELDS_INT:
        value = scalar_number(given, true, f->unit, &n) ? scalar_number_encode(f->unit, n) : NULL;
        break;
    case FIELDS_DURATION:
        value = read_duration(f, key, given);
        break;
    case FIELDS_JSON:
    case FIELDS_POLICIES:
        value = json_text_parse(text, NULL);
        value = value != NULL ? value : json_incref(given);
        break;
    case FIELDS_ROLES:
        value = str_starts(text, STR("{")) ? json_text_parse(text, NULL) : json_incref(given);
        break;
    case FIELDS_STRING:
    case FIELDS_ENUM:
    case FIELDS_SOURCE:
    case FIELDS_RAW_SOURCE:
    case FIELDS_REJECTED:
    default:
        value = json_incref(given);
        break;
    }
    json_decref(given);
    return value;
}

/* Stores the value, and removes alternative forms of the same field. */
static void put(json_t *object, enum model_kind kind, const struct fields_field *f, json_t *value)
{
    const struct fields_table table = fields_of(kind);
    const char *dot = strchr(f->name, '.');
    for (size_t i = 0; i < table.n; i++)
        if (table.v[i].offset == f->offset && table.v[i].type != FIELDS_REJECTED)
            (void)json_object_del(object, table.v[i].name);
    if (dot == NULL) {
        json_put(object, f->name, value);
        return;
    }
    char *group = mem_dup(f->name, (size_t)(dot - f->name));
    if (!json_is_object(json_object_get(object, group)))
        json_put(object, group, json_object());
    json_put(json_object_get(object, group), dot + 1, value);
    free(group);
}

static enum exit_status report_unknown_field(enum model_kind kind, struct str key)
{
    const struct fields_table table = fields_of(kind);
    struct suggestion n;
    struct buf names;
    bool ok = true;
    suggestion_init(&n, key);
    buf_init(&names, NAMES_MAX);
    for (size_t i = 0; i < table.n; i++) {
        if (!field_text_is_settable(&table.v[i]))
            continue;
        suggestion_offer(&n, table.v[i].name);
        if (table.v[i].standard != NULL)
            suggestion_offer(&n, table.v[i].standard);
        ok = ok && buf_addf(&names, "%s%s", names.len > 0 ? ", " : "", table.v[i].name);
    }
    const char *name = model_kind_name(kind);
    if (n.best != NULL)
        (void)diag_usage("a %s has no field %.*s; did you mean %s?", name, STR_ARG(key), n.best);
    else
        (void)diag_usage("a %s has no field %.*s; valid fields: %s", name, STR_ARG(key),
                         buf_cstr(&names));
    buf_finish(&names);
    return EXIT_STATUS_USAGE;
}

static enum exit_status report_invalid_value(const struct fields_field *f, struct str text)
{
    struct buf what;
    buf_init(&what, EXPECTED_MAX);
    const bool ok = field_text_describe(&what, f);
    const enum exit_status status = diag_usage("%s=%.*s: expected %s: %s", f->name, STR_ARG(text),
                                               field_text_type(f), ok ? buf_cstr(&what) : f->doc);
    buf_finish(&what);
    return status;
}

enum exit_status field_values_set(json_t *object, enum model_kind kind, struct str key,
                                  struct str text)
{
    const struct fields_field *f = fields_find(kind, key, MODEL_FROM_API);
    if (!utf8_is_valid(text))
        return diag_usage("%.*s: invalid UTF-8", STR_ARG(key));
    if (f == NULL)
        return report_unknown_field(kind, key);
    struct err e = {0};
    json_auto_t *parsed =
        f->type == FIELDS_JSON || f->type == FIELDS_POLICIES ? json_text_parse(text, NULL) : NULL;
    if (parsed != NULL && json_exact_check(text, &e) != ERR_OK)
        return diag_usage("%.*s: %s", STR_ARG(key), e.msg);
    json_t *value = read_value(f, key, text);
    if (value == NULL)
        return report_invalid_value(f, text);
    put(object, kind, f, value);
    return EXIT_STATUS_OK;
}

/* Unknown fields are passed through, because a newer server may accept them. */
static enum exit_status set_json(json_t *object, enum model_kind kind, struct str key,
                                 struct str text)
{
    const struct fields_field *f = fields_find(kind, key, MODEL_FROM_API);
    struct err e = {0};
    if (!utf8_is_valid(key))
        return diag_usage("%.*s: invalid UTF-8", STR_ARG(key));
    json_t *value = text.len > 0 ? json_exact_parse(text, &e) : json_string("");
    if (value == NULL)
        return diag_usage("%.*s: invalid JSON: %s; use %.*s=TEXT for a string", STR_ARG(key), e.msg,
                          STR_ARG(key));
    if (f != NULL && (f->type != FIELDS_DURATION || !fields_is_alias(f, key)))
        put(object, kind, f, value);
    else
        (void)json_object_setn_new(object, key.p, key.len, value);
    return EXIT_STATUS_OK;
}

/* Drops a trailing newline, except for fields that take the content verbatim. */
static enum exit_status set_content(json_t *object, enum model_kind kind, struct str key,
                                    struct buf *content)
{
    const struct fields_field *f = fields_find(kind, key, MODEL_FROM_API);
    struct str text = buf_str(content);
    struct buf encoded;
    if (f != NULL && f->type == FIELDS_SOURCE) {
        buf_init(&encoded, (size_t)2 * FILE_MAX);
        if (!base64_encode(&encoded, text))
            abort(); /* the buffer fits the largest file */
        put(object, kind, f, json_text_string(buf_str(&encoded)));
        buf_finish(&encoded);
        return EXIT_STATUS_OK;
    }
    if (f != NULL && f->type == FIELDS_JSON)
        return set_json(object, kind, key, text);
    if (f != NULL && f->type != FIELDS_STRING && f->type != FIELDS_RAW_SOURCE)
        text = file_text_without_newline(text);
    return field_values_set(object, kind, key, text);
}

enum exit_status field_values_read(json_t *object, enum model_kind kind, struct str key,
                                   const char *path)
{
    struct err e = {0};
    struct buf content;
    buf_init(&content, FILE_MAX);
    const enum exit_status status =
        file_text_read_argument(path, &content, &e) == ERR_OK &&
                text_encoding_check(buf_str(&content), &e) == ERR_OK
            ? set_content(object, kind, key, &content)
            : diag_usage("%.*s: error reading file: %s: %s", STR_ARG(key), path, e.msg);
    buf_finish(&content);
    return status;
}

enum exit_status field_values_parse(json_t *object, enum model_kind kind, const char *argument)
{
    const struct str text = str_of(argument);
    const size_t equals = str_index(text, '=', 0);
    const char mark = equals > 0 && equals < text.len ? argument[equals - 1] : '\0';
    const struct str key = str_slice(text, 0, equals - (mark == ':' || mark == '@' ? 1 : 0));
    if (equals == text.len || key.len == 0)
        return diag_usage("%s: expected FIELD=TEXT, FIELD:=JSON or FIELD@=FILE", argument);
    const struct str value = str_skip(text, equals + 1);
    if (mark == ':')
        return set_json(object, kind, key, value);
    if (mark == '@' && value.len > 0)
        return field_values_read(object, kind, key, value.p);
    return field_values_set(object, kind, key, value);
}

bool field_values_is_bool(enum model_kind kind, struct str key)
{
    const struct fields_field *f = fields_find(kind, key, MODEL_FROM_API);
    return f != NULL && f->type == FIELDS_BOOL;
}

static bool has(const json_t *object, enum model_kind kind, const struct fields_field *wanted)
{
    const struct fields_table table = fields_of(kind);
    for (size_t i = 0; i < table.n; i++)
        if (table.v[i].offset == wanted->offset && json_object_get(object, table.v[i].name) != NULL)
            return true;
    return false;
}

enum exit_status field_values_check(json_t *object, enum model_kind kind)
{
    const struct fields_table table = fields_of(kind);
    struct buf missing;
    buf_init(&missing, NAMES_MAX);
    bool ok = true;
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        const bool needed = fields_is_required_in(f, object) && (f->flags & FIELDS_NS) == 0;
        if (needed && !has(object, kind, f))
            ok = ok && buf_addf(&missing, "%s%s", missing.len > 0 ? ", " : "", f->name);
    }
    enum exit_status status = EXIT_STATUS_OK;
    if (missing.len > 0) {
        status = diag_usage("missing required keys: %s", buf_cstr(&missing));
        diag_hint("run dgate %s create --help for details", model_kind_name(kind));
    }
    buf_finish(&missing);
    return ok ? status : EXIT_STATUS_USAGE;
}
