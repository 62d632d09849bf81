#include "config/model/routes/route_parameters.h"

#include <stdio.h>
#include <string.h>

#include "config/model/fields/scalar.h"
#include "core/base/container.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"

enum { PATH_SIZE = 512, QUOTED_MAX = 80 };

static const char *const LOCATIONS[] = {"path", "query", "header", "cookie"};
static const char *const MEMBERS[] = {"name",  "in",      "description", "required",
                                      "style", "explode", "schema",      NULL};

/* The styles of OpenAPI, and "json" for JSON content. */
static const struct {
    const char *name;
    const char *locations;
} STYLES[] = {
    {"form", "query cookie"},    {"deepObject", "query"},
    {"spaceDelimited", "query"}, {"pipeDelimited", "query"},
    {"simple", "path header"},   {"label", "path"},
    {"matrix", "path"},          {"json", "path query header cookie"},
};

struct reader {
    const char *base;
    size_t index; /* of the parameter being read */
    bool is_loose;
    struct model_problems *problems;
    bool failed;
};

/* member is "" for the parameter itself. */
static void report(struct reader *d, enum model_problem_code code, const char *member,
                   const char *text)
{
    char path[PATH_SIZE];
    const struct str shown = utf8_cut(str_of(member), QUOTED_MAX);
    (void)snprintf(path, sizeof(path), "%s[%zu]%s%.*s", d->base, d->index, shown.len > 0 ? "." : "",
                   STR_ARG(shown));
    model_problems_add_as(d->problems, code, path, "%s", text);
    d->failed = true;
}

static bool is_one_of(struct str text, const char *const *words, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (str_eq(text, str_of(words[i])))
            return true;
    }
    return false;
}

static void check_members(struct reader *d, json_t *given)
{
    json_each_member (key, value, given) {
        if (!is_one_of(str_of(key), MEMBERS, ARRAY_LEN(MEMBERS) - 1)) {
            report(d, MODEL_PROBLEM_UNKNOWN_FIELD, key,
                   "unknown field; a parameter has name, in, description, required, "
                   "style, explode and schema");
        }
    }
}

static void read_text(struct reader *d, json_t *given, const char *member, size_t max, json_t *out)
{
    char text[QUOTED_MAX];
    json_t *value = json_object_get(given, member);
    if (value != NULL && (!json_is_string(value) || json_string_length(value) > max)) {
        (void)snprintf(text, sizeof(text), "must be a string of at most %zu bytes", max);
        report(d, MODEL_PROBLEM_INVALID_VALUE, member, text);
    } else if (json_string_length(value) > 0) {
        json_put_shared(out, member, value);
    } else if (strcmp(member, "name") == 0) {
        report(d, MODEL_PROBLEM_REQUIRED, member, "is required");
    }
}

bool route_parameters_allows_style(struct str location, struct str style)
{
    for (size_t i = 0; i < ARRAY_LEN(STYLES); i++) {
        for (size_t k = 0; k < ARRAY_LEN(LOCATIONS); k++) {
            if (str_eq(style, str_of(STYLES[i].name)) && str_eq(location, str_of(LOCATIONS[k])))
                return strstr(STYLES[i].locations, LOCATIONS[k]) != NULL;
        }
    }
    return false;
}

static void read_format(struct reader *d, json_t *given, json_t *out)
{
    json_t *style = json_object_get(given, "style");
    json_t *schema = json_object_get(given, "schema");
    const json_t *explode = json_object_get(given, "explode");
    bool explodes = false;
    if (route_parameters_allows_style(json_text_member(given, "in"), json_text_str(style))) {
        json_put_shared(out, "style", style);
    } else if (style != NULL) {
        report(d, MODEL_PROBLEM_INVALID_VALUE, "style",
               "must be json; or form, deepObject, spaceDelimited or pipeDelimited in the query; "
               "simple, label or matrix in the path; simple in a header; form in a cookie");
    }
    if (explode != NULL && scalar_bool(explode, d->is_loose, &explodes))
        json_put_bool(out, "explode", explodes);
    else if (explode != NULL)
        report(d, MODEL_PROBLEM_INVALID_VALUE, "explode", "must be true or false");
    if (json_is_object(schema) &&
        json_dumpb(schema, NULL, 0, JSON_COMPACT) <= ROUTE_PARAMETERS_SCHEMA_MAX)
        json_put_shared(out, "schema", schema);
    else if (schema != NULL)
        report(d, MODEL_PROBLEM_INVALID_VALUE, "schema", "must be an object of at most 64 KiB");
}

static json_t *read_one(struct reader *d, json_t *given)
{
    json_t *out = json_object();
    json_t *location = json_object_get(given, "in");
    const json_t *required = json_object_get(given, "required");
    bool is_required = false;
    if (!json_is_object(given)) {
        report(d, MODEL_PROBLEM_INVALID_VALUE, "", "must be an object with name and in");
        return out;
    }
    check_members(d, given);
    read_text(d, given, "name", ROUTE_PARAMETERS_NAME_MAX, out);
    if (is_one_of(json_text_str(location), LOCATIONS, ARRAY_LEN(LOCATIONS)))
        json_put_shared(out, "in", location);
    else
        report(d, MODEL_PROBLEM_INVALID_VALUE, "in", "must be path, query, header or cookie");
    read_text(d, given, "description", ROUTE_PARAMETERS_DESCRIPTION_MAX, out);
    if (required != NULL && !scalar_bool(required, d->is_loose, &is_required))
        report(d, MODEL_PROBLEM_INVALID_VALUE, "required", "must be true or false");
    if (is_required)
        json_put_bool(out, "required", true);
    read_format(d, given, out);
    return out;
}

static json_t *read_in_any_spelling(struct reader *d, json_t *given)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s[%zu]", d->base, d->index);
    json_t *members = json_is_object(given) ? fields_respell(given, MEMBERS, path, d->problems)
                                            : json_incref(given);
    json_t *parameter = members != NULL ? read_one(d, members) : json_object();
    d->failed = d->failed || members == NULL;
    json_decref(members);
    return parameter;
}

static bool is_repeated(const json_t *earlier, const json_t *parameter)
{
    json_each (other, earlier) {
        if (json_equal(json_object_get(other, "name"), json_object_get(parameter, "name")) &&
            json_equal(json_object_get(other, "in"), json_object_get(parameter, "in")))
            return true;
    }
    return false;
}

static json_t *read_parameters(json_t *value, const char *path, bool is_loose,
                               struct model_problems *problems)
{
    struct reader d = {.base = path, .is_loose = is_loose, .problems = problems};
    if (!json_is_array(value) || json_array_size(value) > FIELDS_LIST_MAX) {
        model_problems_add(problems, path, "must be a list of at most %d parameters",
                           FIELDS_LIST_MAX);
        return NULL;
    }
    json_t *all = json_array();
    for (; d.index < json_array_size(value); d.index++) {
        json_t *parameter = read_in_any_spelling(&d, json_array_get(value, d.index));
        if (is_repeated(all, parameter))
            report(&d, MODEL_PROBLEM_DUPLICATE, "name", "repeats an earlier parameter");
        json_push(all, parameter);
    }
    if (!d.failed)
        return all;
    json_decref(all);
    return NULL;
}

static json_t *parameters_schema(void)
{
    json_t *properties = json_pack(
        "{s:{s:s,s:i,s:i},s:{s:s,s:[s,s,s,s]},s:{s:s,s:i},s:{s:s}}", "name", "type", "string",
        "minLength", 1, "maxLength", ROUTE_PARAMETERS_NAME_MAX, "in", "type", "string", "enum",
        LOCATIONS[0], LOCATIONS[1], LOCATIONS[2], LOCATIONS[3], "description", "type", "string",
        "maxLength", ROUTE_PARAMETERS_DESCRIPTION_MAX, "required", "type", "boolean");
    json_t *styles = json_array();
    for (size_t i = 0; i < ARRAY_LEN(STYLES); i++)
        json_push(styles, json_string(STYLES[i].name));
    (void)json_object_update_new(properties,
                                 json_pack("{s:{s:s,s:o},s:{s:s},s:{s:s,s:b}}", "style", "type",
                                           "string", "enum", styles, "explode", "type", "boolean",
                                           "schema", "type", "object", "additionalProperties", 1));
    return json_pack("{s:s,s:i,s:{s:s,s:[s,s],s:b,s:o}}", "type", "array", "maxItems",
                     FIELDS_LIST_MAX, "items", "type", "object", "required", "name", "in",
                     "additionalProperties", 0, "properties", properties);
}

const struct fields_shape route_parameters_shape = {.read = read_parameters,
                                                    .schema = parameters_schema};
