/* "dgate credential": creates an API key or password for a caller. */
#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/account/credential_list.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/password_input.h"

enum { CALLER, GROUPS, EXPIRES, RATE_LIMIT, QUOTA, LIMIT_KEY, USER, LIST, REVOKE };

/* Request body fields, in the order of the options. */
static const char *const fields[] = {"caller", "groups",   "expires", "rateLimit",
                                     "quota",  "limitKey", "user"};

static const struct usage_option OPTIONS[] = {
    [CALLER] = {"--caller", NULL, "NAME", "caller name, passed to upstreams, modules and logs"},
    [GROUPS] = {"--groups", NULL, "LIST", "comma-separated groups of the caller"},
    [EXPIRES] = {"--expires", NULL, "TIME", "expiry date (2027-01-31) or lifetime (90d)"},
    [RATE_LIMIT] = {"--rate-limit", NULL, "NUMBER",
                    "requests per ratePeriod on routes with limitBy: caller"},
    [QUOTA] = {"--quota", NULL, "NAME=LIMIT", "the caller's own limit in a quota; repeatable"},
    [LIMIT_KEY] =
        {"--limit-key", NULL, "ID|NAME",
         "continue the quota and rate counts of the key with this ID, or share those of this name"},
    [USER] = {"--user", NULL, "NAME",
              "create a basic auth user instead of an API key; prompts for the password"},
    [LIST] = {"--list", NULL, NULL,
              "list the credentials, or those of --caller, without their secrets"},
    [REVOKE] = {"--revoke", NULL, "ID|KEY",
                "revoke a credential by its ID or its API key; - reads standard input"},
};

static const struct usage USAGE = {
    .program = "dgate credential",
    .synopsis = "COLLECTION [OPTION]...",
    .summary = "create, list or revoke the API keys and passwords of callers",
    .text = "COLLECTION is the collection that a route names in auth.credentials. An API key is "
            "shown only once, because the server stores only its hash.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static json_t *split(struct str text)
{
    json_t *list = json_array();
    struct str item;
    while (str_next_item(&text, &item))
        json_push(list, json_stringn(item.p, item.len));
    return list;
}

static enum exit_status add_quota(json_t *body, struct str text)
{
    const size_t equals = str_index(text, '=', 0);
    json_t *limit = equals < text.len ? json_text_parse(str_skip(text, equals + 1), NULL) : NULL;
    if (json_object_get(body, "quota") == NULL)
        json_put(body, "quota", json_object());
    const bool ok = equals > 0 && json_is_number(limit) &&
                    json_object_setn(json_object_get(body, "quota"), text.p, equals, limit) == 0;
    json_decref(limit);
    return ok ? EXIT_STATUS_OK : diag_usage("--quota: expected NAME=LIMIT, such as plan=5000");
}

static enum exit_status set_field(struct command_call *call, int option)
{
    const char *text = call->values[option];
    json_t *value = NULL;
    if (call->counts[REVOKE] > 1)
        return diag_usage("--revoke is given twice; revoke one credential at a time");
    if (option == REVOKE || option == LIST)
        return EXIT_STATUS_OK;
    if (option == QUOTA)
        return add_quota(call->body, str_of(text));
    if (option == RATE_LIMIT)
        value = json_integer((json_int_t)call->numbers[option]);
    else
        value = option == GROUPS ? split(str_of(text)) : json_string(text);
    return json_object_set_new(call->body, fields[option], value) == 0
               ? EXIT_STATUS_OK
               : diag_usage("%s: invalid UTF-8", OPTIONS[option].name);
}

static enum exit_status set_password(json_t *body)
{
    if (json_object_get(body, "user") == NULL)
        return EXIT_STATUS_OK;
    char *password = password_input_read("password");
    if (password == NULL)
        return EXIT_STATUS_USAGE;
    const bool is_utf8 = json_object_set_new(body, "password", json_string(password)) == 0;
    explicit_bzero(password, strlen(password));
    free(password);
    return is_utf8 ? EXIT_STATUS_OK : diag_usage("the password is not valid UTF-8");
}

static enum exit_status send(const struct global_options *g, struct client *c, const json_t *body)
{
    struct client_response response = {0};
    const struct client_request request = {
        .method = "POST", .path = "/api/v1/credential", .body = body};
    const enum exit_status status = api_call_send(c, &request, &response);
    const json_t *created = json_object_get(response.json, "data");
    const char *key = json_get_string(created, "key");
    if (status == EXIT_STATUS_OK && key != NULL && !print_shows_all_fields(g->format))
        diag_note("API key (shown only once): %s", key);
    if (status == EXIT_STATUS_OK)
        print_value(g->format, created);
    client_response_finish(&response);
    return status;
}

static enum exit_status run(struct command_call *call)
{
    const char *collection = command_operand(call, 0, "");
    const bool lists = command_has(call, LIST);
    const size_t given = json_object_size(call->body);
    if (command_has(call, REVOKE) && (lists || given > 0))
        return diag_usage("--revoke takes no other option of this command");
    if (lists && given > (command_has(call, CALLER) ? 1 : 0))
        return diag_usage("--list takes only --caller");
    if (*collection == '\0' ||
        json_object_set_new(call->body, "collection", json_string(collection)) != 0)
        return diag_usage("missing collection; usage: dgate credential COLLECTION");
    enum exit_status status = command_connect(call, !lists);
    if (status == EXIT_STATUS_OK)
        status = set_password(call->body);
    if (status != EXIT_STATUS_OK)
        return status;
    const struct credential_list_filter filter = {
        .ns = call->target.ns, .collection = collection, .caller = call->values[CALLER]};
    if (lists)
        return credential_list_print(call->client, &filter, call->globals->format);
    if (command_has(call, REVOKE))
        return credential_list_revoke(call->client, &filter, call->values[REVOKE]);
    if (filter.ns != NULL)
        json_put(call->body, "namespace", json_string(filter.ns));
    return send(call->globals, call->client, call->body);
}

const struct command credential_command = {
    .usage = &USAGE,
    .numbers = {[RATE_LIMIT] = {.min = 1, .max = INT64_MAX}},
    .on_option = set_field,
    .checks_after_help = true,
    .max_operands = 1,
    .run = run,
};
