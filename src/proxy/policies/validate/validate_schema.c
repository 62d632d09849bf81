/* Schema of the validate policy: its fields and the rules between them. */
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/codec/http/http_head.h"
#include "proxy/policies/policy_schemas.h"

static enum err_code check_media_type(struct str text, struct err *e)
{
    const size_t slash = str_index(text, '/', 0);
    if (slash < text.len && http_head_is_token(str_slice(text, 0, slash)) &&
        http_head_is_token(str_skip(text, slash + 1)))
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "must be a media type without parameters, such as text/csv or image/*");
}

static enum err_code check_separated(struct str text, struct err *e)
{
    static const char *const parts[] = {"query.", "path.", "headers.", "cookies."};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        if (str_starts(text, str_of(parts[i])) && text.len > strlen(parts[i]))
            return ERR_OK;
    }
    return err_set(e, ERR_INVALID, "must be query.NAME, path.NAME, headers.NAME or cookies.NAME");
}

static enum err_code check_separator(struct str text, struct err *e)
{
    return text.len == 1 ? ERR_OK
                         : err_set(e, ERR_INVALID, "must be one character, such as a comma");
}

static enum err_code check_mode(struct str text, struct err *e)
{
    return str_eq(text, STR("block")) || str_eq(text, STR("report"))
               ? ERR_OK
               : err_set(e, ERR_INVALID, "must be block or report");
}

static const struct policies_field fields[] = {
    {.path = "validate",
     .guard = POLICIES_SHIELDS,
     .type = POLICIES_SECTION,
     .is_http_guard = true,
     .has_schemas = true,
     .doc = "request validation with JSON Schema"},
    {.path = "validate.mode",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_mode,
     .default_value = "block",
     .doc = "block, or report, which only logs and counts what block would reject"},
    {.path = "validate.body",
     .type = POLICIES_JSON,
     .max = 1024 * 1024,
     .doc = "schema of the request body, which must be JSON"},
    {.path = "validate.query",
     .type = POLICIES_JSON,
     .max = 1024 * 1024,
     .doc = "schema of the query parameters as an object; values are converted to numbers "
            "and booleans where the schema expects them"},
    {.path = "validate.path",
     .type = POLICIES_JSON,
     .max = 1024 * 1024,
     .doc = "schema of the path parameters, like query"},
    {.path = "validate.headers",
     .type = POLICIES_JSON,
     .max = 1024 * 1024,
     .doc = "schema of the headers, like query; names are in lower case"},
    {.path = "validate.cookies",
     .type = POLICIES_JSON,
     .max = 1024 * 1024,
     .doc = "schema of the cookies, like query"},
    {.path = "validate.separators",
     .type = POLICIES_MAP,
     .max = POLICIES_NAME_MAX,
     .check = check_separator,
     .check_name = check_separated,
     .doc = "parameters whose value is a list, such as query.ids, each with the character that "
            "separates the elements"},
    {.path = "validate.bodyOptional",
     .type = POLICIES_BOOL,
     .default_text = "true for GET, HEAD, DELETE, OPTIONS and TRACE",
     .doc = "accept a request without a body"},
    {.path = "validate.otherTypes",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = check_media_type,
     .default_text = "none",
     .doc = "media types besides JSON whose bodies pass unchecked, such as text/csv or image/*"},
    {.path = "validate.status",
     .type = POLICIES_INT,
     .min = 400,
     .max = 499,
     .default_value = "400",
     .doc = "response status for invalid requests"},
};

static void check_validate(struct policies_rules *r, const json_t *validate)
{
    static const char *const parts[] = {"body", "query", "path", "headers", "cookies"};
    bool has_schema = false;
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        has_schema = has_schema || json_object_get(validate, parts[i]) != NULL;
    if (!has_schema)
        policies_rules_reject(r, "validate", "needs body, query, path, headers or cookies");
    if (json_object_get(validate, "body") != NULL)
        return;
    if (json_object_get(validate, "bodyOptional") != NULL)
        policies_rules_conflict(r, "validate.bodyOptional", "has no effect without body");
    if (json_object_get(validate, "otherTypes") != NULL)
        policies_rules_conflict(r, "validate.otherTypes", "has no effect without body");
}

const struct policy_schema validate_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_validate,
};
