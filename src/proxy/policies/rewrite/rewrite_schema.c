/* Schema of the rewrite policy: its fields. */
#include "config/model/fields/checks.h"
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/codec/url.h"
#include "proxy/policies/policy_schemas.h"

static enum err_code check_host(struct str text, struct err *e)
{
    struct str host = {0};
    uint16_t port = 0;
    if (url_split_authority(text, &host, &port))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be a host with an optional port");
}

/* A path may begin with a group of a regular expression, such as {1}, or with {*}. */
static bool starts_with_group(struct str text)
{
    return text.len > 2 && text.p[0] == '{' && text.p[2] == '}' &&
           ((text.p[1] >= '1' && text.p[1] <= '9') || text.p[1] == '*');
}

static enum err_code check_start(struct str text, struct err *e)
{
    return starts_with_group(text) && !str_has_control(text) ? ERR_OK : checks_route_path(text, e);
}

/* The expanded path must be normalized (rewrite_config.c). */
static enum err_code check_path(struct str text, struct err *e)
{
    if (str_contains(text, STR("?")))
        return err_set(e, ERR_INVALID, "must not contain a query; use rewrite.query.set");
    if (!starts_with_group(text))
        return policies_checks_path(text, e);
    char whole[1 + POLICIES_STRING_MAX] = "/";
    char *end = whole + 1;
    (void)str_copy_to(
        &end, str_slice(text, 0, text.len < POLICIES_STRING_MAX ? text.len : POLICIES_STRING_MAX));
    return policies_checks_path((struct str){whole, (size_t)(end - whole)}, e);
}

static const struct policies_field fields[] = {
    {.path = "rewrite",
     .type = POLICIES_SECTION,
     .is_for_backends = true,
     .doc = "rewrite the path, host and query of the upstream request"},
    {.path = "rewrite.path",
     .is_main = true,
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_start,
     .check_new = check_path,
     .has_variables = true,
     .default_text = "the request path",
     .doc = "upstream path, with variables"},
    {.path = "rewrite.prefix",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = policies_checks_prefix,
     .doc = "instead of path: replaces the part of the path before the pattern's final wildcard"},
    {.path = "rewrite.host",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_host,
     .default_text = "as preserveHost decides",
     .doc = "Host header of the upstream request"},
    {.path = "rewrite.query", .type = POLICIES_SECTION, .doc = "query parameter changes"},
    {.path = "rewrite.query.set",
     .type = POLICIES_MAP,
     .max = POLICIES_STRING_MAX,
     .has_variables = true,
     .doc = "parameters to set, replacing any of the same name; values may use variables"},
    {.path = "rewrite.query.remove",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .doc = "names of parameters to remove"},
};

static void check_rewrite(struct policies_rules *r, const json_t *rewrite)
{
    if (json_object_get(rewrite, "path") != NULL && json_object_get(rewrite, "prefix") != NULL)
        policies_rules_conflict(r, "rewrite.prefix", "cannot be combined with path");
}

const struct policy_schema rewrite_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_rewrite,
};
