/* Schema of the redirect policy: its fields and the rules between them. */
#include "base/container.h"
#include "codec/http/http_head.h"
#include "codec/url.h"
#include "model/policies_fields.h"
#include "model/policies_rules.h"
#include "policies/policy_schemas.h"

/* Variables hold client input, so they must not determine the host. */
static enum err_code check_location(struct str text, struct err *e)
{
    struct url url = {0};
    const size_t colon = str_index(text, ':', 0);
    const size_t host = colon + 3 <= text.len ? colon + 3 : text.len;
    const struct str authority = str_slice(text, host, str_index(text, '/', host));
    if (!http_head_is_value(text) || str_index(text, ' ', 0) < text.len)
        return err_set(e, ERR_INVALID, "must not contain spaces or control characters");
    if (str_contains(text, STR("{caller}")) || str_contains(text, STR("{claims."))) {
        return err_set(
            e, ERR_INVALID,
            "must not contain {caller} or {claims.NAME}: redirects run before authentication");
    }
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

static const struct policies_field fields[] = {
    {.path = "redirect", .type = POLICIES_SECTION, .doc = "redirect every request"},
    {.path = "redirect.to",
     .type = POLICIES_STRING,
     .required = true,
     .max = POLICIES_STRING_MAX,
     .check = check_location,
     .has_variables = true,
     .doc = "target path or URL, with variables; if it has no query, the request's query is "
            "appended"},
    {.path = "redirect.status",
     .type = POLICIES_INT,
     .min = 301,
     .max = 308,
     .default_value = "308",
     .doc = "redirect status: 301, 302, 303, 307 or 308"},
};

static void check_redirect(struct policies_rules *r, const json_t *redirect)
{
    const int64_t status = policies_fields_int(redirect, "redirect.status");
    if (status > 303 && status < 307)
        policies_rules_reject(r, "redirect.status", "must be 301, 302, 303, 307 or 308");
}

const struct policy_schema redirect_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_redirect,
};
