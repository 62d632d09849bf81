#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/model/policies/policies.h"
#include "config/model/policies/policies_rules.h"
#include "config/model/suggestion.h"
#include "core/base/buf.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"

enum { QUOTED_MAX = 80, NAMES_MAX = 1024, TEXT_MAX = 1400 };

struct reading {
    const struct policies_input *in;
    struct policies_table table;
    bool failed;
};

/* A section that is being read, or the top level. */
struct section_input {
    const char *path; /* path of its row; "": the top level */
    const char *at;   /* path for error messages */
    json_t *given;    /* the input */
};

static void __attribute__((format(printf, 3, 4)))
report(struct reading *r, const char *at, const char *fmt, ...)
{
    char text[TEXT_MAX];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    model_problems_add(r->in->problems, at, "%s", text);
    r->failed = true;
}

/* Truncates a long path, which is only used in messages. */
static void __attribute__((format(printf, 2, 3)))
set_path(char at[POLICIES_PATH_SIZE], const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(at, POLICIES_PATH_SIZE, fmt, args);
    va_end(args);
}

static bool is_allowed(const struct reading *r, const struct section_input *in,
                       const struct policies_field *f)
{
    return !r->in->of_backend || in->path[0] != '\0' || f->is_for_backends;
}

/* Returns the first key of the section that has a value for f. */
static const char *first_key(const struct section_input *in, const struct policies_field *f)
{
    json_each_member (key, value, in->given) {
        if (!json_is_null(value) && policies_find(in->path, str_of(key)) == f)
            return key;
    }
    return f->path;
}

static void report_unknown_name(struct reading *r, const struct section_input *in, const char *at,
                                struct str key)
{
    struct suggestion n;
    char names[NAMES_MAX] = "";
    size_t len = 0;
    suggestion_init(&n, key);
    for (size_t i = 0; i < r->table.n; i++) {
        const char *name = policies_name_in(in->path, &r->table.v[i]);
        if (name == NULL || !is_allowed(r, in, &r->table.v[i]))
            continue;
        suggestion_offer(&n, name);
        if (r->table.v[i].alias != NULL)
            suggestion_offer(&n, r->table.v[i].alias);
        const int more =
            snprintf(names + len, sizeof(names) - len, "%s%s", len > 0 ? ", " : "", name);
        len += more > 0 && (size_t)more < sizeof(names) - len ? (size_t)more : 0;
    }
    const bool is_top_level = in->path[0] == '\0';
    if (n.best != NULL)
        report(r, at, "unknown %s; did you mean %s?", is_top_level ? "section" : "field", n.best);
    else
        report(r, at, "unknown %s; %s: %s", is_top_level ? "section" : "field",
               is_top_level ? "valid sections" : "valid fields", names);
    model_problems_set_code(r->in->problems, MODEL_PROBLEM_UNKNOWN_FIELD);
    if (n.best != NULL)
        model_problems_set_cause(r->in->problems, MODEL_CAUSE_TYPO);
}

/* No older release has stored a backend, so check_new needs no exceptions there. */
static bool passes_checks(const struct reading *r, const struct policies_field *f, struct str text,
                          struct err *e)
{
    return (f->check == NULL || f->check(text, e) == ERR_OK) &&
           (!r->in->of_backend || f->check_new == NULL || f->check_new(text, e) == ERR_OK);
}

static json_t *read_string(struct reading *r, const struct policies_field *f, const json_t *value,
                           const char *at)
{
    struct err e = {0};
    const struct str text = json_text_str(value);
    if (!json_is_string(value)) {
        report(r, at, "expected a string, got %s", scalar_type_name(value));
        model_problems_set_cause(r->in->problems, MODEL_CAUSE_NO_STRING);
        return NULL;
    }
    if (text.len == 0)
        report(r, at, "must not be empty");
    else if (text.len > (size_t)f->max)
        report(r, at, "must have at most %lld bytes", (long long)f->max);
    else if (str_index(text, '\0', 0) < text.len)
        report(r, at, "must not contain a NUL character");
    else if (!passes_checks(r, f, text, &e))
        report(r, at, "%s", e.msg);
    else
        return json_text_string(text);
    return NULL;
}

static json_t *read_strings(struct reading *r, const struct policies_field *f, const json_t *value,
                            const char *at)
{
    const size_t n = json_array_size(value);
    if (!json_is_array(value) || n > POLICIES_LIST_MAX || n == 0) {
        if (!json_is_array(value))
            report(r, at, "expected a list of strings, got %s", scalar_type_name(value));
        else
            report(r, at, "must have 1 to %d elements", POLICIES_LIST_MAX);
        return NULL;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        char element[POLICIES_PATH_SIZE];
        set_path(element, "%s[%zu]", at, i);
        json_t *text = read_string(r, f, json_array_get(value, i), element);
        if (text != NULL)
            json_push(list, text);
    }
    return list;
}

static json_t *read_number(struct reading *r, const struct policies_field *f, const json_t *value,
                           const char *at)
{
    json_t *parsed =
        r->in->loose && json_is_string(value) ? json_text_parse(json_text_str(value), NULL) : NULL;
    const bool is_number = json_is_number(parsed) || json_is_number(value);
    const double n = json_number_value(parsed != NULL ? parsed : value);
    json_decref(parsed);
    if (!is_number)
        report(r, at, "expected a number, got %s", scalar_type_name(value));
    else if (n < (double)f->min || n > (double)f->max)
        report(r, at, "must be %lld to %lld", (long long)f->min, (long long)f->max);
    else if (!islessgreater(n, (double)(int64_t)n))
        return json_integer((int64_t)n);
    else if (fabs(n) > 1e9 ||
             islessgreater(n, (double)(int64_t)(n * 1e6 + (n < 0 ? -0.5 : 0.5)) / 1e6))
        report(r, at, "must have at most six decimals");
    else
        return json_real(n);
    return NULL;
}

static json_t *read_map(struct reading *r, const struct policies_field *f, json_t *value,
                        const char *at)
{
    const size_t n = json_object_size(value);
    if (!json_is_object(value) || n > POLICIES_LIST_MAX || n == 0) {
        if (!json_is_object(value))
            report(r, at, "expected an object, got %s", scalar_type_name(value));
        else
            report(r, at, "must have 1 to %d members", POLICIES_LIST_MAX);
        return NULL;
    }
    json_t *map = json_object();
    json_each_member (key, element, value) {
        struct err e = {0};
        char inner[POLICIES_PATH_SIZE];
        set_path(inner, "%s.%.*s", at, STR_ARG(utf8_cut(str_of(key), QUOTED_MAX)));
        if (f->check_name != NULL && f->check_name(str_of(key), &e) != ERR_OK) {
            report(r, inner, "%s", e.msg);
            continue;
        }
        json_t *read = f->type == POLICIES_NUMBERS ? read_number(r, f, element, inner)
                                                   : read_string(r, f, element, inner);
        if (read != NULL)
            json_put(map, key, read);
    }
    return map;
}

static json_t *read_int(struct reading *r, const struct policies_field *f, const json_t *value,
                        const char *at)
{
    int64_t n = 0;
    const enum scalar_unit unit = f->is_size ? SCALAR_BYTES : SCALAR_PLAIN;
    if (!scalar_number(value, r->in->loose, unit, &n))
        report(r, at, "expected %s, got %s", scalar_number_name(unit), scalar_type_name(value));
    else if (n < f->min || n > f->max)
        report(r, at, "must be %lld to %lld", (long long)f->min, (long long)f->max);
    else
        return json_integer(n);
    return NULL;
}

static json_t *read_percent(struct reading *r, const struct policies_field *f, const json_t *value,
                            const char *at)
{
    int64_t share = 0;
    const bool is_read = scalar_number(value, r->in->loose, SCALAR_SHARE, &share);
    if (!is_read && !json_is_number(value)) {
        report(r, at, "expected a number, got %s", scalar_type_name(value));
    } else if (!is_read || share < (f->allows_zero ? 0 : 1) || share > POLICIES_SHARE_ALL) {
        report(r, at, "must be %s to 100, with at most four decimals",
               f->allows_zero ? "0" : "0.0001");
    } else {
        return scalar_number_encode(SCALAR_SHARE, share);
    }
    return NULL;
}

static json_t *read_bool(struct reading *r, const json_t *value, const char *at)
{
    bool yes = false;
    if (scalar_bool(value, r->in->loose, &yes))
        return json_boolean(yes);
    report(r, at, "expected true or false, got %s", scalar_type_name(value));
    return NULL;
}

/* The canonical form has no unit d. File fingerprints cover it. */
static json_t *canonical_duration(struct str text, int64_t ns)
{
    if (!str_contains(text, STR("d")))
        return json_text_string(text);
    if (ns % NS_PER_HOUR == 0)
        return json_sprintf("%lldh", (long long)(ns / NS_PER_HOUR));
    if (ns % NS_PER_S == 0)
        return json_sprintf("%llds", (long long)(ns / NS_PER_S));
    return json_sprintf("%lldns", (long long)ns);
}

/* Requires a unit: a bare number means nanoseconds in resources, but most users would mean
 * seconds. */
static json_t *read_duration(struct reading *r, const struct policies_field *f, const json_t *value,
                             const char *at)
{
    const bool in_ms = f->min % NS_PER_S != 0;
    int64_t ns = 0;
    if (!json_is_string(value) || !model_duration_parse(json_text_str(value), &ns)) {
        report(r, at, "expected a duration with its unit, such as \"30s\" or \"10m\"");
    } else if (ns < f->min || ns > f->max) {
        report(r, at, "must be %lld%s to %llds",
               (long long)(f->min / (in_ms ? NS_PER_MS : NS_PER_S)), in_ms ? "ms" : "s",
               (long long)(f->max / NS_PER_S));
    } else {
        return canonical_duration(json_text_str(value), ns);
    }
    return NULL;
}

static json_t *read_json(struct reading *r, const struct policies_field *f, json_t *value,
                         const char *at)
{
    struct buf text;
    buf_init(&text, (size_t)f->max);
    const bool fits = json_text_write(&text, value);
    buf_finish(&text);
    if (!fits) {
        report(r, at, "must have at most %lld bytes", (long long)f->max);
        return NULL;
    }
    json_t *read = f->shape != NULL ? f->shape->read(value, at, r->in->loose, r->in->problems)
                                    : json_incref(value);
    r->failed = r->failed || read == NULL;
    return read;
}

static json_t *read_section(struct reading *r, const struct section_input *in);

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the table */
static json_t *read_list(struct reading *r, const struct policies_field *f, const json_t *value,
                         const char *at)
{
    const size_t n = json_array_size(value);
    if (n == 0 || n > (size_t)f->max) {
        report(r, at, "must be a list of 1 to %lld objects", (long long)f->max);
        return NULL;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        char element[POLICIES_PATH_SIZE];
        set_path(element, "%s[%zu]", at, i);
        json_t *entry =
            read_section(r, &(struct section_input){f->path, element, json_array_get(value, i)});
        if (entry != NULL)
            json_push(list, entry);
    }
    return list;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the table */
static json_t *read_field(struct reading *r, const struct policies_field *f, json_t *value,
                          const char *at)
{
    switch (f->type) {
    case POLICIES_SECTION:
        if (f->max > 0 && json_is_array(value))
            return read_list(r, f, value, at);
        return read_section(r, &(struct section_input){f->path, at, value});
    case POLICIES_STRING:
        return f->allows_list && json_is_array(value) ? read_strings(r, f, value, at)
                                                      : read_string(r, f, value, at);
    case POLICIES_STRINGS:
        return read_strings(r, f, value, at);
    case POLICIES_NUMBER:
        return read_number(r, f, value, at);
    case POLICIES_NUMBERS:
    case POLICIES_MAP:
        return read_map(r, f, value, at);
    case POLICIES_INT:
        return read_int(r, f, value, at);
    case POLICIES_DURATION:
        return read_duration(r, f, value, at);
    case POLICIES_JSON:
        return read_json(r, f, value, at);
    case POLICIES_LIST:
        return read_list(r, f, value, at);
    case POLICIES_PERCENT:
        return read_percent(r, f, value, at);
    case POLICIES_BOOL:
    default:
        return read_bool(r, value, at);
    }
}

/* A top-level section of a route may be false. */
static json_t *read_disabled(struct reading *r, const char *at)
{
    if (r->in->of_route)
        return json_false();
    report(r, at, "only a route can disable a section of its namespace; omit it here");
    return NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the table */
static void read_member(struct reading *r, const struct section_input *in, struct str key,
                        json_t *value, json_t *result)
{
    char at[POLICIES_PATH_SIZE];
    const struct policies_field *f = policies_find(in->path, key);
    set_path(at, "%s.%.*s", in->at, STR_ARG(utf8_cut(key, QUOTED_MAX)));
    if (f == NULL || !is_allowed(r, in, f)) {
        report_unknown_name(r, in, at, key);
        return;
    }
    const char *name = policies_name_in(in->path, f);
    if (json_object_get(result, name) != NULL) {
        report(r, at, "is given twice, also as %s", first_key(in, f));
        return;
    }
    if (json_is_null(value))
        return;
    json_t *read = json_is_false(value) && in->path[0] == '\0' ? read_disabled(r, at)
                                                               : read_field(r, f, value, at);
    if (read != NULL)
        json_put(result, name, read);
}

static void check_required(struct reading *r, const struct section_input *in, json_t *given)
{
    for (size_t i = 0; i < r->table.n; i++) {
        const struct policies_field *f = &r->table.v[i];
        const char *name = f->required ? policies_name_in(in->path, f) : NULL;
        if (name == NULL || json_object_get(given, name) != NULL)
            continue;
        char at[POLICIES_PATH_SIZE];
        set_path(at, "%s.%s", in->at, name);
        report(r, at, "is required: %s", f->doc);
        model_problems_set_code(r->in->problems, MODEL_PROBLEM_REQUIRED);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the table */
static json_t *read_section(struct reading *r, const struct section_input *in)
{
    json_t *value = in->given;
    const bool failed = r->failed;
    if (!json_is_object(value)) {
        report(r, in->at, "expected an object, got %s", scalar_type_name(value));
        return NULL;
    }
    json_t *result = json_object();
    r->failed = false;
    json_each_member (key, member, value)
        read_member(r, in, str_of(key), member, result);
    if (!r->failed)
        check_required(r, in, result);
    r->failed = r->failed || failed;
    return result;
}

json_t *policies_read(json_t *value, const struct policies_input *in)
{
    struct reading r = {.in = in, .table = policies_fields()};
    json_t *policies = read_section(&r, &(struct section_input){"", in->base, value});
    if (!r.failed && policies_rules_check(policies, in))
        return policies;
    json_decref(policies);
    return NULL;
}
