/* Schema of the mirror policy: its fields and the rules between them. */
#include "config/model/policies/policies_rules.h"
#include "config/model/services/service_sharing.h"
#include "core/base/container.h"
#include "proxy/policies/policy_schemas.h"

static const struct policies_field fields[] = {
    {.path = "mirror",
     .type = POLICIES_SECTION,
     .doc = "traffic mirroring: copy requests to other services and discard their responses"},
    {.path = "mirror.service",
     .type = POLICIES_STRING,
     .max = SERVICE_SHARING_REFERENCE_MAX,
     .check = service_sharing_check_reference,
     .is_reference = true,
     .kind = MODEL_SERVICE,
     .doc = "service that receives the copies: NAME, or NAMESPACE/NAME if it is shared"},
    {.path = "mirror.share",
     .alias = "percent",
     .type = POLICIES_PERCENT,
     .default_value = "100",
     .doc = "percentage of requests to mirror to service"},
    {.path = "mirror.targets",
     .type = POLICIES_LIST,
     .max = 16,
     .doc = "up to 16 mirrors, beside or instead of service"},
    {.path = "mirror.targets.service",
     .type = POLICIES_STRING,
     .required = true,
     .max = SERVICE_SHARING_REFERENCE_MAX,
     .check = service_sharing_check_reference,
     .is_reference = true,
     .kind = MODEL_SERVICE,
     .doc = "service that receives the copies: NAME, or NAMESPACE/NAME if it is shared"},
    {.path = "mirror.targets.percent",
     .type = POLICIES_PERCENT,
     .default_value = "100",
     .doc = "percentage of requests to mirror to this service"},
};

static void check_mirror(struct policies_rules *r, const json_t *mirror)
{
    if (json_object_get(mirror, "service") != NULL)
        return;
    if (json_object_get(mirror, "targets") == NULL)
        policies_rules_require(r, "mirror.service", "is required without targets");
    else if (json_object_get(mirror, "share") != NULL)
        policies_rules_conflict(r, "mirror.share", "has no effect without service");
}

const struct policy_schema mirror_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_mirror,
};
