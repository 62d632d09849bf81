/* Schema of the headers policy: its fields. */
#include "base/container.h"
#include "model/policies_checks.h"
#include "policies/policy_schemas.h"

enum { VALUE_MAX = 8192 };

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

const struct policy_schema headers_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
};
