/* Schema of the headers policy: its fields. */
#include "proxy/policies/headers/headers_schema.h"

#include <stdio.h>

#include "config/model/fields/checks.h"
#include "config/model/fields/fields.h"
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "config/model/services/service_sharing.h"
#include "core/base/container.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/policy_schemas.h"

enum { VALUE_MAX = 8192, STATUS_MIN = 100, STATUS_MAX = 599, STATUSES_MAX = 64 };

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

bool headers_schema_secret_value(struct str data, struct str *ret)
{
    while (data.len > 0 && is_space(data.p[data.len - 1]))
        data.len--;
    *ret = str_trim(data);
    return ret->len > 0 && ret->len <= VALUE_MAX && http_head_is_value(*ret);
}

static enum err_code check_secret(const struct model_resource *target, struct err *e)
{
    struct str value;
    if (headers_schema_secret_value(str_of(target->secret.data), &value))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "secret %s " HEADERS_SCHEMA_BAD_SECRET, target->secret.name);
}

/* Unlike a value, a prefix may end with a space. */
static enum err_code check_prefix(struct str text, struct err *e)
{
    if (str_has_control(text) || text.p[0] == ' ')
        return err_set(e, ERR_INVALID, "must not have control characters, or begin with a space");
    return ERR_OK;
}

/* Returns a new status as a number or a class as a string; NULL for anything else. */
static json_t *read_status(const json_t *item)
{
    const struct str text = json_text_str(item);
    uint64_t status = (uint64_t)json_integer_value(item);
    if (text.len == 3 && text.p[0] >= '1' && text.p[0] <= '5' && str_ends_nocase(text, STR("xx")))
        return json_sprintf("%cxx", text.p[0]);
    if (text.len > 0 && !str_to_u64(text, STATUS_MAX, &status))
        return NULL;
    return status >= STATUS_MIN && status <= STATUS_MAX ? json_integer((json_int_t)status) : NULL;
}

static json_t *read_statuses(json_t *value, const char *path, bool is_loose,
                             struct model_problems *problems)
{
    const size_t n = json_is_array(value) ? json_array_size(value) : 1;
    json_t *all = json_array();
    (void)is_loose;
    for (size_t i = 0; i < n; i++) {
        json_t *status = read_status(json_is_array(value) ? json_array_get(value, i) : value);
        if (status != NULL)
            json_push(all, status);
    }
    if (n > 0 && n <= STATUSES_MAX && json_array_size(all) == n)
        return all;
    json_decref(all);
    model_problems_add(problems, path,
                       "expected 1 to %d statuses from 100 to 599 or classes, such as [2xx, 304]",
                       STATUSES_MAX);
    return NULL;
}

static json_t *statuses_schema(void)
{
    json_t *item = json_pack("{s:[{s:s}, {s:s}]}", "anyOf", "type", "integer", "type", "string");
    json_t *list = json_pack("{s:s, s:O}", "type", "array", "items", item);
    return json_pack("{s:[o, o]}", "anyOf", list, item);
}

static const struct fields_shape statuses_shape = {.read = read_statuses,
                                                   .schema = statuses_schema};

static const struct policies_field fields[] = {
    {.path = "headers",
     .type = POLICIES_SECTION,
     .is_for_backends = true,
     .doc = "set, add and remove headers"},
    {.path = "headers.request",
     .guard = POLICIES_SHIELDS,
     .type = POLICIES_SECTION,
     .doc = "changes to the upstream request, applied after modules"},
    {.path = "headers.request.set",
     .is_main = true,
     .type = POLICIES_MAP,
     .max = VALUE_MAX,
     .check = policies_checks_header_value,
     .has_variables = true,
     .check_name = policies_checks_settable_header,
     .doc = "headers to set, replacing any of the same name"},
    {.path = "headers.request.add",
     .type = POLICIES_MAP,
     .max = VALUE_MAX,
     .check = policies_checks_header_value,
     .has_variables = true,
     .check_name = policies_checks_settable_header,
     .doc = "headers to add, keeping any of the same name"},
    {.path = "headers.request.remove",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .doc = "names of headers to remove"},
    {.path = "headers.request.secrets",
     .type = POLICIES_LIST,
     .max = 16,
     .doc = "up to 16 headers whose values come from secrets, replacing any of the same name"},
    {.path = "headers.request.secrets.name",
     .type = POLICIES_STRING,
     .required = true,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .doc = "name of the header"},
    {.path = "headers.request.secrets.secret",
     .type = POLICIES_STRING,
     .required = true,
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .is_reference = true,
     .kind = MODEL_SECRET,
     .check_target = check_secret,
     .is_target_check_new = true, /* the secret can change later; a restore must still work */
     .doc = "name of the secret that holds its value"},
    {.path = "headers.request.secrets.prefix",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_prefix,
     .doc = "literal text before the value, such as \"Bearer \""},
    {.path = "headers.request.secrets.services",
     .type = POLICIES_STRINGS,
     .max = 2 * MODEL_NAME_MAX + 1,
     .check = service_sharing_check_reference,
     .is_reference = true,
     .kind = MODEL_SERVICE,
     .default_text = "any service that gets the request",
     .doc = "the only services that get the header"},
    {.path = "headers.response",
     .is_main = true,
     .type = POLICIES_SECTION,
     .doc = "changes to responses, including the gateway's own errors"},
    {.path = "headers.response.set",
     .is_main = true,
     .type = POLICIES_MAP,
     .max = VALUE_MAX,
     .check = policies_checks_header_value,
     .has_variables = true,
     .check_name = policies_checks_settable_header,
     .doc = "headers to set, replacing any of the same name"},
    {.path = "headers.response.add",
     .type = POLICIES_MAP,
     .max = VALUE_MAX,
     .check = policies_checks_header_value,
     .has_variables = true,
     .check_name = policies_checks_settable_header,
     .doc = "headers to add, keeping any of the same name"},
    {.path = "headers.response.remove",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .doc = "names of headers to remove"},
    {.path = "headers.response.byStatus",
     .type = POLICIES_LIST,
     .max = 16,
     .doc = "up to 16 further changes, each for some statuses; all that match apply, in order"},
    {.path = "headers.response.byStatus.status",
     .type = POLICIES_JSON,
     .required = true,
     .max = 1024,
     .shape = &statuses_shape,
     .doc = "statuses and classes of the responses to change, such as [2xx, 304]"},
    {.path = "headers.response.byStatus.set",
     .type = POLICIES_MAP,
     .max = VALUE_MAX,
     .check = policies_checks_header_value,
     .has_variables = true,
     .check_name = policies_checks_settable_header,
     .doc = "headers to set, replacing any of the same name"},
    {.path = "headers.response.byStatus.add",
     .type = POLICIES_MAP,
     .max = VALUE_MAX,
     .check = policies_checks_header_value,
     .has_variables = true,
     .check_name = policies_checks_settable_header,
     .doc = "headers to add, keeping any of the same name"},
    {.path = "headers.response.byStatus.remove",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .doc = "names of headers to remove"},
};

static void check_by_status(struct policies_rules *r, const json_t *rules)
{
    for (size_t i = 0; i < json_array_size(rules); i++) {
        char path[POLICIES_PATH_SIZE];
        const json_t *rule = json_array_get(rules, i);
        (void)snprintf(path, sizeof(path), "headers.response.byStatus[%zu]", i);
        if (json_object_size(json_object_get(rule, "set")) == 0 &&
            json_object_size(json_object_get(rule, "add")) == 0 &&
            json_array_size(json_object_get(rule, "remove")) == 0)
            policies_rules_reject(r, path, "needs set, add or remove");
    }
}

static void check_headers(struct policies_rules *r, const json_t *headers)
{
    const json_t *request = json_object_get(headers, "request");
    const json_t *secrets = json_object_get(request, "secrets");
    json_t *seen = json_object();
    if (secrets != NULL && r->in->of_backend)
        policies_rules_reject(r, "headers.request.secrets",
                              "is not allowed in a backend; set it on the route");
    for (size_t i = 0; i < json_array_size(secrets); i++) {
        char path[POLICIES_PATH_SIZE];
        const struct str name = json_text_member(json_array_get(secrets, i), "name");
        (void)snprintf(path, sizeof(path), "headers.request.secrets[%zu].name", i);
        if (json_text_has_name(seen, name) ||
            json_text_has_name(json_object_get(request, "set"), name) ||
            json_text_has_name(json_object_get(request, "add"), name))
            policies_rules_conflict(r, path, "is given twice in set, add and secrets");
        (void)json_object_setn_new(seen, name.p, name.len, json_true());
    }
    json_decref(seen);
    check_by_status(r, json_object_get(json_object_get(headers, "response"), "byStatus"));
}

const struct policy_schema headers_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_headers,
};
