/* Schema of the redirect policy: its fields and the rules between them. */
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_fields.h"
#include "config/model/policies/policies_rules.h"
#include "config/model/policies/policies_variables.h"
#include "core/base/container.h"
#include "core/codec/http/http_head.h"
#include "core/codec/url.h"
#include "proxy/policies/policy_schemas.h"

static enum err_code check_variables(struct str text, struct err *e)
{
    if (!policies_variables_has(text, VARIABLE_AFTER_AUTH))
        return ERR_OK;
    return err_set(
        e, ERR_INVALID,
        "must not contain {caller} or {claims.NAME}: redirects run before authentication");
}

/* Variables hold client input, so they must not determine the host. */
static enum err_code check_location(struct str text, struct err *e)
{
    struct url url = {0};
    const size_t colon = str_index(text, ':', 0);
    const size_t host = colon + 3 <= text.len ? colon + 3 : text.len;
    const struct str authority = str_slice(text, host, str_index(text, '/', host));
    if (!http_head_is_value(text) || str_index(text, ' ', 0) < text.len)
        return err_set(e, ERR_INVALID, "must not contain spaces or control characters");
    if (check_variables(text, e) != ERR_OK)
        return ERR_INVALID;
    if (str_starts(text, STR("/")) && !str_starts(text, STR("//")))
        return ERR_OK;
    if (str_index(authority, '{', 0) < authority.len ||
        url_parse(str_slice(text, 0, host + authority.len), &url, NULL) != ERR_OK) {
        return err_set(
            e, ERR_INVALID,
            "must be a path, or a URL whose host has no variable and is followed by \"/\"");
    }
    return ERR_OK;
}

static enum err_code check_scheme(struct str text, struct err *e)
{
    if (str_eq(text, STR("http")) || str_eq(text, STR("https")))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be http or https");
}

static enum err_code check_host(struct str text, struct err *e)
{
    struct str host = {0};
    uint16_t port = 0;
    const size_t brackets = str_starts(text, STR("[")) ? 2 : 0;
    if (url_split_authority(text, &host, &port) && host.len + brackets == text.len &&
        !str_contains(text, STR("*")))
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "must be a host name or an address (IPv6 in brackets), without a port");
}

static enum err_code check_path(struct str text, struct err *e)
{
    if (!str_starts(text, STR("/")) || str_starts(text, STR("//")) || str_contains(text, STR("?")))
        return err_set(e, ERR_INVALID, "must begin with one \"/\" and have no query");
    return check_variables(text, e) != ERR_OK ? ERR_INVALID : policies_checks_path(text, e);
}

static const struct policies_field fields[] = {
    {.path = "redirect",
     .guard = POLICIES_SHIELDS,
     .type = POLICIES_SECTION,
     .doc = "redirect every request"},
    {.path = "redirect.to",
     .is_main = true,
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_location,
     .has_variables = true,
     .doc = "target path or URL, with variables; if it has no query, the request's query is "
            "appended"},
    {.path = "redirect.scheme",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_scheme,
     .default_text = "the request's",
     .doc = "instead of to: scheme of the target, http or https"},
    {.path = "redirect.host",
     .type = POLICIES_STRING,
     .max = 253,
     .check = check_host,
     .default_text = "the request's",
     .doc = "instead of to: host of the target"},
    {.path = "redirect.port",
     .type = POLICIES_INT,
     .min = 1,
     .max = UINT16_MAX,
     .default_text = "that of scheme if it is set, else the request's",
     .doc = "instead of to: port of the target"},
    {.path = "redirect.path",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_path,
     .has_variables = true,
     .default_text = "the request's",
     .doc = "instead of to: path of the target, with variables"},
    {.path = "redirect.prefix",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = policies_checks_prefix,
     .doc = "instead of to or path: replaces the part of the path before the pattern's final "
            "wildcard"},
    {.path = "redirect.dropQuery",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "do not append the request's query to the target"},
    {.path = "redirect.status",
     .type = POLICIES_INT,
     .min = 301,
     .max = 308,
     .default_value = "308",
     .doc = "redirect status: 301, 302, 303, 307 or 308"},
};

static void check_target(struct policies_rules *r, const json_t *redirect)
{
    static const char *const parts[] = {"redirect.scheme", "redirect.host", "redirect.port",
                                        "redirect.path", "redirect.prefix"};
    const bool has_to = json_object_get(redirect, "to") != NULL;
    bool has_part = false;
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        if (policies_value_at(r->policies, parts[i]) == NULL)
            continue;
        has_part = true;
        if (has_to)
            policies_rules_conflict(r, parts[i], "cannot be combined with to");
    }
    if (!has_to && !has_part) {
        policies_rules_require(r, "redirect.to",
                               "is required without scheme, host, port, path or prefix");
    }
    if (json_object_get(redirect, "path") != NULL && json_object_get(redirect, "prefix") != NULL)
        policies_rules_conflict(r, "redirect.prefix", "cannot be combined with path");
}

static void check_redirect(struct policies_rules *r, const json_t *redirect)
{
    check_target(r, redirect);
    const int64_t status = policies_fields_int(redirect, "redirect.status");
    if (status > 303 && status < 307)
        policies_rules_reject(r, "redirect.status", "must be 301, 302, 303, 307 or 308");
}

/* Another scheme, host or prefix for the client's own URL reveals nothing. */
static enum policies_response response_of(const json_t *section)
{
    return json_object_get(section, "to") != NULL || json_object_get(section, "path") != NULL
               ? POLICIES_RESPONDS_EARLY
               : POLICIES_NO_RESPONSE;
}

const struct policy_schema redirect_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_redirect,
    .response = response_of,
};
