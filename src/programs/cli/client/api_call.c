#include "programs/cli/client/api_call.h"

#include <stdlib.h>

#include "config/file/origins.h"
#include "config/model/operations/hidden_values.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/term/diag.h"

enum { SHOWN_MAX = 200, PATH_MAX_BYTES = 8192 };

enum {
    UNAUTHORIZED = 401,
    FORBIDDEN = 403,
    PRECONDITION_FAILED = 412,
    UNAVAILABLE = 503,
};

/* Prints each error on its own line, if there are several. */
static void list_problems(const json_t *errors)
{
    if (json_array_size(errors) < 2)
        return;
    json_each (error, errors) {
        const struct str path = json_text_member(error, "path");
        const struct str text = json_text_member(error, "error");
        diag_hint("%.*s%s%.*s", STR_ARG(path), path.len > 0 ? ": " : "", STR_ARG(text));
    }
}

static bool has_code(const json_t *body, const char *code)
{
    return str_eq(json_text_member(body, "code"), str_of(code));
}

static enum exit_status print_hint(long status, const json_t *body)
{
    switch (status) {
    case UNAUTHORIZED:
        if (has_code(body, "token_required"))
            diag_hint("store a token with dgate login --with-token, or set $DGATE_ADMIN_TOKEN");
        else
            diag_hint("authenticate with dgate login, --auth USER:PASSWORD or $DGATE_ADMIN_AUTH, "
                      "or set $DGATE_ADMIN_TOKEN");
        return EXIT_STATUS_FAILED;
    case FORBIDDEN:
        if (has_code(body, "address_not_allowed"))
            diag_hint("add your address to admin.allow_list on the server");
        else if (has_code(body, "role_required"))
            diag_hint("run dgate status to see your user and roles");
        return EXIT_STATUS_FAILED;
    case PRECONDITION_FAILED:
        diag_hint("review the current state, then retry the command");
        return EXIT_STATUS_CONFLICT;
    case UNAVAILABLE:
        diag_hint("it is safe to retry the command");
        return EXIT_STATUS_UNREACHABLE;
    default:
        return EXIT_STATUS_FAILED;
    }
}

enum exit_status api_call_report_error(const struct client_response *a)
{
    const struct str error = json_text_member(a->json, "error");
    const struct str shown = utf8_cut(buf_str(&a->text), SHOWN_MAX);
    if (a->status >= 300 && a->status < 400) {
        diag_error("redirect from server; retry with the --follow flag");
        return EXIT_STATUS_FAILED;
    }
    if (a->status >= 200 && a->status < 300) {
        diag_error("not a DGate admin API response: %.*s", STR_ARG(shown));
        return EXIT_STATUS_FAILED;
    }
    diag_error("%ld error from server: %.*s", a->status, STR_ARG(error.len > 0 ? error : shown));
    list_problems(json_object_get(a->json, "errors"));
    return print_hint(a->status, a->json);
}

enum exit_status api_call_check(const struct client_response *a)
{
    return a->status >= 200 && a->status < 300 && a->json != NULL ? EXIT_STATUS_OK
                                                                  : api_call_report_error(a);
}

static void print_new_warnings(const json_t *warnings, json_t *shown)
{
    json_each (warning, warnings) {
        const struct str text = json_text_str(warning);
        if (!json_text_has_name(shown, text))
            diag_note("warning: %.*s", STR_ARG(text));
    }
}

void api_call_print_warnings(const json_t *warnings)
{
    print_new_warnings(warnings, NULL);
}

/* The response's "error" sums up its "errors". */
static void translate_problems(json_t *body, const json_t *origins)
{
    const json_t *errors = json_object_get(body, "errors");
    const size_t n = json_array_size(errors);
    for (size_t i = 0; i < n; i++) {
        json_t *error = json_array_get(errors, i);
        char *place = origins_translate(origins, json_text_member(error, "path"));
        if (place != NULL)
            json_put_str(error, "path", str_of(place));
        if (place != NULL && i == 0) {
            json_put(body, "error",
                     json_sprintf(n > 1 ? "%s: %s (and %zu more)" : "%s: %s",
                                  json_get_text(error, "path"), json_get_text(error, "error"),
                                  n - 1));
        }
        free(place);
    }
}

/* Makes the errors and guard gaps in a response name the lines of the user's file. */
static void translate_errors(json_t *body, const json_t *origins)
{
    json_t *warnings = json_object_get(body, "warnings");
    translate_problems(body, origins);
    json_each (gap, json_object_get(json_object_get(body, "data"), "gaps")) {
        char lines[ORIGINS_LINES_SIZE];
        const json_t *text = json_object_get(gap, "warning");
        (void)origins_lines(origins, json_object_get(gap, "routes"), lines);
        for (size_t i = 0; i < json_array_size(warnings); i++) {
            if (json_equal(json_array_get(warnings, i), text))
                (void)json_array_set_new(warnings, i,
                                         json_sprintf("%s%s", lines, json_string_value(text)));
        }
    }
}

/* 0.3.0 gives this error no code of its own. */
enum exit_status api_call_send_compatible(struct client *c, const struct client_request *r,
                                          struct client_response *ret)
{
    const enum exit_status status = client_send(c, r, ret);
    if (status != EXIT_STATUS_OK || json_object_get(r->body, HIDDEN_VALUES_KEY) == NULL ||
        !str_starts(json_text_member(ret->json, "error"), STR("unknown key " HIDDEN_VALUES_KEY)))
        return status;
    struct client_request request = *r;
    json_t *body = json_copy(json_text_unconst(r->body));
    (void)json_object_del(body, HIDDEN_VALUES_KEY);
    request.body = body;
    client_response_finish(ret);
    *ret = (struct client_response){0};
    const enum exit_status repeated = client_send(c, &request, ret);
    json_decref(body);
    return repeated;
}

enum exit_status api_call_send(struct client *c, const struct client_request *r,
                               struct client_response *ret)
{
    struct client_response response = {0};
    enum exit_status status = api_call_send_compatible(c, r, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    translate_errors(response.json, r->origins);
    status = api_call_check(&response);
    if (status != EXIT_STATUS_OK) {
        client_response_finish(&response);
        return status;
    }
    print_new_warnings(json_object_get(response.json, "warnings"), r->shown);
    *ret = response;
    return EXIT_STATUS_OK;
}

enum exit_status api_call_resource(struct client *c, const struct client_request *r,
                                   const struct model_ref *ref, struct client_response *ret)
{
    struct client_request request = *r;
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const bool ok =
        r->dry_run ? resource_path_write_dry_run(&path, ref) : resource_path_write(&path, ref);
    request.path = buf_cstr(&path);
    const enum exit_status status =
        ok ? api_call_send(c, &request, ret) : diag_usage("the request URL is too long");
    buf_finish(&path);
    return status;
}

enum exit_status api_call_named(struct client *c, const struct client_request *r,
                                const char *before, const struct model_ref *ref, const char *after,
                                struct client_response *ret)
{
    struct client_request request = *r;
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const char *ns = strchr(after, '?') != NULL ? "&namespace=" : "?namespace=";
    const bool ok = buf_addf(&path, "%s/", before) && url_encode(&path, ref->name) &&
                    buf_addf(&path, "%s%s", after, ref->ns.len > 0 ? ns : "") &&
                    url_encode(&path, ref->ns);
    request.path = buf_cstr(&path);
    const enum exit_status status =
        ok ? api_call_send(c, &request, ret) : diag_usage("the request URL is too long");
    buf_finish(&path);
    return status;
}

enum exit_status api_call_in_namespace(struct client *c, const struct client_request *r,
                                       const char *ns, struct client_response *ret)
{
    struct client_request request = *r;
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const char *parameter = strchr(r->path, '?') != NULL ? "&namespace=" : "?namespace=";
    const bool ok = buf_addf(&path, "%s%s", r->path, ns != NULL ? parameter : "") &&
                    url_encode(&path, str_of(ns));
    request.path = buf_cstr(&path);
    const enum exit_status status =
        ok ? api_call_send(c, &request, ret) : diag_usage("the namespace name is too long");
    buf_finish(&path);
    return status;
}

enum exit_status api_call_plan(struct client *c, const char *path, const char *ns,
                               const json_t *body, const json_t *origins,
                               struct client_response *ret)
{
    const struct client_request post = {
        .method = "POST", .path = path, .body = body, .origins = origins};
    return api_call_in_namespace(c, &post, ns, ret);
}
