/* Schema of the respond policy: its fields and the rules between them. */
#include "base/container.h"
#include "base/time_units.h"
#include "model/policies_checks.h"
#include "model/policies_rules.h"
#include "policies/policy_schemas.h"

static const struct policies_field fields[] = {
    {.path = "respond",
     .type = POLICIES_SECTION,
     .is_http_guard = true,
     .doc = "send a fixed response to every request"},
    {.path = "respond.status",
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
     .type = POLICIES_STRING,
     .max = 64 * 1024,
     .doc = "response body, as text"},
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
    if (json_object_get(respond, "json") != NULL && json_object_get(respond, "text") != NULL)
        policies_rules_reject(r, "respond.text", "cannot be combined with json");
}

const struct policy_schema respond_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_respond,
};
