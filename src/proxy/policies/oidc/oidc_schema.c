/* Schema of the oidc policy: its fields and the rules between them. */
#include "config/model/fields/checks.h"
#include "config/model/model.h"
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_fields.h"
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/auth/jwks_source_fields.h"
#include "proxy/policies/policy_schemas.h"

enum { PARAMETERS_MAX = 2048 }; /* bytes of authParams */

/* The path must already be normalized: it is compared with request paths as it is. */
static enum err_code check_path(struct str text, struct err *e)
{
    for (size_t i = 0; i < text.len; i++) {
        const char c = text.p[i];
        if (c != '/' && policies_checks_parameter(str_slice(text, i, i + 1), e) != ERR_OK)
            return err_set(e, ERR_INVALID, "must contain only letters, digits and /-._~");
    }
    if (!str_starts(text, STR("/")) || text.len == 1 || str_contains(text, STR("//")) ||
        str_contains(text, STR("/.")))
        return err_set(e, ERR_INVALID, "must be a path such as /_login");
    return ERR_OK;
}

/* The gateway sets these itself, or cannot handle their effect. */
static enum err_code check_parameter(struct str text, struct err *e)
{
    static const char *const reserved[] = {
        "response_type", "response_mode", "client_id",      "redirect_uri",          "scope",
        "state",         "nonce",         "code_challenge", "code_challenge_method", "request",
        "request_uri"};
    for (size_t i = 0; i < ARRAY_LEN(reserved); i++) {
        if (str_eq(text, str_of(reserved[i])))
            return err_set(e, ERR_INVALID, "is a reserved parameter that only the gateway may set");
    }
    return text.len > 0 ? policies_checks_parameter(text, e)
                        : err_set(e, ERR_INVALID, "needs a name");
}

static enum err_code check_domain(struct str text, struct err *e)
{
    if (policies_checks_parameter(text, e) != ERR_OK || text.p[0] == '.')
        return err_set(e, ERR_INVALID,
                       "must be a domain such as example.com, without @ or wildcards");
    return ERR_OK;
}

static enum err_code check_logout_url(struct str text, struct err *e)
{
    const enum err_code rc = policies_checks_url(text, e);
    return rc == ERR_OK ? policies_checks_location(text, e) : rc;
}

static const struct policies_field fields[] = {
    {.path = "auth.login",
     .guard = POLICIES_METHOD,
     .alias = "oidc",
     .type = POLICIES_SECTION,
     .doc = "OpenID Connect (OIDC) login with a session cookie; without a session, page "
            "loads are redirected to the identity provider and other requests get 401"},
    {.path = "auth.login.issuer",
     .guard = POLICIES_SOURCE,
     .type = POLICIES_STRING,
     .required = true,
     .max = POLICIES_STRING_MAX,
     .check = policies_checks_url,
     .doc = "issuer URL of the identity provider, used for OIDC discovery"},
    {.path = "auth.login.clientId",
     .type = POLICIES_STRING,
     .required = true,
     .max = POLICIES_STRING_MAX,
     .doc = "client ID of the gateway at the provider"},
    {.path = "auth.login.secret",
     .alias = "clientSecret",
     .type = POLICIES_STRING,
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .is_reference = true,
     .kind = MODEL_SECRET,
     .default_text = "none",
     .doc = "name of the secret that holds the client secret"},
    {.path = "auth.login.scopes",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_scope,
     .default_value = "profile, email",
     .doc = "scopes to request in addition to openid"},
    {.path = "auth.login.callback",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_path,
     .default_value = "/_login",
     .doc = "path of the redirect URI, on the same host"},
    {.path = "auth.login.logout",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_path,
     .default_value = "/_logout",
     .doc = "path that ends the session"},
    {.path = "auth.login.session",
     .alias = "sessionTtl",
     .type = POLICIES_DURATION,
     .min = 60 * NS_PER_S,
     .max = 365 * NS_PER_DAY,
     .default_value = "8h",
     .doc = "session lifetime"},
    {.path = "auth.login.refresh",
     .type = POLICIES_DURATION,
     .min = 60 * NS_PER_S,
     .max = 365 * NS_PER_DAY,
     .default_text = "never",
     .doc = "interval at which the session is revalidated with the refresh token"},
    {.path = "auth.login.groups",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = checks_name,
     .default_value = "groups",
     .doc = "claim that lists the caller's groups"},
    {.path = "auth.login.emailDomains",
     .guard = POLICIES_RULE,
     .type = POLICIES_STRINGS,
     .max = 255,
     .check = check_domain,
     .default_text = "all users",
     .doc =
         "the user's verified email address must be in one of these domains; other users get 403"},
    {.path = "auth.login.authParams",
     .type = POLICIES_MAP,
     .max = POLICIES_STRING_MAX,
     .check_name = check_parameter,
     .doc = "extra parameters of the authorization request, such as audience or access_type"},
    {.path = "auth.login.accessTokenHeader",
     .guard = POLICIES_IDENTITY,
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .default_text = "none",
     .doc = "header in which the upstream gets the session's access token; Authorization has the "
            "Bearer scheme"},
    {.path = "auth.login.keepFragment",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "also return to the URL's fragment (#...); pages with a script then replace the "
            "login's two redirects"},
    {.path = "auth.login.postLogoutRedirect",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = policies_checks_location,
     .default_text = "none",
     .doc = "URL or path of the page to return to after a logout; register it at the provider"},
    {.path = "auth.login.providerLogoutUrl",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_logout_url,
     .default_text = "from OIDC discovery",
     .doc = "complete logout URL of a provider without a standard end_session_endpoint; used as it "
            "is"},
    JWKS_SOURCE_FIELDS_INTERNAL_URL("auth.login.internalUrl"),
    JWKS_SOURCE_FIELDS_TLS_CA("auth.login.tlsCa"),
};

static void check_parameters(struct policies_rules *r, json_t *parameters)
{
    size_t size = 0;
    json_each_member (name, value, parameters)
        size += str_of(name).len + json_string_length(value);
    if (size > PARAMETERS_MAX)
        policies_rules_reject(r, "auth.login.authParams", "must have at most 2048 bytes in total");
}

static void check_token_header(struct policies_rules *r, struct str header)
{
    json_t *headers = policies_value_at(r->policies, "auth.headers");
    json_each_member (name, claim, headers) {
        if (str_eq_nocase(str_of(name), header))
            policies_rules_conflict(r, "auth.login.accessTokenHeader", "is also in auth.headers");
    }
}

static void check_oidc(struct policies_rules *r, const json_t *login)
{
    check_parameters(r, json_object_get(login, "authParams"));
    check_token_header(r, json_text_member(login, "accessTokenHeader"));
    if (json_object_get(login, "providerLogoutUrl") != NULL &&
        json_object_get(login, "postLogoutRedirect") != NULL) {
        policies_rules_conflict(r, "auth.login.postLogoutRedirect",
                                "has no effect with providerLogoutUrl: put the page into that URL");
    }
    if (policies_value_at(r->policies, "auth.forward") != NULL)
        policies_rules_conflict(r, "auth.login",
                                "cannot be combined with forward: the auth service decides");
    if (str_eq(policies_fields_string(login, "auth.login.callback"),
               policies_fields_string(login, "auth.login.logout")))
        policies_rules_reject(r, "auth.login.logout", "must differ from the callback path");
}

const struct policy_schema oidc_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_oidc,
};
