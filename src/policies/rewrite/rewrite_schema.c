/* Schema of the rewrite policy: its fields. */
#include "base/container.h"
#include "codec/url.h"
#include "model/checks.h"
#include "model/policies_variables.h"
#include "policies/policy_schemas.h"

static enum err_code check_host(struct str text, struct err *e)
{
    struct str host = {0};
    uint16_t port = 0;
    if (url_split_authority(text, &host, &port))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be a host with an optional port");
}

/* The expanded path must be normalized (rewrite_config.c). Tries it with a letter for each
 * variable. */
static enum err_code check_path(struct str text, struct err *e)
{
    struct buf sample;
    struct arena memory;
    struct str literal;
    struct str name;
    struct str normal = {0};
    enum err_code rc = ERR_OK;
    if (str_contains(text, STR("?")))
        return err_set(e, ERR_INVALID, "must not contain a query; use rewrite.query.set");
    buf_init(&sample, POLICIES_STRING_MAX);
    arena_init(&memory, (size_t)8 * POLICIES_STRING_MAX);
    while (policies_variables_next(&text, &literal, &name))
        (void)!buf_addf(&sample, "%.*sx", STR_ARG(literal));
    (void)!buf_add(&sample, text);
    if (url_path_normalize(buf_str(&sample), 0, &memory, &normal) != URL_PATH_OK ||
        !str_eq(normal, buf_str(&sample)) || url_path_has_hidden_dot_segment(normal)) {
        rc = err_set(e, ERR_INVALID,
                     "must be a normalized path: percent-encode spaces, # and non-ASCII characters "
                     "in upper case (%%C3%%A9) but not letters, digits or -._~, and use no "
                     "backslash and no . or .. segment");
    }
    arena_finish(&memory);
    buf_finish(&sample);
    return rc;
}

static const struct policies_field fields[] = {
    {.path = "rewrite",
     .type = POLICIES_SECTION,
     .doc = "rewrite the path, host and query of the upstream request"},
    {.path = "rewrite.path",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = checks_route_path,
     .check_new = check_path,
     .has_variables = true,
     .default_text = "the request path",
     .doc = "upstream path, with variables"},
    {.path = "rewrite.host",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_host,
     .default_text = "the host of the service URL",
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

const struct policy_schema rewrite_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
};
