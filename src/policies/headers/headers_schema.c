/* Schema of the headers policy: its fields. */
#include "policies/headers/headers_schema.h"

#include <stdio.h>

#include "base/container.h"
#include "codec/http/http_head.h"
#include "codec/json/json.h"
#include "model/checks.h"
#include "model/policies_checks.h"
#include "model/policies_rules.h"
#include "policies/policy_schemas.h"

enum { VALUE_MAX = 8192 };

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

static const struct policies_field fields[] = {
    {.path = "headers",
     .type = POLICIES_SECTION,
     .is_for_backends = true,
     .doc = "set, add and remove headers"},
    {.path = "headers.request",
     .type = POLICIES_SECTION,
     .doc = "changes to the upstream request, applied after modules"},
    {.path = "headers.request.set",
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
     .since = 9,
     .doc = "up to 16 headers whose values come from secrets, replacing any of the same name"},
    {.path = "headers.request.secrets.name",
     .type = POLICIES_STRING,
     .required = true,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .since = 9,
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
     .since = 9,
     .doc = "name of the secret that holds its value"},
    {.path = "headers.request.secrets.prefix",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_prefix,
     .since = 9,
     .doc = "literal text before the value, such as \"Bearer \""},
    {.path = "headers.response",
     .type = POLICIES_SECTION,
     .doc = "changes to responses, including the gateway's own errors"},
    {.path = "headers.response.set",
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
};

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
            policies_rules_reject(r, path, "is given twice in set, add and secrets");
        (void)json_object_setn_new(seen, name.p, name.len, json_true());
    }
    json_decref(seen);
}

const struct policy_schema headers_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_headers,
};
