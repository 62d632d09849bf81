/* Schema of the validate policy: its fields and the rules between them. */
#include "base/container.h"
#include "model/policies_rules.h"
#include "policies/policy_schemas.h"

static const struct policies_field fields[] = {
    {.path = "validate",
     .type = POLICIES_SECTION,
     .is_http_guard = true,
     .is_compiled = true,
     .doc = "request validation with JSON Schema"},
    {.path = "validate.body",
     .type = POLICIES_JSON,
     .max = 1024 * 1024,
     .doc = "schema of the request body, which must be JSON"},
    {.path = "validate.query",
     .type = POLICIES_JSON,
     .max = 1024 * 1024,
     .doc = "schema of the query parameters as an object; values are converted to numbers "
            "and booleans where the schema expects them"},
    {.path = "validate.status",
     .type = POLICIES_INT,
     .min = 400,
     .max = 499,
     .default_value = "400",
     .doc = "response status for invalid requests"},
};

static void check_validate(struct policies_rules *r, const json_t *validate)
{
    if (json_object_get(validate, "body") == NULL && json_object_get(validate, "query") == NULL)
        policies_rules_reject(r, "validate", "needs body or query");
}

const struct policy_schema validate_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_validate,
};
