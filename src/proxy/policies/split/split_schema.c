/* Schema of the split policy: its fields and the rules between them. */
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "config/model/services/service_sharing.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/policy_schemas.h"

static const struct policies_field fields[] = {
    {.path = "split",
     .type = POLICIES_SECTION,
     .doc = "traffic splitting: route some callers to another service (canary release)"},
    {.path = "split.service",
     .type = POLICIES_STRING,
     .required = true,
     .max = SERVICE_SHARING_REFERENCE_MAX,
     .check = service_sharing_check_reference,
     .is_reference = true,
     .kind = MODEL_SERVICE,
     .doc = "canary service: NAME, or NAMESPACE/NAME if it is shared"},
    {.path = "split.share",
     .alias = "percent",
     .type = POLICIES_PERCENT,
     .allows_zero = true,
     .default_value = "0",
     .doc = "percentage of callers (or client addresses, without authentication) routed to "
            "the canary; the assignment is sticky"},
    {.path = "split.header",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_name_value,
     .doc = "also route requests with this header to the canary: NAME or NAME=VALUE"},
    {.path = "split.cookie",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_name_value,
     .doc = "also route requests with this cookie to the canary: NAME or NAME=VALUE"},
};

static void check_split(struct policies_rules *r, const json_t *split)
{
    if (json_get_number(split, "share") <= 0 && json_object_get(split, "header") == NULL &&
        json_object_get(split, "cookie") == NULL) {
        policies_rules_reject(
            r, "split",
            "needs percent, header or cookie: otherwise no request reaches the service");
    }
}

const struct policy_schema split_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_split,
};
