/* Schema of the cache policy: its fields. */
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/base/time_units.h"
#include "proxy/policies/policy_schemas.h"

static const struct policies_field fields[] = {
    {.path = "cache",
     .type = POLICIES_SECTION,
     .needs_server = true,
     .doc = "HTTP caching of upstream responses"},
    {.path = "cache.ttl",
     .is_main = true,
     .type = POLICIES_DURATION,
     .max = 365 * NS_PER_DAY,
     .default_text = "not cached",
     .doc = "freshness lifetime, if the upstream specifies none"},
    {.path = "cache.staleWhileRevalidate",
     .type = POLICIES_DURATION,
     .max = 365 * NS_PER_DAY,
     .default_value = "0s",
     .doc = "how long a stale response is served during revalidation, if the upstream does "
            "not specify it"},
    {.path = "cache.staleIfError",
     .type = POLICIES_DURATION,
     .max = 365 * NS_PER_DAY,
     .default_value = "0s",
     .doc = "how long a stale response is served when the upstream fails, if the upstream "
            "does not specify it"},
    {.path = "cache.vary",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_header_name,
     .default_text = "none",
     .doc = "request headers to add to the cache key, in addition to the upstream's Vary"},
    {.path = "cache.perCaller",
     .type = POLICIES_BOOL,
     .default_value = "true",
     .doc = "cache separately for each credential, cookie and client certificate"},
    {.path = "cache.fillOnRange",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "after a range request that misses, fetch and store the whole response in the "
            "background"},
    {.path = "cache.credentialHeaders",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_header_name,
     .default_text = "none",
     .doc = "request headers that identify a caller, in addition to the usual ones such as "
            "Authorization and X-Api-Key"},
};

static void check_cache(struct policies_rules *r, const json_t *cache)
{
    if (json_object_get(cache, "credentialHeaders") != NULL &&
        json_is_false(json_object_get(cache, "perCaller")))
        policies_rules_conflict(r, "cache.credentialHeaders",
                                "has no effect with perCaller: false; use vary");
}

const struct policy_schema cache_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_cache,
};
