/* Schema of the llm policy: its fields, and the shape of its models. */
#include <stdarg.h>
#include <stdio.h>

#include "config/model/fields/fields.h"
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "config/model/services/service_sharing.h"
#include "core/base/container.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/policy_schemas.h"

enum { MODELS_MAX = 1000, TARGETS_MAX = 8, NAME_BYTES = 200, PRICE_MAX = 100000, QUOTED_MAX = 80 };

enum { MODEL_DEPTH = 4 }; /* a model, its targets, a target, its price or credentials */

enum { WEIGHT_MAX = 1000, FIRST_EVENT_MAX_S = 3600, FALLBACK_ON_MAX = 64 };

/* Returns a copy of a model, or of a part of it, with canonical names; NULL after a problem. */
/* NOLINTNEXTLINE(misc-no-recursion): depth bounds it */
static json_t *respell(json_t *value, int depth, const char *path, struct model_problems *problems)
{
    static const char *const names[] = {"targets",
                                        "groups",
                                        "service",
                                        "model",
                                        "secret",
                                        "basePath",
                                        "price",
                                        "input",
                                        "cached",
                                        "cacheWrite",
                                        "cacheWrite1h",
                                        "output",
                                        "weight",
                                        "firstEventSeconds",
                                        "header",
                                        "prefix",
                                        "oauth",
                                        "tokenUrl",
                                        "clientId",
                                        "clientSecret",
                                        "clientAuthentication",
                                        "scopes",
                                        "audience",
                                        "resource",
                                        "sigv4",
                                        "signingName",
                                        "region",
                                        NULL};
    bool ok = true;
    if (depth == 0 || (!json_is_object(value) && !json_is_array(value)))
        return json_incref(value);
    json_t *out =
        json_is_array(value) ? json_array() : fields_respell(value, names, path, problems);
    for (size_t i = 0; ok && i < json_array_size(value); i++)
        ok = json_array_append_new(
                 out, respell(json_array_get(value, i), depth - 1, path, problems)) == 0;
    json_each_member (key, member, out)
        ok = ok && json_object_set_new(out, key, respell(member, depth - 1, path, problems)) == 0;
    if (ok)
        return out;
    json_decref(out);
    return NULL;
}

static json_t *read_models(json_t *value, const char *path, bool is_loose,
                           struct model_problems *problems)
{
    json_t *out = json_copy(value);
    bool ok = true;
    (void)is_loose;
    json_each_member (name, model, value)
        ok = ok && json_object_set_new(out, name, respell(model, MODEL_DEPTH, path, problems)) == 0;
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

/* Adds the schemas of the members that choose a target and authenticate to it. */
static void add_provider_schemas(json_t *target, json_t *text)
{
    json_t *oauth = object_schema(
        json_pack("{s:O, s:O, s:O, s:{s:s, s:[s, s]}, s:{s:s, s:O}, s:O, s:O}", "tokenUrl", text,
                  "clientId", text, "clientSecret", text, "clientAuthentication", "type", "string",
                  "enum", "client_secret_basic", "client_secret_post", "scopes", "type", "array",
                  "items", text, "audience", text, "resource", text));
    json_t *sigv4 = object_schema(
        json_pack("{s:O, s:O, s:O}", "signingName", text, "region", text, "secret", text));
    (void)json_object_update_new(
        json_object_get(target, "properties"),
        json_pack("{s:{s:s, s:i, s:i}, s:{s:s, s:f, s:i}, s:O, s:O, s:o, s:o}", "weight", "type",
                  "integer", "minimum", 0, "maximum", WEIGHT_MAX, "firstEventSeconds", "type",
                  "number", "minimum", 0.1, "maximum", FIRST_EVENT_MAX_S, "header", text, "prefix",
                  text, "oauth", oauth, "sigv4", sigv4));
}

static json_t *models_schema(void)
{
    json_t *text = json_pack("{s:s}", "type", "string");
    json_t *amount =
        json_pack("{s:s, s:i, s:i}", "type", "number", "minimum", 0, "maximum", PRICE_MAX);
    json_t *price =
        object_schema(json_pack("{s:O, s:O, s:O, s:O, s:o}", "input", amount, "cacheWrite1h",
                                amount, "cached", amount, "cacheWrite", amount, "output", amount));
    json_t *target =
        object_schema(json_pack("{s:O, s:O, s:O, s:O, s:o}", "service", text, "model", text,
                                "secret", text, "basePath", text, "price", price));
    add_provider_schemas(target, text);
    json_t *targets = json_pack("{s:s, s:o}", "type", "array", "items", target);
    json_t *model = object_schema(json_pack("{s:O, s:{s:s, s:o}}", "targets", targets, "groups",
                                            "type", "array", "items", text));
    return json_pack("{s:s, s:{s:[o, o]}}", "type", "object", "additionalProperties", "anyOf",
                     targets, model);
}

static const struct fields_shape models_shape = {.read = read_models, .schema = models_schema};

static const char *const failure_names[] = {"connection", "timeout", "ejected", "5xx", NULL};

/* Returns the stored form of an element of fallbackOn, in which a status is a number; or NULL. */
static json_t *read_failure(json_t *value)
{
    uint64_t status = json_is_integer(value) ? (uint64_t)json_integer_value(value) : 0;
    for (size_t i = 0; failure_names[i] != NULL; i++) {
        if (str_eq(json_text_str(value), str_of(failure_names[i])))
            return json_incref(value);
    }
    if (json_is_string(value) && !str_to_u64(json_text_str(value), 599, &status))
        return NULL;
    return status >= 400 && status <= 599 ? json_integer((json_int_t)status) : NULL;
}

static json_t *read_fallback_on(json_t *value, const char *path, bool is_loose,
                                struct model_problems *problems)
{
    json_t *out = json_array();
    bool ok = json_is_array(value) && json_array_size(value) <= FALLBACK_ON_MAX;
    (void)is_loose;
    for (size_t i = 0; ok && i < json_array_size(value); i++)
        ok = json_array_append_new(out, read_failure(json_array_get(value, i))) == 0;
    if (ok)
        return out;
    model_problems_add(problems, path,
                       "expected a list of up to 64 of: connection, timeout, ejected, 5xx, a "
                       "status from 400 to 599");
    json_decref(out);
    return NULL;
}

static json_t *fallback_on_schema(void)
{
    json_t *names = json_array();
    for (size_t i = 0; failure_names[i] != NULL; i++)
        json_push(names, json_string(failure_names[i]));
    return json_pack("{s:s, s:{s:[{s:s, s:o}, {s:s, s:i, s:i}]}}", "type", "array", "items",
                     "anyOf", "type", "string", "enum", names, "type", "integer", "minimum", 400,
                     "maximum", 599);
}

static const struct fields_shape fallback_on_shape = {.read = read_fallback_on,
                                                      .schema = fallback_on_schema};

static const struct policies_field fields[] = {
    {.path = "llm",
     .guard = POLICIES_SHIELDS,
     .type = POLICIES_SECTION,
     .is_http_guard = true,
     .doc = "LLM gateway: model aliases, provider keys, fallback and budgets"},
    {.path = "llm.models",
     .shape = &models_shape,
     .type = POLICIES_JSON,
     .required = true,
     .max = 512 * 1024,
     .doc = "for each name that clients may use, its targets in fallback order: {\"fast\": "
            "[{\"service\": \"a\", \"model\": \"m\", \"secret\": \"key\"}]}"},
    {.path = "llm.fallbackOn",
     .shape = &fallback_on_shape,
     .type = POLICIES_JSON,
     .max = 4096,
     .default_text = "connection, timeout, ejected, 401, 402, 429, 5xx",
     .doc = "the failures that lead to the next target: a list of connection, timeout, ejected, "
            "5xx, and statuses from 400 to 599"},
    {.path = "llm.defaultOutputTokens",
     .type = POLICIES_INT,
     .max = 10000000,
     .default_value = "4096",
     .doc = "output tokens that are reserved for a request without an output limit"},
    {.path = "llm.responseDays",
     .type = POLICIES_INT,
     .max = 365,
     .default_value = "7",
     .doc = "days for which a caller can use the IDs of a stored response and its items; 0: never"},
    {.path = "llm.budgetWaitSeconds",
     .type = POLICIES_INT,
     .max = 240, /* within the default cap of a module's wall limit */
     .default_value = "10",
     .doc = "how long a call waits for other calls' reservations, or for the next minute, before "
            "it is rejected"},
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
    if (!json_is_object(value))
        policies_rules_reject(r, at->text, path_of("expected an object with: %s", known).text);
    json_each_member (name, member, value) {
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
    if (!is_name(json_text_str(value))) {
        policies_rules_reject(r, at.text, "expected a string of 1 to 200 bytes");
        model_problems_set_cause(r->in->problems, MODEL_CAUSE_NO_STRING);
    } else if (check != NULL && check(json_text_str(value), &e) != ERR_OK) {
        policies_rules_reject(r, at.text, e.msg);
    }
}

/* A string is accepted too, because environment variables in configuration files produce one. */
static bool is_number(const json_t *value, double min, double max, bool is_whole)
{
    json_t *parsed = json_is_string(value) ? json_text_parse(json_text_str(value), NULL) : NULL;
    const json_t *number = parsed != NULL ? parsed : value;
    const bool is_valid = (is_whole ? json_is_integer(number) : json_is_number(number)) &&
                          json_number_value(number) >= min && json_number_value(number) <= max;
    json_decref(parsed);
    return is_valid;
}

static void check_price(struct policies_rules *r, struct path at, json_t *price)
{
    if (price == NULL ||
        !check_object(r, &at, price, "input, cached, cacheWrite, cacheWrite1h, output"))
        return;
    json_each_member (name, value, price) {
        if (!is_number(value, 0, PRICE_MAX, false))
            policies_rules_reject(r, child(&at, name).text, "expected a number from 0 to 100000");
    }
}

static void check_required(struct policies_rules *r, const struct path *at, const json_t *object,
                           const char *name, policies_check_fn check)
{
    if (json_object_get(object, name) == NULL)
        policies_rules_require(r, child(at, name).text, "is required");
    check_string(r, child(at, name), json_object_get(object, name), check);
}

static enum err_code check_token_url(struct str text, struct err *e)
{
    if (str_index(text, '@', 0) < text.len || str_index(text, '#', 0) < text.len)
        return err_set(e, ERR_INVALID, "must have no user name and no fragment");
    return policies_checks_url(text, e);
}

static enum err_code check_client_authentication(struct str text, struct err *e)
{
    return str_eq(text, STR("client_secret_basic")) || str_eq(text, STR("client_secret_post"))
               ? ERR_OK
               : err_set(e, ERR_INVALID, "must be client_secret_basic or client_secret_post");
}

static void check_oauth(struct policies_rules *r, struct path at, json_t *oauth)
{
    const json_t *scopes = json_object_get(oauth, "scopes");
    if (oauth == NULL ||
        !check_object(
            r, &at, oauth,
            "tokenUrl, clientId, clientSecret, clientAuthentication, scopes, audience, resource"))
        return;
    check_required(r, &at, oauth, "tokenUrl", check_token_url);
    check_required(r, &at, oauth, "clientId", NULL);
    check_required(r, &at, oauth, "clientSecret", NULL);
    check_string(r, child(&at, "clientAuthentication"),
                 json_object_get(oauth, "clientAuthentication"), check_client_authentication);
    check_string(r, child(&at, "audience"), json_object_get(oauth, "audience"), NULL);
    check_string(r, child(&at, "resource"), json_object_get(oauth, "resource"), NULL);
    if (scopes != NULL && (!json_is_array(scopes) || json_array_size(scopes) > POLICIES_LIST_MAX))
        policies_rules_reject(r, child(&at, "scopes").text, "expected a list of up to 256 scopes");
    for (size_t i = 0; i < json_array_size(scopes); i++) {
        check_string(r, path_of("%s.scopes[%zu]", at.text, i), json_array_get(scopes, i),
                     policies_checks_scope);
    }
}

static void check_sigv4(struct policies_rules *r, struct path at, json_t *sigv4)
{
    if (sigv4 == NULL || !check_object(r, &at, sigv4, "signingName, region, secret"))
        return;
    check_required(r, &at, sigv4, "signingName", policies_checks_parameter);
    check_required(r, &at, sigv4, "region", policies_checks_parameter);
    check_required(r, &at, sigv4, "secret", NULL);
    if (json_is_object(json_object_get(r->policies, "rewrite")))
        policies_rules_conflict(r, at.text, "rewrite would break the signature; use basePath");
}

static bool is_header_prefix(const json_t *value)
{
    const struct str text = json_text_str(value);
    bool ok = json_is_string(value) && text.len <= NAME_BYTES && !str_starts(text, STR(" "));
    for (size_t i = 0; ok && i < text.len; i++)
        ok = text.p[i] >= ' ' && text.p[i] <= '~';
    return ok;
}

static void check_authentication(struct policies_rules *r, struct path at, json_t *target)
{
    const json_t *header = json_object_get(target, "header");
    const json_t *prefix = json_object_get(target, "prefix");
    json_t *oauth = json_object_get(target, "oauth");
    json_t *sigv4 = json_object_get(target, "sigv4");
    const int in_header = (json_object_get(target, "secret") != NULL) + (oauth != NULL);
    if (in_header + (sigv4 != NULL) > 1)
        policies_rules_reject(r, at.text, "must have at most one of secret, oauth and sigv4");
    if (in_header == 0 && (header != NULL || prefix != NULL)) {
        policies_rules_conflict(r, child(&at, header != NULL ? "header" : "prefix").text,
                                "has no effect without secret or oauth");
    }
    check_string(r, child(&at, "header"), header, policies_checks_settable_header);
    if (prefix != NULL && !is_header_prefix(prefix)) {
        policies_rules_reject(
            r, child(&at, "prefix").text,
            "expected up to 200 printable ASCII characters, without a leading space");
    }
    check_oauth(r, child(&at, "oauth"), oauth);
    check_sigv4(r, child(&at, "sigv4"), sigv4);
}

static void check_selection(struct policies_rules *r, struct path at, const json_t *target)
{
    const json_t *weight = json_object_get(target, "weight");
    const json_t *seconds = json_object_get(target, "firstEventSeconds");
    if (weight != NULL && !is_number(weight, 0, WEIGHT_MAX, true))
        policies_rules_reject(r, child(&at, "weight").text, "expected an integer from 0 to 1000");
    if (seconds != NULL && !is_number(seconds, 0.1, FIRST_EVENT_MAX_S, false)) {
        policies_rules_reject(r, child(&at, "firstEventSeconds").text,
                              "expected a number from 0.1 to 3600");
    }
}

/* Only neighbours share calls. */
static void check_weights(struct policies_rules *r, struct path at, const json_t *targets)
{
    const size_t n = json_array_size(targets);
    bool is_weighted[TARGETS_MAX + 2] = {false};
    for (size_t i = 0; i < n; i++)
        is_weighted[i + 1] = json_object_get(json_array_get(targets, i), "weight") != NULL;
    for (size_t i = 0; n > 1 && i < n; i++) {
        if (is_weighted[i + 1] && !is_weighted[i] && !is_weighted[i + 2]) {
            policies_rules_reject(
                r, path_of("%s[%zu].weight", at.text, i).text,
                "has no effect: the target before or after it needs a weight too");
        }
    }
}

static void check_target(struct policies_rules *r, struct path at, json_t *target)
{
    const json_t *service = json_object_get(target, "service");
    if (!check_object(
            r, &at, target,
            "service, model, secret, header, prefix, oauth, sigv4, basePath, price, weight, "
            "firstEventSeconds"))
        return;
    if (service == NULL)
        policies_rules_require(r, child(&at, "service").text, "is required");
    check_string(r, child(&at, "service"), service, service_sharing_check_reference);
    check_string(r, child(&at, "model"), json_object_get(target, "model"), NULL);
    check_string(r, child(&at, "secret"), json_object_get(target, "secret"), NULL);
    check_string(r, child(&at, "basePath"), json_object_get(target, "basePath"),
                 policies_checks_prefix);
    check_price(r, child(&at, "price"), json_object_get(target, "price"));
    check_authentication(r, at, target);
    check_selection(r, at, target);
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
    check_weights(r, at, targets);
}

static void check_llm(struct policies_rules *r, const json_t *llm)
{
    json_t *models = json_object_get(llm, "models");
    if (json_object_size(models) == 0 || json_object_size(models) > MODELS_MAX) {
        policies_rules_reject(r, "llm.models", "expected an object with 1 to 1000 models");
        return;
    }
    json_each_member (name, model, models)
        check_model(r, name, model);
}

static void each_reference(const json_t *llm, policies_reference_fn fn, void *user)
{
    static const struct {
        enum model_kind kind;
        const char *path;
    } references[] = {{MODEL_SERVICE, "service"},
                      {MODEL_SECRET, "secret"},
                      {MODEL_SECRET, "oauth.clientSecret"},
                      {MODEL_SECRET, "sigv4.secret"}};
    json_each_member (name, model, json_object_get(llm, "models")) {
        struct path at;
        const json_t *targets = targets_of(name, model, &at);
        for (size_t i = 0; i < json_array_size(targets); i++) {
            for (size_t k = 0; k < ARRAY_LEN(references); k++) {
                const char *field = references[k].path;
                const json_t *value = policies_value_at(json_array_get(targets, i), field);
                if (json_is_string(value))
                    fn(user, references[k].kind, json_string_value(value),
                       path_of("%s[%zu].%s", at.text, i, field).text);
            }
        }
    }
}

static enum policies_response response_of(const json_t *section)
{
    (void)section;
    return POLICIES_RESPONDS;
}

const struct policy_schema llm_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_llm,
    .each_reference = each_reference,
    .response = response_of,
};
