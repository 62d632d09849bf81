/* Schema of the access policy: its fields and the rules between them. */
#include "base/container.h"
#include "model/policies_checks.h"
#include "model/policies_rules.h"
#include "policies/policy_schemas.h"

static const struct policies_field fields[] = {
    {.path = "access",
     .type = POLICIES_SECTION,
     .works_on_tcp = true,
     .doc = "IP filtering: rejected clients get 403"},
    {.path = "access.allow",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_ip_range,
     .doc = "IP addresses and CIDR ranges to allow; if omitted, all clients are allowed"},
    {.path = "access.deny",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_ip_range,
     .doc = "IP addresses and CIDR ranges to reject; takes precedence over allow"},
    {.path = "access.clientSubject",
     .type = POLICIES_STRING,
     .max = 1024,
     .since = 8,
     .doc = "regular expression for the whole subject of the mTLS client certificate, such as "
            "CN=ada,O=Example; clients without a certificate are rejected"},
    {.path = "access.clientIntermediates",
     .type = POLICIES_INT,
     .max = 100,
     .default_text = "no limit",
     .since = 8,
     .doc = "maximum intermediate CAs between an mTLS client certificate and its root CA"},
};

static void check_access(struct policies_rules *r, const json_t *access)
{
    if (json_object_size(access) == 0)
        policies_rules_reject(r, "access",
                              "needs allow or deny, or a condition on the client certificate");
}

/* A deny list, or a range of all addresses, leaves the route open. */
static void add_guards(const json_t *access, json_t *names)
{
    const json_t *allow = json_object_get(access, "allow");
    for (size_t i = 0; i < json_array_size(allow); i++) {
        if (str_ends(str_of(json_string_value(json_array_get(allow, i))), STR("/0")))
            return;
    }
    if (json_array_size(allow) > 0)
        (void)json_array_append_new(names, json_string("ip"));
}

const struct policy_schema access_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_access,
    .add_guards = add_guards,
};
