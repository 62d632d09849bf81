/* Decoding has three passes: map each input key to its field, decode in table order, and check the
 * required fields. Decoding continues after a problem, so that all are reported. */
#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/fields/field_groups.h"
#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/model/model.h"
#include "config/model/modules/module_options.h"
#include "config/model/operations/pem_fields.h"
#include "config/model/operations/relations.h"
#include "config/model/policies/policies.h"
#include "config/model/roles.h"
#include "config/model/routes/route_match.h"
#include "config/model/suggestion.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/codec/base64.h"
#include "core/codec/json/json.h"

enum { QUOTED_MAX = 80, MESSAGE_MAX = 2048, PATH_MAX_BYTES = 4096 };
enum { NO_INDEX = -1 };

struct decoding {
    struct model_resource *r;
    struct fields_table table;
    enum model_source source;
    const char *default_ns;
    const char *base;
    struct model_problems *problems;
    bool bad[FIELDS_COUNT_MAX]; /* fields that already have a problem */
    bool failed;
};

/* The input's value for a field. */
struct given {
    json_t *value; /* borrowed; NULL when absent */
    const char *key;
};

static void __attribute__((format(printf, 4, 5)))
report(struct decoding *d, struct str field, int index, const char *fmt, ...)
{
    struct buf path;
    struct buf text;
    buf_init(&path, PATH_MAX_BYTES);
    buf_init(&text, MESSAGE_MAX);
    bool ok = buf_addf(&path, "%s", d->base);
    if (field.len > 0)
        ok = ok && buf_addf(&path, "%s%.*s", d->base[0] != '\0' ? "." : "", STR_ARG(field));
    if (index != NO_INDEX)
        ok = ok && buf_addf(&path, "[%d]", index);
    va_list args;
    va_start(args, fmt);
    ok = ok && buf_vaddf(&text, fmt, args);
    va_end(args);
    model_problems_add(d->problems, buf_cstr(&path), "%s",
                       ok ? buf_cstr(&text) : "is not valid (the error message is too long)");
    buf_finish(&path);
    buf_finish(&text);
    d->failed = true;
}

static void *slot_of(struct decoding *d, const struct fields_field *f)
{
    return (char *)d->r + f->offset;
}

static bool is_ignored(const struct decoding *d, const struct fields_field *f)
{
    return (f->flags & FIELDS_SERVER_SET) != 0 && d->source != MODEL_FROM_STORE;
}

static void wrong_type(struct decoding *d, const struct fields_field *f, int index,
                       const char *expected, const json_t *value)
{
    bool quote =
        d->source == MODEL_FROM_CONFIG && (json_is_number(value) || json_is_boolean(value));
    report(d, str_of(f->name), index, "expected %s, got %s%s", expected, scalar_type_name(value),
           quote ? "; put it in quotes" : "");
    model_problems_set_cause(d->problems, quote ? MODEL_CAUSE_VALUE : MODEL_CAUSE_NO_STRING);
}

/* Returns a copy of a string value, in upper case for FIELDS_UPPER. Reports a problem and returns
 * NULL if it is invalid. */
static char *decode_text(struct decoding *d, const struct fields_field *f, int index,
                         const json_t *value)
{
    struct str name = str_of(f->name);
    struct str text = json_text_str(value);
    if (!json_is_string(value)) {
        wrong_type(d, f, index, "a string", value);
        return NULL;
    }
    if (str_index(text, '\0', 0) < text.len) {
        report(d, name, index, "must not contain a NUL character");
        return NULL;
    }
    if (text.len > (size_t)f->max) {
        report(d, name, index, "must have at most %lld bytes", (long long)f->max);
        return NULL;
    }
    char *copy = mem_dup(text.p, text.len);
    if ((f->flags & FIELDS_UPPER) != 0) {
        for (size_t i = 0; i < text.len; i++)
            copy[i] = (char)(copy[i] >= 'a' && copy[i] <= 'z' ? copy[i] - 'a' + 'A' : copy[i]);
    }
    struct err e = {0};
    bool optional = text.len == 0 && index == NO_INDEX;
    if (f->check == NULL || optional || f->check((struct str){copy, text.len}, &e) == ERR_OK)
        return copy;
    report(d, name, index, "%s", e.msg);
    free(copy);
    return NULL;
}

static void decode_string(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    char *text = decode_text(d, f, NO_INDEX, value);
    if (text == NULL)
        return;
    if (f->reject_reason != NULL && *text != '\0')
        report(d, str_of(f->name), NO_INDEX, "%s", f->reject_reason);
    if (is_ignored(d, f) || (*text == '\0' && (f->flags & FIELDS_NS) != 0)) {
        free(text);
        return;
    }
    char **slot = slot_of(d, f);
    free(*slot);
    *slot = text;
}

static void check_unique(struct decoding *d, const struct fields_field *f,
                         const struct model_strings *list)
{
    for (size_t i = 0; i < list->n; i++) {
        size_t first = 0;
        while (strcmp(list->v[first], list->v[i]) != 0)
            first++;
        if (first < i)
            report(d, str_of(f->name), (int)i, "is listed twice, first at [%zu]", first);
    }
}

static void check_alone(struct decoding *d, const struct fields_field *f,
                        const struct model_strings *list)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->n > 1 && strcmp(list->v[i], f->exclusive) == 0)
            report(d, str_of(f->name), (int)i, "\"%s\" must be the only element", f->exclusive);
    }
}

static void decode_strings(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    if (!json_is_array(value)) {
        report(d, str_of(f->name), NO_INDEX, "expected a list of strings, got %s",
               scalar_type_name(value));
        return;
    }
    size_t n = json_array_size(value);
    if (n > FIELDS_LIST_MAX) {
        report(d, str_of(f->name), NO_INDEX, "must have at most %d elements", FIELDS_LIST_MAX);
        return;
    }
    struct model_strings *list = slot_of(d, f);
    bool complete = true;
    for (size_t i = 0; i < n; i++) {
        const json_t *element = json_array_get(value, i);
        if ((f->flags & FIELDS_WITH_OPTIONS) != 0 && json_is_object(element))
            element = fields_member(element, "name");
        if (element == NULL)
            report(d, str_of(f->name), (int)i, "expected a name, or {name, options}");
        char *text = element != NULL ? decode_text(d, f, (int)i, element) : NULL;
        if (text != NULL)
            vec_push(list, text);
        else
            complete = false;
    }
    if (complete && (f->flags & FIELDS_UNIQUE) != 0)
        check_unique(d, f, list);
    if (complete && f->exclusive != NULL)
        check_alone(d, f, list);
}

static void decode_bool(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    bool yes = false;
    if (!scalar_bool(value, d->source == MODEL_FROM_CONFIG, &yes)) {
        report(d, str_of(f->name), NO_INDEX, "expected true or false, got %s",
               scalar_type_name(value));
        return;
    }
    if (yes && f->reject_reason != NULL)
        report(d, str_of(f->name), NO_INDEX, "%s", f->reject_reason);
    if (!is_ignored(d, f))
        *(bool *)slot_of(d, f) = yes;
}

static void decode_int(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    int64_t n = 0;
    struct str name = str_of(f->name);
    if (!scalar_number(value, d->source == MODEL_FROM_CONFIG, f->unit, &n)) {
        report(d, name, NO_INDEX, "expected %s, got %s", scalar_number_name(f->unit),
               scalar_type_name(value));
        model_problems_set_cause(d->problems, MODEL_CAUSE_NO_NUMBER);
    } else if (n < f->min || n > f->max) {
        report(d, name, NO_INDEX, "must be %lld to %lld", scalar_number_shown(f->unit, f->min),
               scalar_number_shown(f->unit, f->max));
    } else {
        *(int64_t *)slot_of(d, f) = n;
    }
}

static void decode_ints(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    struct str name = str_of(f->name);
    if (!json_is_array(value)) {
        report(d, name, NO_INDEX, "expected a list of integers, got %s", scalar_type_name(value));
        return;
    }
    size_t n = json_array_size(value);
    if (n > FIELDS_LIST_MAX) {
        report(d, name, NO_INDEX, "must have at most %d elements", FIELDS_LIST_MAX);
        return;
    }
    struct model_ints *list = slot_of(d, f);
    for (size_t i = 0; i < n; i++) {
        int64_t number = 0;
        const json_t *element = json_array_get(value, i);
        if (!scalar_int(element, d->source == MODEL_FROM_CONFIG, &number))
            report(d, name, (int)i, "expected an integer, got %s", scalar_type_name(element));
        else if (number < f->min || number > f->max)
            report(d, name, (int)i, "must be %lld to %lld", (long long)f->min, (long long)f->max);
        else if (!is_ignored(d, f))
            vec_push(list, number);
    }
}

static void decode_duration(struct decoding *d, const struct fields_field *f,
                            const struct given *given)
{
    bool in_ms = fields_is_alias(f, str_of(given->key));
    struct str name = str_of(given->key);
    char hint[MODEL_DURATION_HINT_SIZE];
    int64_t ns = 0;
    int64_t bare = 0;
    if (d->source != MODEL_FROM_STORE && !in_ms &&
        scalar_int(given->value, d->source == MODEL_FROM_CONFIG, &bare) &&
        model_duration_parse_unit_hint(bare, hint)) {
        report(d, name, NO_INDEX, "%s", hint);
        model_problems_set_cause(d->problems, MODEL_CAUSE_OTHER);
    } else if (!scalar_duration(given->value, d->source == MODEL_FROM_CONFIG, in_ms ? NS_PER_MS : 1,
                                &ns)) {
        report(d, name, NO_INDEX,
               "expected a duration: a string such as \"1.5s\" or \"300ms\", or an integer in %s",
               in_ms ? "milliseconds" : "nanoseconds");
    } else if (ns < 0) {
        report(d, name, NO_INDEX, "must not be negative");
    } else if (ns > f->max) {
        report(d, name, NO_INDEX, "must be at most %lldh", (long long)(f->max / NS_PER_HOUR));
    } else if (ns < f->min) {
        report(d, name, NO_INDEX, "must be at least %lldms", (long long)(f->min / NS_PER_MS));
    } else {
        *(int64_t *)slot_of(d, f) = ns;
    }
}

static void decode_enum(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    struct str text = json_text_str(value);
    if (json_is_string(value) && text.len == 0)
        return;
    for (const struct fields_choice *w = f->choices; w->text != NULL; w++) {
        if (str_eq_nocase(text, str_of(w->text))) {
            *(int64_t *)slot_of(d, f) = w->value;
            return;
        }
    }
    struct buf allowed;
    buf_init(&allowed, MESSAGE_MAX);
    bool ok = true;
    for (const struct fields_choice *w = f->choices; w->text != NULL; w++) {
        if (strcmp(w->text, fields_choice_text(f, w->value)) == 0)
            ok = ok && buf_addf(&allowed, "%s%s", allowed.len > 0 ? " or " : "", w->text);
    }
    assert(ok);
    struct str name = str_of(f->name);
    struct str got = utf8_cut(text, QUOTED_MAX);
    const char *words = buf_cstr(&allowed);
    if (json_is_string(value))
        report(d, name, NO_INDEX, "must be %s, not \"%.*s\"", words, STR_ARG(got));
    else
        report(d, name, NO_INDEX, "expected %s, got %s", words, scalar_type_name(value));
    buf_finish(&allowed);
}

static void decode_json(struct decoding *d, const struct fields_field *f, json_t *value)
{
    if (f->reject_reason != NULL && !json_is_null(value))
        report(d, str_of(f->name), NO_INDEX, "%s", f->reject_reason);
    if (d->source != MODEL_FROM_STORE && json_text_nests_too_deep(value))
        report(d, str_of(f->name), NO_INDEX, "nested too deep");
    json_t **slot = slot_of(d, f);
    json_decref(*slot);
    *slot = json_incref(value);
}

static bool is_nothing(const json_t *value)
{
    return json_is_null(value) || (json_is_object(value) && json_object_size(value) == 0) ||
           (json_is_array(value) && json_array_size(value) == 0);
}

/* A stored value is read again, because a backup may have been edited. */
static void decode_shaped(struct decoding *d, const struct fields_field *f, json_t *value)
{
    if (is_nothing(value))
        return;
    char *path = mem_printf("%s%s%s", d->base, d->base[0] != '\0' ? "." : "", f->name);
    json_t *read = f->shape->read(value, path, d->source == MODEL_FROM_CONFIG, d->problems);
    d->failed = read == NULL;
    *(json_t **)slot_of(d, f) = is_nothing(read) ? NULL : json_incref(read);
    json_decref(read);
    free(path);
}

static void decode_roles(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    struct err e = {0};
    json_t **slot = slot_of(d, f);
    json_t *roles = roles_read(value, &e);
    if (roles == NULL)
        report(d, str_of(f->name), NO_INDEX, "%s", e.msg);
    *slot = roles;
}

/* Stored policies were validated when they were written. */
static void decode_policies(struct decoding *d, const struct fields_field *f, json_t *value)
{
    json_t **slot = slot_of(d, f);
    json_t *before = *slot;
    char *path = mem_printf("%s%s%s", d->base, d->base[0] != '\0' ? "." : "", f->name);
    const struct policies_input in = {
        .base = path,
        .loose = d->source == MODEL_FROM_CONFIG,
        .of_route = d->r->kind == MODEL_ROUTE,
        .problems = d->problems,
    };
    *slot = d->source == MODEL_FROM_STORE ? json_incref(value) : policies_read(value, &in);
    d->failed = *slot == NULL;
    json_decref(before);
    free(path);
}

static void set_source(struct decoding *d, const struct fields_field *f, struct str source)
{
    char **slot = slot_of(d, f);
    struct buf encoded;
    buf_init(&encoded, (size_t)f->max * 2);
    bool ok = base64_encode(&encoded, source);
    assert(ok);
    free(*slot);
    *slot = buf_take(&encoded, NULL);
}

static void decode_raw_source(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    char **slot = slot_of(d, f);
    struct str text = json_text_str(value);
    if (!json_is_string(value))
        wrong_type(d, f, NO_INDEX, "a string", value);
    else if (**slot != '\0')
        report(d, str_of(f->name), NO_INDEX, "must not be given together with payload");
    else if (text.len > (size_t)f->max)
        report(d, str_of(f->name), NO_INDEX, "must have at most %lld bytes", (long long)f->max);
    else
        set_source(d, f, text);
}

/* Decodes a base64 source. Returns an error message, or NULL. */
static const char *read_source(struct str text, struct buf *source, size_t *bad_at)
{
    if (!base64_decode_wrapped(source, text, bad_at))
        return *bad_at != SIZE_MAX ? "is not base64" : "must decode to at most 8 MiB";
    return utf8_is_valid(buf_str(source)) ? NULL : "must decode to UTF-8 text";
}

/* The source is re-encoded, which removes line breaks from the base64. */
static void decode_source(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    if (!json_is_string(value)) {
        wrong_type(d, f, NO_INDEX, "a string in base64", value);
        return;
    }
    size_t bad_at = SIZE_MAX;
    struct str text = json_text_str(value);
    struct buf source;
    buf_init(&source, (size_t)f->max);
    const char *problem = read_source(text, &source, &bad_at);
    if (problem == NULL)
        set_source(d, f, buf_str(&source));
    else if (d->source == MODEL_FROM_CONFIG)
        decode_raw_source(d, f, value);
    else if (bad_at != SIZE_MAX)
        report(d, str_of(f->name), NO_INDEX, "%s (at offset %zu)", problem, bad_at);
    else
        report(d, str_of(f->name), NO_INDEX, "%s", problem);
    buf_finish(&source);
}

static void decode_rejected(struct decoding *d, const struct fields_field *f, const json_t *value)
{
    if (!json_is_string(value) || json_string_length(value) > 0)
        report(d, str_of(f->name), NO_INDEX, "%s", f->reject_reason);
}

static void decode_field(struct decoding *d, const struct fields_field *f,
                         const struct given *given)
{
    switch (f->type) {
    case FIELDS_STRING:
        decode_string(d, f, given->value);
        break;
    case FIELDS_STRINGS:
        decode_strings(d, f, given->value);
        break;
    case FIELDS_INTS:
        decode_ints(d, f, given->value);
        break;
    case FIELDS_BOOL:
        decode_bool(d, f, given->value);
        break;
    case FIELDS_INT:
        decode_int(d, f, given->value);
        break;
    case FIELDS_DURATION:
        decode_duration(d, f, given);
        break;
    case FIELDS_ENUM:
        decode_enum(d, f, given->value);
        break;
    case FIELDS_JSON:
        (f->shape != NULL ? decode_shaped : decode_json)(d, f, given->value);
        break;
    case FIELDS_ROLES:
        decode_roles(d, f, given->value);
        break;
    case FIELDS_POLICIES:
        decode_policies(d, f, given->value);
        break;
    case FIELDS_SOURCE:
        decode_source(d, f, given->value);
        break;
    case FIELDS_RAW_SOURCE:
        decode_raw_source(d, f, given->value);
        break;
    case FIELDS_REJECTED:
    default:
        decode_rejected(d, f, given->value);
        break;
    }
}

static void fill_default(struct decoding *d, const struct fields_field *f)
{
    void *slot = slot_of(d, f);
    switch (f->type) {
    case FIELDS_STRING:
    case FIELDS_SOURCE:
        *(char **)slot =
            mem_strdup((f->flags & FIELDS_NS) != 0 && d->default_ns != NULL ? d->default_ns : "");
        break;
    case FIELDS_BOOL:
        *(bool *)slot = f->default_int != 0;
        break;
    case FIELDS_INT:
    case FIELDS_DURATION:
    case FIELDS_ENUM:
        *(int64_t *)slot = f->default_int;
        break;
    case FIELDS_JSON:
        if (f->output != FIELDS_INTERNAL && (f->flags & FIELDS_REQUIRED) == 0 && f->shape == NULL)
            *(json_t **)slot = json_null();
        break;
    case FIELDS_POLICIES:
        if (d->source == MODEL_FROM_STORE)
            *(json_t **)slot = json_object();
        break;
    case FIELDS_STRINGS:
    case FIELDS_INTS:
    case FIELDS_ROLES:
    case FIELDS_RAW_SOURCE:
    case FIELDS_REJECTED:
    default:
        break;
    }
}

static bool is_missing(struct decoding *d, const struct fields_field *f)
{
    if (f->type == FIELDS_STRINGS)
        return ((struct model_strings *)slot_of(d, f))->n == 0;
    if (f->type == FIELDS_JSON || f->type == FIELDS_ROLES)
        return *(json_t **)slot_of(d, f) == NULL;
    if (f->type == FIELDS_INT)
        return *(int64_t *)slot_of(d, f) == 0;
    return **(char **)slot_of(d, f) == '\0';
}

static void unknown_field(struct decoding *d, struct str key)
{
    struct suggestion n;
    suggestion_init(&n, key);
    struct buf names;
    buf_init(&names, MESSAGE_MAX);
    bool ok = true;
    for (size_t i = 0; i < d->table.n; i++) {
        const char *name = d->table.v[i].name;
        if (fields_find(d->r->kind, str_of(name), d->source) == NULL ||
            d->table.v[i].type == FIELDS_REJECTED)
            continue;
        suggestion_offer(&n, name);
        if (d->table.v[i].standard != NULL)
            suggestion_offer(&n, d->table.v[i].standard);
        ok = ok && buf_addf(&names, "%s%s", names.len > 0 ? ", " : "", name);
    }
    assert(ok);
    if (n.best != NULL)
        report(d, utf8_cut(key, QUOTED_MAX), NO_INDEX, "unknown field; did you mean %s?", n.best);
    else
        report(d, utf8_cut(key, QUOTED_MAX), NO_INDEX, "unknown field; a %s has: %s",
               model_kind_name(d->r->kind), buf_cstr(&names));
    model_problems_set_code(d->problems, MODEL_PROBLEM_UNKNOWN_FIELD);
    model_problems_set_cause(d->problems, n.best != NULL ? MODEL_CAUSE_TYPO : MODEL_CAUSE_VALUE);
    buf_finish(&names);
}

/* Removes const for jansson's iterators, which do not change the value. */
static json_t *iterable(const json_t *value)
{
    json_t *p = NULL;
    memcpy(&p, &value, sizeof(void *));
    return p;
}

/* stable_key is a copy of key that lives as long as the input, or NULL. */
static void collect_value(struct decoding *d, struct str key, const char *stable_key, json_t *value,
                          struct given given[FIELDS_COUNT_MAX])
{
    const struct fields_field *f = fields_find(d->r->kind, key, d->source);
    if (f == NULL) {
        if (d->source != MODEL_FROM_STORE || !str_eq(key, STR(MODEL_UNUSED_FIELD)))
            unknown_field(d, key);
        return;
    }
    struct given *g = &given[f - d->table.v];
    if (g->value != NULL)
        report(d, key, NO_INDEX, "is given twice, also as %s", g->key);
    if (stable_key == NULL)
        stable_key = fields_is_alias(f, key) ? f->alias : f->name;
    *g = (struct given){value, stable_key};
}

/* Returns true if name is an object that groups fields of the kind. */
static bool is_group(const struct decoding *d, struct str name)
{
    if (name.len == 0)
        return false;
    const char first = str_lower(name.p[0]); /* rules out most rows; their names are camelCase */
    for (size_t i = 0; i < d->table.n; i++) {
        const char *field = d->table.v[i].name;
        const char *dot = field[0] == first ? strchr(field, '.') : NULL;
        if (dot != NULL && str_eq_nocase(name, (struct str){field, (size_t)(dot - field)}))
            return true;
    }
    return false;
}

static void collect_group(struct decoding *d, struct str name, const json_t *input,
                          struct given given[FIELDS_COUNT_MAX])
{
    if (!json_is_object(input)) {
        if (!json_is_null(input))
            report(d, name, NO_INDEX, "expected an object, got %s", scalar_type_name(input));
        return;
    }
    json_t *object = iterable(input);
    for (void *it = json_object_iter(object); it != NULL; it = json_object_iter_next(object, it)) {
        struct str member = {json_object_iter_key(it), json_object_iter_key_len(it)};
        struct buf key;
        buf_init(&key, MESSAGE_MAX);
        member = utf8_cut(member, QUOTED_MAX);
        bool ok = buf_addf(&key, "%.*s.%.*s", STR_ARG(name), STR_ARG(member));
        assert(ok);
        collect_value(d, buf_str(&key), NULL, json_object_iter_value(it), given);
        buf_finish(&key);
    }
}

/* Maps every key of the input to its field. */
static void collect(struct decoding *d, const json_t *input, struct given given[FIELDS_COUNT_MAX])
{
    json_t *object = iterable(input);
    for (void *it = json_object_iter(object); it != NULL; it = json_object_iter_next(object, it)) {
        struct str key = {json_object_iter_key(it), json_object_iter_key_len(it)};
        json_t *value = json_object_iter_value(it);
        if (is_group(d, key))
            collect_group(d, key, value, given);
        else
            collect_value(d, key, key.p, value, given);
    }
}

/* Marks an invalid field and its alternative forms, so that they are not also reported as
 * missing. */
static void mark_bad(struct decoding *d, const struct fields_field *f)
{
    for (size_t i = 0; i < d->table.n; i++)
        d->bad[i] = d->bad[i] || d->table.v[i].offset == f->offset;
}

static const json_t *given_value(const struct decoding *d, const struct given *given,
                                 struct str name)
{
    return given[fields_find(d->r->kind, name, MODEL_FROM_STORE) - d->table.v].value;
}

static void decode_module_options(struct decoding *d, const struct given *given)
{
    const bool is_stored = d->source == MODEL_FROM_STORE;
    if (d->r->kind == MODEL_MODULE) {
        module_options_read_schema(
            &d->r->module, is_stored || given_value(d, given, STR("optionsSchema")) != NULL);
    } else if (d->r->kind == MODEL_ROUTE || d->r->kind == MODEL_NAMESPACE) {
        const bool is_listed = is_stored || given_value(d, given, STR("moduleOptions")) != NULL;
        d->failed = !module_options_read(d->r, given_value(d, given, STR("modules")), is_listed,
                                         d->base, d->problems);
    }
}

/* A route with paths and without methods gets "*", which every version reads. The write path needs
 * the omitted bit, because an update must not widen a route by accident. */
static void default_methods(struct decoding *d, const struct given *given)
{
    struct model_route *route = &d->r->route;
    const struct fields_field *f = fields_find(MODEL_ROUTE, STR("methods"), MODEL_FROM_STORE);
    const size_t i = (size_t)(f - d->table.v);
    if (d->source == MODEL_FROM_STORE || d->bad[i] || route->paths.n == 0 || route->methods.n > 0)
        return;
    if (json_is_array(given[i].value)) {
        report(d, STR("methods"), NO_INDEX, "must not be empty: list methods, or \"*\" for all");
        model_problems_set_code(d->problems, MODEL_PROBLEM_REQUIRED);
        return;
    }
    vec_push(&route->methods, mem_strdup("*"));
    d->r->omitted |= (__uint128_t)1 << i;
}

static void decode_fields(struct decoding *d, const json_t *input)
{
    struct given given[FIELDS_COUNT_MAX] = {0};
    collect(d, input, given);
    bool failed = d->failed;
    for (size_t i = 0; i < d->table.n; i++) {
        const struct fields_field *f = &d->table.v[i];
        bool absent = json_is_null(given[i].value) && f->type != FIELDS_JSON;
        fill_default(d, f);
        if (given[i].value == NULL || absent) {
            if (d->source != MODEL_FROM_STORE && field_groups_may_keep(d->r->kind, f))
                d->r->omitted |= (__uint128_t)1 << i;
            continue;
        }
        d->failed = false;
        decode_field(d, f, &given[i]);
        if (d->failed)
            mark_bad(d, f);
        failed = failed || d->failed;
    }
    d->failed = failed;
    if (!failed)
        decode_module_options(d, given);
    if (d->r->kind == MODEL_ROUTE)
        default_methods(d, given);
    for (size_t i = 0; i < d->table.n; i++) {
        const struct fields_field *f = &d->table.v[i];
        if (fields_is_required_in(f, iterable(input)) && !d->bad[i] && is_missing(d, f)) {
            report(d, str_of(f->name), NO_INDEX, "is required: %s", f->doc);
            model_problems_set_code(d->problems, MODEL_PROBLEM_REQUIRED);
        }
    }
}

struct model_resource *model_decode(enum model_kind kind, const json_t *input,
                                    enum model_source source, const char *default_ns,
                                    const char *base, struct model_problems *problems)
{
    assert(kind < MODEL_ALL_COUNT);
    struct decoding d = {
        .table = fields_of(kind),
        .source = source,
        .default_ns = default_ns,
        .base = base,
        .problems = problems,
    };
    if (!json_is_object(input)) {
        report(&d, (struct str){0}, NO_INDEX, "expected an object, got %s",
               input == NULL ? "nothing" : scalar_type_name(input));
        return NULL;
    }
    d.r = mem_alloc(sizeof(*d.r));
    d.r->kind = kind;
    d.r->was_stored = source == MODEL_FROM_STORE;
    decode_fields(&d, input);
    if (!d.failed && !relations_check(d.r, base, problems))
        d.failed = true;
    if (!d.failed && source != MODEL_FROM_STORE &&
        !relations_check_certificates(d.r, base, problems))
        d.failed = true;
    if (d.failed) {
        model_destroy(d.r);
        return NULL;
    }
    pem_fields_remove_keys(d.r);
    if (kind == MODEL_ROUTE)
        d.r->route.match.digest = route_match_digest(d.r->route.match.when);
    return d.r;
}

struct model_resource *model_decode_stored(enum model_kind kind, struct str text, struct err *e)
{
    struct model_problems problems = {0};
    struct model_resource *r = NULL;
    json_t *json = json_text_parse(text, e);
    if (json != NULL)
        r = model_decode(kind, json, MODEL_FROM_STORE, NULL, "", &problems);
    if (json != NULL && r == NULL)
        (void)err_set(e, ERR_INVALID, "%s", problems.v[0].text);
    model_problems_finish(&problems);
    json_decref(json);
    return r;
}
