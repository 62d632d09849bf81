/* Schema of the cors policy: its fields and the rules between them. */
#include "config/model/fields/checks.h"
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "proxy/policies/policy_schemas.h"

static bool is_scheme(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        const char c = text.p[i];
        const bool letter = c >= 'a' && c <= 'z';
        if (!letter && (i == 0 || ((c < '0' || c > '9') && c != '+' && c != '-' && c != '.')))
            return false;
    }
    return text.len > 0;
}

static bool has_upper(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.p[i] >= 'A' && text.p[i] <= 'Z')
            return true;
    }
    return false;
}

/* Checks the authority of an origin. Strips wildcards first, which url_split_authority()
 * rejects. */
static bool is_authority(struct str text)
{
    struct str host = {0};
    uint16_t port = 0;
    if (str_starts(text, STR("*.")))
        text = str_skip(text, 2);
    if (str_ends(text, STR(":*")))
        text = str_slice(text, 0, text.len - 2);
    return !has_upper(text) && str_index(text, '*', 0) == text.len &&
           url_split_authority(text, &host, &port) && host.len > 0;
}

static enum err_code check_origin(struct str text, struct err *e)
{
    const size_t colon = str_index(text, ':', 0);
    if (str_eq(text, STR("*")))
        return ERR_OK;
    if (is_scheme(str_slice(text, 0, colon)) && str_starts(str_skip(text, colon), STR("://")) &&
        is_authority(str_skip(text, colon + 3)))
        return ERR_OK;
    return err_set(
        e, ERR_INVALID,
        "must be \"*\" or an origin as browsers send it, in lower case and without a path: "
        "https://app.example, https://*.app.example, http://localhost:*");
}

static enum err_code check_method(struct str text, struct err *e)
{
    if (str_eq(text, STR("*")))
        return err_set(e, ERR_INVALID,
                       "must be a method; omit the field to allow the route's methods");
    return checks_method(text, e);
}

static const struct policies_field fields[] = {
    {.path = "cors", .type = POLICIES_SECTION, .doc = "cross-origin resource sharing (CORS)"},
    {.path = "cors.origins",
     .is_main = true,
     .type = POLICIES_STRINGS,
     .required = true,
     .max = POLICIES_STRING_MAX,
     .check = check_origin,
     .doc = "allowed origins, such as https://app.example, https://*.app.example or "
            "http://localhost:*; \"*\" alone allows all"},
    {.path = "cors.methods",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = check_method,
     .default_text = "the route's methods",
     .doc = "allowed request methods"},
    {.path = "cors.headers",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_header_name,
     .default_text = "the requested headers",
     .doc = "allowed request headers"},
    {.path = "cors.expose",
     .alias = "exposeHeaders",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_header_name,
     .default_text = "none",
     .doc = "response headers that scripts may read, in addition to the safelisted ones"},
    {.path = "cors.credentials",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "allow cookies and HTTP authentication; with origin \"*\", only with "
            "anyOriginWithCredentials"},
    {.path = "cors.anyOriginWithCredentials",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "permit credentials with origin \"*\": every site can then act as the user"},
    {.path = "cors.maxAge",
     .type = POLICIES_DURATION,
     .max = INT32_MAX * NS_PER_S,
     .default_value = "10m",
     .doc = "how long browsers may cache a preflight response"},
};

static void check_cors(struct policies_rules *r, const json_t *cors)
{
    const json_t *origins = json_object_get(cors, "origins");
    const bool is_any = policies_rules_contains(origins, STR("*"));
    const bool has_credentials = json_get_bool(cors, "credentials");
    const bool is_permitted = json_get_bool(cors, "anyOriginWithCredentials");
    if (is_permitted && (!is_any || !has_credentials)) {
        policies_rules_conflict(r, "cors.anyOriginWithCredentials",
                                "has no effect without credentials and origin \"*\"");
    }
    if (!is_any)
        return;
    if (json_array_size(origins) > 1)
        policies_rules_reject(r, "cors.origins", "\"*\" must be the only origin");
    if (has_credentials && !is_permitted) {
        policies_rules_conflict(r, "cors.credentials",
                                "cannot be combined with origin \"*\": any site could act as the "
                                "user; list the origins");
    }
}

const struct policy_schema cors_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_cors,
};
