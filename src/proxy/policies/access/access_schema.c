/* Schema of the access policy: its fields and the rules between them. */
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/codec/country.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/policy_schemas.h"

static enum err_code check_country(struct str text, struct err *e)
{
    if (country_find(text).len > 0)
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be a country code of ISO 3166-1 in capitals, such as %s",
                   str_eq_nocase(text, STR("UK")) ? "GB for the United Kingdom" : "DE or US");
}

static struct ip_address_list ranges_of(const json_t *texts)
{
    struct ip_address_list list = {0};
    json_each (text, texts)
        (void)!ip_address_list_add(&list, json_text_str(text));
    return list;
}

static bool is_listed(const struct ip_address_list *list, const struct ip_address_cidr *range)
{
    for (size_t i = 0; i < list->n; i++) {
        if (ip_address_cidr_covers(&list->v[i], range))
            return true;
    }
    return false;
}

static bool admits_any(const struct ip_address_list *allow, const struct ip_address_list *deny,
                       const struct ip_address_cidr *range)
{
    if (is_listed(deny, range))
        return false;
    for (size_t i = 0; i < allow->n; i++) {
        if (ip_address_cidr_covers(&allow->v[i], range) ||
            (ip_address_cidr_covers(range, &allow->v[i]) && !is_listed(deny, &allow->v[i])))
            return true;
    }
    return allow->n == 0;
}

static bool rejects_range(const json_t *access, struct str text)
{
    const bool has_countries = json_object_get(access, "allowCountries") != NULL;
    struct ip_address_list allow =
        ranges_of(has_countries ? NULL : json_object_get(access, "allow"));
    struct ip_address_list deny = ranges_of(json_object_get(access, "deny"));
    struct ip_address_cidr range;
    const bool rejects = ip_address_cidr_parse(text, &range) && !admits_any(&allow, &deny, &range);
    ip_address_list_finish(&allow);
    ip_address_list_finish(&deny);
    return rejects;
}

static bool allows_no_more(const json_t *given, const json_t *wanted)
{
    const json_t *countries = json_object_get(given, "allowCountries");
    struct ip_address_list inner = ranges_of(json_object_get(given, "allow"));
    struct ip_address_list outer = ranges_of(json_object_get(wanted, "allow"));
    bool is_within =
        inner.n > 0 && (countries == NULL || json_object_get(wanted, "allowCountries") != NULL);
    for (size_t i = 0; is_within && i < inner.n; i++)
        is_within = is_listed(&outer, &inner.v[i]);
    ip_address_list_finish(&inner);
    ip_address_list_finish(&outer);
    return is_within;
}

/* Listed addresses are meant to get in, whatever their country. */
static bool lists_addresses(const json_t *access, struct str code)
{
    (void)code;
    return json_object_get(access, "allow") != NULL;
}

static bool rejects_country(const json_t *access, struct str code)
{
    json_t *allowed = json_object_get(access, "allowCountries");
    return allowed != NULL ? !json_text_has_name(allowed, code) : lists_addresses(access, code);
}

static const struct policies_field fields[] = {
    {.path = "access",
     .guard = POLICIES_FILTERS,
     .type = POLICIES_SECTION,
     .works_on_tcp = true,
     .doc = "filtering by IP address or country: rejected clients get 403"},
    {.path = "access.allow",
     .is_main = true,
     .guard = POLICIES_RULE,
     .is_within = allows_no_more,
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_ip_range,
     .doc = "IP addresses and CIDR ranges to allow; without it and allowCountries, all clients are "
            "allowed"},
    {.path = "access.deny",
     .guard = POLICIES_RULES,
     .is_implied = rejects_range,
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_ip_range,
     .doc = "IP addresses and CIDR ranges to reject; takes precedence over allow"},
    {.path = "access.allowCountries",
     .guard = POLICIES_RULE,
     .is_implied = lists_addresses,
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = check_country,
     .doc = "codes of countries to allow in addition to allow, such as DE; needs proxy.geoip_file"},
    {.path = "access.denyCountries",
     .guard = POLICIES_RULES,
     .is_implied = rejects_country,
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = check_country,
     .doc = "codes of countries to reject; takes precedence over both allow lists; needs "
            "proxy.geoip_file"},
    {.path = "access.clientSubject",
     .guard = POLICIES_RULE,
     .type = POLICIES_STRING,
     .max = 1024,
     .doc = "regular expression for the whole subject of the mTLS client certificate, such as "
            "CN=ada,O=Example; clients without a certificate are rejected"},
    {.path = "access.clientIntermediates",
     .guard = POLICIES_RULE,
     .type = POLICIES_INT,
     .max = 100,
     .default_text = "no limit",
     .doc = "maximum intermediate CAs between an mTLS client certificate and its root CA"},
};

static void check_access(struct policies_rules *r, const json_t *access)
{
    if (json_object_size(access) == 0)
        policies_rules_reject(r, "access",
                              "needs allow or deny, or a condition on the client certificate");
}

/* A deny list, a whole country or a range of all addresses leaves the route open. */
static void add_guards(const json_t *access, json_t *names)
{
    const json_t *allow = json_object_get(access, "allow");
    if (json_object_get(access, "clientSubject") != NULL)
        json_push(names, json_string("mtls"));
    json_each (item, allow) {
        if (str_ends(str_of(json_string_value(item)), STR("/0")))
            return;
    }
    if (json_array_size(allow) > 0 &&
        json_array_size(json_object_get(access, "allowCountries")) == 0)
        json_push(names, json_string("ip"));
}

const struct policy_schema access_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_access,
    .add_guards = add_guards,
};
