/* Schema of the llm policy: its fields, and the shape of its models. */
#include <stdarg.h>
#include <stdio.h>

#include "base/container.h"
#include "base/utf8.h"
#include "codec/json/json.h"
#include "model/fields.h"
#include "model/policies_checks.h"
#include "model/policies_rules.h"
#include "model/service_sharing.h"
#include "policies/policy_schemas.h"

enum { MODELS_MAX = 1000, TARGETS_MAX = 8, NAME_BYTES = 200, PRICE_MAX = 100000, QUOTED_MAX = 80 };

enum { MODEL_DEPTH = 4 }; /* a model, its targets, a target, its price */

/* Returns a copy of a model, or of a part of it, with canonical names; NULL after a problem. */
/* NOLINTNEXTLINE(misc-no-recursion): depth bounds it */
static json_t *respell(json_t *value, int depth, const char *path, struct model_problems *problems)
{
    static const char *const names[] = {"targets", "groups",     "service", "model",
                                        "secret",  "basePath",   "price",   "input",
                                        "cached",  "cacheWrite", "output",  NULL};
    const char *key = NULL;
    json_t *member = NULL;
    bool ok = true;
    if (depth == 0 || (!json_is_object(value) && !json_is_array(value)))
        return json_incref(value);
    json_t *out =
        json_is_array(value) ? json_array() : fields_respell(value, names, path, problems);
    for (size_t i = 0; ok && i < json_array_size(value); i++)
        ok = json_array_append_new(
                 out, respell(json_array_get(value, i), depth - 1, path, problems)) == 0;
    json_object_foreach(out, key, member) ok =
        ok && json_object_set_new(out, key, respell(member, depth - 1, path, problems)) == 0;
    if (ok)
        return out;
    json_decref(out);
    return NULL;
}

static json_t *read_models(json_t *value, const char *path, bool is_loose,
                           struct model_problems *problems)
{
    const char *name = NULL;
    json_t *model = NULL;
    json_t *out = json_copy(value);
    bool ok = true;
    (void)is_loose;
    json_object_foreach(value, name, model) ok =
        ok && json_object_set_new(out, name, respell(model, MODEL_DEPTH, path, problems)) == 0;
    if (ok)
        return out;
    json_decref(out);
    return NULL;
}

/* Steals properties. */
static json_t *object_schema(json_t *properties)
{
    return json_pack("{s:s, s:o, s:b}", "type", "object", "properties", properties,
                     "additionalProperties", 0);
}

static json_t *models_schema(void)
{
    json_t *text = json_pack("{s:s}", "type", "string");
    json_t *amount =
        json_pack("{s:s, s:i, s:i}", "type", "number", "minimum", 0, "maximum", PRICE_MAX);
    json_t *price = object_schema(json_pack("{s:O, s:O, s:O, s:o}", "input", amount, "cached",
                                            amount, "cacheWrite", amount, "output", amount));
    json_t *target =
        object_schema(json_pack("{s:O, s:O, s:O, s:O, s:o}", "service", text, "model", text,
                                "secret", text, "basePath", text, "price", price));
    json_t *targets = json_pack("{s:s, s:o}", "type", "array", "items", target);
    json_t *model = object_schema(json_pack("{s:O, s:{s:s, s:o}}", "targets", targets, "groups",
                                            "type", "array", "items", text));
    return json_pack("{s:s, s:{s:[o, o]}}", "type", "object", "additionalProperties", "anyOf",
                     targets, model);
}

static const struct fields_shape models_shape = {.read = read_models, .schema = models_schema};

static const struct policies_field fields[] = {
    {.path = "llm",
     .type = POLICIES_SECTION,
     .is_http_guard = true,
     .since = 8,
     .doc = "LLM gateway: model aliases, provider keys, fallback and budgets"},
    {.path = "llm.models",
     .shape = &models_shape,
     .type = POLICIES_JSON,
     .required = true,
     .max = 512 * 1024,
     .since = 8,
     .doc = "for each name that clients may use, its targets in fallback order: {\"fast\": "
            "[{\"service\": \"a\", \"model\": \"m\", \"secret\": \"key\"}]}"},
    {.path = "llm.defaultOutputTokens",
     .type = POLICIES_INT,
     .max = 10000000,
     .default_value = "4096",
     .since = 8,
     .doc = "output tokens that are reserved for a request without an output limit"},
    {.path = "llm.responseDays",
     .type = POLICIES_INT,
     .max = 365,
     .default_value = "7",
     .since = 8,
     .doc = "days for which a caller can use the IDs of a stored response and its items; 0: never"},
};

struct path {
    char text[POLICIES_PATH_SIZE];
};

static struct path __attribute__((format(printf, 1, 2))) path_of(const char *fmt, ...)
{
    struct path p;
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(p.text, sizeof(p.text), fmt, args);
    va_end(args);
    return p;
}

static struct path child(const struct path *parent, const char *name)
{
    return path_of("%s.%.*s", parent->text, STR_ARG(utf8_cut(str_of(name), QUOTED_MAX)));
}

/* A model is its list of targets, or an object that has the list. Sets *at to the list's path. */
static json_t *targets_of(const char *name, json_t *model, struct path *at)
{
    *at = child(&(struct path){"llm.models"}, name);
    if (!json_is_object(model))
        return model;
    *at = child(at, "targets");
    return json_object_get(model, "targets");
}

/* known is a list such as "a, b". Returns false unless value is an object. */
static bool check_object(struct policies_rules *r, const struct path *at, json_t *value,
                         const char *known)
{
    const char *name = NULL;
    json_t *member = NULL;
    if (!json_is_object(value))
        policies_rules_reject(r, at->text, path_of("expected an object with: %s", known).text);
    json_object_foreach(value, name, member)
    {
        struct str rest = str_of(known);
        struct str item;
        bool is_known = false;
        while (!is_known && str_next_item(&rest, &item))
            is_known = str_eq(item, str_of(name));
        if (is_known)
            continue;
        policies_rules_reject(r, child(at, name).text,
                              path_of("unknown field; valid fields: %s", known).text);
        model_problems_set_code(r->in->problems, MODEL_PROBLEM_UNKNOWN_FIELD);
    }
    return json_is_object(value);
}

static bool is_name(struct str text)
{
    return text.len > 0 && text.len <= NAME_BYTES && !str_has_control(text);
}

/* value may be NULL; so may check. */
static void check_string(struct policies_rules *r, struct path at, const json_t *value,
                         policies_check_fn check)
{
    struct err e = {0};
    if (value == NULL)
        return;
    if (!is_name(json_text_str(value)))
        policies_rules_reject(r, at.text, "expected a string of 1 to 200 bytes");
    else if (check != NULL && check(json_text_str(value), &e) != ERR_OK)
        policies_rules_reject(r, at.text, e.msg);
}

/* A string is accepted too, because environment variables in configuration files produce one. */
static bool is_price(const json_t *value)
{
    json_t *parsed = json_is_string(value) ? json_text_parse(json_text_str(value), NULL) : NULL;
    const json_t *number = parsed != NULL ? parsed : value;
    const bool is_valid = json_is_number(number) && json_number_value(number) >= 0 &&
                          json_number_value(number) <= PRICE_MAX;
    json_decref(parsed);
    return is_valid;
}

static void check_price(struct policies_rules *r, struct path at, json_t *price)
{
    const char *name = NULL;
    json_t *value = NULL;
    if (price == NULL || !check_object(r, &at, price, "input, cached, cacheWrite, output"))
        return;
    json_object_foreach(price, name, value)
    {
        if (!is_price(value))
            policies_rules_reject(r, child(&at, name).text, "expected a number from 0 to 100000");
    }
}

static void check_target(struct policies_rules *r, struct path at, json_t *target)
{
    const json_t *service = json_object_get(target, "service");
    if (!check_object(r, &at, target, "service, model, secret, basePath, price"))
        return;
    if (service == NULL)
        policies_rules_require(r, child(&at, "service").text, "is required");
    check_string(r, child(&at, "service"), service, service_sharing_check_reference);
    check_string(r, child(&at, "model"), json_object_get(target, "model"), NULL);
    check_string(r, child(&at, "secret"), json_object_get(target, "secret"), NULL);
    check_string(r, child(&at, "basePath"), json_object_get(target, "basePath"),
                 policies_checks_prefix);
    check_price(r, child(&at, "price"), json_object_get(target, "price"));
}

static void check_groups(struct policies_rules *r, struct path at, const json_t *groups)
{
    if (groups == NULL)
        return;
    if (json_array_size(groups) == 0 || json_array_size(groups) > POLICIES_LIST_MAX)
        policies_rules_reject(r, at.text, "expected a list of 1 to 256 groups");
    for (size_t i = 0; i < json_array_size(groups); i++)
        check_string(r, path_of("%s[%zu]", at.text, i), json_array_get(groups, i), NULL);
}

static void check_model(struct policies_rules *r, const char *name, json_t *model)
{
    struct path at = child(&(struct path){"llm.models"}, name);
    if (!is_name(str_of(name)))
        policies_rules_reject(r, "llm.models", "a name must have 1 to 200 printable bytes");
    if (json_is_object(model) && check_object(r, &at, model, "targets, groups"))
        check_groups(r, child(&at, "groups"), json_object_get(model, "groups"));
    const json_t *targets = targets_of(name, model, &at);
    if (json_array_size(targets) == 0 || json_array_size(targets) > TARGETS_MAX) {
        policies_rules_reject(r, at.text, "expected a list of 1 to 8 targets");
        return;
    }
    for (size_t i = 0; i < json_array_size(targets); i++)
        check_target(r, path_of("%s[%zu]", at.text, i), json_array_get(targets, i));
}

static void check_llm(struct policies_rules *r, const json_t *llm)
{
    json_t *models = json_object_get(llm, "models");
    const char *name = NULL;
    json_t *model = NULL;
    if (json_object_size(models) == 0 || json_object_size(models) > MODELS_MAX) {
        policies_rules_reject(r, "llm.models", "expected an object with 1 to 1000 models");
        return;
    }
    json_object_foreach(models, name, model) check_model(r, name, model);
}

static void each_reference(const json_t *llm, policies_reference_fn fn, void *user)
{
    static const enum model_kind kinds[] = {MODEL_SERVICE, MODEL_SECRET};
    const char *name = NULL;
    json_t *model = NULL;
    json_object_foreach(json_object_get(llm, "models"), name, model)
    {
        struct path at;
        const json_t *targets = targets_of(name, model, &at);
        for (size_t i = 0; i < json_array_size(targets); i++) {
            for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
                const char *field = model_kind_name(kinds[k]);
                const json_t *value = json_object_get(json_array_get(targets, i), field);
                if (json_is_string(value))
                    fn(user, kinds[k], json_string_value(value),
                       path_of("%s[%zu].%s", at.text, i, field).text);
            }
        }
    }
}

const struct policy_schema llm_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_llm,
    .each_reference = each_reference,
};
