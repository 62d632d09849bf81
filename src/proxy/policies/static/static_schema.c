/* Schema of the static policy: its fields and the rules between them. */
#include "config/model/directories.h"
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/base/time_units.h"
#include "core/codec/http/http_head.h"
#include "proxy/policies/policy_schemas.h"

enum { INDEX_MAX = 8, EXTENSIONS_MAX = 4, FILE_NAME_MAX = 255, EXTENSION_MAX = 32 };

static enum err_code check_index(struct str text, struct err *e)
{
    if (text.p[0] == '.' || str_index(text, '/', 0) < text.len || str_has_control(text))
        return err_set(e, ERR_INVALID, "must be a file name without a leading dot, as index.html");
    return ERR_OK;
}

static enum err_code check_fallback(struct str text, struct err *e)
{
    if (directories_check_path(text, NULL) != ERR_OK || directories_is_hidden(text) ||
        str_ends(text, STR("/"))) {
        return err_set(
            e, ERR_INVALID,
            "must be the path of a file in the root, such as /index.html; not a dotfile");
    }
    return ERR_OK;
}

static enum err_code check_prefix(struct str text, struct err *e)
{
    if (text.len > FILE_NAME_MAX || !str_ends(text, STR("/")) ||
        str_index(text, '?', 0) < text.len ||
        (text.len > 1 && directories_check_path(text, NULL) != ERR_OK) || text.p[0] != '/')
        return err_set(e, ERR_INVALID, "must start and end with a slash, such as /downloads/");
    return ERR_OK;
}

static enum err_code check_encoding(struct str text, struct err *e)
{
    if (str_eq(text, STR("br")) || str_eq(text, STR("zstd")) || str_eq(text, STR("gzip")))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be br, zstd or gzip");
}

static enum err_code check_extension(struct str text, struct err *e)
{
    if (text.len > EXTENSION_MAX || !http_head_is_token(text) || str_index(text, '.', 0) < text.len)
        return err_set(e, ERR_INVALID, "must be a file extension without dots, such as glb");
    return ERR_OK;
}

static enum err_code check_type(struct str text, struct err *e)
{
    const struct str type = str_trim(str_slice(text, 0, str_index(text, ';', 0)));
    const size_t slash = str_index(type, '/', 0);
    if (!http_head_is_value(text) || slash == type.len ||
        !http_head_is_token(str_slice(type, 0, slash)) ||
        !http_head_is_token(str_skip(type, slash + 1)))
        return err_set(e, ERR_INVALID, "must be a MIME type, such as model/gltf-binary");
    return ERR_OK;
}

static const struct policies_field fields[] = {
    {.path = "static",
     .type = POLICIES_SECTION,
     .doc = "serve static files; other requests go to the route's service or requestHandler"},
    {.path = "static.root",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = directories_check_path,
     .is_directory = true,
     .default_text = "required without accelRedirect",
     .doc = "absolute path of the directory, within one that proxy.static_dirs allows"},
    {.path = "static.index",
     .type = POLICIES_STRINGS,
     .max = FILE_NAME_MAX,
     .check = check_index,
     .default_value = "index.html",
     .doc = "files to serve for a directory, in order; at most 8"},
    {.path = "static.extensions",
     .type = POLICIES_STRINGS,
     .max = EXTENSION_MAX,
     .check = check_extension,
     .default_text = "none",
     .doc = "extensions to try for a missing file, in order: with html, /about is about.html; at "
            "most 4"},
    {.path = "static.fallback",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_fallback,
     .default_text = "none",
     .doc = "file to serve in place of a missing one, such as /index.html for a single-page "
            "application"},
    {.path = "static.fallbackStatus",
     .type = POLICIES_INT,
     .min = 200,
     .max = 404,
     .default_value = "200",
     .doc = "status of the fallback: 200, or 404 for an error page"},
    {.path = "static.maintenance",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_fallback,
     .default_text = "none",
     .doc = "file that every request gets with status 503 while it exists, such as "
            "/maintenance.html"},
    {.path = "static.precompressed",
     .type = POLICIES_STRINGS,
     .max = POLICIES_NAME_MAX,
     .check = check_encoding,
     .default_text = "none",
     .doc = "encodings for which FILE.br, FILE.zst or FILE.gz is served, best first: br, zstd, "
            "gzip"},
    {.path = "static.types",
     .type = POLICIES_MAP,
     .max = FILE_NAME_MAX,
     .check = check_type,
     .check_name = check_extension,
     .default_text = "none",
     .doc = "MIME types by file extension, which add to or replace the built-in ones"},
    {.path = "static.cacheControl",
     .type = POLICIES_STRING,
     .max = FILE_NAME_MAX,
     .check = policies_checks_header_value,
     .default_text = "none",
     .doc = "Cache-Control header of files other than HTML and the fallback"},
    {.path = "static.htmlCacheControl",
     .type = POLICIES_STRING,
     .max = FILE_NAME_MAX,
     .check = policies_checks_header_value,
     .default_value = "no-cache",
     .doc = "Cache-Control header of HTML files and the fallback"},
    {.path = "static.revalidate",
     .type = POLICIES_DURATION,
     .max = NS_PER_HOUR,
     .default_value = "250ms",
     .doc = "the longest time that a worker serves a file without looking it up again; 0s: "
            "look it up for each request"},
    {.path = "static.sendfile",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "send large files over plain HTTP/1.1 without copying them; only for files on a fast "
            "disk that are never rewritten in place"},
    {.path = "static.accelRedirect",
     .type = POLICIES_MAP,
     .max = POLICIES_STRING_MAX,
     .check = directories_check_path,
     .check_name = check_prefix,
     .is_directory = true,
     .default_text = "none",
     .doc = "directories by path prefix, from which the upstream may send a file with the header "
            "X-Accel-Redirect"},
};

static void check_rootless(struct policies_rules *r, const json_t *section)
{
    if (json_object_get(section, "accelRedirect") == NULL) {
        policies_rules_require(r, "static.root",
                               "is required: absolute path of the directory, within one that "
                               "proxy.static_dirs allows");
        return;
    }
    for (size_t i = 1; i < ARRAY_LEN(fields); i++) {
        const struct str name = str_of(policies_name_in("static", &fields[i]));
        if (!str_eq(name, STR("accelRedirect")) && !str_eq(name, STR("types")) &&
            !str_eq(name, STR("sendfile")) && json_object_get(section, name.p) != NULL)
            policies_rules_conflict(r, fields[i].path, "has no effect without root");
    }
}

static void check_static(struct policies_rules *r, const json_t *section)
{
    const json_t *status = json_object_get(section, "fallbackStatus");
    const json_t *encodings = json_object_get(section, "precompressed");
    if (json_object_get(section, "root") == NULL) {
        check_rootless(r, section);
        return;
    }
    if (json_array_size(json_object_get(section, "extensions")) > EXTENSIONS_MAX)
        policies_rules_reject(r, "static.extensions", "must have at most 4 extensions");
    if (status != NULL && json_object_get(section, "fallback") == NULL)
        policies_rules_conflict(r, "static.fallbackStatus", "has no effect without fallback");
    else if (status != NULL && json_integer_value(status) != 200 &&
             json_integer_value(status) != 404)
        policies_rules_reject(r, "static.fallbackStatus", "must be 200 or 404");
    if (json_array_size(json_object_get(section, "index")) > INDEX_MAX)
        policies_rules_reject(r, "static.index", "must have at most 8 names");
    const size_t distinct = (size_t)policies_rules_contains(encodings, STR("br")) +
                            (size_t)policies_rules_contains(encodings, STR("zstd")) +
                            (size_t)policies_rules_contains(encodings, STR("gzip"));
    if (distinct < json_array_size(encodings))
        policies_rules_conflict(r, "static.precompressed", "lists an encoding twice");
}

static enum policies_response response_of(const json_t *section)
{
    return json_object_get(section, "root") != NULL ? POLICIES_RESPONDS : POLICIES_NO_RESPONSE;
}

const struct policy_schema static_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_static,
    .response = response_of,
};
