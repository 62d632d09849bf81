/* Schema of the auth policy: its fields and the rules between them. */
#include "config/model/fields/checks.h"
#include "config/model/model.h"
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_module.h"
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/base/time_units.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json_access.h"
#include "core/codec/jws_algorithm.h"
#include "core/codec/url.h"
#include "proxy/policies/auth/jwks_source_fields.h"
#include "proxy/policies/policy_schemas.h"

static enum err_code check_realm(struct str text, struct err *e)
{
    if (!http_head_is_value(text) || str_index(text, '"', 0) < text.len ||
        str_index(text, '\\', 0) < text.len)
        return err_set(e, ERR_INVALID, "must not contain quotes, \"\\\" or control characters");
    return ERR_OK;
}

static enum err_code check_algorithm(struct str text, struct err *e)
{
    const struct jws_algorithm *a = jws_algorithm_find(text);
    if (a != NULL && !a->is_alias)
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "must be RS, PS, ES or HS followed by 256, 384 or 512, or EdDSA");
}

static enum err_code check_private(const struct model_resource *target, struct err *e)
{
    if (target->collection.visibility == MODEL_VISIBILITY_PRIVATE)
        return ERR_OK;
    return err_set(e, ERR_INVALID, "collection %s is public: credentials need a private one",
                   target->collection.name);
}

/* Anyone could sign tokens with the text of a public key (RFC 8725 section 2.1). */
static enum err_code check_hmac_secret(const struct model_resource *target, struct err *e)
{
    const struct str data = str_of(target->secret.data);
    if (!str_contains(data, STR("PUBLIC KEY-----")) && !str_contains(data, STR("CERTIFICATE-----")))
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "secret %s is a public key or certificate, not an HMAC key: use jwksUri, or "
                   "keyClaim with a stored publicKey",
                   target->secret.name);
}

static enum err_code check_cookie(struct str text, struct err *e)
{
    return http_head_is_token(text) ? ERR_OK : err_set(e, ERR_INVALID, "must be a cookie name");
}

static enum err_code check_origin(struct str text, struct err *e)
{
    struct url url = {0};
    if (policies_checks_url(text, e) == ERR_OK && url_parse(text, &url, e) == ERR_OK &&
        url.path.len == 0 && !url.has_query && !str_contains(text, STR("*")))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be an origin such as https://app.example");
}

/* The URL goes into a quoted string, and its path must be one that requests can have. */
static enum err_code check_resource(struct str text, struct err *e)
{
    struct url url = {0};
    struct arena memory;
    struct str normal = {0};
    if (policies_checks_url(text, e) != ERR_OK || url_parse(text, &url, e) != ERR_OK ||
        check_realm(text, e) != ERR_OK)
        return ERR_INVALID;
    arena_init(&memory, (size_t)8 * POLICIES_STRING_MAX);
    const bool is_normal =
        url.path.len == 0 ||
        (url_path_normalize(url.path, URL_PATH_MERGE_SLASHES, &memory, &normal) == URL_PATH_OK &&
         str_eq(normal, url.path));
    arena_finish(&memory);
    return is_normal && !url.has_query
               ? ERR_OK
               : err_set(e, ERR_INVALID, "must have a normalized path and no query");
}

static enum err_code check_separator(struct str text, struct err *e)
{
    return text.p[0] >= ' ' && text.p[0] < 0x7f
               ? ERR_OK
               : err_set(e, ERR_INVALID, "must be one printable ASCII character");
}

static enum err_code check_module(const struct model_resource *target, struct err *e)
{
    return policies_module_check(&target->module, "authenticate", e);
}

static bool has_no_other_group(const json_t *given, const json_t *wanted)
{
    const json_t *inner = json_object_get(given, "groups");
    const json_t *outer = json_object_get(wanted, "groups");
    json_each (item, inner) {
        bool is_listed = false;
        for (size_t k = 0; !is_listed && k < json_array_size(outer); k++)
            is_listed = json_equal(item, json_array_get(outer, k)) != 0;
        if (!is_listed)
            return false;
    }
    return json_array_size(inner) > 0 || json_array_size(outer) == 0;
}

static const struct policies_field fields[] = {
    {.path = "auth",
     .guard = POLICIES_AUTHENTICATES,
     .type = POLICIES_SECTION,
     .is_http_guard = true,
     .doc = "authentication by API key, basic auth, JWT, OIDC login, forward "
            "authentication or a module"},
    {.path = "auth.credentials",
     .guard = POLICIES_SOURCE,
     .type = POLICIES_STRING,
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .is_reference = true,
     .kind = MODEL_COLLECTION,
     .check_target = check_private,
     .doc = "private collection that holds the API keys and passwords; POST "
            "/api/v1/credential creates them"},
    {.path = "auth.groups",
     .is_within = has_no_other_group,
     .guard = POLICIES_RULE,
     .type = POLICIES_STRINGS,
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .default_text = "all callers",
     .doc = "the caller must be in one of these groups; other callers get 403"},
    {.path = "auth.headers",
     .guard = POLICIES_IDENTITY,
     .type = POLICIES_MAP,
     .max = POLICIES_NAME_MAX,
     .check = checks_name,
     .check_name = policies_checks_settable_header,
     .doc = "headers to send to the upstream, as a map of header name to claim; values sent "
            "by the client are removed"},
    {.path = "auth.optional",
     .guard = POLICIES_ADMITS_ALL,
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "also serve requests without a credential; an invalid credential is still "
            "rejected"},
    {.path = "auth.allowUnverifiedEmail",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "forward the email claim of a JWT or OIDC login even if email_verified is false"},
    {.path = "auth.failures",
     .type = POLICIES_INT,
     .min = 1,
     .max = 100000,
     .default_value = "10",
     .doc = "wrong passwords allowed per client and minute; further attempts get 429"},
    {.path = "auth.key",
     .guard = POLICIES_METHOD,
     .type = POLICIES_SECTION,
     .doc = "API key authentication"},
    {.path = "auth.key.header",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .allows_list = true,
     .default_value = "X-Api-Key",
     .doc =
         "header that carries the key, or a list of them; Authorization takes the Bearer scheme"},
    {.path = "auth.key.query",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_parameter,
     .default_text = "none",
     .doc = "query parameter that may carry the key instead; hidden in the access log"},
    {.path = "auth.basic",
     .guard = POLICIES_METHOD,
     .type = POLICIES_SECTION,
     .doc = "HTTP basic authentication (RFC 7617)"},
    {.path = "auth.basic.realm",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_realm,
     .default_value = "dgate",
     .doc = "realm of the WWW-Authenticate challenge"},
    {.path = "auth.jwt",
     .guard = POLICIES_METHOD,
     .type = POLICIES_SECTION,
     .doc = "JWT bearer token authentication (RFC 7519)"},
    {.path = "auth.jwt.issuer",
     .guard = POLICIES_SOURCE,
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .doc = "expected iss claim; required unless issuers or keyClaim is set"},
    {.path = "auth.jwt.issuers",
     .guard = POLICIES_SOURCE,
     .type = POLICIES_STRINGS,
     .max = POLICIES_STRING_MAX,
     .doc = "further accepted iss claims; each issuer has its own keys, unless jwksUri or secret "
            "is set"},
    {.path = "auth.jwt.audience",
     .guard = POLICIES_SOURCE,
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .doc = "value that the aud claim must contain; required unless audiences, resource or "
            "allowAnyAudience is set"},
    {.path = "auth.jwt.audiences",
     .guard = POLICIES_SOURCE,
     .type = POLICIES_STRINGS,
     .max = POLICIES_STRING_MAX,
     .doc = "further accepted audiences; the token needs one of them"},
    {.path = "auth.jwt.audienceClaims",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = checks_name,
     .default_text = "aud",
     .doc = "claims that can hold the audience, such as aud and client_id; the first one that the "
            "token has counts"},
    {.path = "auth.jwt.allowAnyAudience",
     .guard = POLICIES_SOURCE,
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "do not check the audience; tokens for the issuer's other applications are then "
            "accepted too"},
    {.path = "auth.jwt.jwks",
     .alias = "jwksUri",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = policies_checks_url,
     .default_text = "from OIDC discovery",
     .doc = "URL of the issuer's JWKS"},
    JWKS_SOURCE_FIELDS_INTERNAL_URL("auth.jwt.internalUrl"),
    JWKS_SOURCE_FIELDS_TLS_CA("auth.jwt.tlsCa"),
    {.path = "auth.jwt.secret",
     .guard = POLICIES_SOURCE,
     .type = POLICIES_STRING,
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .is_reference = true,
     .kind = MODEL_SECRET,
     .check_target = check_hmac_secret,
     .is_target_check_new = true,
     .doc = "name of the secret that holds the HMAC key, instead of a JWKS"},
    {.path = "auth.jwt.secretIsBase64",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "decode HMAC keys from base64 or base64url"},
    {.path = "auth.jwt.keyClaim",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = checks_name,
     .doc = "claim or JWT header, such as iss or kid, that names the stored credential with the "
            "caller's own key"},
    {.path = "auth.jwt.query",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_parameter,
     .default_text = "none",
     .doc = "query parameter that may carry the token; hidden in logs and spans"},
    {.path = "auth.jwt.cookie",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_cookie,
     .default_text = "none",
     .doc = "cookie that carries the token if the request has no other credential"},
    {.path = "auth.jwt.cookieOrigins",
     .type = POLICIES_STRINGS,
     .max = POLICIES_STRING_MAX,
     .check = check_origin,
     .default_text = "none",
     .doc = "other origins whose pages may use the cookie for unsafe methods and WebSockets"},
    {.path = "auth.jwt.allowNoExpiry",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "also accept tokens without exp, which stay valid as long as their key"},
    {.path = "auth.jwt.maxExpiresIn",
     .guard = POLICIES_RULE,
     .type = POLICIES_DURATION,
     .min = NS_PER_S,
     .max = 365 * NS_PER_DAY,
     .default_text = "no limit",
     .doc = "reject tokens whose exp is further in the future"},
    {.path = "auth.jwt.algorithms",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = check_algorithm,
     .default_text = "RS256, PS256, ES256, EdDSA; with a secret HS256",
     .doc = "accepted signature algorithms"},
    {.path = "auth.jwt.scopes",
     .guard = POLICIES_RULE,
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = checks_name,
     .default_text = "none",
     .doc = "scopes that the scope or scp claim must all contain; other callers get 403"},
    {.path = "auth.jwt.resource",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_resource,
     .default_text = "none",
     .doc = "public URL of the API, such as an MCP server: serves its OAuth protected resource "
            "metadata (RFC 9728), and is the default audience"},
    {.path = "auth.jwt.groups",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = checks_name,
     .default_value = "groups",
     .doc = "claim that lists the caller's groups, such as realm_access.roles"},
    {.path = "auth.jwt.tolerance",
     .alias = "clockTolerance",
     .type = POLICIES_DURATION,
     .max = NS_PER_DAY / 24,
     .default_value = "30s",
     .doc = "allowed clock skew between the issuer and the gateway"},
    {.path = "auth.forward",
     .guard = POLICIES_METHOD,
     .type = POLICIES_SECTION,
     .doc = "forward authentication: an auth service checks requests that have no other "
            "credential; 2xx allows the request, 3xx and 4xx go to the client"},
    {.path = "auth.forward.url",
     .is_main = true,
     .guard = POLICIES_SOURCE,
     .type = POLICIES_STRING,
     .required = true,
     .max = POLICIES_STRING_MAX,
     .check = policies_checks_url,
     .doc = "URL of the auth service; it gets a GET without a body, with the original "
            "request in X-Forwarded-Method, X-Forwarded-Uri and related headers"},
    {.path = "auth.forward.send",
     .alias = "requestHeaders",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_header_name,
     .default_text = "all",
     .doc = "request headers to send to the auth service"},
    {.path = "auth.forward.setHeaders",
     .type = POLICIES_MAP,
     .max = POLICIES_STRING_MAX,
     .check = policies_checks_header_value,
     .has_variables = true,
     .check_name = policies_checks_settable_header,
     .default_text = "none",
     .doc = "headers to set in the auth request, replacing the client's and the gateway's"},
    {.path = "auth.forward.removeHeaders",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .default_text = "none",
     .doc = "headers to remove from the auth request"},
    {.path = "auth.forward.preserveHost",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "send the client's Host header to the auth service, instead of the host of url"},
    {.path = "auth.forward.tlsSkipVerify",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "accept any certificate of the auth service (insecure)"},
    {.path = "auth.forward.take",
     .guard = POLICIES_IDENTITY,
     .alias = "responseHeaders",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .default_text = "none",
     .doc = "auth response headers to copy to the upstream request; clients cannot set them; "
            "the first one names the caller"},
    {.path = "auth.forward.groups",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .default_text = "none",
     .doc = "the one of responseHeaders that lists the caller's groups"},
    {.path = "auth.forward.groupSeparator",
     .type = POLICIES_STRING,
     .max = 1,
     .check = check_separator,
     .default_value = ",",
     .doc = "character between the groups in that header"},
    {.path = "auth.forward.signInUrl",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = policies_checks_location,
     .default_text = "none",
     .doc = "URL or path to which page loads are redirected when the auth service responds 401; "
            "its query may have {request.NAME} variables"},
    {.path = "auth.forward.signInParam",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_parameter,
     .default_value = "rd",
     .doc = "query parameter that gets the page's URL, unless signInUrl has it"},
    {.path = "auth.forward.signInRelative",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "signInParam gets only the page's path and query"},
    {.path = "auth.forward.signInAlways",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "redirect every request that gets 401 to signInUrl, not only page loads"},
    {.path = "auth.forward.timeout",
     .type = POLICIES_DURATION,
     .min = 1000000,
     .max = 60 * NS_PER_S,
     .default_value = "2s",
     .doc = "timeout of the auth request; on expiry the client gets 503"},
    {.path = "auth.module",
     .guard = POLICIES_METHOD,
     .type = POLICIES_SECTION,
     .doc = "custom authentication: a module's authenticate handler identifies the caller of "
            "requests that have no other credential"},
    POLICIES_MODULE_FIELDS("auth.module", check_module, "authenticate"),
    {.path = "auth.module.credentialHeaders",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = policies_checks_settable_header,
     .default_value = "Authorization",
     .doc = "request headers that carry the module's credential"},
};

static void check_algorithms(struct policies_rules *r, const json_t *jwt)
{
    const json_t *list = json_object_get(jwt, "algorithms");
    const bool has_secret = json_object_get(jwt, "secret") != NULL;
    for (size_t i = 0; json_object_get(jwt, "keyClaim") == NULL && i < json_array_size(list); i++) {
        const struct str name = json_text_str(json_array_get(list, i));
        if (str_starts(name, STR("HS")) == has_secret)
            continue;
        policies_rules_reject(r, "auth.jwt.algorithms",
                              has_secret ? "must begin with HS when secret is set"
                                         : "that begin with HS require secret");
    }
}

static bool is_set(const struct policies_rules *r, const char *path)
{
    const json_t *value = policies_value_at(r->policies, path);
    return value != NULL && !json_is_false(value);
}

/* Rejects fields that need or exclude another one. */
static void check_pairs(struct policies_rules *r)
{
    static const struct {
        const char *path;
        const char *other;
        bool needs_other;
        const char *text;
    } rows[] = {
        {"auth.jwt.secret", "auth.jwt.jwks", false, "cannot be combined with jwksUri"},
        {"auth.jwt.keyClaim", "auth.jwt.jwks", false, "cannot be combined with jwksUri"},
        {"auth.jwt.keyClaim", "auth.jwt.secret", false, "cannot be combined with secret"},
        {"auth.jwt.keyClaim", "auth.credentials", true, "needs auth.credentials"},
        {"auth.jwt.groups", "auth.jwt.keyClaim", false,
         "has no effect with keyClaim: the credential has the groups"},
        {"auth.jwt.allowAnyAudience", "auth.jwt.audience", false,
         "cannot be combined with audience"},
        {"auth.jwt.allowAnyAudience", "auth.jwt.audiences", false,
         "cannot be combined with audiences"},
        {"auth.jwt.allowAnyAudience", "auth.jwt.audienceClaims", false,
         "cannot be combined with audienceClaims"},
        {"auth.jwt.allowNoExpiry", "auth.jwt.maxExpiresIn", false,
         "cannot be combined with maxExpiresIn"},
        {"auth.jwt.internalUrl", "auth.jwt.jwks", false, "has no effect with jwksUri"},
        {"auth.jwt.internalUrl", "auth.jwt.issuers", false, "cannot be combined with issuers"},
        {"auth.jwt.cookieOrigins", "auth.jwt.cookie", true, "has no effect without cookie"},
        {"auth.module", "auth.forward", false, "cannot be combined with forward"},
        {"auth.module", "auth.login", false, "cannot be combined with oidc"},
        {"auth.forward.groupSeparator", "auth.forward.groups", true,
         "has no effect without groups"},
        {"auth.forward.signInParam", "auth.forward.signInUrl", true,
         "has no effect without signInUrl"},
        {"auth.forward.signInRelative", "auth.forward.signInUrl", true,
         "has no effect without signInUrl"},
        {"auth.forward.signInAlways", "auth.forward.signInUrl", true,
         "has no effect without signInUrl"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (is_set(r, rows[i].path) && is_set(r, rows[i].other) != rows[i].needs_other)
            policies_rules_conflict(r, rows[i].path, rows[i].text);
    }
}

static void check_discovery(struct policies_rules *r, const char *path, const json_t *issuer)
{
    struct err e;
    if (issuer != NULL && policies_checks_url(json_text_str(issuer), &e) != ERR_OK)
        policies_rules_reject(r, path,
                              "must be a URL for OIDC discovery, unless jwksUri or secret is set");
}

static void check_key_source(struct policies_rules *r, const json_t *jwt)
{
    static const char *const of_jwks[] = {"auth.jwt.internalUrl", "auth.jwt.tlsCa"};
    const json_t *issuers = json_object_get(jwt, "issuers");
    if (is_set(r, "auth.jwt.secret") || is_set(r, "auth.jwt.keyClaim")) {
        for (size_t i = 0; i < ARRAY_LEN(of_jwks); i++) {
            if (is_set(r, of_jwks[i]))
                policies_rules_conflict(r, of_jwks[i], "has no effect with secret or keyClaim");
        }
        return;
    }
    if (is_set(r, "auth.jwt.secretIsBase64"))
        policies_rules_conflict(r, "auth.jwt.secretIsBase64",
                                "has no effect without secret or keyClaim");
    if (is_set(r, "auth.jwt.jwks"))
        return;
    check_discovery(r, "auth.jwt.issuer", json_object_get(jwt, "issuer"));
    for (size_t i = 0; i < json_array_size(issuers); i++)
        check_discovery(r, "auth.jwt.issuers", json_array_get(issuers, i));
}

/* The metadata names the issuers, and the challenge names the scopes. */
static void check_metadata(struct policies_rules *r, const json_t *jwt)
{
    const json_t *issuer = json_object_get(jwt, "issuer");
    const json_t *issuers = json_object_get(jwt, "issuers");
    const json_t *scopes = json_object_get(jwt, "scopes");
    struct err e;
    size_t bytes = 0;
    bool are_tokens = true;
    bool are_urls =
        issuer != NULL ? policies_checks_url(json_text_str(issuer), &e) == ERR_OK : issuers != NULL;
    for (size_t i = 0; i < json_array_size(issuers); i++)
        are_urls &= policies_checks_url(json_text_str(json_array_get(issuers, i)), &e) == ERR_OK;
    json_each (item, scopes) {
        const struct str scope = json_text_str(item);
        are_tokens &= check_realm(scope, &e) == ERR_OK && !str_contains(scope, STR(" "));
        bytes += scope.len + 1;
    }
    if (!are_urls)
        policies_rules_reject(r, "auth.jwt.resource", "needs an issuer, and each must be a URL");
    if (!are_tokens || bytes > POLICIES_STRING_MAX) {
        policies_rules_reject(r, "auth.jwt.scopes",
                              "with resource, must have no spaces, quotes or \"\\\", and at most "
                              "2048 bytes in all");
    }
}

static void check_jwt(struct policies_rules *r, const json_t *jwt)
{
    if (jwt == NULL)
        return;
    if (!is_set(r, "auth.jwt.issuer") && !is_set(r, "auth.jwt.issuers") &&
        !is_set(r, "auth.jwt.keyClaim"))
        policies_rules_require(r, "auth.jwt.issuer", "is required: expected iss claim");
    if (!is_set(r, "auth.jwt.audience") && !is_set(r, "auth.jwt.audiences") &&
        !is_set(r, "auth.jwt.allowAnyAudience") && !is_set(r, "auth.jwt.resource"))
        policies_rules_require(r, "auth.jwt.audience",
                               "is required: value that the aud claim must contain");
    if (json_equal(json_object_get(jwt, "query"), policies_value_at(r->policies, "auth.key.query")))
        policies_rules_reject(r, "auth.jwt.query", "must differ from auth.key.query");
    if (is_set(r, "auth.jwt.resource"))
        check_metadata(r, jwt);
    check_key_source(r, jwt);
    check_algorithms(r, jwt);
}

/* Checks the rules between auth.forward and the other auth fields. */
static void check_forward(struct policies_rules *r, const json_t *auth)
{
    const json_t *forward = json_object_get(auth, "forward");
    const json_t *groups = json_object_get(forward, "groups");
    if (forward != NULL && json_get_bool(auth, "optional"))
        policies_rules_conflict(r, "auth.optional",
                                "cannot be combined with forward: the auth service decides");
    if (groups != NULL &&
        !policies_rules_contains(json_object_get(forward, "take"), json_text_str(groups)))
        policies_rules_reject(r, "auth.forward.groups", "must be listed in responseHeaders");
    if (forward != NULL && groups == NULL && json_object_get(auth, "groups") != NULL) {
        policies_rules_reject(
            r, "auth.forward.groups",
            "is required with auth.groups: name the header that lists the groups");
    }
}

static void check_auth(struct policies_rules *r, const json_t *auth)
{
    const json_t *key = json_object_get(auth, "key");
    const json_t *basic = json_object_get(auth, "basic");
    const json_t *jwt = json_object_get(auth, "jwt");
    const json_t *header = json_object_get(key, "header");
    bool reads_authorization = str_eq_nocase(json_text_str(header), STR("Authorization"));
    json_each (item, header) {
        reads_authorization |= str_eq_nocase(json_text_str(item), STR("Authorization"));
    }

    if (key == NULL && basic == NULL && jwt == NULL && json_object_get(auth, "login") == NULL &&
        json_object_get(auth, "forward") == NULL && json_object_get(auth, "module") == NULL) {
        policies_rules_reject(r, "auth",
                              "needs an authentication method: key, basic, jwt, oidc, forward or "
                              "module; it inherits none from a wider auth");
    } else if ((key != NULL || basic != NULL) && json_object_get(auth, "credentials") == NULL) {
        policies_rules_reject(r, "auth.credentials",
                              "is required with key or basic: name the collection of credentials");
    }
    if ((basic != NULL || jwt != NULL) && reads_authorization)
        policies_rules_conflict(r, "auth.key.header",
                                "cannot be Authorization when basic or jwt is set");
    if (json_get_bool(auth, "allowUnverifiedEmail") && jwt == NULL &&
        json_object_get(auth, "login") == NULL)
        policies_rules_conflict(r, "auth.allowUnverifiedEmail",
                                "has no effect without jwt or oidc");
    check_pairs(r);
    check_jwt(r, jwt);
    check_forward(r, auth);
}

const struct policy_schema auth_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_auth,
};
