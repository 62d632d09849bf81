/* Schema of the errorPages policy: its fields and the rules between them. */
#include <stdio.h>

#include "config/model/directories.h"
#include "config/model/policies/policies_checks.h"
#include "config/model/policies/policies_rules.h"
#include "config/model/policies/policies_variables.h"
#include "config/model/services/service_sharing.h"
#include "core/base/container.h"
#include "core/base/time_units.h"
#include "core/codec/char_class.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/error_pages/error_pages_variables.h"
#include "proxy/policies/policy_schemas.h"

enum { TEXT_MAX = 64 * 1024, JSON_MAX = 4096 };

#define OF_REQUEST     ", and request variables such as {request.id} or {request.cookie.NAME}"
#define STATUS_PATTERN "^[45]([0-9][0-9]|xx)$"

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static enum err_code check_status(struct str text, struct err *e)
{
    if (text.len != 3 || (text.p[0] != '4' && text.p[0] != '5') ||
        !(str_ends(text, STR("xx")) || (is_digit(text.p[1]) && is_digit(text.p[2]))))
        return err_set(e, ERR_INVALID, "must be a status from 400 to 599, or 4xx or 5xx");
    return ERR_OK;
}

static enum err_code check_statuses(struct str text, struct err *e)
{
    struct str item;
    bool is_valid = false;
    while (str_next_item(&text, &item)) {
        is_valid = check_status(item, NULL) == ERR_OK;
        if (!is_valid)
            break;
    }
    return is_valid
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "must be statuses from 400 to 599 or their classes, such as \"404, 5xx\"");
}

/* Other names in braces are text, because pages have styles and scripts. */
static enum err_code check_variables(struct str text, struct err *e)
{
    struct str literal;
    struct str name;
    while (policies_variables_next(&text, &literal, &name)) {
        if ((str_starts(name, STR("error.")) || str_starts(name, STR("request."))) &&
            !str_ends(literal, STR("$")) && policies_variables_find(name).id == VARIABLE_NONE &&
            error_pages_variable_of(name) == ERROR_PAGES_VARIABLE_COUNT) {
#define X(symbol, text) " {" text "}"
            return err_set(e, ERR_INVALID,
                           "has the unknown variable {%.*s}; known:" ERROR_PAGES_VARIABLES(X)
                               OF_REQUEST,
                           STR_ARG(name));
#undef X
        }
    }
    return ERR_OK;
}

/* Returns true if {error.status} is the only variable, and for a URL, if the rest needs no encoding. */
static bool is_location(struct str text, bool is_url)
{
    const struct str variable = STR("{error.status}");
    for (size_t i = 0; i < text.len; i++) {
        const char c = text.p[i];
        if (str_starts(str_skip(text, i), variable))
            i += variable.len - 1;
        else if (c == '{' || (is_url && !char_class_is(c, CHAR_CLASS_PATH) && c != '%' && c != '?'))
            return false;
    }
    return text.p[0] == '/';
}

static enum err_code check_file(struct str text, struct err *e)
{
    if (!is_location(text, false) || directories_check_path(text, NULL) != ERR_OK ||
        directories_is_hidden(text) || str_ends(text, STR("/"))) {
        return err_set(e, ERR_INVALID,
                       "must be the path of a file in the root, such as /500.html or "
                       "/{error.status}.html; not a dotfile");
    }
    return ERR_OK;
}

static enum err_code check_path(struct str text, struct err *e)
{
    if (!is_location(text, true))
        return err_set(e, ERR_INVALID,
                       "must be a percent-encoded path, such as /500.html or /{error.status}");
    return ERR_OK;
}

static const struct policies_field fields[] = {
    {.path = "errorPages",
     .type = POLICIES_SECTION,
     .doc = "custom error pages for browsers, and the format of JSON errors"},
    {.path = "errorPages.html",
     .type = POLICIES_MAP,
     .max = TEXT_MAX,
     .check = check_variables,
     .check_name = check_status,
     .name_pattern = STATUS_PATTERN,
     .default_text = "none",
     .doc = "pages as text, by status (404) or class (5xx)"},
    {.path = "errorPages.root",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = directories_check_path,
     .is_directory = true,
     .default_text = "none",
     .doc = "absolute path of the directory of files, within one that proxy.static_dirs allows"},
    {.path = "errorPages.files",
     .type = POLICIES_MAP,
     .max = POLICIES_STRING_MAX,
     .check = check_file,
     .check_name = check_status,
     .name_pattern = STATUS_PATTERN,
     .default_text = "none",
     .doc = "pages as files in root, by status or class"},
    {.path = "errorPages.service",
     .type = POLICIES_STRING,
     .max = SERVICE_SHARING_REFERENCE_MAX,
     .check = service_sharing_check_reference,
     .is_reference = true,
     .kind = MODEL_SERVICE,
     .default_text = "none",
     .doc = "service that has the pages of paths: NAME, or NAMESPACE/NAME if it is shared"},
    {.path = "errorPages.paths",
     .type = POLICIES_MAP,
     .max = POLICIES_STRING_MAX,
     .check = check_path,
     .check_name = check_status,
     .name_pattern = STATUS_PATTERN,
     .default_text = "none",
     .doc = "pages as paths at service, by status or class"},
    {.path = "errorPages.serviceHeaders",
     .type = POLICIES_MAP,
     .max = POLICIES_STRING_MAX,
     .check = policies_checks_header_value,
     .check_name = policies_checks_settable_header,
     .default_text = "none",
     .doc = "fixed headers to add to the request for a page"},
    {.path = "errorPages.allClients",
     .type = POLICIES_BOOL,
     .default_value = "false",
     .doc = "send pages and replace responses whatever the client accepts; the service gets its "
            "Accept header"},
    {.path = "errorPages.json",
     .type = POLICIES_JSON,
     .max = JSON_MAX,
     .default_text = "the gateway's format",
     .doc = "error body for clients that do not prefer HTML; its strings may have variables"},
    {.path = "errorPages.upstream",
     .type = POLICIES_STRING,
     .max = POLICIES_STRING_MAX,
     .check = check_statuses,
     .default_text = "none",
     .doc = "statuses and classes of upstream responses to replace, such as \"404, 5xx\""},
    {.path = "errorPages.timeout",
     .type = POLICIES_DURATION,
     .min = NS_PER_MS,
     .max = 60 * NS_PER_S,
     .default_value = "3s",
     .doc = "the longest wait for a file or the service"},
};

static void check_pair(struct policies_rules *r, const json_t *section, const char *pages,
                       const char *source)
{
    char path[POLICIES_NAME_MAX];
    char text[POLICIES_NAME_MAX];
    const bool has_pages = json_object_get(section, pages) != NULL;
    if (has_pages == (json_object_get(section, source) != NULL))
        return;
    (void)snprintf(path, sizeof(path), "errorPages.%s", source);
    (void)snprintf(text, sizeof(text),
                   has_pages ? "is required with %s" : "has no effect without %s", pages);
    if (has_pages)
        policies_rules_require(r, path, text);
    else
        policies_rules_conflict(r, path, text);
}

static void check_overlap(struct policies_rules *r, const json_t *section, const char *first,
                          const char *second)
{
    char path[POLICIES_NAME_MAX];
    char text[POLICIES_NAME_MAX];
    json_t *pages = json_object_get(section, second);
    json_each_member (status, value, pages) {
        (void)snprintf(path, sizeof(path), "errorPages.%s", second);
        (void)snprintf(text, sizeof(text), "has a page for %s, as %s does: keep one", status,
                       first);
        if (json_object_get(json_object_get(section, first), status) != NULL)
            policies_rules_conflict(r, path, text);
    }
}

static void check_json(struct policies_rules *r, const json_t *json)
{
    struct err e = {0};
    struct buf text;
    buf_init(&text, JSON_MAX);
    if (!json_is_object(json))
        policies_rules_reject(r, "errorPages.json", "must be an object");
    else if (json_text_write(&text, json) && check_variables(buf_str(&text), &e) != ERR_OK)
        policies_rules_reject(r, "errorPages.json", e.msg);
    buf_finish(&text);
}

static void check_error_pages(struct policies_rules *r, const json_t *section)
{
    const json_t *json = json_object_get(section, "json");
    const bool has_timeout = json_object_get(section, "timeout") != NULL;
    check_pair(r, section, "files", "root");
    check_pair(r, section, "paths", "service");
    check_overlap(r, section, "html", "files");
    check_overlap(r, section, "html", "paths");
    check_overlap(r, section, "files", "paths");
    if (json != NULL)
        check_json(r, json);
    if (json_object_get(section, "serviceHeaders") != NULL &&
        json_object_get(section, "service") == NULL)
        policies_rules_conflict(r, "errorPages.serviceHeaders", "has no effect without service");
    if (json_object_size(section) ==
        (size_t)has_timeout + (json_object_get(section, "allClients") != NULL))
        policies_rules_require(r, "errorPages", "needs html, files, paths, json or upstream");
    else if (has_timeout && json_object_get(section, "files") == NULL &&
             json_object_get(section, "paths") == NULL)
        policies_rules_conflict(r, "errorPages.timeout", "has no effect without files or paths");
}

const struct policy_schema error_pages_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_error_pages,
};
