/* Schema of the upstreamModifier policy. */
#include "config/model/policies/policies_module.h"
#include "core/base/container.h"
#include "proxy/policies/policy_schemas.h"

static enum err_code check_module(const struct model_resource *target, struct err *e)
{
    return policies_module_check(&target->module, "upstreamModifier", e);
}

static const struct policies_field fields[] = {
    {.path = "upstreamModifier",
     .type = POLICIES_SECTION,
     .doc = "request signing and upstream credentials: a module's upstreamModifier handler sets "
            "the headers of each attempt"},
    POLICIES_MODULE_FIELDS("upstreamModifier", check_module, "upstreamModifier"),
};

const struct policy_schema upstream_modifier_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
};
