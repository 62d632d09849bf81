#include "programs/cli/account/credential_list.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/credentials/credential.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

#define MISSING "--revoke: missing ID or key"

/* Returns the credential with all columns, so that the rows of a table match. */
static json_t *make_row(const json_t *credential)
{
    static const char *const columns[] = {"id",      "type",      "caller",    "groups",
                                          "expires", "rateLimit", "createdAt", "limitKey"};
    json_t *row = json_object();
    for (size_t i = 0; i < ARRAY_LEN(columns); i++) {
        json_t *value = json_object_get(credential, columns[i]);
        json_put_shared(row, columns[i], value != NULL ? value : json_null());
    }
    return row;
}

/* A user without a caller name is its own caller. */
static bool is_of_caller(const json_t *credential, const char *caller)
{
    const struct str id = json_text_member(credential, "id");
    struct str name = json_text_member(credential, "caller");
    if (name.len == 0 && str_starts(id, STR(CREDENTIAL_USER)))
        name = str_skip(id, STR(CREDENTIAL_USER).len);
    return caller == NULL || str_eq(name, str_of(caller));
}

static enum exit_status fetch_all(struct client *c, const struct credential_list_filter *f,
                                  json_t *rows)
{
    for (size_t offset = 0;;) {
        char number[STR_DIGITS_MAX + 1];
        struct client_response response = {0};
        (void)snprintf(number, sizeof(number), "%zu", offset);
        const struct api_query_parameter parameters[] = {{"namespace", f->ns},
                                                         {"collection", f->collection},
                                                         {"limit", "1000"},
                                                         {"offset", number},
                                                         {NULL, NULL}};
        const enum exit_status status =
            api_query_get(c, "/api/v1/credential", parameters, &response);
        const json_t *page = json_object_get(response.json, "data");
        const size_t n = json_array_size(page);
        for (size_t i = 0; i < n; i++) {
            if (is_of_caller(json_array_get(page, i), f->caller))
                json_push(rows, make_row(json_array_get(page, i)));
        }
        client_response_finish(&response);
        if (status != EXIT_STATUS_OK || n == 0)
            return status;
        offset += n;
    }
}

static void print_all(enum global_options_format format, const json_t *rows)
{
    if (format != GLOBAL_OPTIONS_NAME) {
        print_rows(format, rows);
        return;
    }
    json_each (item, rows)
        print_lines(json_text_member(item, "id"));
}

enum exit_status credential_list_print(struct client *c, const struct credential_list_filter *f,
                                       enum global_options_format format)
{
    json_t *rows = json_array();
    const enum exit_status status = fetch_all(c, f, rows);
    if (status == EXIT_STATUS_OK)
        print_all(format, rows);
    json_decref(rows);
    return status;
}

static bool is_id(struct str text)
{
    return str_starts(text, STR(CREDENTIAL_KEY)) || str_starts(text, STR(CREDENTIAL_USER)) ||
           str_starts(text, STR(CREDENTIAL_JWT));
}

/* Everything but an ID counts as a key. So only its hash is sent or printed, and no other document
 * of the collection can be deleted. */
static enum exit_status revoke_one(struct client *c, const struct credential_list_filter *f,
                                   struct str given)
{
    char id[CREDENTIAL_ID_SIZE];
    struct client_response response = {0};
    const struct client_request delete = {.method = "DELETE"};
    const struct model_ref ref = {.kind = MODEL_DOCUMENT,
                                  .ns = str_of(f->ns),
                                  .collection = str_of(f->collection),
                                  .name = is_id(given) ? given : credential_id(given, id)};
    const enum exit_status status = api_call_resource(c, &delete, &ref, &response);
    if (status == EXIT_STATUS_OK)
        diag_note("%.*s revoked", STR_ARG(ref.name));
    else if (status == EXIT_STATUS_FAILED)
        diag_hint("that credential was not revoked; --list shows the IDs");
    client_response_finish(&response);
    return status;
}

/* A failure does not stop the later lines: they may be leaked keys too. */
static enum exit_status revoke_input(struct client *c, const struct credential_list_filter *f)
{
    const bool is_typed = isatty(STDIN_FILENO) == 1;
    enum exit_status status = EXIT_STATUS_OK;
    size_t count = 0;
    char *line = NULL;
    while ((line = terminal_prompt(is_typed ? "key or ID: " : "", true)) != NULL) {
        const struct str given = str_trim(str_of(line));
        const enum exit_status one = given.len > 0 ? revoke_one(c, f, given) : EXIT_STATUS_OK;
        status = status == EXIT_STATUS_OK ? one : status;
        count += given.len > 0;
        free(line);
        if (is_typed)
            break;
    }
    return count > 0 ? status : diag_usage(MISSING);
}

enum exit_status credential_list_revoke(struct client *c, const struct credential_list_filter *f,
                                        const char *which)
{
    if (*which == '\0')
        return diag_usage(MISSING);
    return strcmp(which, "-") == 0 ? revoke_input(c, f) : revoke_one(c, f, str_of(which));
}
