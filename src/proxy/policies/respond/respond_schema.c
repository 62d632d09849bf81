/* Schema of the respond policy: its fields and the rules between them. */
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/policy_schemas.h"

static const struct policies_field fields[] = {
    {.path = "respond",
     .guard = POLICIES_SHIELDS,
     .type = POLICIES_SECTION,
     .is_http_guard = true,
     .doc = "send a fixed response to every request"},
    {.path = "respond.status",
     .is_main = true,
     .type = POLICIES_INT,
     .min = 200,
     .max = 599,
     .default_value = "200",
     .doc = "response status"},
    {.path = "respond.json",
     .type = POLICIES_JSON,
     .max = 1024 * 1024,
     .doc = "response body, as JSON"},
    {.path = "respond.text",
     .is_main = true,
     .type = POLICIES_STRING,
     .max = 64 * 1024,
     .doc = "response body, as text"},
    {.path = "respond.contentType",
     .type = POLICIES_STRING,
     .max = 256,
     .check = policies_checks_header_value,
     .default_text = "application/json or text/plain",
     .doc = "Content-Type of the body"},
    {.path = "respond.afterValidation",
     .type = POLICIES_BOOL,
     .doc = "respond in place of the upstream, after rate limits, authentication, validation and "
            "request modifiers, instead of before them"},
    {.path = "respond.retryAfter",
     .type = POLICIES_DURATION,
     .max = NS_PER_DAY,
     .doc = "value of the Retry-After header"},
    {.path = "respond.unless",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_ip_range,
     .default_text = "none",
     .doc = "IP addresses and CIDR ranges of clients that bypass the fixed response"},
};

static void check_respond(struct policies_rules *r, const json_t *respond)
{
    const bool has_json = json_object_get(respond, "json") != NULL;
    const bool has_text = json_object_get(respond, "text") != NULL;
    if (has_json && has_text)
        policies_rules_conflict(r, "respond.text", "cannot be combined with json");
    if (!has_json && !has_text && json_object_get(respond, "contentType") != NULL)
        policies_rules_conflict(r, "respond.contentType", "has no effect without json or text");
}

static enum policies_response response_of(const json_t *section)
{
    const json_int_t status = json_get_int(section, "status");
    if (status >= 400 && json_object_get(section, "unless") == NULL)
        return POLICIES_REJECTS;
    if (status >= 400)
        return status < 500 ? POLICIES_REJECTS_OTHERS : POLICIES_NO_RESPONSE; /* maintenance */
    return json_get_bool(section, "afterValidation") ? POLICIES_RESPONDS : POLICIES_RESPONDS_EARLY;
}

const struct policy_schema respond_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_respond,
    .response = response_of,
};
